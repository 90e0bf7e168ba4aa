-- How much one agent may have set aside at once, so that none blocks a service for the others.

-- Over all services; null: as much as it wants, which the largest value of the setting means.
create or replace function devart_private.most_held_usd()
returns numeric language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return nullif(devart_private.setting_number('max_held_usd_per_agent'), 1e9);
end
$$;

-- Of this service; null: all that there is, as for an agent that is the only one in service.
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

-- Locks what this agent may have set aside over all services, where that is limited: before budgets
-- and services. False when another request of its has it locked and p_patient is false.
create or replace function devart_private.lock_share_of_agent(p_agent_id uuid, p_patient boolean)
returns boolean language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_number bigint := hashtextextended('devart share ' || p_agent_id, 0);
begin
    if p_agent_id is null or devart_private.most_held_usd() is null then
        return true;
    end if;
    if not p_patient then
        return devart_private.try_lock(v_number);
    end if;
    perform devart_private.take_lock(v_number);
    return true;
end
$$;

-- The most that this agent may have set aside of a service, and how much more it may; both null: as
-- much as there is. With its token for one task a program may have a quarter of that set aside for
-- the task, and leaves the rest to the agent. Who takes money has the service locked, and what the
-- agent may have over all services, so that requests at the same moment stay within both.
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
      -- What is due back is set aside no more, whoever gives it back.
      and (h.dispatched or h.follows_lease or h.expires_at > clock_timestamp());
end
$$;
