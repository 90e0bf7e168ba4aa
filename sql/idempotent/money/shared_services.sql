-- Which projects can use a service, and who manages it. A service belongs to one project. A shared
-- one belongs to the installation, and its row is in the project "default".

-- Whether the caller may read what all projects together have spent.
create or replace function devart.reads_shared_costs()
returns boolean language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
begin
    return devart.reads_all_costs() or devart_private.has_one_project();
end
$$;

-- Whether a project can use the service. It sets no search_path, so that Postgres inlines it into
-- each charge.
create or replace function devart_private.serves(
    p_service devart.service_registry, p_project_id uuid
)
returns boolean language sql immutable parallel safe as $$
    select case when p_service.shared
        then p_service.shared_with is null or p_project_id = any (p_service.shared_with)
        else p_service.project_id = p_project_id end
$$;

create or replace function devart_private.service_usable(p_service_id uuid, p_project_id uuid)
returns boolean language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return exists (
        select from devart.service_registry s
        where s.id = p_service_id and devart_private.serves(s, p_project_id));
end
$$;

-- Refuses a change that only admins of the installation may make. The API passes this message on.
-- Errors: 42501.
create or replace function devart_private.refuse_installation_limit(p_action text)
returns void language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.refuse_argument(
        'scope', format('Only an admin of the installation can %s.', p_action), '42501');
end
$$;

-- Requires that the caller may manage the service. Call it after checking the caller's role, which
-- suffices while there is only one project.
-- Errors: P0002 no such service in the caller's project, 42501 the service is shared.
create or replace function devart_private.require_service_manager(p_service_id uuid)
returns void language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_shared boolean;
begin
    select s.shared into v_shared from devart.service_registry s
    where s.id = p_service_id and (
        not devart_private.is_api_caller() or devart_private.serves(s, devart.current_project())
        or s.shared and devart.installation_role() = 'admin');
    if not found then
        perform devart_private.refuse_argument(
            'service_id', format('No service has the id %s.', p_service_id), 'P0002');
    elsif v_shared and not devart_private.has_one_project() and devart_private.is_api_caller()
          and devart.installation_role() is distinct from 'admin' then
        perform devart_private.refuse_installation_limit('change a shared service');
    end if;
end
$$;

-- The id of the shared service with this name, which is created or shared if necessary.
-- Errors: 23505 the name belongs to a project other than "default".
create or replace function devart_private.shared_service(
    p_name text, p_description text default null
)
returns uuid language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_id uuid;
begin
    insert into devart.service_registry (name, description, project_id, shared)
    values (p_name, p_description, devart.default_project(), true)
    on conflict (name) do nothing;
    select s.id into v_id from devart.service_registry s
    where s.name = p_name and s.project_id = devart.default_project();
    if not found then
        perform devart_private.refuse_argument('name', format(
            'A project has its own service named "%s". Rename that service first.', p_name),
            '23505');
    end if;
    update devart.service_registry s set shared = true where s.id = v_id and not s.shared;
    return v_id;
end
$$;

-- Shares a service with the named projects, or with all if projects is null.
-- Errors: P0002, 22023, 42501, 55000 the service is not in the project "default".
create or replace function devart.share_service(
    service_id uuid, shared boolean default true, projects text[] default null
)
returns devart.service_registry language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
#variable_conflict use_variable
declare
    v_service devart.service_registry;
    v_unknown text;
begin
    perform devart_private.require_installation_admin('money');
    if shared is null then
        perform devart_private.refuse_argument('shared', 'must be true or false');
    elsif not shared and projects is not null then
        perform devart_private.refuse_argument('projects', 'applies only to a shared service');
    end if;
    select n into v_unknown from unnest(projects) n
    where not exists (select from devart.projects p where p.name = n);
    if found then
        perform devart_private.refuse_argument(
            'projects', format('No project is named "%s".', left(v_unknown, 40)));
    end if;
    v_service := devart_private.service_to_change(service_id);
    if v_service.project_id <> devart.default_project() then
        perform devart_private.refuse_argument(
            'service_id', 'Only a service of the project "default" can be shared.', '55000');
    elsif not shared and exists (
        select from devart.charges c
        where c.service_id = service_id and c.project_id <> devart.default_project()
    ) then
        -- Unsharing would show other projects' spending to the members of "default", so the service
        -- stays shared with that project only.
        shared := true;
        projects := '{default}';
    end if;
    update devart.service_registry s
    set shared = shared, shared_with = case when projects is not null then array(
        select p.id from devart.projects p where p.name = any (projects) order by p.id) end
    where s.id = service_id
    returning s.* into v_service;
    return v_service;
end
$$;

create or replace trigger service_registry_sharing_audit after update of shared, shared_with
    on devart.service_registry
    for each row execute function devart_private.audit();
