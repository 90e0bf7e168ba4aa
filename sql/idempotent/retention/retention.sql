-- Retention: deletes finished work after the periods in the retention_days_* settings, in bounded
-- batches (docs/operations/retention.md). It keeps failed work, results that failed or unfinished
-- work may still read, and tasks with open holds.

-- Returns the cutoff for a retention setting. Rows that ended before it can be deleted.
create or replace function devart_private.retention_begin(p_setting text)
returns timestamptz language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return now() - make_interval(days => devart_private.setting_number(p_setting)::int);
end
$$;

-- Returns whether the clock has been steady for a day. A clock that jumps ahead, as on a moved or
-- restored machine, would expire everything at once, so retention pauses for a day to let an
-- operator fix it. It also pauses after a day without maintain().
create or replace function devart_private.clock_is_steady()
returns boolean language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_is_steady boolean;
    v_is_due boolean;
begin
    select m.steady_since <= now() - interval '1 day',
           coalesce(m.clock_at not between now() - interval '1 minute' and now(), true)
    into v_is_steady, v_is_due
    from devart_private.maintenance m;
    if v_is_due then
        update devart_private.maintenance m
        set clock_at = now(), steady_since = case
            when m.clock_at not between now() - interval '1 day' and now() + interval '1 day'
                then now()
            else m.steady_since end
        where m.only_row
        returning m.steady_since <= now() - interval '1 day' into v_is_steady;
    end if;
    return v_is_steady;
end
$$;

-- Returns the next p_limit ids of devart.<p_table> in the current retention round. A round goes
-- from the newest eligible row to the oldest, so children come before their parents. Rounds start
-- at least an hour apart. ended_before is the round's cutoff.
create or replace function devart_private.next_of_round(
    p_table text, p_limit int, out ids uuid[], out ended_before timestamptz
)
language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_round devart_private.retention_rounds;
    v_begin timestamptz := devart_private.retention_begin('retention_days_tasks');
begin
    ids := '{}';
    select r.* into v_round from devart_private.retention_rounds r where r.table_name = p_table;
    if not devart_private.clock_is_steady() then
        return;
    end if;
    if p_table = 'workflow_runs' then
        -- Runs are deleted after their tasks, so a round ahead of the tasks' round would find
        -- nothing.
        select least(v_begin, r.gone_before) into v_begin
        from devart_private.retention_rounds r where r.table_name = 'tasks';
    end if;
    -- A stored cutoff that is later than the current one also ends the round: the clock went back,
    -- or the retention period was lengthened.
    if v_round.place is null or v_round.ended_before > v_begin then
        if not isfinite(v_begin)
           or v_round.ended_before between v_begin - interval '1 hour' and v_begin then
            return;
        end if;
        -- Wait until the tasks' charges are rolled up, because the sums need each task's kind. That
        -- includes the recount after the day ends (recount_day).
        if not devart_private.roll_up_charges((v_begin at time zone 'UTC')::date + 1)
           or (v_begin at time zone 'UTC')::date > (
               select p.recounted_to from devart_private.ledger_progress p) then
            return;
        end if;
        v_round.ended_before := v_begin;
        v_round.place := devart_private.first_id_at(v_begin);
    end if;
    ended_before := v_round.ended_before;
    execute format(
        'select array(select t.id from devart.%I t where t.id < $1 order by t.id desc limit $2)',
        p_table)
    into ids using v_round.place, p_limit;
    update devart_private.retention_rounds r
    set ended_before = v_round.ended_before,
        place = case when cardinality(ids) = p_limit then ids[p_limit] end,
        gone_before = case when cardinality(ids) = p_limit
            then least(r.gone_before, v_round.ended_before) else v_round.ended_before end
    where r.table_name = p_table;
end
$$;

-- Returns whether the status is final and not FAILED, so that retention can delete the task.
create or replace function devart_private.is_settled(p_status devart.task_status)
returns boolean language sql immutable parallel safe
set search_path = pg_catalog, pg_temp as $$
    select p_status in ('DONE', 'SKIPPED', 'CANCELLED')
$$;

