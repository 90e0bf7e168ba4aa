-- The total cost of each task. A total is open until the task finishes, and is then counted on the
-- day of its first charge.

-- Each attempt's cost, its outcome (null while it runs) and its wasted cost. A failed or rescued
-- attempt wastes all of its spending, except for saved steps and for model calls that a later
-- attempt replayed. If the task failed permanently, those are wasted too.
create or replace function devart_private.attempt_costs(p_task_id uuid)
returns table (attempt int, spent_usd numeric, outcome text, wasted_usd numeric)
language sql stable
set search_path = pg_catalog, pg_temp as $$
    with spent as (
        select c.attempt, sum(c.amount_usd) as usd,
            coalesce(sum(c.amount_usd) filter (where exists (
                select from devart.task_steps s
                where s.task_id = c.task_id and s.hold_id = c.hold_id and s.status = 'DONE'
            ) or c.hold_id in (
                select r.replay_of from devart.model_calls r
                join devart.model_calls o on o.id = r.replay_of
                where r.task_id = p_task_id and r.attempt > o.attempt
            )), 0) as saved_usd
        from devart.charges c
        where c.task_id = p_task_id and c.kind in ('settle', 'overage', 'adjustment')
        group by c.attempt
    ), ended as (
        select distinct on (e.attempt) e.attempt, e.to_status, e.detail ? 'error' as has_error
        from devart.task_events e
        where e.task_id = p_task_id and e.from_status = 'IN_PROGRESS'
        order by e.attempt, e.id desc
    ), outcomes as (
        select s.*, case
            when e.to_status in ('SCHEDULED', 'FAILED') then 'failed'
            -- A task that its agent returned has no error.
            when e.to_status = 'TODO' and e.has_error then 'rescued'
            when e.to_status = 'TODO' then 'returned'
            when e.to_status in ('WAITING', 'AWAITING_APPROVAL') then 'waits'
            else lower(e.to_status::text)
        end as outcome
        from spent s left join ended e on e.attempt = s.attempt
    )
    select o.attempt, o.usd, o.outcome, case
        when coalesce(o.outcome not in ('failed', 'rescued'), true) then 0
        when exists (
            select from devart.tasks t where t.id = p_task_id and t.status = 'FAILED') then o.usd
        else o.usd - o.saved_usd
    end
    from outcomes o
$$;

-- The money wasted on a task's failed and rescued attempts.
create or replace function devart_private.wasted_on(p_task_id uuid)
returns numeric language sql stable
set search_path = pg_catalog, pg_temp as $$
    select coalesce(sum(a.wasted_usd), 0) from devart_private.attempt_costs(p_task_id) a
$$;

-- Adds these tasks to task_cost_days (p_sign 1) or subtracts them (p_sign -1).
create or replace function devart_private.count_tasks(p_task_ids uuid[], p_sign int)
returns void language sql
set search_path = pg_catalog, pg_temp as $$
    insert into devart_private.task_cost_days as d
    select
        t.day, t.kind,
        case
            when t.spent_usd > 0 then round(ln(t.spent_usd::float8) / ln(1.05::float8)) else -999
        end,
        p_sign * count(*), p_sign * count(*) filter (where t.status = 'FAILED'),
        p_sign * sum(t.spent_usd), p_sign * sum(t.wasted_usd), t.project_id
    from devart_private.task_totals t
    where t.task_id = any (p_task_ids)
    group by 1, 2, 3, t.project_id
    on conflict (project_id, day, kind, bucket) do update
        set tasks = d.tasks + excluded.tasks, failed = d.failed + excluded.failed,
            spent_usd = d.spent_usd + excluded.spent_usd,
            wasted_usd = d.wasted_usd + excluded.wasted_usd
$$;

-- Adds new ledger rows to their tasks' totals. A closed total is reopened, since its cost has
-- changed and the task may have been retried. A total that forget_totals deleted is not recreated,
-- which would count the task twice.
create or replace function devart_private.add_to_tasks(p_after uuid, p_to uuid)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.count_tasks(array_agg(t.task_id), -1)
    from devart_private.task_costs_between(p_after, p_to) c
    join devart_private.task_totals t on t.task_id = c.task_id
    where t.is_folded
    having count(*) > 0;
    insert into devart_private.task_totals as t (task_id, day, kind, spent_usd, project_id)
    select c.task_id, c.day, c.kind, c.spent_usd, c.project_id
    from devart_private.task_costs_between(p_after, p_to) c
    -- Scalar subqueries force index lookups. With "exists", the planner may scan the whole ledger.
    where (select k.task_id from devart_private.task_totals k where k.task_id = c.task_id)
              is not null
       or (select e.id from devart.charges e
           where e.task_id = c.task_id and e.id <= p_after
             and e.kind in ('settle', 'overage', 'adjustment')
           limit 1) is null
    on conflict (task_id) do update
        set spent_usd = t.spent_usd + excluded.spent_usd, kind = excluded.kind, status = null,
            ended_at = null, is_judged = false, is_folded = false;
