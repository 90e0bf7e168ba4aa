-- The gateway's identity at the authorization servers of tool servers.

-- Returns the issuer to which a client's secret is pinned. p_issuer is pinned if there is none yet,
-- or with p_replaces. A null p_issuer only reads.
create or replace function devart_private.pin_tool_issuer(
    p_server text, p_client_id text, p_issuer text, p_replaces boolean
)
returns text language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    insert into devart_private.tool_issuers as i (server, client_id, issuer)
    select p_server, p_client_id, p_issuer where p_issuer is not null
    on conflict (server, client_id) do update set issuer = excluded.issuer
        where p_replaces and i.issuer <> excluded.issuer;
    return (
        select i.issuer from devart_private.tool_issuers i
        where i.server = p_server and i.client_id = p_client_id);
end
$$;

-- The server's registered client, if any. is_old: the authorization server may have purged it.
create or replace function devart_private.read_tool_client(p_server text)
returns table (sealed bytea, is_old boolean) language sql stable security definer rows 1
set search_path = pg_catalog, pg_temp as $$
    select c.sealed, c.registered_at < now() - interval '1 hour'
    from devart_private.tool_clients c where c.server = p_server
$$;

create or replace function devart_private.save_tool_client(p_server text, p_sealed bytea)
returns void language sql security definer
set search_path = pg_catalog, pg_temp as $$
    insert into devart_private.tool_clients (server, sealed) values (p_server, p_sealed)
    on conflict (server) do update set sealed = excluded.sealed, registered_at = now()
$$;
