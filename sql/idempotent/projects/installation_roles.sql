-- Rights that do not follow from the role in the current project alone.

-- The caller's role in the project "default", whose admins administer the installation.
create or replace function devart.installation_role()
returns devart.app_role language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.require_same_by_now('select devart.installation_role()::text');
    return coalesce(
        devart_private.role_in(devart.default_project(), devart.my_user_id()),
        (select devart_private.service_account_role(a.id) from devart.service_accounts a
         where a.id = devart.my_account_id() and a.project_id = devart.default_project()));
end
$$;

-- Like may_write, for resources that belong to the whole installation.
create or replace function devart.may_administer(
    area devart.area default 'people', least_role devart.app_role default 'admin'
)
returns boolean language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
begin
    return coalesce(devart.installation_role() <= may_administer.least_role, false)
        and devart.may_write(may_administer.area, may_administer.least_role);
end
$$;

-- Raises an error unless the caller is an operator or an installation admin. Errors: 42501.
create or replace function devart_private.require_installation_admin(
    p_area devart.area default 'people'
)
returns void language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.require_admin(p_area);
    if devart_private.is_api_caller() and not devart.may_administer(p_area) then
        perform devart_private.refuse_writing('admins of the installation', p_area);
    end if;
end
$$;

-- Whether the caller reads the costs and budgets of all projects.
create or replace function devart.reads_all_costs()
returns boolean language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
begin
    return not devart_private.is_api_caller()
        or coalesce(devart.installation_role() = 'admin', false)
        or exists (
            select from devart_private.billing_users b
            where b.user_id = devart.my_user_id() and not exists (
                select from devart_private.suspended_users s where s.user_id = b.user_id));
end
$$;

-- Whether the caller's role may read the prompts and tool results of the current project.
-- An agent counts as a supervisor, because any supervisor can issue its keys.
create or replace function devart.reads_prompts()
returns boolean language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
begin
    return not devart_private.is_api_caller() or exists (
        select from devart.projects p
        where p.id = (select devart.current_project())
          and p.prompt_role >= (select case
              when coalesce(devart.my_agent_id(), devart.my_task_id()) is null
              then devart.get_my_role() else 'supervisor' end));
end
$$;
