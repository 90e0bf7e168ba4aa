-- Estimates from the recent costs of calls, for reservations that give no estimate. maintain()
-- refreshes them, so a reservation never computes one.

-- The kinds of task whose calls predict the cost of a call for this task, best first: tasks of its
-- template, then tasks that require the same capabilities. Without a task it returns '', which
-- stands for all calls.
create or replace function devart_private.kinds_of_call(p_task_id uuid)
returns setof text language plpgsql stable rows 2
set search_path = pg_catalog, pg_temp as $$
begin
    return query
    select k.kind
    from devart.tasks t
    cross join lateral (
        values ('template ' || t.template_id), ('lane ' || abs(t.lane_id))) as k (kind)
    where t.id = p_task_id and k.kind is not null;
    if not found then
        return next '';
    end if;
end
$$;

-- The p95 and the maximum cost of this service's calls in the last 30 days, for each kind of task
-- and for all calls (kind ''). It is PL/pgSQL because an SQL body is resolved when it is created,
-- and costs/call_costs.sql is installed later.
create or replace function devart_private.recent_costs(p_service_id uuid)
returns table (kind text, p95_usd numeric, max_usd numeric, calls int) language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return query
    with kinds as (
        select coalesce('template ' || c.template_id, 'lane ' || c.lane_id, '') as kind,
               c.cost_usd, sum(c.calls) as calls
        from devart_private.costs_of_service(p_service_id) c
        group by grouping sets (
            (c.cost_usd), (c.cost_usd, c.template_id), (c.cost_usd, c.lane_id))
        having (grouping(c.template_id) = 1 or c.template_id is not null)
           and (grouping(c.lane_id) = 1 or c.lane_id is not null)
    ), ranked as (
        select k.*, sum(k.calls) over (partition by k.kind order by k.cost_usd) as up_to,
               sum(k.calls) over (partition by k.kind) as of_kind
        from kinds k
    )
    select r.kind, min(r.cost_usd) filter (where r.up_to >= 0.95 * r.of_kind), max(r.cost_usd),
           least(max(r.of_kind), 1000000000)::int
    from ranked r
    group by r.kind;
end
$$;

-- Recomputes the estimates of these services. Returns how many services.
create or replace function devart_private.refresh_estimates_of(p_ids uuid[])
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    delete from devart_private.call_cost_days d
    where d.service_id = any (p_ids) and d.day < (now() at time zone 'UTC')::date - 30;
    delete from devart_private.cost_estimates e where e.service_id = any (p_ids);
    insert into devart_private.cost_estimates (service_id, kind, p95_usd, max_usd, calls)
    select u.id, r.kind, r.p95_usd, r.max_usd, r.calls
    from unnest(p_ids) as u (id) cross join lateral devart_private.recent_costs(u.id) r;
    insert into devart_private.estimate_runs as r (service_id) select unnest(p_ids)
    on conflict (service_id) do update set reckoned_at = now();
    return cardinality(p_ids);
end
$$;

-- Recomputes the estimates of at most p_limit services whose estimates are over ten minutes old.
create or replace function devart_private.refresh_estimates(p_limit int)
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    return devart_private.do_rows('refresh_estimates_of', array(
        select s.id
        from devart.service_registry s
        left join devart_private.estimate_runs r on r.service_id = s.id
        where coalesce(r.reckoned_at < now() - interval '10 minutes', true)
          and s.id <> all ((select devart_private.put_off('refresh_estimates_of'))::uuid[])
        order by r.reckoned_at nulls first
        limit p_limit));
end
$$;