end
$$;

-- Reopens the totals of at most p_limit retried tasks, which can finish from their saved steps
-- without a new charge. Returns how many it processed.
create or replace function devart_private.reopen_totals(p_limit int)
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_ids uuid[];
begin
    with taken as (
        delete from devart_private.retried_tasks r
        where r.id in (select o.id from devart_private.retried_tasks o order by o.id limit p_limit)
        returning r.task_id
    )
    select array_agg(k.task_id) into v_ids from taken k;
    if v_ids is null then
        return 0;
    end if;
    perform devart_private.count_tasks(array(
        select t.task_id from devart_private.task_totals t
        where t.task_id = any (v_ids) and t.is_folded), -1);
    update devart_private.task_totals t
    set status = null, ended_at = null, is_judged = false, is_folded = false
    where t.task_id = any (v_ids);
    return cardinality(v_ids);
end
$$;

-- Closes the totals of these finished or deleted tasks.
create or replace function devart_private.close_totals_of(p_task_ids uuid[])
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_summed_up_to constant uuid := devart_private.summed_up_to();
begin
    with ended as materialized (
        select o.task_id, coalesce(t.status, 'CANCELLED') as status,
               coalesce(t.finished_at, now()) as ended_at,
               t.attempt > 1 or t.retry_count > 0 or t.status = 'FAILED' as may_have_wasted,
               -- Summed from the ledger again, for the same reason as in recount_day.
               (select sum(c.amount_usd) from devart.charges c
                where c.task_id = t.id and c.id <= v_summed_up_to
                  and c.kind in ('settle', 'overage', 'adjustment')) as spent_usd
        from devart_private.task_totals o left join devart.tasks t on t.id = o.task_id
        where o.task_id = any (p_task_ids) and o.status is null
          -- A task that was retried in the meantime stays open.
          and coalesce(t.status = any (devart_private.finished_statuses()), true)
    )
    update devart_private.task_totals o
    set status = e.status, ended_at = e.ended_at, spent_usd = coalesce(e.spent_usd, o.spent_usd),
        wasted_usd = case
            when e.may_have_wasted then devart_private.wasted_on(e.task_id) else 0 end
    from ended e where o.task_id = e.task_id;
end
$$;

-- Closes the totals of up to p_limit finished tasks. It scans all open totals, so it runs at most
-- once per p_every unless the batch was full.
create or replace function devart_private.close_totals(
    p_limit int, p_every interval default '10 seconds'
)
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_reopened int;
    v_ids uuid[];
begin
    update devart_private.ledger_progress p set looked_at = clock_timestamp()
    where p.looked_at not between clock_timestamp() - p_every and clock_timestamp();
    if not found then
        return 0;
    end if;
    v_reopened := devart_private.reopen_totals(p_limit);
    v_ids := array(
        select o.task_id
        from devart_private.task_totals o left join devart.tasks t on t.id = o.task_id
        where o.status is null
          and coalesce(t.status = any (devart_private.finished_statuses()), true)
        limit p_limit);
    perform devart_private.close_totals_of(v_ids);
    if p_limit in (cardinality(v_ids), v_reopened) then
        update devart_private.ledger_progress p set looked_at = '-infinity' where p.is_only_row;
    end if;
    return cardinality(v_ids);
end
$$;

-- Adds the closed totals of past days to task_cost_days.
create or replace function devart_private.fold_totals(p_limit int)
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_ids uuid[] := array(
        select t.task_id from devart_private.task_totals t
        where not t.is_folded and t.status is not null
          and t.day < (now() at time zone 'UTC')::date
        limit p_limit);
begin
    if v_ids <> '{}' then
        update devart_private.task_totals t set is_folded = true where t.task_id = any (v_ids);
        perform devart_private.count_tasks(v_ids, 1);
    end if;
    return cardinality(v_ids);
end
$$;

-- Deletes the totals of tasks that finished more than 90 days ago. Outlier detection uses only
-- newer ones, and task_cost_days keeps the sums.
create or replace function devart_private.forget_totals(p_limit int)
returns int language plpgsql
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_before constant timestamptz := now() - interval '90 days';
    v_count int;
begin
    delete from devart_private.task_totals t
    where t.task_id in (
        select o.task_id from devart_private.task_totals o
        where o.task_id < devart_private.first_id_at(v_before) and o.is_folded
          and o.ended_at < v_before
        limit p_limit);
    get diagnostics v_count = row_count;
    return v_count;
end
$$;
