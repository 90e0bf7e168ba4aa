-- The project of a request, and the roles of users in projects (docs/design/authorization.md).

-- Sets no search_path, so that Postgres inlines a call as the constant.
create or replace function devart.default_project()
returns uuid language sql immutable parallel safe
return '00000000-0000-0000-0000-000000000001'::uuid;

-- A user's role in a project, or null. Admins of the installation are admins of every project.
create or replace function devart_private.role_in(p_project_id uuid, p_user_id uuid)
returns devart.app_role language plpgsql stable strict
set search_path = pg_catalog, pg_temp as $$
declare
    v_role devart.app_role;
begin
    if exists (select from devart_private.suspended_users s where s.user_id = p_user_id) then
        return null;
    end if;
    select r.role into v_role from devart.user_roles r where r.user_id = p_user_id;
    if v_role = 'admin' or p_project_id = devart.default_project() then
        return v_role;
    end if;
    return (
        select m.role from devart.project_members m
        where m.project_id = p_project_id and m.user_id = p_user_id);
end
$$;

-- Everyone who has a role in a project.
create or replace function devart_private.members_of(p_project_id uuid)
returns table (user_id uuid, role devart.app_role) language sql stable
set search_path = pg_catalog, pg_temp as $$
    select a.user_id, min(a.role)
    from (
        select r.user_id, r.role from devart.user_roles r
        where r.role = 'admin' or p_project_id = devart.default_project()
        union all
        select m.user_id, m.role from devart.project_members m where m.project_id = p_project_id
    ) a
    where not exists (select from devart_private.suspended_users s where s.user_id = a.user_id)
    group by a.user_id
$$;

-- The project of a user whose request names none: "default" if they have a role there, otherwise
-- the first project that they joined, preferring one that is not archived.
create or replace function devart_private.home_project(p_user_id uuid)
returns uuid language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    if exists (select from devart.user_roles r where r.user_id = p_user_id) then
        return devart.default_project();
    end if;
    return coalesce(
        (select p.id from devart.project_members m join devart.projects p on p.id = m.project_id
         where m.user_id = p_user_id
         order by p.archived_at is not null, m.created_at, p.name limit 1),
        devart.default_project());
end
$$;

-- Raises the same error for a missing project and for a non-member, so that it does not reveal
-- which projects exist. Errors: 42501.
create or replace function devart_private.refuse_project(p_name text)
returns void language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    raise exception 'The project "%" does not exist, or you are not a member of it.',
        left(p_name, 40) using errcode = '42501', detail = '{"field": "project"}';
end
$$;

-- Returns the request's project. The API passes the project's name in the claims, PostgREST in the
-- headers, and a SQL client in the setting devart.project. Errors: 42501.
create or replace function devart.current_project()
returns uuid language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_caller uuid;
    v_name text;
    v_user_id uuid;
    v_own uuid;
    v_named uuid;
begin
    -- A fast path for plain SQL clients: PL/pgSQL initializes each expression once per transaction.
    if concat(
        devart.my_id(), current_setting('devart.project', true),
        current_setting('request.headers', true)) = ''
    then
        return devart.default_project();
    end if;
    v_caller := devart.my_id();
    v_name := coalesce(
        case when v_caller is not null then
            current_setting('request.jwt.claims')::jsonb ->> 'devart_project' end,
        nullif(current_setting('devart.project', true), ''),
        nullif(current_setting('request.headers', true), '')::json ->> 'x-devart-project');
    if v_caller is not null then
        v_user_id := devart.my_user_id();
        if v_user_id is null then
            v_own := coalesce(
                (select a.project_id from devart.agents a where a.id = v_caller),
                (select s.project_id from devart.service_accounts s where s.id = v_caller),
                devart.default_project());
        elsif v_name is null then
            return devart_private.home_project(v_user_id);
        end if;
    end if;
    if v_name is null then
        return coalesce(v_own, devart.default_project());
    end if;
    select p.id into v_named from devart.projects p where p.name = v_name;
    if v_named is null or v_named <> v_own
       or v_user_id is not null and devart_private.role_in(v_named, v_user_id) is null then
        perform devart_private.refuse_project(v_name);
    end if;
    return v_named;
end
$$;

-- Makes a project the current one until the transaction ends, and returns the previous one. For
-- maintenance and bridges, which act on rows of any project. It cannot change the project of an
-- agent, a service account, or a request whose claims name a project.
create or replace function devart_private.enter_project(p_project_id uuid)
returns uuid language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_previous uuid := devart.current_project();
begin
    if p_project_id <> v_previous then
        perform set_config('devart.project', p.name, true)
        from devart.projects p where p.id = p_project_id;
    end if;
    return v_previous;
end
$$;

-- Whether the caller can address a row of this project by its id. Operators can address any.
create or replace function devart_private.in_project(p_project_id uuid)
returns boolean language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return not devart_private.is_api_caller()
        or coalesce(p_project_id = devart.current_project(), false);
end
$$;

-- Whether the caller may read all rows of this project: an operator, or a user or service account
-- whose current project it is. For definer functions, which bypass the policies.
create or replace function devart_private.sees_project(p_project_id uuid)
returns boolean language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return not devart_private.is_api_caller()
        or coalesce(p_project_id = devart.current_project(), false)
           and devart.get_my_role() is not null;
end
$$;

-- Refuses new work in an archived project. Errors: 55000.
create or replace function devart_private.require_active_project(p_project_id uuid)
returns void language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_name text;
begin
    select p.name into v_name from devart.projects p
    where p.id = p_project_id and p.archived_at is not null;
    if found then
        raise exception 'The project "%" is archived and accepts no new work.', v_name
            using errcode = '55000', detail = '{"field": "project"}';
    end if;
end
$$;
