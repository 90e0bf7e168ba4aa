-- Applying budgets, without resetting what they have spent.

-- Locks projects, budgets and services up front in the order of ARCHITECTURE.md, because a file's
-- entries come in a different order. p_projects are the projects whose budget defaults change.
create or replace function devart_private.lock_config_money(p_projects text[])
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_project_ids uuid[] := array(
        select p.id from devart.projects p where p.name = any (p_projects)
        order by p.id for no key update);
begin
    perform devart_private.lock_budgets(array(
        select b.id from devart.budgets b
        where b.scope in ('total', 'project', 'agent', 'key')
           or b.scope in ('user', 'customer') and b.project_id = any (v_project_ids)), true);
    perform devart_private.lock_services(array(select s.id from devart.service_registry s), true);
end
$$;

-- Raises an error if the budget has been used. Call it before changing a period or a time zone,
-- which starts a new window. Errors: 22023.
create or replace function devart_private.check_nothing_spent(p_field text, p_used_usd numeric)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    if p_used_usd > 0 then
        perform devart_private.refuse_argument(p_field, format(
            'Changing %s would reset the $%s that this budget has used. If you want that, change '
            'it in the console or with `devart budget set` or `devart service set` first.',
            p_field, trim_scale(p_used_usd)));
    end if;
end
$$;

-- Applies a budget entry, or removes the budget if p_new is null. p_scope and p_id come from
-- config_subjects.
create or replace function devart_private.put_config_budget(
    p_scope text, p_id uuid, p_old jsonb, p_new jsonb
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_changes jsonb := devart_private.config_changed_fields(p_old, p_new);
    v_is_service boolean := p_scope in ('model', 'tool_server', 'service');
    v_budget devart.budgets;
begin
    -- An unchanged amount is left out, because setting it ends an approved increase.
    if v_changes ? 'usd' or p_new is null then
        v_changes := v_changes - 'usd' || jsonb_build_object('budget_usd', p_new -> 'usd');
    end if;
    select b.* into v_budget from devart.budgets b
    where b.scope in ('total', 'project', 'agent', 'key') and b.scope_id = p_id;
    perform devart_private.check_nothing_spent(f.name, coalesce(
        v_budget.spent_usd + v_budget.held_usd,
        (select s.spent_usd + s.held_usd from devart.service_registry s where s.id = p_id)))
    from unnest('{period,time_zone}'::text[]) f (name) where p_old -> f.name <> p_new -> f.name;
    if v_is_service then
        perform devart.update_service(p_id, v_changes);
    elsif p_new is null then
        perform devart.delete_budget(v_budget.id);
    elsif p_old is not null then
        perform devart.update_budget(v_budget.id, v_changes);
    else
        perform devart_private.check_amount('budget_usd', (p_new ->> 'usd')::numeric, 1e21);
        insert into devart.budgets (
            scope, scope_id, budget_usd, period, time_zone, hard_limit, alert_thresholds)
        select p_scope::devart.budget_scope, p_id, n.* from jsonb_to_record(p_new) as n (
            usd numeric, period devart.budget_period, time_zone text, hard_limit boolean,
            alert_thresholds int[]);
    end if;
end
$$;

-- Applies the budget defaults of the current project.
create or replace function devart_private.put_config_budget_defaults(p_old jsonb, p_new jsonb)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_member constant text[] := '{member_budget_usd,member_budget_period}';
    v_none constant jsonb := '{"member_budget_usd": null, "customer_budget_usd": null,
        "task_budget_usd": null, "task_call_limit": null}';
    v_changes jsonb := devart_private.config_changed_fields(v_none || p_old, v_none || p_new);
begin
    perform devart_private.check_nothing_spent(d.name || '_period', sum(b.spent_usd + b.held_usd))
    from (values ('user', 'member_budget'), ('customer', 'customer_budget')) d (scope, name)
    join devart.budgets b on b.scope = d.scope::devart.budget_scope
    where b.project_id = (select devart.current_project()) and b.from_default
      and v_changes ? (d.name || '_period') and p_new ? (d.name || '_usd')
    group by d.name;
    if v_changes ?| v_member then
        perform devart.set_member_budget((p_new -> 'member_budget_usd')::numeric,
            (p_new ->> 'member_budget_period')::devart.budget_period);
    end if;
    if v_changes - v_member <> '{}' then
        perform devart.update_budget_defaults(v_changes - v_member);
    end if;
end
$$;
