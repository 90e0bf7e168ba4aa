-- Connecting an account. The API and the gateway talk through a row, since the API may have no
-- network path to the gateway (docs/design/tool-connections.md).
--
--   requested -> preparing   a gateway builds the URL of the consent page
--   open                     the browser is at the authorization server
--   confirmed -> exchanging  the owner has come back with a code, and a gateway exchanges it
--   ended                    connected, unless there is an error

-- Returns the id of the authorization, which replaces an earlier one of the same connection.
-- Errors: P0002 no such server, 22023, 55000 the server takes no connections now, 42501.
create or replace function devart.authorize_tool(
    server text, customer text default null, return_url text default null, user_id uuid default null
)
returns uuid language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
#variable_conflict use_variable
declare
    v_server devart.tool_servers;
    v_of devart_private.tool_connections;
    v_id uuid;
begin
    v_of.project_id := devart.current_project();
    if not devart_private.sees_project(v_of.project_id) then
        raise exception 'only members can connect an account' using errcode = '42501';
    elsif user_id is not null and user_id is distinct from devart.my_user_id() then
        raise exception 'This link is for another user.' using errcode = '42501';
    end if;
    perform devart_private.check_length('server', server, 64),
        devart_private.check_length('customer', customer, 200),
        devart_private.check_length('return_url', return_url, 2000);
    select s.* into v_server from devart.tool_servers s
    where s.name = server and devart_private.service_usable(s.id, v_of.project_id);
    if not found then
        perform devart_private.refuse_argument(
            'server', format('No tool server has the name %s.', server), 'P0002');
    elsif v_server.account is null then
        perform devart_private.refuse_argument('server', format('The server %s %s.', server,
            coalesce('is unavailable: ' || v_server.last_error,
                'needs no connection, because its entry has no oauth.account')), '55000');
    elsif (v_server.account = 'customer') <> (customer is not null) then
        perform devart_private.refuse_argument('customer', format(case when customer is null
            then 'Customers connect to %s in your application, which names the customer.'
            else 'The server %s does not use the accounts of customers.' end, server));
    elsif (customer is null) <> (return_url is null) or return_url !~ '^https?://[^/[:space:]]' then
        perform devart_private.refuse_argument(
            'return_url', 'must be an HTTP URL for a customer, and is not allowed otherwise');
    end if;
    v_of.server_id := v_server.id;
    v_of.customer := customer;
    v_of.user_id := case v_server.account when 'user' then devart_private.person_with_role() end;
    if not devart_private.manages_connection(v_of) then
        raise exception 'Only % can connect this account.', case when customer is null
            then 'an admin' else 'an admin or a service account with the scope tasks' end
            using errcode = '42501';
    elsif not exists (
        select from devart.gateways g
        where g.online_until > now() and v_server.id = any (g.tool_server_ids)
    ) then
        perform devart_private.refuse_argument(
            'server', format('No running gateway has the server %s.', server), '55000');
    end if;
    v_of := devart_private.lock_connection(v_of);
    delete from devart_private.tool_authorizations a where a.connection_id = v_of.id;
    insert into devart_private.tool_authorizations as a (connection_id, user_id, actor, return_url)
    values (v_of.id, devart.my_user_id(), devart_private.actor(), return_url)
    returning a.id into v_id;
    return v_id;
end
$$;

-- Returns the callback's redirect target: a URL, or a path in the console. Null for an unknown
-- state. Each server has its own callback, so that no server can collect another's codes.
create or replace function devart_private.tool_callback_target(p_server text, p_state text)
returns text language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
begin
    return (
        select coalesce(a.return_url, case when p.id = devart.default_project() then ''
            else '/p/' || p.name end || '/connect')
        from devart_private.tool_authorizations a
        join devart_private.tool_connections c on c.id = a.connection_id
        join devart.tool_servers s on s.id = c.server_id
        join devart.projects p on p.id = c.project_id
        where a.state = p_state and s.name = p_server);
end
$$;

-- Accepts the authorization server's response if the caller started the authorization, and
-- otherwise ends it. Returns its id. Repeating the call changes nothing.
-- Errors: P0002 an unknown or expired link, 22023, 42501.
create or replace function devart.confirm_tool_consent(
    state text, code text default null, issuer text default null, error text default null,
    customer text default null
)
returns uuid language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
#variable_conflict use_variable
declare
    v_of devart_private.tool_connections;
    v_open devart_private.tool_authorizations;
    v_is_owner boolean;
    v_error text;
