-- Runs whose end is decided and not yet written. Who completes a task never locks the row of its
-- run: where the run ends by that, a row of due_runs says so, and maintain() writes it.

-- Whether all of a run has ended well, and only the run itself has yet to.
create or replace function devart_private.is_through(p_run_id uuid)
returns boolean language plpgsql stable
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
begin
    return exists (
        select from devart.run_nodes n
        where n.run_id = p_run_id and n.template_id is null and n.status = 'BLOCKED'
          and n.open_predecessors = 0);
end
$$;

create or replace function devart_private.has_due_failure(p_run_id uuid)
returns boolean language plpgsql stable
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
begin
    return exists (
        select from devart_private.due_runs d where d.run_id = p_run_id and d.failure is not null);
end
$$;

-- The reasons for which the run is to fail, in their order, which are no longer due then; null when
-- there are none.
create or replace function devart_private.take_due_failures(p_run_id uuid)
returns text language plpgsql
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_failures text;
begin
    with taken as (
        delete from devart_private.due_runs d
        where d.run_id = p_run_id and d.failure is not null
        returning d.id, d.failure
    )
    select string_agg(t.failure, '; ' order by t.id) into v_failures from taken t;
    return v_failures;
end
$$;

-- Locks what the end of an open run changes, its row and its link to a pull request; false where
-- somebody has one of them.
create or replace function devart_private.try_lock_run(p_run_id uuid)
returns boolean language plpgsql
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
begin
    perform r.id from devart.workflow_runs r
    where r.id = p_run_id and r.status in ('RUNNING', 'PAUSED') for no key update skip locked;
    if found and exists (select from devart_private.github_links l where l.run_id = p_run_id) then
        perform l.id from devart_private.github_links l
        where l.run_id = p_run_id for no key update skip locked;
    end if;
    return found;
end
$$;

-- Completes or fails the run, if that is due and nobody must be waited for. Gives whether it has.
create or replace function devart_private.end_if_due(p_run_id uuid)
returns boolean language plpgsql
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_end int;
begin
    select n.position into v_end from devart.run_nodes n
    where n.run_id = p_run_id and n.template_id is null and n.status = 'BLOCKED'
      and n.open_predecessors = 0
    for no key update skip locked;
    if v_end is null and not devart_private.has_due_failure(p_run_id) then
        return false;
    elsif not devart_private.try_lock_run(p_run_id) then
        return false;
    elsif v_end is null then
        return devart_private.fail_run(p_run_id, null);
    end if;
    update devart.run_nodes n set status = 'DONE'
    where n.run_id = p_run_id and n.position = v_end;
    return devart_private.end_run(p_run_id, 'COMPLETED', null);
end
$$;

-- Ends those of these runs (rows of due_runs) whose end is due, for two seconds. Each run that goes
-- well comes here, so this does no more than that; the rest is advance_due_runs'.
create or replace function devart_private.end_due_runs(p_ids uuid[])
returns int language plpgsql
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_generic_plan
set enable_seqscan = off set enable_hashjoin = off set enable_mergejoin = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_until timestamptz := clock_timestamp() + interval '2 seconds';
    v_run_id uuid;
    v_count int := 0;
begin
    for v_run_id in
        select d.run_id from devart_private.due_runs d where d.id = any (p_ids) order by d.id
    loop
        exit when clock_timestamp() > v_until;
        continue when not devart_private.end_if_due(v_run_id);
        v_count := v_count + 1;
        -- One that has failed may wait for what compensates, and that be due.
        delete from devart_private.due_runs d
        where d.run_id = v_run_id and exists (
            select from devart.workflow_runs r where r.id = v_run_id and r.status = 'COMPLETED');
    end loop;
    return v_count;
end
$$;

create or replace function devart_private.end_runs(p_limit int)
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    return devart_private.do_rows('end_due_runs', array(
        select d.id from devart_private.due_runs d
        where d.id <> all ((select devart_private.put_off('end_due_runs'))::uuid[])
        order by d.id limit p_limit));
end
$$;
