-- What runs cost: the sum of what was charged for their tasks and for all below them. Each charge
-- is noted when it is made, whatever has become of the run, and added to its row by maintain().

drop function if exists devart_private.cost_of_run(uuid, int);

-- Notes a charge for the runs that pay for its task: its own, and those of all that it descends
-- from. In few statements, since every charge for a task comes here.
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
-- (Postgres parses the condition again in each statement, so it is short.)
create or replace trigger charges_after_insert_for_runs after insert on devart.charges
    for each row when (new.task_id is not null)
    execute function devart_private.charges_after_insert_for_runs();

-- Runs that are older than the notes. Behind the trigger, which has waited for all who charge.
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

-- What a run has cost so far: also what was charged since it was added up last.
create or replace function devart_private.cost_of_run(p_run devart.workflow_runs)
returns numeric language sql stable
set search_path = pg_catalog, pg_temp as $$
    select p_run.cost_usd + coalesce((
        select sum(c.amount_usd) from devart_private.run_charges c where c.run_id = p_run.id), 0)
$$;

-- The same by its id; null when there is none that the caller may see.
create or replace function devart.run_cost(run_id uuid)
returns numeric language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
begin
    return (
        select devart_private.cost_of_run(r) from devart.workflow_runs r
        where r.id = run_cost.run_id and devart_private.sees_project(r.project_id));
end
$$;

-- Adds what was charged for these runs to their cost. Returns of how many it was.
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

-- The same for up to p_limit runs that nobody has locked. Forgets what was charged for runs that
-- are gone.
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
