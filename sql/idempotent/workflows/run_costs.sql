-- The cost of a run: the sum of the charges for its tasks and their descendants. Each charge is
-- queued in run_charges regardless of the run's status, and maintain() adds it to the run's row.

-- Queues a charge for the run of its task and the runs of the task's ancestors. It uses few
-- statements, since it fires for every charge of a task.
create or replace function devart_private.charges_after_insert_for_runs()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_own uuid;
    v_run_ids uuid[];
    v_more uuid[];
    v_at uuid;
begin
    if new.kind in ('hold', 'release') then
        return null;
    end if;
    select t.workflow_run_id, l.run_ids, l.continues_at into v_own, v_run_ids, v_at
    from devart.tasks t left join devart_private.task_lines l on l.task_id = t.id
    where t.id = new.task_id;
    while v_at is not null loop
        select l.run_ids, l.continues_at into v_more, v_at
        from devart_private.task_lines l where l.task_id = v_at;
        v_run_ids := v_run_ids || v_more;
    end loop;
    if v_own is not null or v_run_ids <> '{}' then
        insert into devart_private.run_charges (run_id, amount_usd)
        select distinct u, new.amount_usd from unnest(v_run_ids || v_own) u where u is not null;
    end if;
    return null;
end
$$;
-- Keep the condition short: Postgres parses it again for each statement.
create or replace trigger charges_after_insert_for_runs after insert on devart.charges
    for each row when (new.task_id is not null)
    execute function devart_private.charges_after_insert_for_runs();

-- Backfills runs that predate run_charges. This must follow the creation of the trigger, whose lock
-- waits for all transactions that are inserting charges.
update devart.workflow_runs r
set cost_usd = (
    with recursive work (id) as (
        select t.id from devart.tasks t where t.workflow_run_id = r.id
        union
        select t.id from work w join devart.tasks t on t.parent_task_id = w.id
    )
    select coalesce(sum(c.amount_usd), 0)
    from work w join devart.charges c on c.task_id = w.id
    where c.kind in ('settle', 'overage', 'adjustment'))
where r.cost_usd is null;

-- Returns a run's cost so far, including the charges that maintain() has not added yet.
create or replace function devart_private.cost_of_run(p_run devart.workflow_runs)
returns numeric language sql stable
set search_path = pg_catalog, pg_temp as $$
    select p_run.cost_usd + coalesce((
        select sum(c.amount_usd) from devart_private.run_charges c where c.run_id = p_run.id), 0)
$$;

-- Returns cost_of_run for a run id, or null if the caller can see no such run.
create or replace function devart.run_cost(run_id uuid)
returns numeric language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
begin
    return (
        select devart_private.cost_of_run(r) from devart.workflow_runs r
        where r.id = run_cost.run_id and devart_private.sees_project(r.project_id));
end
$$;

-- Adds the queued charges of these runs to their cost. Returns the number of runs updated.
create or replace function devart_private.add_up_these_runs(p_ids uuid[])
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_count int;
begin
    with added as (
        delete from devart_private.run_charges c where c.run_id = any (p_ids)
        returning c.run_id, c.amount_usd
    )
    update devart.workflow_runs r set cost_usd = r.cost_usd + a.usd
    from (select d.run_id, sum(d.amount_usd) as usd from added d group by d.run_id) a
    where r.id = a.run_id;
    get diagnostics v_count = row_count;
    return v_count;
end
$$;

-- Adds the queued charges of up to p_limit unlocked runs, and discards those of deleted runs.
create or replace function devart_private.add_up_runs(p_limit int)
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    delete from devart_private.run_charges c
    where not exists (select from devart.workflow_runs r where r.id = c.run_id);
    return devart_private.do_rows('add_up_these_runs', array(
        select r.id from devart.workflow_runs r
        where r.id in (select c.run_id from devart_private.run_charges c)
          and r.id <> all ((select devart_private.put_off('add_up_these_runs'))::uuid[])
        order by r.id limit p_limit for no key update skip locked));
end
$$;
