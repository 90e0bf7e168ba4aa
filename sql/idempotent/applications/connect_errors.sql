-- The gateway's errors in connecting an account. Only an operator can fix them.

-- Records the outcome of the gateway's step for devart doctor, and alerts about a new error.
-- Returns the error for the account's owner: a customer is not told about settings and addresses.
create or replace function devart_private.report_connect_error(
    p_of devart_private.tool_connections, p_error text
)
returns text language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_server constant text := (
        select s.name from devart.tool_servers s where s.id = p_of.server_id);
begin
    update devart.tool_servers s set connect_error = left(p_error, 2000)
    where s.id = p_of.server_id and s.connect_error is distinct from left(p_error, 2000);
    if p_error is null or p_of.customer is null then
        return p_error;
    end if;
    if not exists (
        select from devart.alerts a
        where a.id > devart_private.first_id_at(now() - interval '1 hour')
          and a.kind = 'connection_failing' and a.key = v_server
    ) then
        perform devart_private.alert('connection_failing', v_server, jsonb_build_object(
            'server', v_server, 'message', 'A customer could not connect an account. ' || p_error));
    end if;
    return format(
        'Your %s account cannot be connected right now. Please try again later.', v_server);
end
$$;