-- Returns whether a run's tasks can be deleted: the run has expired, and so have all forks that
-- read its results. Failed runs expire only if p_failed_before is given.
create or replace function devart_private.run_may_go(
    p_run_id uuid, p_ended_before timestamptz, p_failed_before timestamptz default null
)
returns boolean language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return not exists (
        select from devart.workflow_runs r
        where r.id = any (p_run_id || array(
                select n.run_id from devart.run_nodes n where n.tasks_of = p_run_id))
          and not coalesce(r.finished_at < case
              when r.status in ('COMPLETED', 'CANCELLED') then p_ended_before
              when r.status = 'FAILED' then p_failed_before end, false));
end
$$;

-- Returns whether this run did not fail but its schedule's previous run did. Such a run is kept,
-- because the failures before and after it would otherwise count as consecutive.
create or replace function devart_private.separates_failures(p_run devart.workflow_runs)
returns boolean language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return p_run.status <> 'FAILED' and 'FAILED' is not distinct from (
        select p.status from devart.workflow_runs p
        where p.schedule_id = p_run.schedule_id and p.id < p_run.id order by p.id desc limit 1);
end
$$;

-- Refuses to continue from a run if any of its results may have been deleted, because later tasks
-- could not read them. The caller has locked the run. Errors: 55000.
create or replace function devart_private.refuse_forgotten_run(p_run_id uuid)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    if exists (
        select from devart_private.retention_rounds r, (
            select distinct n.tasks_of as id from devart.run_nodes n
            where n.run_id = p_run_id and n.tasks_of is not null) o
        where r.table_name = 'tasks' and devart_private.run_may_go(o.id, r.ended_before)
    ) then
        perform devart_private.refuse_argument(
            'run_id',
            'The run ended more than retention_days_tasks days ago, so its results may have been '
            'deleted.', '55000');
    elsif exists (
        select from devart.workflow_runs r
        join devart_private.project_retention p on p.project_id = r.project_id
        join devart.run_nodes n on n.run_id = r.id and n.tasks_of is not null
        where r.id = p_run_id
          and devart_private.run_may_go(n.tasks_of, p.expired_before, p.failed_expired_before)
    ) then
        perform devart_private.refuse_argument('run_id',
            'The run is older than the retention period of its project, so its results may have '
            'been deleted.', '55000');
    end if;
end
$$;

-- Returns the tasks among p_ids that can be deleted: they ended before p_ended_before without
-- failing, they have no open hold, their parent, run and dependents can no longer read them, and
-- none of their children is kept. Tasks that failed before p_failed_before count as ended too.
create or replace function devart_private.tasks_that_may_go(
    p_ids uuid[], p_ended_before timestamptz, p_failed_before timestamptz default null
)
returns uuid[] language plpgsql stable
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_generic_plan
set enable_seqscan = off set enable_hashjoin = off set enable_mergejoin = off
set jit = off set max_parallel_workers_per_gather = 0 as $$
begin
    return array(
        with recursive ended as materialized (
            select t.id, t.parent_task_id from devart.tasks t
            where t.id = any (p_ids) and coalesce(t.finished_at, t.created_at) < case
                  when devart_private.is_settled(t.status) then p_ended_before
                  when t.status = 'FAILED' then p_failed_before end
              and not exists (
                  select from devart.holds h where h.task_id = t.id and h.status = 'HELD')
              and not exists (
                  select from devart.tasks p
                  where p.id = t.parent_task_id and not devart_private.is_settled(p.status)
                    and (p.status = 'FAILED' and p.finished_at < p_failed_before) is not true)
              and not exists (
                  select from devart_private.dependents(t.id) d (id)
                  join devart.tasks n on n.id = d.id
                  where not devart_private.is_settled(n.status)
                    and (n.status = 'FAILED' and n.finished_at < p_failed_before) is not true)
              and (t.workflow_run_id is null
                   or devart_private.run_may_go(t.workflow_run_id, p_ended_before, p_failed_before))
        ), above (id) as (
            -- Tasks with a child that is kept, and their ancestors.
            select e.id from ended e
            where exists (
                select from devart.tasks c
                where c.parent_task_id = e.id and c.id not in (select n.id from ended n))
            union
            select e.parent_task_id from above a join ended e on e.id = a.id
            where e.parent_task_id is not null
        )
        select e.id from ended e where e.id not in (select a.id from above a));
end
$$;

-- Deletes these tasks, which the caller has locked, with their related rows except the ledger.
-- Deletes their history only from months that are thinned or being thinned. Returns how many.
create or replace function devart_private.forget_tasks(p_ids uuid[])
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_thinned_to timestamptz;
    v_is_being_thinned boolean;
    v_count int;
