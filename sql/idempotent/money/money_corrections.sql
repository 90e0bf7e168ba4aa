-- Corrects a wrong charge with an adjustment in the windows of that charge.

-- Locks these windows with their limits: budgets, the service, closed windows, each by id. Returns
-- the budgets whose window is open.
create or replace function devart_private.lock_windows(p_service_id uuid, p_window_ids uuid[])
returns uuid[] language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_budget_ids uuid[];
begin
    v_budget_ids := array(
        select b.id from devart.budgets b where b.window_id = any (p_window_ids)
        order by b.id for no key update);
    perform s.id from devart.service_registry s where s.id = p_service_id for no key update;
    perform w.id from devart.budget_windows w where w.id = any (p_window_ids)
    order by w.id for no key update;
    return v_budget_ids;
end
$$;

-- Adds p_by to a task's spending in these windows. The caller has locked them and their limits. It
-- then takes back revoked raises. An increase can trigger alerts and suspensions. A decrease can
-- end a suspension and resume tasks that wait for budget.
create or replace function devart_private.adjust_windows(
    p_service_id uuid, p_budget_ids uuid[], p_window_ids uuid[], p_task_id uuid, p_by numeric
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    update devart.budgets b set spent_usd = b.spent_usd + p_by
    where b.id = any (p_budget_ids);
    update devart.service_registry s set spent_usd = s.spent_usd + p_by
    where s.id = p_service_id and s.window_id = any (p_window_ids);
    update devart.budget_windows w set spent_usd = w.spent_usd + p_by
    where w.id = any (p_window_ids);
    perform devart_private.take_back_void_raises(u.id, array[p_task_id])
    from unnest(p_budget_ids || p_service_id) as u (id);
    if p_by > 0 then
        perform devart_private.apply_spending_thresholds(p_window_ids);
    else
        perform devart_private.service_relieved(p_service_id);
        perform devart_private.wake_waiting(u.id)
        from unnest(p_budget_ids || p_service_id) as u (id);
    end if;
end
$$;

-- The amount of a ledger row including its corrections.
create or replace function devart_private.corrected_amount(p_charge_id uuid)
returns numeric language sql stable
set search_path = pg_catalog, pg_temp as $$
    select sum(c.amount_usd) from devart.charges c
    where c.id = p_charge_id or c.corrects = p_charge_id
$$;

-- Validates an amount that a user entered, and rounds it up to a millionth. Errors: 22023.
create or replace function devart_private.validated_amount(p_field text, p_amount numeric)
returns numeric language plpgsql immutable
set search_path = pg_catalog, pg_temp as $$
begin
    if p_amount is null then
        perform devart_private.refuse_argument(p_field, 'must be given');
    end if;
    perform devart_private.check_amount(p_field, p_amount, 1e12);
    if p_amount < 0 then
        perform devart_private.refuse_argument(p_field, 'must not be negative');
    end if;
    if p_amount > 999999999999.999999 then
        perform devart_private.refuse_argument(p_field, 'must be less than a trillion');
    end if;
    return devart.round_up_usd(p_amount);
end
$$;

-- Returns the ledger row to correct, and locks its hold. Errors: P0002, 55000.
create or replace function devart_private.charge_to_correct(p_charge_id uuid)
returns devart.charges language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_charge devart.charges;
begin
    select c.* into v_charge from devart.charges c
    where c.id = p_charge_id and devart_private.in_project(c.project_id);
    if not found then
        perform devart_private.refuse_argument(
            'charge_id', format('No charge has the id %s.', p_charge_id), 'P0002');
    end if;
    perform devart_private.require_service_manager(v_charge.service_id);
    -- Lowering the charge would have the effect of raising these budgets.
    if devart_private.is_api_caller() and not devart.may_administer('money') and exists (
        select from devart.budgets b
        where b.scope in ('project', 'total') and b.window_id = any (v_charge.budget_window_ids)
    ) then
        perform devart_private.refuse_installation_limit(
            'correct a charge that counts toward the project''s budget or the total');
    end if;
    if v_charge.kind not in ('settle', 'overage') then
        perform devart_private.refuse_argument(
            'charge_id',
            format('The ledger entry is of kind %s and does not record spending.',
                   v_charge.kind), '55000');
    end if;
    perform h.id from devart.holds h where h.id = v_charge.hold_id for no key update;
    return v_charge;
end
$$;

-- Appends an adjustment of a charge by p_by, and an audit entry. Returns the adjustment's id.
create or replace function devart_private.record_correction(
    p_charge devart.charges, p_before numeric, p_by numeric, p_reason text
)
returns uuid language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_id uuid;
begin
    insert into devart.charges as a (
        service_id, window_id, budget_window_ids, hold_id, task_id, agent_id, attempt, amount_usd,
        kind, delegated_from, corrects, reason, project_id, key_id, user_id, tags
    ) values (
        p_charge.service_id, p_charge.window_id, p_charge.budget_window_ids, p_charge.hold_id,
        p_charge.task_id, p_charge.agent_id, p_charge.attempt, p_by, 'adjustment',
        p_charge.delegated_from, p_charge.id, p_reason,
        p_charge.project_id, p_charge.key_id, p_charge.user_id, p_charge.tags
    )
    returning a.id into v_id;
    insert into devart.audit_log (actor, action, table_name, row_id, before, after, project_id)
    values (devart_private.actor(), 'correct', 'charges', p_charge.id::text,
            jsonb_build_object('amount_usd', p_before),
            jsonb_build_object('amount_usd', p_before + p_by, 'reason', p_reason),
            p_charge.project_id);
    return v_id;
end
$$;

-- Copies a hold's cost from the ledger to the gateway's call, if any, which has the hold's id.
create or replace function devart_private.correct_call_cost(p_hold_id uuid)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_cost_usd constant numeric := (
        select sum(c.amount_usd) from devart.charges c
        where c.hold_id = p_hold_id and c.kind in ('settle', 'overage', 'adjustment'));
begin
    update devart.model_calls c set cost_usd = v_cost_usd where c.id = p_hold_id;
    update devart.tool_calls c set cost_usd = v_cost_usd where c.id = p_hold_id;
end
$$;

-- Sets the real amount of a charge (a row of devart.charges of kind settle or overage). The
-- difference is recorded as an adjustment in the windows of the charge, and a service that the
-- wrong amount suspended becomes active again. reason has 1 to 1000 characters. The correction of a
-- presumed cost is final, even if the agent settles the hold later. Repeating a call changes
-- nothing. The model call or tool call of the charge gets the corrected cost.
-- Returns charge_id, before_usd, amount_usd, adjustment_id (null if nothing changed), service_id,
-- suspended and remaining_usd (of the service; null without a hard limit).
-- Errors: P0002 no such charge, 55000 the row does not record spending, 22023 invalid argument,
-- 42501 not an admin.
create or replace function devart.correct_charge(charge_id uuid, amount_usd numeric, reason text)
returns jsonb language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_amount numeric;
    v_charge devart.charges;
    v_windows uuid[];
    v_budgets uuid[];
    v_before numeric;
    v_adjustment_id uuid;
begin
    perform devart_private.require_admin('money');
    v_amount := devart_private.validated_amount('amount_usd', correct_charge.amount_usd);
    if coalesce(char_length(btrim(correct_charge.reason)), 0) not between 1 and 1000 then
        perform devart_private.refuse_argument('reason', 'must be 1 to 1000 characters long');
    end if;
    v_charge := devart_private.charge_to_correct(correct_charge.charge_id);
    v_windows := v_charge.window_id || coalesce(v_charge.budget_window_ids, '{}');
    v_budgets := devart_private.lock_windows(v_charge.service_id, v_windows);
    v_before := devart_private.corrected_amount(v_charge.id);
    if v_amount <> v_before then
        v_adjustment_id := devart_private.record_correction(
            v_charge, v_before, v_amount - v_before, btrim(correct_charge.reason));
        perform devart_private.adjust_windows(
            v_charge.service_id, v_budgets, v_windows, v_charge.task_id, v_amount - v_before);
    end if;
    update devart.holds h
    set presumed = false, settlement = jsonb_build_object('corrected_usd', v_amount)
    where h.id = v_charge.hold_id and h.status = 'SETTLED'
      and (h.presumed or h.settlement ? 'corrected_usd');
    perform devart_private.correct_call_cost(v_charge.hold_id);
    return (
        select jsonb_build_object(
            'charge_id', v_charge.id, 'before_usd', v_before, 'amount_usd', v_amount,
            'adjustment_id', v_adjustment_id, 'service_id', s.id,
            'suspended', s.status = 'SUSPENDED',
            'remaining_usd', case when s.hard_limit and s.budget_usd is not null
                then greatest(s.budget_usd - s.spent_usd - s.held_usd, 0) end)
        from devart.service_registry s where s.id = v_charge.service_id);
end
$$;
