-- Caps the money that one agent may hold at once, so that it cannot block a service for the others.

-- An agent's cap over all services. Null means no cap, which the setting's maximum value selects.
create or replace function devart_private.most_held_usd()
returns numeric language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return nullif(devart_private.setting_number('max_held_usd_per_agent'), 1e9);
end
$$;

-- An agent's cap on this service. Null means no cap, for example if it is the only active agent.
create or replace function devart_private.most_held_of(p_service devart.service_registry)
returns numeric language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_percent numeric := devart_private.setting_number('max_held_percent');
begin
    if v_percent = 100 or not p_service.hard_limit or (
        select count(*) < 2 from (
            select from devart.agents a
            where a.status <> 'DEACTIVATED' and devart_private.serves(p_service, a.project_id)
            limit 2) a
    ) then
        return null;
    end if;
    return round(p_service.budget_usd * v_percent / 100, 6);
end
$$;

-- Takes the lock for this agent's cap over all services, if there is a cap. It comes before budgets
-- and services in the lock order. Returns false if another request holds it and p_wait is false.
create or replace function devart_private.lock_share_of_agent(p_agent_id uuid, p_wait boolean)
returns boolean language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_number bigint := hashtextextended('devart share ' || p_agent_id, 0);
begin
    if p_agent_id is null or devart_private.most_held_usd() is null then
        return true;
    end if;
    if not p_wait then
        return devart_private.try_lock(v_number);
    end if;
    perform devart_private.take_lock(v_number);
    return true;
end
$$;

-- The most that this agent may hold on a service, and how much more it may reserve. Both are null
-- without a cap. With a task token, a program may hold a quarter of the cap for its task, which
-- leaves the rest to the agent. A reservation locks the service and the agent's share, so that
-- concurrent requests stay within both caps.
create or replace function devart_private.share_of_agent(
    p_service_id uuid, p_agent_id uuid, out most_usd numeric, out room_usd numeric
)
language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_service devart.service_registry;
    v_most_here numeric;
    v_most_held numeric := devart_private.most_held_usd();
    v_task_id uuid;
    v_parts int;
begin
    select s.* into v_service from devart.service_registry s where s.id = p_service_id;
    v_most_here := devart_private.most_held_of(v_service);
    most_usd := least(v_most_here, v_most_held);
    if most_usd is null or p_agent_id is null then
        most_usd := null;
        return;
    end if;
    v_task_id := devart.my_task_id();
    v_parts := case when v_task_id is not null then 4 end;
    most_usd := round(most_usd / coalesce(v_parts, 1), 6);
    select least(
        v_most_here
            - coalesce(sum(h.amount_usd) filter (where h.window_id = v_service.window_id), 0),
        v_most_held - coalesce(sum(h.amount_usd), 0),
        round(v_most_here / v_parts, 6) - coalesce(sum(h.amount_usd) filter (
            where h.window_id = v_service.window_id and h.task_id = v_task_id), 0),
        round(v_most_held / v_parts, 6)
            - coalesce(sum(h.amount_usd) filter (where h.task_id = v_task_id), 0))
    into room_usd
    from devart.holds h
    where h.agent_id = p_agent_id and h.status = 'HELD'
      -- An expired hold that will be released does not count, even before it is closed.
      and (h.dispatched or h.follows_lease or h.expires_at > clock_timestamp());
end
$$;
