-- The accounts that projects, users and customers have connected at tool servers.

create or replace function devart_private.account_kind(p_of devart_private.tool_connections)
returns text language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select case when p_of.user_id is not null then 'user'
        when p_of.customer is not null then 'customer' else 'shared' end
$$;

create or replace function devart_private.account_owner(p_of devart_private.tool_connections)
returns text language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return case when p_of.user_id is null then p_of.customer else coalesce(
        (select nullif(u.email, '') from auth.users u where u.id = p_of.user_id),
        p_of.user_id::text) end;
end
$$;

-- The stored connection with this server, project and owner, or null.
create or replace function devart_private.find_connection(p_of devart_private.tool_connections)
returns devart_private.tool_connections language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return (
        select c from devart_private.tool_connections c
        where (c.server_id, c.project_id) = (p_of.server_id, p_of.project_id) and (
            c.customer = p_of.customer
            or c.customer is null and p_of.customer is null
               and c.user_id is not distinct from p_of.user_id));
end
$$;

-- Like find_connection, but creates the connection if it is missing, and locks it.
create or replace function devart_private.lock_connection(p_of devart_private.tool_connections)
returns devart_private.tool_connections language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    insert into devart_private.tool_connections as c (project_id, server_id, user_id, customer)
    values (p_of.project_id, p_of.server_id, p_of.user_id, p_of.customer)
    on conflict on constraint tool_connections_owner_key do update set sealed = c.sealed
    returning c.* into p_of;
    return p_of;
end
$$;

-- Admins manage every connection, users their own, and applications those of customers.
create or replace function devart_private.manages_connection(p_of devart_private.tool_connections)
returns boolean language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return devart_private.sees_project(p_of.project_id) and (
        not devart_private.is_api_caller() or devart.may_write('people', 'admin')
        or p_of.user_id = devart.my_user_id()
        or p_of.customer is not null and devart.my_account_id() is not null
           and devart.may_write('tasks')) is true;
end
$$;

-- Errors: 22023 max_rows is not 1 to 1000.
create or replace function devart.list_tool_connections(
    server text default null, customer text default null, own boolean default false,
    before uuid default null, max_rows int default 50
)
returns table (
    id uuid, server_name text, account text, owner text, user_id uuid, status text,
    connected_at timestamptz, waiting_tasks bigint
)
language plpgsql stable security definer
set search_path = pg_catalog, pg_temp set jit = off set plan_cache_mode = force_custom_plan as $$
#variable_conflict use_variable
declare
    v_project_id constant uuid := devart.current_project();
    v_user_id constant uuid := devart.my_user_id();
    v_skips_customers constant boolean := own is true or not devart_private.manages_connection(
        jsonb_populate_record(null::devart_private.tool_connections,
            jsonb_build_object('project_id', v_project_id, 'customer', '')));
begin
    perform devart_private.check_max_rows(max_rows);
    if not devart_private.sees_project(v_project_id) then
        return;
    end if;
    return query
    select c.id, s.name, devart_private.account_kind(c), devart_private.account_owner(c), c.user_id,
        case when c.grant_id is null and c.connected_at is null then 'requested'
            when c.grant_id is null or c.url_digest <> s.url_digest then 'expired'
            when c.failures >= 3 then 'failing' else 'connected' end,
        c.connected_at, (select count(*) from devart.task_waits w where w.connection_id = c.id)
    from devart_private.tool_connections c join devart.tool_servers s on s.id = c.server_id
    where c.project_id = v_project_id and (before is null or c.id < before)
      and (server is null or s.name = server) and (customer is null or c.customer = customer)
      and (c.customer is null or not v_skips_customers)
      and (c.user_id is null or c.user_id = v_user_id
           or own is not true and devart_private.manages_connection(c))
    order by c.id desc limit max_rows;
end
$$;

-- Errors: P0002 no such connection, 42501.
create or replace function devart.disconnect_tool(connection_id uuid)
returns void language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_connection constant devart_private.tool_connections := (
        select c from devart_private.tool_connections c
        where c.id = disconnect_tool.connection_id and devart_private.in_project(c.project_id));
begin
    if not devart_private.sees_project(devart.current_project())
       or v_connection.id is not null and not devart_private.manages_connection(v_connection) then
        raise exception 'only its owner or an admin can remove a connection'
            using errcode = '42501';
    elsif v_connection.id is null then
        perform devart_private.refuse_argument('connection_id',
            format('No connection has the id %s.', disconnect_tool.connection_id), 'P0002');
    end if;
    delete from devart_private.tool_connections c where c.id = v_connection.id;
end
$$;

-- Writes an audit entry for a connection. It omits the customer, so an erasure need not find it.
create or replace function devart_private.audit_connection(
    p_of devart_private.tool_connections, p_action text, p_actor text
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_row constant jsonb := jsonb_strip_nulls(jsonb_build_object(
        'name', (select s.name from devart.tool_servers s where s.id = p_of.server_id),
        'account', devart_private.account_kind(p_of), 'user_id', p_of.user_id));
begin
    insert into devart.audit_log (actor, action, table_name, row_id, before, after, project_id)
    values (p_actor, p_action, 'tool_connections', p_of.id::text,
        case p_action when 'delete' then v_row end, case p_action when 'insert' then v_row end,
        p_of.project_id);
end
$$;

create or replace function devart_private.tool_connections_after_delete()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.end_connection_waits(old.id, 'declined');
    if old.connected_at is not null then
        perform devart_private.audit_connection(old, 'delete', devart_private.actor());
    end if;
    return null;
end
$$;
create or replace trigger tool_connections_after_delete after delete
    on devart_private.tool_connections
    for each row execute function devart_private.tool_connections_after_delete();

create or replace function devart_private.disconnect_suspended_user()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    delete from devart_private.tool_authorizations a where a.user_id = new.user_id;
    delete from devart_private.tool_connections c where c.user_id = new.user_id;
    return null;
end
$$;
create or replace trigger suspended_users_disconnect after insert on devart_private.suspended_users
    for each row execute function devart_private.disconnect_suspended_user();
