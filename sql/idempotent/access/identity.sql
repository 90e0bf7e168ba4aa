-- The caller's role and permissions. User accounts are in accounts.sql. The caller's identity
-- (my_user_id, my_agent_id) comes from native functions: pg_devart/src/caller.rs.
--
-- Functions that policies call are written in PL/pgSQL, which caches plans. Postgres up to 17
-- parses and plans the body of a non-inlined SQL function in every statement, which cost a quarter
-- of the time to create a task.

-- Returns the role of the calling service account, capped by the current role of the user who
-- issued the presented key. The cap stops a demoted user from keeping their access through a
-- service account. A key from another issuer restores the account's role.
create or replace function devart_private.service_account_role(p_account_id uuid)
returns devart.app_role language plpgsql stable strict
set search_path = pg_catalog, pg_temp as $$
begin
    return (
        -- The enum begins with the highest role. greatest() ignores the null of a key without an
        -- issuer.
        select greatest(a.role, r.role)
        from devart_private.service_account_keys k
        join devart.service_accounts a on a.id = k.account_id
        left join devart_private.role_in(a.project_id, k.issued_by) r (role) on true
        where k.account_id = p_account_id
          and k.key_id = current_setting('request.jwt.claims')::jsonb ->> 'service_key_id'
          and (k.issued_by is null or r.role is not null));
end
$$;

-- Returns the role of the calling user or service account in the current project, or null if it has
-- none. The role decides read access, and may_write decides write access.
create or replace function devart.get_my_role()
returns devart.app_role language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.require_same_by_now('select devart.get_my_role()::text');
    return coalesce(
        devart_private.role_in(devart.current_project(), devart.my_user_id()),
        devart_private.service_account_role(devart.my_account_id()));
end
$$;

-- Returns whether the caller can make changes in an area that require least_role or higher. Both
-- policies and functions use this predicate. A service account also needs the area among its
-- scopes. No service account can have the default area, 'people', so omitting the area admits only
-- users.
create or replace function devart.may_write(
    area devart.area default 'people', least_role devart.app_role default 'supervisor'
)
returns boolean language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_account_id uuid;
begin
    -- The enum begins with the highest role.
    if not coalesce(devart.get_my_role() <= may_write.least_role, false) then
        return false;
    end if;
    v_account_id := devart.my_account_id();
    if v_account_id is null then
        return true;
    end if;
    perform devart_private.require_same_by_now(
        'select a.scopes::text from devart.service_accounts a where a.id = $1', v_account_id);
    return exists (
        select from devart.service_accounts a
        where a.id = v_account_id and may_write.area = any (a.scopes));
end
$$;

-- Returns whether the caller is a user with the role supervisor or admin.
create or replace function devart.is_supervisor()
returns boolean language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
begin
    return devart.may_write('people');
end
$$;

-- Raises an error that names the required role and, for a service account, the required scope.
-- Errors: 42501.
create or replace function devart_private.refuse_writing(p_who text, p_area devart.area)
returns void language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_role devart.app_role := (
        select a.role from devart.service_accounts a where a.id = devart.my_account_id());
begin
    if v_role is null then
        raise exception 'only % may do this', p_who using errcode = '42501';
    elsif p_area = 'people' then
        raise exception 'only users who are % may do this. A service account can change the '
            'configuration with `devart config apply` and the scope config', p_who
            using errcode = '42501';
    end if;
    raise exception 'only % may do this, and their service accounts with the scope %', p_who,
        concat(p_area, case when devart.get_my_role() is distinct from v_role then
            '. The user who issued this key no longer has the role ' || v_role
            || ': ask an admin to run `devart service-account adopt`' end)
        using errcode = '42501';
end
$$;

-- Raises an error unless the caller is a supervisor or admin, a service account with such a role
-- and this scope, or an operator (defined in pg_devart/src/caller/kind.rs). Errors: 42501.
create or replace function devart_private.require_supervisor(p_area devart.area default 'people')
returns void language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    if devart_private.is_api_caller() and not devart.may_write(p_area) then
        perform devart_private.refuse_writing('supervisors', p_area);
    end if;
end
$$;

-- Like require_supervisor, but requires the admin role. Errors: 42501.
create or replace function devart_private.require_admin(p_area devart.area default 'people')
returns void language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    if devart_private.is_api_caller() and not devart.may_write(p_area, 'admin') then
        perform devart_private.refuse_writing('admins', p_area);
    end if;
end
$$;
