-- Cost queries for the current project. They combine the summary tables (cost_sums.sql,
-- task_totals.sql) with the ledger rows that are not summed yet, so totals are always exact. Days
-- are in UTC, and a null date means no bound.

-- The ledger id up to which the summary tables are complete. Queries read later rows directly.
create or replace function devart_private.summed_up_to()
returns uuid language sql stable
set search_path = pg_catalog, pg_temp as $$
    select p.indexed_to from devart_private.ledger_progress p
$$;

-- The spending on these days, grouped by any of day, service, agent, workflow, kind (of task) and
-- unit. With unit, it also returns the quantity of each unit, and the money is in the rows whose
-- unit is null. calls counts settled calls. A column is null if it is not in groups, or if the
-- charge had no agent, workflow or task (or the task was deleted before it was summed).
-- Errors: 22023 invalid groups.
create or replace function devart.usage_by(
    groups text[], since date default null, until date default null
)
returns table (
    day date, service_id uuid, agent_id uuid, workflow_id uuid, kind text, unit text,
    quantity numeric, spent_usd numeric, calls bigint
)
language plpgsql stable security definer
-- A custom plan lets Postgres skip the groups that were not requested.
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_custom_plan set jit = off as $$
declare
    v_none constant uuid := '00000000-0000-0000-0000-000000000000';
    v_from constant uuid := devart_private.summed_up_to();
    v_to constant uuid := 'ffffffff-ffff-ffff-ffff-ffffffffffff';
    v_project_id constant uuid := devart.current_project();
begin
    if not coalesce(usage_by.groups <@ '{day,service,agent,workflow,kind,unit}', false)
       or usage_by.groups = '{}' then
        perform devart_private.refuse_argument(
            'groups', 'must contain only day, service, agent, workflow, kind or unit');
    end if;
    if not devart_private.sees_project(v_project_id) then
        return;
    end if;
    return query
    select
        g.day, g.service_id, nullif(g.agent_id, v_none), nullif(g.workflow_id, v_none),
        nullif(g.kind, ''), g.unit, g.quantity, g.spent_usd, g.calls
    from (
        select
            case when 'day' = any (usage_by.groups) then u.day end as day,
            case when 'service' = any (usage_by.groups) then u.service_id end as service_id,
            case when 'agent' = any (usage_by.groups) then u.agent_id end as agent_id,
            case when 'workflow' = any (usage_by.groups) then u.workflow_id end as workflow_id,
            case when 'kind' = any (usage_by.groups) then u.kind end as kind, u.unit,
            sum(u.quantity) as quantity, sum(u.spent_usd) as spent_usd,
            sum(u.calls)::bigint as calls
        from (
            select d.*, null as unit, null::numeric as quantity from devart.usage_days d
            union all
            select d.*, null, null
            from devart_private.usage_between(v_from, v_to, null, v_project_id) d
            union all
            select d.day, d.service_id, d.agent_id, d.workflow_id, d.kind, 0, 0, d.project_id,
                   d.unit, d.quantity
            from devart_private.unit_days d where 'unit' = any (usage_by.groups)
            union all
            select d.day, d.service_id, d.agent_id, d.workflow_id, d.kind, 0, 0, d.project_id,
                   d.unit, d.quantity
            from devart_private.units_between(v_from, v_to, null, v_project_id) d
            where 'unit' = any (usage_by.groups)
        ) u
        where u.project_id = v_project_id and u.day >= coalesce(usage_by.since, '-infinity')
          and u.day <= coalesce(usage_by.until, 'infinity')
        group by 1, 2, 3, 4, 5, 6
    ) g;
end
$$;

create or replace view devart.service_usage with (security_invoker = true) as
select
    u.day, u.service_id, s.name as service, u.agent_id, a.name as agent, u.workflow_id,
    w.name as workflow, u.kind, u.unit, u.quantity, u.spent_usd, u.calls
from devart.usage_by('{day,service,agent,workflow,kind,unit}') u
left join devart.service_status s on s.id = u.service_id
left join devart.agents a on a.id = u.agent_id
left join devart.workflows w on w.id = u.workflow_id;