begin
    perform devart_private.lock_with_dependents(p_ids, true);
    perform devart_private.keep_runs_ended(p_ids);
    perform devart_private.close_totals_of(p_ids);
    delete from devart.approvals a where a.subject_id = any (p_ids);
    delete from devart.task_flags f where f.task_id = any (p_ids);
    -- Editor records also apply to descendants, but none of those remain.
    delete from devart_private.task_editors e where e.task_id = any (p_ids);
    select m.thinned_to, m.place_uuid is not null into v_thinned_to, v_is_being_thinned
    from devart_private.monthly_tables m where m.table_name = 'task_events';
    delete from devart.task_events e where e.task_id = any (p_ids) and e.at < v_thinned_to;
    -- The remaining history is dropped with its month, but its errors and reasons are cleared here.
    update devart.task_events e set detail = null
    where e.task_id = any (p_ids) and e.detail is not null;
    if v_is_being_thinned then
        execute 'delete from devart_private.task_events_kept k where k.task_id = any ($1)'
        using p_ids;
    end if;
    update devart_private.retention_rounds r set deletes_in = pg_current_xact_id()
    where r.table_name = 'tasks';
    delete from devart.tasks t where t.id = any (p_ids);
    get diagnostics v_count = row_count;
    update devart_private.retention_rounds r set deletes_in = null where r.table_name = 'tasks';
    return v_count;
end
$$;

-- Examines the next p_limit tasks and deletes the expired ones. Returns how many were deleted.
create or replace function devart_private.forget_old_tasks(p_limit int)
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_next record;
    v_ids uuid[];
    v_locked uuid[];
begin
    v_next := devart_private.next_of_round('tasks', p_limit);
    if v_next.ids = '{}' then
        return 0;
    end if;
    v_ids := devart_private.tasks_that_may_go(v_next.ids, v_next.ended_before);
    -- Also lock the dependents, which the deletion updates. Waiting for a lock could deadlock, so a
    -- task is left for the next round if it or a dependent is locked.
    v_locked := array(
        select t.id from devart.tasks t
        where t.id = any (v_ids || devart_private.dependents_of(v_ids))
        order by t.id for update skip locked);
    return devart_private.do_rows('forget_tasks', array(
        select t.id from devart.tasks t
        where t.id = any (v_ids) and t.id = any (v_locked) and devart_private.is_settled(t.status)
          and t.id <> all ((select devart_private.put_off('forget_tasks'))::uuid[])
          and not exists (
              select from devart_private.dependents(t.id) d (id) where d.id <> all (v_locked))
        order by t.id));
end
$$;

-- Deletes these runs with their nodes. Returns how many.
create or replace function devart_private.forget_runs(p_ids uuid[])
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_count int;
begin
    delete from devart_private.task_editors e where e.task_id = any (p_ids);
    delete from devart.workflow_runs r where r.id = any (p_ids);
    get diagnostics v_count = row_count;
    return v_count;
end
$$;

-- Examines the next p_limit runs and deletes the expired ones that have no tasks left. Returns how
-- many.
create or replace function devart_private.forget_old_runs(p_limit int)
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_next record;
begin
    v_next := devart_private.next_of_round('workflow_runs', p_limit);
    if v_next.ids = '{}' then
        return 0;
    end if;
    return devart_private.do_rows('forget_runs', array(
        select r.id from devart.workflow_runs r
        where r.id = any (v_next.ids)
          and r.id <> all ((select devart_private.put_off('forget_runs'))::uuid[])
          and devart_private.run_may_go(r.id, v_next.ended_before)
          and not exists (select from devart.tasks t where t.workflow_run_id = r.id)
          and not devart_private.separates_failures(r)
        order by r.id for update skip locked));
end
$$;

-- Examines the next p_limit holds and deletes the old closed ones. The ledger keeps their amounts.
-- Returns how many.
create or replace function devart_private.forget_old_holds(p_limit int)
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_next record;
    v_count int;
begin
    v_next := devart_private.next_of_round('holds', p_limit);
    if v_next.ids = '{}' then
        return 0;
    end if;
    delete from devart.holds h
    where h.id = any (v_next.ids) and h.status <> 'HELD' and h.closed_at < v_next.ended_before;
    get diagnostics v_count = row_count;
    return v_count;
end
$$;
