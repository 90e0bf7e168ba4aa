-- Lists budgets by scope through an index (tasks/task_lists.sql explains why it is a function).

-- Returns the ids of the current project's budgets that the caller may see, newest first. scope and
-- scope_id are optional filters. It returns at most max_rows (1 to 1000), starting after the id
-- `before`.
-- Errors: 22023 max_rows out of range.
create or replace function devart.find_budgets(
    scope devart.budget_scope default null, scope_id uuid default null, before uuid default null,
    max_rows int default 50
)
returns setof uuid language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_scopes devart.budget_scope[] := case
        when find_budgets.scope is null then enum_range(null::devart.budget_scope)
        else array[find_budgets.scope] end;
    v_before bytea := devart_private.place_before(find_budgets.before);
    v_project_id constant uuid := devart.current_project();
begin
    perform devart_private.check_max_rows(find_budgets.max_rows);
    if not devart_private.sees_project(v_project_id) then
        return;
    elsif not devart.reads_shared_costs() then
        v_scopes := array_remove(v_scopes, 'total');
    end if;
    return query
    select b.id from unnest(v_scopes) s (scope)
    cross join lateral (
        select l.id from devart.budgets l
        where l.scope = s.scope
          and l.project_id = case s.scope
              when 'total' then devart.default_project() else v_project_id end
          and (find_budgets.scope_id is null or l.scope_id = case s.scope
              when 'user' then devart_private.member_scope_id(v_project_id, find_budgets.scope_id)
              else find_budgets.scope_id end)
          and uuid_send(l.id) < v_before
        order by uuid_send(l.id) desc limit find_budgets.max_rows
    ) b
    order by b.id desc limit find_budgets.max_rows;
end
$$;

-- The display name of a budget's subject: the name of a project, key or agent, a task's title, a
-- run's workflow, or a user's email address (with the visibility of devart.users). Null if the
-- subject is deleted or hidden from the caller.
create or replace function devart.name_of_budget(scope devart.budget_scope, scope_id uuid)
returns text language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_id uuid := name_of_budget.scope_id;
    v_reads_all constant boolean := devart.reads_all_costs();
begin
    return case name_of_budget.scope
        when 'project' then (
            select p.name from devart.projects p
            where p.id = v_id and (v_reads_all or devart_private.sees_project(p.id)))
        when 'key' then (
            select k.name from devart.gateway_keys k
            where k.id = v_id and (v_reads_all or devart_private.sees_project(k.project_id)))
        when 'agent' then (
            select a.name from devart.agents a
            where a.id = v_id and (v_reads_all or devart_private.sees_project(a.project_id)))
        when 'task' then (
            select t.title from devart.tasks t
            where t.id = v_id and devart_private.sees_project(t.project_id))
        when 'run' then (
            select w.name
            from devart.workflow_runs r join devart.workflows w on w.id = r.workflow_id
            where r.id = v_id and devart_private.sees_project(r.project_id))
        when 'user' then (
            select u.email from auth.users u
            -- The enum is ordered from the most privileged role to the least.
            where u.id = v_id and (
                v_reads_all or devart_private.role_in(devart.current_project(), u.id) <= case
                    devart.get_my_role()
                    when 'admin' then 'viewer'::devart.app_role
                    when 'supervisor' then 'supervisor' end))
    end;
end
$$;
