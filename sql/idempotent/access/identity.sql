-- What a caller may do. (Accounts of people: accounts.sql.)
-- (Who is calling in the narrow sense, my_user_id and my_agent_id, is native:
-- pg_devart/src/caller.rs.)
--
-- What policies ask is PL/pgSQL, which keeps its plan: Postgres up to 17 parses and plans the body
-- of a SQL function that it cannot inline in every statement (a quarter of what creating a task
-- took).

-- The role of the service account that calls, by the key that it shows: no more than the person may
-- do now who gave the key out, lest anybody keeps by a script what was taken from them. With a key
-- from somebody else the account may do again what it could.
create or replace function devart_private.role_of_script(p_account_id uuid)
returns devart.app_role language plpgsql stable strict
set search_path = pg_catalog, pg_temp as $$
begin
    return (
        -- The enum begins with who may do the most; null, of who has no issuer, does not count.
        select greatest(a.role, r.role)
        from devart_private.service_account_keys k
        join devart.service_accounts a on a.id = k.account_id
        left join devart_private.role_in(a.project_id, k.issued_by) r (role) on true
        where k.account_id = p_account_id
          and k.key_id = current_setting('request.jwt.claims')::jsonb ->> 'service_key_id'
          and (k.issued_by is null or r.role is not null));
end
$$;

-- The role of the calling user or service account in the current project, or null if it has
-- none. It says what may be read; what may be changed, may_write says.
create or replace function devart.get_my_role()
returns devart.app_role language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.require_same_by_now('select devart.get_my_role()::text');
    return coalesce(
        devart_private.role_in(devart.current_project(), devart.my_user_id()),
        devart_private.role_of_script(devart.my_account_id()));
end
$$;

-- Replaced by sees_project.
drop function if exists devart_private.sees_all();

-- Whether the caller may change what belongs to an area of work, which takes this role or a higher
-- one: the one predicate behind policies and functions. A service account needs the area among its
-- scopes as well. The area people is no account's scope: whoever names none here asks for people.
create or replace function devart.may_write(
    area devart.area default 'people', least_role devart.app_role default 'supervisor'
)
returns boolean language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_account_id uuid;
begin
    -- The enum begins with who may do the most.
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

-- Whether a person calls who manages work.
create or replace function devart.is_supervisor()
returns boolean language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
begin
    return devart.may_write('people');
end
$$;

-- Their forms without an area, beside which calls would be ambiguous.
drop function if exists devart_private.require_supervisor();
drop function if exists devart_private.require_admin();

-- Says who may, to a service account also with which scope. Errors: 42501.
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

-- Refuses everybody but supervisors, service accounts that have the area and operators
-- (pg_devart/src/caller/kind.rs says who is one). Errors: 42501.
create or replace function devart_private.require_supervisor(p_area devart.area default 'people')
returns void language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    if devart_private.is_api_caller() and not devart.may_write(p_area) then
        perform devart_private.refuse_writing('supervisors', p_area);
    end if;
end
$$;

-- The same with admins. Errors: 42501.
create or replace function devart_private.require_admin(p_area devart.area default 'people')
returns void language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    if devart_private.is_api_caller() and not devart.may_write(p_area, 'admin') then
        perform devart_private.refuse_writing('admins', p_area);
    end if;
end
$$;
