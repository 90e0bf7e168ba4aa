-- What Supabase Auth asks before it signs an access token, where it is set up to
-- (supabase/README.md).

-- Adds the claim app_role: what the person may do, null for nothing. It is for pages, which show by
-- it what somebody can do; the database asks user_roles at each request and never this claim.
-- An odd event comes back as it is: whom to let in is not decided here, and an error would let
-- nobody in.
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
