-- Repeating the revocations that a restore undid.

-- Revokes one credential or role that the replaced database had revoked, if it is still valid here.
-- Returns whether anything changed. A role is lowered to p_role, or removed if that is null.
create or replace function devart_private.revoke_again(
    p_kind text, p_id text, p_project_id uuid, p_role devart.app_role
)
returns boolean language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_is_removed boolean;
begin
    case p_kind
    when 'agent key' then
        update devart_private.agent_api_keys k set revoked_at = now()
        where k.key_id = p_id and k.revoked_at is null;
    when 'service account key' then
        update devart_private.service_account_keys k set revoked_at = now()
        where k.key_id = p_id and k.revoked_at is null;
    when 'gateway key' then
        perform devart_private.end_gateway_key(k) from devart.gateway_keys k
        where k.id = p_id::uuid and k.revoked_at is null;
    when 'agent' then
        perform devart.set_agent_activation(a.id, false) from devart.agents a
        where a.id = p_id::uuid and a.status <> 'DEACTIVATED';
    when 'service account' then
        delete from devart.service_accounts a where a.id = p_id::uuid;
    when 'standing grant' then
        perform devart.end_grant(g.id) from devart.approval_grants g
        where g.id = p_id::uuid and g.ended_at is null;
    when 'tool connection' then
        delete from devart_private.tool_connections c where c.id = p_id::uuid;
    when 'session' then
        update devart_private.sessions s set ended_at = now()
        where s.id = p_id::uuid and s.ended_at is null;
    when 'user' then
        insert into devart_private.suspended_users (user_id)
        select u.id from auth.users u where u.id = p_id::uuid on conflict do nothing;
    when 'role' then
        -- The enum begins with the strongest role.
        delete from devart.user_roles r
        where r.user_id = p_id::uuid and p_project_id is null and p_role is null;
        v_is_removed := found;
        update devart.user_roles r set role = p_role
        where r.user_id = p_id::uuid and p_project_id is null and r.role < p_role;
        return v_is_removed or found;
    when 'membership' then
        delete from devart.project_members m
        where m.user_id = p_id::uuid and m.project_id = p_project_id and p_role is null;
        v_is_removed := found;
        update devart.project_members m set role = p_role
        where m.user_id = p_id::uuid and m.project_id = p_project_id and m.role < p_role;
        return v_is_removed or found;
    end case;
    return found;
end
$$;
