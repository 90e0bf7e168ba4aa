-- Raising and editing limits. Supervisors raise a service's budget, and admins edit services and
-- budgets. Direct writes are governed by privileges/policies.sql and privileges/grants.sql, and
-- increases by approval are in approvals/approvals.sql.

-- Rejects NaN, infinity, amounts that reach p_too_much when rounded to p_decimals, and budgets so
-- small that they could be stored as 0. Table constraints reject negative amounts. Errors: 22023.
create or replace function devart_private.check_amount(
    p_field text, p_amount numeric, p_too_much numeric, p_decimals int default 6
)
returns void language plpgsql immutable
set search_path = pg_catalog, pg_temp as $$
begin
    if p_amount in ('NaN', 'Infinity', '-Infinity') then
        perform devart_private.refuse_argument(p_field, 'must be a number');
    elsif round(p_amount, p_decimals) >= p_too_much then
        perform devart_private.refuse_argument(
            p_field, format('must be less than %s', trim_scale(p_too_much)));
    elsif p_field like '%budget_usd' and p_amount <> 0 and abs(p_amount) < 0.000001 then
        perform devart_private.refuse_argument(p_field, 'must be 0, or at least 0.000001');
    end if;
end
$$;

-- Locks and returns the service, after opening its current window. Errors: P0002.
create or replace function devart_private.service_to_change(p_service_id uuid)
returns devart.service_registry language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_service devart.service_registry;
begin
    perform devart_private.require_service_manager(p_service_id);
    perform devart_private.lock_services(array[p_service_id], true);
    select s.* into v_service from devart.service_registry s where s.id = p_service_id;
    if not found then
        perform devart_private.refuse_argument(
            'service_id', format('No service has the id %s.', p_service_id), 'P0002');
    end if;
    return v_service;
end
$$;

-- Raises a service's budget either by amount_usd or to budget_usd (US dollars), and returns the
-- service. If that leaves room, a suspension ends and waiting tasks resume. To lower a budget, an
-- admin calls update_service.
-- Errors: P0002 no such service, 22023 neither or both amounts, or not an increase, 55000 the
-- service has no budget, 42501 not a supervisor.
create or replace function devart.increase_budget(
    service_id uuid, amount_usd numeric default null, budget_usd numeric default null
)
returns devart.service_registry language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_service devart.service_registry;
begin
    perform devart_private.require_supervisor('money');
    if num_nonnulls(increase_budget.amount_usd, increase_budget.budget_usd) <> 1 then
        perform devart_private.refuse_argument(
            'amount_usd', 'Specify exactly one of amount_usd and budget_usd.');
    end if;
    perform devart_private.check_amount('amount_usd', increase_budget.amount_usd, 1e12);
    perform devart_private.check_amount('budget_usd', increase_budget.budget_usd, 1e21);
    if increase_budget.amount_usd <= 0 then
        perform devart_private.refuse_argument('amount_usd', 'must be more than 0');
    end if;
    v_service := devart_private.service_to_change(increase_budget.service_id);
    if v_service.budget_usd is null then
        perform devart_private.refuse_argument(
            'service_id', 'The service has no budget to increase.', '55000');
    end if;
    if increase_budget.budget_usd < v_service.budget_usd then
        perform devart_private.refuse_argument(
            'budget_usd',
            format('must not be less than the budget, which is %s', v_service.budget_usd));
    end if;
    update devart.service_registry s
    set budget_usd = coalesce(
            increase_budget.budget_usd, s.budget_usd + increase_budget.amount_usd)
    where s.id = increase_budget.service_id;
    -- The increase is permanent. With amount_usd, raises for single tasks stay temporary, so
    -- restore raised_usd, which limit_before_write has cleared.
    update devart.service_registry s
    set raised_usd = case when increase_budget.budget_usd is null
        then v_service.raised_usd else 0 end
    where s.id = increase_budget.service_id
    returning s.* into v_service;
    return v_service;
end
$$;

