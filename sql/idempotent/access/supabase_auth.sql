-- The hook that Supabase Auth calls before it signs an access token, if configured
-- (supabase/README.md).

-- Adds the claim app_role: the user's role, or null. It is only for user interfaces. The database
-- reads user_roles on each request and never trusts this claim. A malformed event is returned
-- unchanged, because the hook does not decide access and an error would block all sign-ins.
create or replace function devart_private.custom_access_token_hook(event jsonb)
returns jsonb language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_user_id text := event ->> 'user_id';
    v_role devart.app_role;
begin
    if jsonb_typeof(event -> 'claims') is distinct from 'object' then
        return event;
    end if;
    if v_user_id ~* '^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$' then
        v_role := devart_private.role_in(devart.default_project(), v_user_id::uuid);
    end if;
    return jsonb_set(event, '{claims,app_role}', coalesce(to_jsonb(v_role), 'null'));
end
$$;
