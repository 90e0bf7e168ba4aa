-- Flags tasks that cost far more than others of their kind in their project. The decision is
-- made in pg_devart/core/src/outlier.rs.

-- The totals of the latest 10,000 tasks of a kind that finished in the last 30 days. p_live has
-- current figures for the tasks whose outcome or full cost is not in task_totals yet.
create or replace function devart_private.ended_costs(
    p_project_id uuid, p_kind text, p_live devart_private.task_totals[]
)
returns setof devart_private.task_totals language sql stable
set search_path = pg_catalog, pg_temp as $$
    select e.*
    from (
        select t.* from devart_private.task_totals t
        where t.project_id = p_project_id and t.kind = p_kind and t.status is not null
          and t.task_id <> all (array(select l.task_id from unnest(p_live) l))
        union all
        select l.* from unnest(p_live) l where l.kind = p_kind
    ) e
    where e.ended_at > now() - interval '30 days'
    order by e.ended_at desc limit 10000
$$;

-- Finds the outliers of a kind, using the settings outlier_method and outlier_detection_stddev, and
-- records them in devart.task_flags. It judges all tasks if p_all, and otherwise only the new ones.
-- A flag ends if the task is no longer an outlier, for example after a correction. A task that a
-- user unflagged stays unflagged. With fewer than 20 tasks, it waits for more. Returns the number
-- of new flags.
create or replace function devart_private.judge_costs(
    p_project_id uuid, p_kind text, p_all boolean, p_live devart_private.task_totals[]
)
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_method constant text := devart_private.setting('outlier_method') #>> '{}';
    v_deviations constant numeric := devart_private.setting_number('outlier_detection_stddev');
    v_task_ids uuid[];
    v_costs numeric[];
    v_were_judged boolean[];
    v_judged record;
    v_flagged uuid[];
begin
    select array_agg(e.task_id), array_agg(e.spent_usd), array_agg(e.is_judged)
    into v_task_ids, v_costs, v_were_judged
    from devart_private.ended_costs(p_project_id, p_kind, p_live) e;
    select j.* into v_judged
    from devart_private.judge_outliers(
        v_costs::float8[], v_were_judged, p_all, v_deviations::float8, v_method) j;
    if not found then
        return 0;
    end if;
    update devart.task_flags f set ended_at = now(), is_marked = false
    from unnest(v_task_ids, v_judged.verdicts) c (task_id, verdict)
    where f.task_id = c.task_id and f.ended_at is null and c.verdict = 'clear';
    with flagged as (
        insert into devart.task_flags as f (
            task_id, kind, cost_usd, tasks, method, deviations, usual_usd, spread_usd, most_usd,
            project_id)
        select c.task_id, p_kind, c.spent_usd, cardinality(v_costs), v_method, v_deviations,
               v_judged.center, v_judged.spread, v_judged.most, p_project_id
        from unnest(v_task_ids, v_costs, v_judged.verdicts) c (task_id, spent_usd, verdict)
        where c.verdict = 'flag'
        on conflict (task_id) do update
            set cost_usd = excluded.cost_usd, tasks = excluded.tasks, method = excluded.method,
                deviations = excluded.deviations, usual_usd = excluded.usual_usd,
                spread_usd = excluded.spread_usd, most_usd = excluded.most_usd,
                flagged_at = now(), ended_at = null, is_marked = false
            where f.ended_at is not null and f.ended_by is null
        returning f.task_id
    )
    select array_agg(f.task_id) into v_flagged from flagged f;
    update devart_private.task_totals t set is_judged = true
    where t.project_id = p_project_id and t.kind = p_kind and t.status is not null
      and not t.is_judged;
    perform devart_private.tell_of_outliers(p_kind, v_flagged);
    return coalesce(cardinality(v_flagged), 0);
end
$$;

-- Sends one alert about the newly flagged tasks of a kind, with their count and the most expensive
-- one.
create or replace function devart_private.tell_of_outliers(p_kind text, p_task_ids uuid[])
returns void language sql
set search_path = pg_catalog, pg_temp as $$
    select devart_private.alert('costly_tasks', 'costly ' || md5(p_kind), jsonb_build_object(
        'task_kind', p_kind, 'tasks', cardinality(p_task_ids), 'task_id', f.task_id,
        'title', t.title, 'is_from_outside', coalesce(t.trust = 'external', false),
        'cost_usd', f.cost_usd, 'usual_usd', f.usual_usd), f.project_id)
    from devart.task_flags f left join devart.tasks t on t.id = f.task_id
    where f.task_id = any (p_task_ids)
    order by f.cost_usd desc
    limit 1
$$;

-- Copies the flags from devart.task_flags to these tasks. Locked tasks are left for a later call.
create or replace function devart_private.mark_flagged_tasks(p_ids uuid[])
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_free uuid[] := array(
        select t.id from devart.tasks t where t.id = any (p_ids) for no key update skip locked);
    v_count int;
