-- The gateway's access to the encrypted tokens of connections. Writes are compare-and-swap: they
-- pass the value that the gateway read, and do nothing if it has changed.

create or replace function devart_private.read_tool_grant(p_grant_id uuid)
returns bytea language sql stable security definer
set search_path = pg_catalog, pg_temp as $$
    select c.sealed from devart_private.tool_connections c where c.grant_id = p_grant_id
$$;

-- Acquires the right to refresh the tokens, and returns whether it did. It is a lease, so that no
-- transaction stays open.
create or replace function devart_private.lock_tool_grant(p_grant_id uuid, p_read bytea)
returns boolean language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    update devart_private.tool_connections c
    set locked_until = clock_timestamp() + interval '40 seconds'
    where c.grant_id = p_grant_id and c.sealed = p_read
      and (c.locked_until > clock_timestamp()) is not true;
    return found;
end
$$;

-- Ends the lease. With a null p_sealed the grant was rejected, and the owner must consent again.
create or replace function devart_private.save_tool_grant(
    p_grant_id uuid, p_read bytea, p_sealed bytea
)
returns void language sql security definer
set search_path = pg_catalog, pg_temp as $$
    update devart_private.tool_connections c
    set sealed = p_sealed, grant_id = case when p_sealed is not null then c.grant_id end,
        locked_until = null
    where c.grant_id = p_grant_id and c.sealed = p_read
$$;

-- A page of the grants that another key has encrypted. Each begins with the id of its key.
create or replace function devart_private.outdated_tool_grants(p_key_id bytea, p_after uuid)
returns table (grant_id uuid, sealed bytea) language sql stable security definer
set search_path = pg_catalog, pg_temp as $$
    select c.grant_id, c.sealed from devart_private.tool_connections c
    where c.grant_id > p_after and substr(c.sealed, 1, length(p_key_id)) <> p_key_id
    order by c.grant_id limit 100
$$;

-- The newest grants of a server, from which the gateway learns the issuer of its client.
create or replace function devart_private.newest_tool_grants(p_server text)
returns table (grant_id uuid, sealed bytea) language sql stable security definer
set search_path = pg_catalog, pg_temp as $$
    select c.grant_id, c.sealed
    from devart_private.tool_connections c join devart.tool_servers s on s.id = c.server_id
    where s.name = p_server and c.grant_id is not null
    order by c.connected_at desc limit 100
$$;

-- Counts the requests in a row that got no token which the server accepts.
create or replace function devart_private.note_tool_grant_use(p_grant_id uuid, p_works boolean)
returns void language sql security definer
set search_path = pg_catalog, pg_temp as $$
    update devart_private.tool_connections c
    set failures = case when p_works then 0 else least(c.failures + 1, 1000) end
    where c.grant_id = p_grant_id and (c.failures > 0 or not p_works)
$$;
