-- The costs of calls by day and kind of task. They are the basis of the estimate for a call that
-- has none (money/money_estimates.sql).

-- The cost of each of these calls according to the ledger rows up to p_to. It is null while the
-- cost is only presumed, because a presumed cost is just an upper bound.
create or replace function devart_private.costs_of_calls(p_call_ids uuid[], p_to uuid)
returns table (call_id uuid, service_id uuid, task_id uuid, day date, cost_usd numeric)
language sql stable
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
    select u.id, (array_agg(c.service_id))[1], (array_agg(c.task_id))[1],
           (min(c.created_at) at time zone 'UTC')::date,
           case when bool_or(c.reason is distinct from 'presumed' or c.kind <> 'settle')
               then greatest(sum(c.amount_usd), 0) end
    from unnest(p_call_ids) as u (id)
    join devart.charges c on c.id = u.id or c.hold_id = u.id or c.corrects = u.id
    where c.id <= p_to and c.kind in ('settle', 'overage', 'adjustment')
    group by u.id
$$;

-- Adds the calls in the ledger rows after p_after and up to p_to to their days. A call with a late
-- settlement or a correction is recounted at its new total.
create or replace function devart_private.add_call_costs(p_after uuid, p_to uuid)
returns void language plpgsql
set search_path = pg_catalog, pg_temp set jit = off as $$
declare
    v_going_on uuid[] := array(
        select distinct coalesce(c.hold_id, c.corrects, c.id) from devart.charges c
        where c.id > p_after and c.id <= p_to and c.kind in ('overage', 'adjustment'));
begin
    insert into devart_private.call_cost_days as d
    select
        c.service_id, c.day, coalesce(t.template_id, '00000000-0000-0000-0000-000000000000'),
        coalesce(abs(t.lane_id), 0),
        case when c.cost_usd > 0 then round(ln(c.cost_usd::float8) / ln(1.01::float8))
            else -9999 end,
        sum(c.calls), max(c.cost_usd)
    from (
        select c.service_id, c.task_id, (c.created_at at time zone 'UTC')::date as day,
               c.amount_usd as cost_usd, 1 as calls
        from devart.charges c
        where c.id > p_after and c.id <= p_to and c.kind = 'settle'
          and c.reason is distinct from 'presumed'
          and coalesce(c.hold_id, c.id) <> all (v_going_on)
        union all
        select c.service_id, c.task_id, c.day, c.cost_usd, -1
        from devart_private.costs_of_calls(v_going_on, p_after) c
        union all
        select c.service_id, c.task_id, c.day, c.cost_usd, 1
        from devart_private.costs_of_calls(v_going_on, p_to) c
    ) c
    left join devart.tasks t on t.id = c.task_id
    where c.cost_usd is not null and c.day >= (now() at time zone 'UTC')::date - 30
    group by 1, 2, 3, 4, 5
    having sum(c.calls) <> 0
    on conflict (service_id, day, template_id, lane_id, bucket) do update
        set calls = d.calls + excluded.calls, most_usd = greatest(d.most_usd, excluded.most_usd);
end
$$;

-- The costs of a service's calls in the last 30 days, by the template and lane of their tasks. It
-- returns each call, or the daily buckets if there are more than 10,000 ledger rows.
create or replace function devart_private.costs_of_service(p_service_id uuid)
returns table (template_id uuid, lane_id int, cost_usd numeric, calls bigint)
language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_since constant timestamptz := now() - interval '30 days';
begin
    if exists (
        select from devart.charges c
        where c.service_id = p_service_id and c.created_at > v_since
          and c.kind in ('settle', 'overage', 'adjustment')
        offset 10000
    ) then
        return query
        select nullif(d.template_id, '00000000-0000-0000-0000-000000000000'),
               nullif(d.lane_id, 0), d.most_usd, d.calls
        from devart_private.call_cost_days d
        where d.service_id = p_service_id and d.day >= (v_since at time zone 'UTC')::date
          and d.calls > 0;
        return;
    end if;
    return query
    select t.template_id, abs(t.lane_id), c.cost_usd, 1::bigint
    from (
        select (array_agg(c.task_id))[1] as task_id, greatest(sum(c.amount_usd), 0) as cost_usd
        from devart.charges c
        where c.service_id = p_service_id and c.created_at > v_since
          and c.kind in ('settle', 'overage', 'adjustment')
        group by coalesce(c.hold_id, c.corrects, c.id)
        having bool_or(c.kind = 'overage' or c.kind = 'settle')
           and bool_or(c.kind <> 'settle' or c.reason is distinct from 'presumed')
    ) c
    left join devart.tasks t on t.id = c.task_id;
end
$$;

-- Backfills call_cost_days with the charges from before the table existed.
select devart_private.add_call_costs(
    devart_private.first_id_at(now() - interval '30 days'), p.indexed_to)
from devart_private.ledger_progress p
where not exists (select from devart_private.call_cost_days)
for no key update of p;