-- The totals of the tasks that task_cost_days lacks or has outdated figures for: today's tasks,
-- open ones, and those charged or retried since. is_counted marks the outdated ones.
create or replace function devart_private.live_totals()
returns table (
    task_id uuid, day date, kind text, spent_usd numeric, wasted_usd numeric, has_failed boolean,
    is_counted boolean
)
language sql stable
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_custom_plan set jit = off as $$
    with charged as materialized (
        select c.* from devart_private.task_costs_between(
            devart_private.summed_up_to(), 'ffffffff-ffff-ffff-ffff-ffffffffffff',
            devart.current_project()) c
    ), fresh as materialized (
        select c.* from charged c
        union all
        select t.task_id, t.day, t.kind, 0, t.project_id from devart_private.task_totals t
        where t.project_id = (select devart.current_project()) and t.task_id = any (array(
            select r.task_id from devart_private.retried_tasks r
            except select c.task_id from charged c))
    ), known as (
        select t.* from devart_private.task_totals t
        where t.project_id = (select devart.current_project()) and not t.is_folded
        union all
        select t.* from fresh f join devart_private.task_totals t on t.task_id = f.task_id
        where t.is_folded
    ), live as (
        select
            coalesce(k.task_id, f.task_id) as task_id, coalesce(k.day, f.day) as day,
            coalesce(f.kind, k.kind) as kind,
            coalesce(k.spent_usd, 0) + coalesce(f.spent_usd, 0) as spent_usd, k.wasted_usd,
            case when f.task_id is null then k.status end as status,
            coalesce(k.is_folded, false) as is_folded
        from known k full join fresh f on f.task_id = k.task_id
    )
    select
        l.task_id, l.day, l.kind, l.spent_usd,
        case
            when l.status is not null then l.wasted_usd
            when t.attempt > 1 or t.retry_count > 0 or t.status = 'FAILED'
                then devart_private.wasted_on(l.task_id)
            else 0
        end,
        coalesce(coalesce(l.status, t.status) = 'FAILED', false), l.is_folded
    from live l left join devart.tasks t on t.id = l.task_id and l.status is null
$$;

-- The costs of the tasks first charged on these days. Each row stands for `tasks` tasks of one kind
-- that cost about cost_usd each. Today's tasks are exact, and older ones are grouped into buckets
-- of similar cost (0130_costs.sql).
create or replace function devart_private.task_figures(p_since date, p_until date)
returns table (
    kind text, cost_usd numeric, tasks bigint, failed bigint, spent_usd numeric, wasted_usd numeric
)
language sql stable
set search_path = pg_catalog, pg_temp as $$
    with live as materialized (
        select l.* from devart_private.live_totals() l
        where l.day >= coalesce(p_since, '-infinity') and l.day <= coalesce(p_until, 'infinity')
    ), counted as (
        select d.kind, d.bucket, sum(d.tasks)::bigint as tasks, sum(d.failed)::bigint as failed,
               sum(d.spent_usd) as spent_usd, sum(d.wasted_usd) as wasted_usd
        from devart_private.task_cost_days d
        where d.day >= coalesce(p_since, '-infinity') and d.day <= coalesce(p_until, 'infinity')
          and d.project_id = (select devart.current_project())
        group by d.kind, d.bucket
    )
    select c.kind, c.spent_usd / c.tasks, c.tasks, c.failed, c.spent_usd, c.wasted_usd
    from counted c where c.tasks > 0
    union all
    select l.kind, l.spent_usd, 1, l.has_failed::int, l.spent_usd, l.wasted_usd from live l
    union all
    -- Subtracts the outdated figures that task_cost_days has for these tasks.
    select t.kind, t.spent_usd, -1, -(t.status = 'FAILED')::int, -t.spent_usd, -t.wasted_usd
    from live l join devart_private.task_totals t on t.task_id = l.task_id
    where l.is_counted
$$;