begin
    update devart.tasks t set is_flagged = f.ended_at is null
    from devart.task_flags f
    where t.id = any (v_free) and f.task_id = t.id and t.is_flagged <> (f.ended_at is null);
    update devart.task_flags f set is_marked = true
    where f.task_id = any (v_free)
       or f.task_id = any (p_ids)
          and not exists (select from devart.tasks t where t.id = f.task_id);
    get diagnostics v_count = row_count;
    return v_count;
end
$$;

create or replace function devart_private.mark_flagged(p_limit int)
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    return devart_private.do_rows('mark_flagged_tasks', array(
        select f.task_id from devart.task_flags f
        where not f.is_marked
          and f.task_id <> all ((select devart_private.put_off('mark_flagged_tasks'))::uuid[])
        order by f.task_id limit p_limit));
end
$$;

-- Judges the newly finished tasks of up to p_kinds kinds. It runs at most once a minute, because it
-- reads all recent tasks of each kind. Returns the number of new flags.
create or replace function devart_private.flag_new_outliers(p_kinds int)
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_count int;
begin
    update devart_private.ledger_progress p set judged_at = clock_timestamp()
    where p.judged_at
        not between clock_timestamp() - interval '1 minute' and clock_timestamp();
    if not found then
        return 0;
    end if;
    select sum(devart_private.judge_costs(k.project_id, k.kind, false, '{}')) into v_count
    from (
        select n.project_id, n.kind
        from (
            select t.project_id, t.kind, min(t.ended_at) as since from devart_private.task_totals t
            where t.status is not null and not t.is_judged
              and t.ended_at > now() - interval '30 days'
            group by t.project_id, t.kind
        ) n
        -- Only kinds with at least 20 tasks, the minimum for the statistics.
        where exists (
            select from devart_private.task_totals o
            where o.project_id = n.project_id and o.kind = n.kind and o.status is not null
              and o.ended_at > now() - interval '30 days'
            offset 19)
        order by n.since limit p_kinds
    ) k;
    return coalesce(v_count, 0);
end
$$;

-- Flags the tasks whose cost exceeds the 30-day mean of their kind by more than
-- outlier_detection_stddev standard deviations. With outlier_method mad, it uses the median and the
-- median absolute deviation. maintain() judges newly finished tasks once a minute. This function
-- judges all 30 days again, for example after the settings change. Returns the number of new flags.
-- Errors: 42501 not a supervisor.
create or replace function devart.flag_costly_tasks()
returns int language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_project_id constant uuid := devart.current_project();
    v_live devart_private.task_totals[];
    v_count int;
begin
    perform devart_private.require_supervisor('tasks');
    v_live := array(
        select row(
            l.task_id, l.day, l.kind, l.spent_usd, l.wasted_usd, t.status,
            coalesce(t.finished_at, now()), false, false, t.project_id)::devart_private.task_totals
        from devart_private.live_totals() l join devart.tasks t on t.id = l.task_id
        where t.status = any (devart_private.finished_statuses()));
    select sum(devart_private.judge_costs(v_project_id, k.kind, true, v_live)) into v_count
    from (
        select t.kind from devart_private.task_totals t
        where t.project_id = v_project_id and t.status is not null
        union
        select l.kind from unnest(v_live) l
    ) k;
    perform devart_private.do_rows('mark_flagged_tasks', array(
        select f.task_id from devart.task_flags f
        where f.project_id = v_project_id and not f.is_marked order by f.task_id limit 100000));
    return coalesce(v_count, 0);
end
$$;

-- Accepts a task's cost as expected: clears its flag and keeps it from being flagged again. reason
-- (1 to 1000 characters) is stored with the flag.
-- Errors: P0002 no such task, 55000 it is not flagged, 22023 invalid reason, 42501 not a
-- supervisor.
create or replace function devart.unflag_task(task_id uuid, reason text)
returns devart.tasks language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_task devart.tasks;
begin
    perform devart_private.require_supervisor('tasks');
    if unflag_task.reason is null then
        perform devart_private.refuse_argument('reason', 'must be given');
    end if;
    perform devart_private.check_length('reason', unflag_task.reason, 1000);
    select t.* into v_task from devart.tasks t
    where t.id = unflag_task.task_id and devart_private.in_project(t.project_id) for no key update;
    if not found then
        perform devart_private.refuse_argument(
            'task_id', format('No task has the id %s.', unflag_task.task_id), 'P0002');
    end if;
    if not v_task.is_flagged then
        perform devart_private.refuse_argument('task_id', 'The task is not flagged.', '55000');
    end if;
    update devart.task_flags f
    set ended_at = now(), ended_by = devart_private.actor(), reason = unflag_task.reason,
        is_marked = true
    where f.task_id = v_task.id;
    update devart.tasks t set is_flagged = false where t.id = v_task.id
    returning t.* into v_task;
    return v_task;
end
$$;