-- Edits a service. changes maps columns to new values. A new period or time zone begins a new
-- window. A budget above the spending ends a suspension, and one below it begins one. The status
-- DISABLED takes the service out of use until it is set to ACTIVE.
-- Errors: P0002 no such service, 22023 unknown field or invalid value, 42501 not an admin.
create or replace function devart.update_service(service_id uuid, changes jsonb)
returns devart.service_registry language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_service devart.service_registry;
begin
    perform devart_private.require_admin('money');
    perform devart_private.check_changes(update_service.changes, array[
        'name', 'description', 'status', 'budget_usd', 'period', 'time_zone',
        'substitute_service_id', 'alert_thresholds', 'hard_limit', 'estimate_floor_usd']);
    perform devart_private.check_amount(
        'budget_usd', (update_service.changes ->> 'budget_usd')::numeric, 1e21);
    perform devart_private.check_amount(
        'estimate_floor_usd', (update_service.changes ->> 'estimate_floor_usd')::numeric, 1e12);
    perform devart_private.require_service_manager(update_service.service_id);
    if update_service.changes ? 'name' then
        -- The name is updated first and separately. It is a unique key, so writing it, even
        -- unchanged, waits for all transactions that reference the service.
        update devart.service_registry s set name = update_service.changes ->> 'name'
        where s.id = update_service.service_id
          and s.name is distinct from update_service.changes ->> 'name';
    end if;
    if update_service.changes ? 'substitute_service_id' then
        -- Locks the whole fallback chain in id order, as reservations do.
        perform devart_private.lock_services(
            update_service.service_id || array(
                select c.id from devart_private.substitute_chain(
                    (update_service.changes ->> 'substitute_service_id')::uuid) c),
            true);
    end if;
    v_service := devart_private.service_to_change(update_service.service_id);
    v_service := jsonb_populate_record(v_service, update_service.changes);
    update devart.service_registry s
    set description = v_service.description, status = v_service.status,
        budget_usd = v_service.budget_usd, period = v_service.period,
        raised_usd = case when update_service.changes ? 'budget_usd' then 0 else s.raised_usd end,
        time_zone = v_service.time_zone, substitute_service_id = v_service.substitute_service_id,
        alert_thresholds = v_service.alert_thresholds, hard_limit = v_service.hard_limit,
        estimate_floor_usd = v_service.estimate_floor_usd
    where s.id = update_service.service_id
    returning s.* into v_service;
    return v_service;
end
$$;

-- Locks and returns the budget for an admin, after opening its current window.
-- Errors: P0002, 42501.
create or replace function devart_private.budget_to_manage(p_budget_id uuid)
returns devart.budgets language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_budget devart.budgets;
begin
    perform devart_private.require_admin('money');
    select b.* into v_budget from devart_private.lock_budgets(array[p_budget_id], true) b
    where devart_private.in_project(b.project_id)
       or b.scope in ('project', 'total') and devart.installation_role() = 'admin';
    if not found then
        perform devart_private.refuse_argument(
            'budget_id', format('No budget has the id %s.', p_budget_id), 'P0002');
    elsif v_budget.scope in ('project', 'total') and devart_private.is_api_caller()
          and not devart.may_administer('money') then
        perform devart_private.refuse_installation_limit('change this budget');
    end if;
    return v_budget;
end
$$;

-- Edits a budget. changes maps columns to new values. A new period or time zone begins a new
-- window.
-- Errors: P0002 no such budget, 22023 unknown field or invalid value, 42501 not an admin.
create or replace function devart.update_budget(budget_id uuid, changes jsonb)
returns devart.budgets language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_budget devart.budgets;
begin
    v_budget := devart_private.budget_to_manage(update_budget.budget_id);
    perform devart_private.check_changes(
        update_budget.changes,
        array['budget_usd', 'period', 'time_zone', 'hard_limit', 'alert_thresholds']);
    perform devart_private.check_amount(
        'budget_usd', (update_budget.changes ->> 'budget_usd')::numeric, 1e21);
    update devart.budgets b set from_default = false
    where b.id = v_budget.id and b.scope = 'customer' and update_budget.changes ? 'budget_usd';
    v_budget := jsonb_populate_record(v_budget, update_budget.changes);
    update devart.budgets b
    set budget_usd = v_budget.budget_usd, period = v_budget.period, time_zone = v_budget.time_zone,
        hard_limit = v_budget.hard_limit, alert_thresholds = v_budget.alert_thresholds,
        raised_usd = case when update_budget.changes ? 'budget_usd' then 0 else b.raised_usd end
    where b.id = update_budget.budget_id
    returning b.* into v_budget;
    return v_budget;
end
$$;

-- Deletes a budget. Its spending stays in devart.budget_windows.
-- Errors: P0002 no such budget, 42501 not an admin.
create or replace function devart.delete_budget(budget_id uuid)
returns void language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.budget_to_manage(delete_budget.budget_id);
    delete from devart.budgets b where b.id = delete_budget.budget_id;
    perform devart_private.wake_waiting(delete_budget.budget_id);
end
$$;
