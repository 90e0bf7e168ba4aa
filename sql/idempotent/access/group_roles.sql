-- Roles that the identity provider's groups grant.

-- A null role removes the mapping. Errors: 22023, 42501, P0002.
create or replace function devart.set_group_role(
    group_name text, project text, role devart.app_role
)
returns void language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
#variable_conflict use_variable
declare
    v_project_id uuid;
begin
    perform devart_private.require_admin_of(null);
    v_project_id := devart_private.project_to_manage(project, 'admin');
    if group_name is null or length(group_name) not between 1 and 500
       or group_name ~ '^[[:space:]]|[[:space:]]$|[[:cntrl:]]' then
        perform devart_private.refuse_argument(
            'group_name', 'must be one line of 1 to 500 characters, without spaces at its ends');
    end if;
    if role is not null then
        insert into devart_private.group_roles (project_id, group_name, role)
        values (v_project_id, group_name, role)
        on conflict on constraint group_roles_group_key do update set role = excluded.role;
        return;
    end if;
    delete from devart_private.group_roles g
    where g.project_id = v_project_id and g.group_name = group_name;
    if not found then
        perform devart_private.refuse_argument('group_name', format(
            'The group "%s" has no role in the project "%s".', group_name, project), 'P0002');
    end if;
end
$$;

create or replace trigger group_roles_audit after insert or update or delete
    on devart_private.group_roles
    for each row execute function devart_private.audit();

-- Errors: 42501.
create or replace function devart.group_roles()
returns table (group_name text, project text, role devart.app_role)
language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.require_installation_admin();
    return query
    select g.group_name, p.name::text, g.role
    from devart_private.group_roles g join devart.projects p on p.id = g.project_id
    order by 1, 2;
end
$$;

-- Gives a user the highest role of their groups in each project, and removes the roles of groups
-- that they left. Roles that were granted manually are not changed. The caller locks the account.
create or replace function devart_private.apply_groups(p_user_id uuid, p_groups text[])
returns void language sql
set search_path = pg_catalog, pg_temp as $$
    with granted as (
        -- The enum begins with the highest role.
        select g.project_id, min(g.role) as role from devart_private.group_roles g
        where g.group_name = any (p_groups) group by g.project_id
    ), left_default as (
        delete from devart.user_roles r
        where r.user_id = p_user_id and r.from_group
          and devart.default_project() not in (select g.project_id from granted g)
    ), left_others as (
        delete from devart.project_members m
        where m.user_id = p_user_id and m.from_group
          and m.project_id not in (select g.project_id from granted g)
    ), joined_default as (
        insert into devart.user_roles as r (user_id, role, from_group)
        select p_user_id, g.role, true from granted g where g.project_id = devart.default_project()
        on conflict (user_id) do update set role = excluded.role
            where r.from_group and r.role <> excluded.role
    )
    insert into devart.project_members as m (project_id, user_id, role, from_group)
    select g.project_id, p_user_id, g.role, true from granted g
    where g.project_id <> devart.default_project()
    on conflict (project_id, user_id) do update set role = excluded.role
        where m.from_group and m.role <> excluded.role
$$;
