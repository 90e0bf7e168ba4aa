-- Records the gateway's tool servers and their tools, and lists the tools that a caller may use.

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
    v_id := devart_private.shared_service('mcp:' || p_name, 'Tool server');
    if not devart_private.has_prices(v_id, '{"call": 1}') then
        perform devart_private.as_devart(
            'select to_jsonb(devart.set_service_price(($1 ->> 0)::uuid, ''call'', 0))',
            jsonb_build_array(v_id));
    end if;
    return v_id;
end
$$;

-- Binds the stored grants and approvals that have no URL to their server's. A migration cannot do
-- that, because only the gateway knows the URL.
create or replace function devart_private.adopt_server_url(p_server_id uuid, p_url_digest text)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    update devart_private.tool_connections c set url_digest = p_url_digest
    where c.server_id = p_server_id and c.grant_id is not null and c.url_digest is null;
    update devart.approvals a
    set detail = a.detail || jsonb_build_object('url_digest', p_url_digest)
    from devart.tool_servers s
    where s.id = p_server_id and starts_with(a.detail ->> 'tool', s.name || '/')
      and a.status in ('PENDING', 'APPROVED') and a.consumed_at is null
      and a.detail ? 'account' and not a.detail ? 'url_digest';
end
$$;

-- Records the result of connecting to a server: its tools (an array of name, description and
-- effect), or else the error. With p_account, each owner may be offered other tools. Their names
-- are collected for the rules, each with its strictest effect and without its description.
create or replace function devart_private.report_tool_server(
    p_name text, p_untrusted boolean, p_replay boolean, p_tools jsonb, p_error text,
    p_account text default null, p_url_digest text default null
)
returns void language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_id uuid := devart_private.tool_server_service(p_name);
begin
    perform devart_private.adopt_server_url(v_id, p_url_digest) from devart.tool_servers s
    where s.id = v_id and s.url_digest is null and p_url_digest is not null;
    insert into devart.tool_servers as s (
        id, name, untrusted, replay, last_error, account, url_digest)
    values (v_id, p_name, p_untrusted, p_replay, left(p_error, 2000), p_account, p_url_digest)
    on conflict (id) do update
        set untrusted = excluded.untrusted, replay = excluded.replay,
            last_error = excluded.last_error, reported_at = excluded.reported_at,
            account = excluded.account, url_digest = coalesce(excluded.url_digest, s.url_digest);
    if p_tools is null then
        return;
    end if;
    delete from devart.server_tools t
    where t.server_id = v_id and p_account is null
      and t.name not in (select e ->> 'name' from jsonb_array_elements(p_tools) e);
    insert into devart.server_tools as t (server_id, name, description, effect)
    select distinct on (n.name) v_id, n.name,
        case when p_account is null then left(n.description, 1000) end, n.effect
    from jsonb_to_recordset(p_tools) as n (name text, description text, effect devart.step_effect)
    where char_length(n.name) between 1 and 128
    order by n.name, n.effect desc
    on conflict (server_id, name) do update
        set description = excluded.description,
            effect = greatest(excluded.effect, case when p_account is not null then t.effect end)
        where (t.description, t.effect) is distinct from (excluded.description, excluded.effect);
end
$$;

-- Why a gateway key may not call a tool that its project allows, or null. p_role is its owner's.
create or replace function devart_private.key_tool_refusal(
    p_tools text[], p_role devart.app_role, p_tool text, p_effect devart.step_effect
)
returns text language plpgsql immutable
set search_path = pg_catalog, pg_temp as $$
begin
    return case
        when not devart_private.is_listed(p_tool, p_tools) then 'this key may not call it.'
        when p_role = 'viewer' and p_effect <> 'pure'
            then 'a viewer''s key may call only read-only tools.' end;
end
$$;

-- p_names without the servers that are limited to other projects; null if the caller's key is not
-- valid. The first three arguments are those of gateway_caller.
create or replace function devart_private.gateway_tool_servers(
    p_task_id uuid, p_key_id text, p_secret bytea, p_names text[]
)
returns text[] language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_project_id uuid := (devart_private.gateway_caller(p_task_id, p_key_id, p_secret)).project_id;
begin
    return case when v_project_id is not null then array(
        select n.name from unnest(p_names) as n (name)
        left join devart.tool_servers s on s.name = n.name
        where s.id is null or devart_private.service_usable(s.id, v_project_id)
        order by n.name) end;
end
$$;

-- The names of the server's tools that the caller may use; null if its key is not valid. The first
-- three arguments are those of gateway_caller. Only a task can wait for approval.
create or replace function devart_private.gateway_tools(
    p_task_id uuid, p_key_id text, p_secret bytea, p_server text
)
returns text[] language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_caller record := devart_private.gateway_caller(p_task_id, p_key_id, p_secret);
begin
    if v_caller.project_id is null then
        return null;
    elsif devart_private.archive_refusal(v_caller.project_id, v_caller.agent_id) is not null then
        return '{}';
    end if;
    perform devart_private.enter_project(v_caller.project_id);
    return array(
        select t.name from devart.tools t join devart.tool_servers s on s.name = t.server
        where t.server = p_server and devart_private.service_usable(s.id, v_caller.project_id)
          and (t.action = 'allow' or t.action = 'ask' and p_task_id is not null)
          and devart_private.key_tool_refusal(
              v_caller.tools, v_caller.role, p_server || '/' || t.name, t.effect) is null);
end
$$;