-- Cost statistics by kind for the tasks first charged on these days, including their later charges:
-- the count, total, average, median and p95, the percentage that failed, and the money wasted on
-- failed and rescued attempts. The most expensive kind comes first.
create or replace function devart.costs_by_kind(since date default null, until date default null)
returns table (
    kind text, tasks bigint, total_usd numeric, average_usd numeric, p50_usd numeric,
    p95_usd numeric, failed_percent numeric, wasted_usd numeric
)
language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
begin
    if not devart_private.sees_project(devart.current_project()) then
        return;
    end if;
    return query
    with ranked as (
        select f.*, sum(f.tasks) over (partition by f.kind order by f.cost_usd) as up_to,
               sum(f.tasks) over (partition by f.kind) as of_kind
        from devart_private.task_figures(costs_by_kind.since, costs_by_kind.until) f
    )
    select
        r.kind, sum(r.tasks)::bigint, sum(r.spent_usd),
        round(sum(r.spent_usd) / sum(r.tasks), 6),
        round(min(r.cost_usd) filter (where r.up_to >= 0.5 * r.of_kind), 6),
        round(min(r.cost_usd) filter (where r.up_to >= 0.95 * r.of_kind), 6),
        round(100 * sum(r.failed) / sum(r.tasks), 1), sum(r.wasted_usd)
    from ranked r
    group by r.kind
    having sum(r.tasks) > 0
    order by 3 desc, r.kind;
end
$$;

create or replace view devart.task_cost_summary with (security_invoker = true) as
select c.* from devart.costs_by_kind() c;

-- The cost of one task so far: its own, that of its descendants, the total, and the part wasted on
-- failed and rescued attempts. attempts lists the task's own attempts, each with attempt (null for
-- charges outside an attempt), spent_usd, outcome (null while it runs) and wasted_usd. Returns no
-- row if the task does not exist or the caller may not see its project.
create or replace function devart.task_costs(task_id uuid)
returns table (
    kind text, own_usd numeric, children_usd numeric, total_usd numeric, wasted_usd numeric,
    attempts jsonb
)
language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
begin
    if not devart_private.sees_project(
        (select t.project_id from devart.tasks t where t.id = task_costs.task_id)) then
        return;
    end if;
    return query
    with recursive work (id) as (
        select t.id from devart.tasks t where t.id = task_costs.task_id
        union
        select t.id from work w join devart.tasks t on t.parent_task_id = w.id
    ), spent as (
        select w.id, coalesce((
            select sum(c.amount_usd) from devart.charges c
            where c.task_id = w.id and c.kind in ('settle', 'overage', 'adjustment')), 0) as usd,
            case when t.attempt > 1 or t.retry_count > 0 or t.status = 'FAILED'
                then devart_private.wasted_on(w.id) else 0 end as wasted_usd
        from work w join devart.tasks t on t.id = w.id
    ), summed as (
        select coalesce(sum(s.usd) filter (where s.id = task_costs.task_id), 0) as own_usd,
               sum(s.usd) as total_usd, sum(s.wasted_usd) as wasted_usd
        from spent s
    )
    select k.kind, s.own_usd, s.total_usd - s.own_usd, s.total_usd, s.wasted_usd, (
        select coalesce(jsonb_agg(to_jsonb(a) order by a.attempt), '[]')
        from devart_private.attempt_costs(task_costs.task_id) a)
    from devart_private.task_kinds k cross join summed s
    where k.task_id = task_costs.task_id;
end
$$;

-- The part of a task's total cost that expired holds were charged, and that is not corrected yet.
-- Returns null if the task does not exist or the caller may not see it.
create or replace function devart.task_presumed_cost(task_id uuid)
returns numeric language sql stable
set search_path = pg_catalog, pg_temp as $$
    with recursive work (id) as (
        select t.id from devart.tasks t where t.id = task_presumed_cost.task_id
        union
        select t.id from work w join devart.tasks t on t.parent_task_id = w.id
    )
    select sum((
        select coalesce(sum(c.amount_usd), 0) from devart.charges c
        where c.task_id = w.id and c.kind = 'settle' and c.reason = 'presumed'
          and (select h.presumed from devart.holds h where h.id = c.hold_id)))
    from work w
$$;
