-- Services as a project sees them. The row of a shared service holds the spending of all projects,
-- so policies hide it from members, who read a copy with their own project's spending.

create or replace function devart_private.as_seen_by_project(p_service devart.service_registry)
returns devart.service_registry language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_project_id uuid;
    v_summed_up_to uuid;
begin
    if not p_service.shared or devart.reads_shared_costs() then
        return p_service;
    end if;
    v_project_id := devart.current_project();
    v_summed_up_to := devart_private.summed_up_to();
    select coalesce(sum(u.usd), 0) into p_service.spent_usd
    from (
        select w.spent_usd from devart_private.project_windows w
        where w.window_id = p_service.window_id and w.project_id = v_project_id
        union all
        select c.amount_usd from devart.charges c
        where c.id > v_summed_up_to and c.window_id = p_service.window_id
          and c.project_id = v_project_id and c.kind in ('settle', 'overage', 'adjustment')
    ) u (usd);
    select coalesce(sum(h.amount_usd), 0) into p_service.held_usd from devart.holds h
    where h.service_id = p_service.id and h.status = 'HELD' and h.window_id = p_service.window_id
      and h.project_id = v_project_id;
    p_service.budget_usd := null;
    p_service.raised_usd := 0;
    p_service.alerted_percent := 0;
    p_service.next_alert_usd := null;
    p_service.shared_with := null;
    if not devart_private.service_usable(p_service.substitute_service_id, v_project_id) then
        p_service.substitute_service_id := null;
    end if;
    return p_service;
end
$$;

-- The services that the current project can use, for definer functions.
create or replace function devart_private.project_services()
returns setof devart.service_registry language plpgsql stable rows 20
set search_path = pg_catalog, pg_temp as $$
declare
    v_project_id constant uuid := devart.current_project();
begin
    return query
    select v.* from devart.service_registry s, devart_private.as_seen_by_project(s) v
    where devart_private.serves(s, v_project_id);
end
$$;

-- The shared services whose rows the policies hide from the caller.
create or replace function devart.shared_services()
returns setof devart.service_registry language plpgsql stable security definer rows 10
set search_path = pg_catalog, pg_temp as $$
begin
    if devart.reads_shared_costs() then
        return;
    end if;
    if devart.get_my_role() is not null
       or coalesce(devart.my_agent_id(), devart.my_task_id()) is not null then
        return query select s.* from devart_private.project_services() s where s.shared;
    end if;
end
$$;

-- The columns are listed because Grafana may not read the others.
create or replace view devart.service_status with (security_invoker = true) as
with services as not materialized (
    select id, name, description, status, budget_usd, period, time_zone, spent_usd, held_usd,
           substitute_service_id, alert_thresholds, hard_limit, created_at, window_start,
           window_end, deferred_until, project_id, shared
    from devart.service_registry
    union all
    select id, name, description, status, budget_usd, period, time_zone, spent_usd, held_usd,
           substitute_service_id, alert_thresholds, hard_limit, created_at, window_start,
           window_end, deferred_until, project_id, shared
    from devart.shared_services()
)
select
    s.id, s.name, s.description, s.status, s.budget_usd, s.period, s.time_zone, s.spent_usd,
    s.held_usd,
    case when s.budget_usd is not null
        then greatest(s.budget_usd - s.spent_usd - s.held_usd, 0) end as remaining_usd,
    round(100 * s.spent_usd / nullif(s.budget_usd, 0), 1) as used_percent,
    s.substitute_service_id,
    (select u.name from services u where u.id = s.substitute_service_id limit 1) as substitute_name,
    s.alert_thresholds, s.hard_limit,
    s.created_at, s.window_start, nullif(s.window_end, 'infinity') as window_end,
    case when s.deferred_until > now() then s.deferred_until end as deferred_until,
    s.project_id, s.shared
from services s;
