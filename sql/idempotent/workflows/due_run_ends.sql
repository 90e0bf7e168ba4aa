-- Ends runs whose outcome is decided but not yet written. Completing a task never locks its run's
-- row. If that ends the run, it inserts a row into due_runs, and maintain() updates the run.

-- Whether all of a run's work has finished without failing it, so that only its status is outdated.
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

-- Deletes the run's pending failures and returns their reasons in order, or null if it has none.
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

-- Locks the rows that ending these runs changes: the runs and their pull request links. Returns the
-- unfinished runs for which it got all locks without waiting.
create or replace function devart_private.lock_free_runs(p_run_ids uuid[])
returns uuid[] language plpgsql
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_generic_plan
set enable_seqscan = off set enable_hashjoin = off set enable_mergejoin = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_locked uuid[] := array(
        select r.id from devart.workflow_runs r
        where r.id = any (p_run_ids) and r.status in ('RUNNING', 'PAUSED')
        for no key update skip locked);
    v_free_links uuid[] := array(
        select l.run_id from devart_private.github_links l
        where l.run_id = any (v_locked) for no key update skip locked);
begin
    return array(
        select unnest(v_locked)
        except (
            select l.run_id from devart_private.github_links l where l.run_id = any (v_locked)
            except select unnest(v_free_links)));
end
$$;

-- Completes those of these runs whose work has finished, skipping locked ones, and returns their
-- ids. It works on a batch because every successful run passes through here.
create or replace function devart_private.complete_runs(p_run_ids uuid[])
returns uuid[] language plpgsql
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_generic_plan
set enable_seqscan = off set jit = off set max_parallel_workers_per_gather = 0 as $$
declare
    v_run_ids uuid[] := array(
        select n.run_id from devart.run_nodes n
        where n.run_id = any (p_run_ids) and n.template_id is null and n.status = 'BLOCKED'
          and n.open_predecessors = 0
        for no key update skip locked);
begin
    v_run_ids := devart_private.lock_free_runs(v_run_ids);
    update devart.run_nodes n set status = 'DONE'
    where n.run_id = any (v_run_ids) and n.template_id is null;
    perform devart_private.end_run(u, 'COMPLETED', null) from unnest(v_run_ids) u;
    return v_run_ids;
end
$$;

-- Completes or fails the run if that is due and needs no wait for a lock. Returns whether it did.
create or replace function devart_private.end_if_due(p_run_id uuid)
returns boolean language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    if not devart_private.has_due_failure(p_run_id) then
        return devart_private.complete_runs(array[p_run_id]) <> '{}';
    elsif devart_private.lock_free_runs(array[p_run_id]) = '{}' then
        return false;
    end if;
    return devart_private.fail_run(p_run_id, null);
end
$$;

-- Ends the runs of these due_runs rows whose end is due, spending at most two seconds on failures.
-- advance_due_runs handles the other pending work.
create or replace function devart_private.end_due_runs(p_ids uuid[])
returns int language plpgsql
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_generic_plan
set enable_seqscan = off set enable_hashjoin = off set enable_mergejoin = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_completed uuid[] := devart_private.complete_runs(array(
        select d.run_id from devart_private.due_runs d where d.id = any (p_ids)));
    v_count int := cardinality(v_completed);
    v_until timestamptz := clock_timestamp() + interval '2 seconds';
    v_run_id uuid;
begin
    delete from devart_private.due_runs d where d.run_id = any (v_completed);
    for v_run_id in
        select d.run_id from devart_private.due_runs d
        where d.id = any (p_ids) and d.failure is not null order by d.id
    loop
        exit when clock_timestamp() > v_until;
        v_count := v_count + devart_private.end_if_due(v_run_id)::int;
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
