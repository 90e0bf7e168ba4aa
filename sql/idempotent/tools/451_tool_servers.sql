-- What the gateway reports about its tool servers, and which of their tools a caller is offered.

-- The service of a tool server, which is created with a price of zero for each call.
create or replace function devart_private.tool_server_service(p_name text)
returns uuid language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_id uuid := (select s.id from devart.tool_servers s where s.name = p_name);
begin
    if v_id is not null then
        return v_id;
    end if;
    insert into devart.service_registry (name, description)
    values ('mcp:' || p_name, 'Tool server')
    on conflict on constraint service_registry_name_key do nothing;
    select s.id into v_id from devart.service_registry s where s.name = 'mcp:' || p_name;
    if not devart_private.has_prices(v_id, '{"call": 1}') then
        perform devart_private.as_devart(
            'select to_jsonb(devart.set_service_price(($1 ->> 0)::uuid, ''call'', 0))',
            jsonb_build_array(v_id));
    end if;
    return v_id;
end
$$;

-- Records the result of connecting to a server: its tools (an array of name, description and
-- effect), or else the error.
create or replace function devart_private.report_tool_server(
    p_name text, p_untrusted boolean, p_replay boolean, p_tools jsonb, p_error text
)
returns void language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_id uuid := devart_private.tool_server_service(p_name);
begin
    insert into devart.tool_servers (id, name, untrusted, replay, last_error)
    values (v_id, p_name, p_untrusted, p_replay, left(p_error, 2000))
    on conflict (id) do update
        set untrusted = excluded.untrusted, replay = excluded.replay,
            last_error = excluded.last_error, reported_at = excluded.reported_at;
    if p_tools is null then
        return;
    end if;
    delete from devart.server_tools t
    where t.server_id = v_id
      and t.name not in (select e ->> 'name' from jsonb_array_elements(p_tools) e);
    insert into devart.server_tools as t (server_id, name, description, effect)
    select distinct on (n.name) v_id, n.name, left(n.description, 1000), n.effect
    from jsonb_to_recordset(p_tools) as n (name text, description text, effect devart.step_effect)
    where char_length(n.name) between 1 and 128
    order by n.name, n.effect desc
    on conflict (server_id, name) do update
        set description = excluded.description, effect = excluded.effect
        where (t.description, t.effect) is distinct from (excluded.description, excluded.effect);
end
$$;

-- The names of the server's tools that the caller may use; null if its key is not valid. The first
-- three arguments are those of gateway_caller. Only a task can wait for approval.
create or replace function devart_private.gateway_tools(
    p_task_id uuid, p_key_id text, p_secret bytea, p_server text
)
returns text[] language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    if (devart_private.gateway_caller(p_task_id, p_key_id, p_secret)).agent_id is null then
        return null;
    end if;
    return array(
        select t.name from devart.tools t
        where t.server = p_server
          and (t.action = 'allow' or t.action = 'ask' and p_task_id is not null));
end
$$;
