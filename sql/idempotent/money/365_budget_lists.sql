-- Lists of budgets by what they limit, through an index (240_task_lists.sql: why by a function).

-- Ids of the budgets of this scope, of this id, or both, that the caller may see, newest first: at
-- most max_rows (1 to 1000), of those before an id. Operators see all.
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
begin
    perform devart_private.check_max_rows(find_budgets.max_rows);
    if not devart_private.sees_all() then
        return;
    end if;
    return query
    select b.id from unnest(v_scopes) s (scope)
    cross join lateral (
        select l.id from devart.budgets l
        where l.scope = s.scope
          and (find_budgets.scope_id is null or l.scope_id = find_budgets.scope_id)
          and uuid_send(l.id) < v_before
        order by uuid_send(l.id) desc limit find_budgets.max_rows
    ) b
    order by b.id desc limit find_budgets.max_rows;
end
$$;

-- What a budget limits, in words: the agent's name, the task's title, the run's workflow, or the
-- address of a person, for those who may know it (devart.users). Null when it is gone.
create or replace function devart.name_of_budget(scope devart.budget_scope, scope_id uuid)
returns text language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_id uuid := name_of_budget.scope_id;
    v_knows_all boolean := not devart_private.is_api_caller() or devart.get_my_role() = 'admin';
begin
    if not devart_private.sees_all() then
        return null;
    end if;
    return case name_of_budget.scope
        when 'agent' then (select a.name from devart.agents a where a.id = v_id)
        when 'task' then (select t.title from devart.tasks t where t.id = v_id)
        when 'run' then (
            select w.name
            from devart.workflow_runs r join devart.workflows w on w.id = r.workflow_id
            where r.id = v_id)
        when 'user' then (
            select u.email from auth.users u left join devart.user_roles r on r.user_id = u.id
            -- The enum begins with who may do the most.
            where u.id = v_id and (
                v_knows_all or devart.get_my_role() = 'supervisor' and r.role <= 'supervisor'))
    end;
end
$$;