begin
    if not devart_private.sees_project(devart.current_project()) then
        raise exception 'only members can connect an account' using errcode = '42501';
    end if;
    perform devart_private.check_length('code', code, 8192),
        devart_private.check_length('issuer', issuer, 2000),
        devart_private.check_length('error', error, 200);
    select c.* into v_of
    from devart_private.tool_authorizations a
    join devart_private.tool_connections c on c.id = a.connection_id
    where a.state = state and devart_private.in_project(c.project_id) for no key update of c;
    select a.* into v_open from devart_private.tool_authorizations a
    where a.state = state and a.connection_id = v_of.id and a.expires_at > now() for update;
    v_is_owner := found and devart_private.manages_connection(v_of)
        and v_of.customer is not distinct from customer
        and (customer is not null or v_open.user_id is not distinct from devart.my_user_id());
    if v_open.id is null or v_open.stage <> 'open'
       and (not v_is_owner or v_open.error is null and v_open.code is distinct from code) then
        perform devart_private.refuse_argument(
            'state', 'This link has expired or was already used. Start again.', 'P0002');
    elsif v_open.stage <> 'open' then
        return v_open.id;
    end if;
    v_error := case
        when not v_is_owner then 'This link is for someone else, so nothing was connected.'
        when error = 'access_denied' then 'Access was denied, so nothing was connected.'
        when error is not null or code is null then format(
            'The authorization server returned the error %s.', coalesce(error, '"no code"')) end;
    update devart_private.tool_authorizations a
    set stage = case when v_error is null then 'confirmed' else 'ended' end, error = v_error,
        code = case when v_error is null then code end, issuer = issuer
    where a.id = v_open.id;
    if v_is_owner and error = 'access_denied' then
        perform devart_private.end_connection_waits(v_of.id, 'declined');
    end if;
    return v_open.id;
end
$$;

-- Returns the status of an authorization to the API, which got the id from a function above.
create or replace function devart_private.tool_authorization(p_id uuid)
returns table (stage text, url text, expires_at timestamptz, error text, server text)
language sql stable security definer rows 1
set search_path = pg_catalog, pg_temp as $$
    select a.stage, a.url, a.expires_at, a.error, s.name
    from devart_private.tool_authorizations a
    join devart_private.tool_connections c on c.id = a.connection_id
    join devart.tool_servers s on s.id = c.server_id
    where a.id = p_id
$$;

-- Claims a server's authorizations for a gateway to prepare, or to exchange if they have a code.
create or replace function devart_private.take_tool_authorizations(p_server text)
returns table (id uuid, sealed bytea, code text, issuer text) language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    return query
    update devart_private.tool_authorizations a
    set stage = case a.stage when 'requested' then 'preparing' else 'exchanging' end
    where a.id = any (array(
        select o.id from devart_private.tool_authorizations o
        join devart_private.tool_connections c on c.id = o.connection_id
        join devart.tool_servers s on s.id = c.server_id
        where o.stage in ('requested', 'confirmed') and o.expires_at > now() and s.name = p_server
        order by o.expires_at limit 20 for update of o skip locked))
    returning a.id, a.sealed, a.code, a.issuer;
end
$$;

-- Stores a gateway's result: an error, the consent page with its state, or else the grant,
-- which is for the tool server's URL with p_url_digest.
create or replace function devart_private.advance_tool_authorization(
    p_id uuid, p_error text, p_sealed bytea, p_url text, p_state text,
    p_url_digest text default null
)
returns void language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_of devart_private.tool_connections;
    v_actor text;
begin
    select c.* into v_of
    from devart_private.tool_authorizations a
    join devart_private.tool_connections c on c.id = a.connection_id
    where a.id = p_id for update of c;
    p_error := devart_private.report_connect_error(v_of, p_error);
    update devart_private.tool_authorizations a
    set stage = case when p_url is null then 'ended' else 'open' end, url = p_url,
        state = coalesce(p_state, a.state), error = left(p_error, 2000),
        sealed = case when p_url is not null then p_sealed end
    where a.id = p_id and a.stage in ('preparing', 'exchanging') returning a.actor into v_actor;
    if found and p_error is null and p_url is null then
        update devart_private.tool_connections c
        set grant_id = p_id, sealed = p_sealed, locked_until = null, connected_at = now(),
            url_digest = p_url_digest, failures = 0
        where c.id = v_of.id;
        perform devart_private.audit_connection(v_of, 'insert', v_actor);
        perform devart_private.end_connection_waits(v_of.id, 'connected');
    end if;
end
$$;
