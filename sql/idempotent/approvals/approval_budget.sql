-- Approvals of a budget increase for a waiting task (subject budget; see approvals.sql). They are
-- requested by park_task in money/money_waits.sql.

-- The digest of the request: the task, the service to charge and the amount.
create or replace function devart_private.budget_digest(p_wait devart_private.budget_waits)
returns bytea language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select sha256(convert_to(
        jsonb_build_array(p_wait.task_id, p_wait.service_id, p_wait.needed_usd)::text, 'UTF8'))
$$;

create or replace function devart_private.approval_decisions_budget()
returns text[] language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select '{approve,substitute,reject,revise}'::text[]
$$;

create or replace function devart_private.approval_is_current_budget(p_approval devart.approvals)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    select exists (
        select from devart_private.budget_waits w
        where w.task_id = p_approval.subject_id
          and devart_private.budget_digest(w) = p_approval.digest)
$$;

-- How long a proposal, or the budget request of an issue's turn, waits for a decision.
create or replace function devart_private.proposal_lifetime()
returns interval language sql stable
set search_path = pg_catalog, pg_temp as $$
    select make_interval(secs => greatest(
        devart_private.setting_number('approval_expiry_seconds'), 14 * 86400)::float8)
$$;

-- The expiry time of a budget request. The usual approval lifetime starts at the next reset of the
-- limit that refused (a service or a budgets row), since the reset may make the request
-- unnecessary.
create or replace function devart_private.budget_question_ends(p_scope_id uuid, p_task_id uuid)
returns timestamptz language sql stable
set search_path = pg_catalog, pg_temp as $$
    select greatest(now(), (
            select l.window_end from devart.service_registry l
            where l.id = p_scope_id and l.window_end < 'infinity'
            union all
            select l.window_end from devart.budgets l
            where l.id = p_scope_id and l.window_end < 'infinity'))
        + case when exists (select from devart.tasks t where t.id = p_task_id and t.kind = 'turn')
            then devart_private.proposal_lifetime()
            else make_interval(
                secs => devart_private.setting_number('approval_expiry_seconds')::float8) end
$$;

-- The parties with a conflict of interest: those involved in the task, and the users whose own
-- budget would be raised.
create or replace function devart_private.approval_involved_budget(p_approval devart.approvals)
returns table (id uuid, acted_at timestamptz) language sql stable
set search_path = pg_catalog, pg_temp as $$
    select i.id, i.acted_at from devart_private.involved_in_task(p_approval) i
    union all
    select b.user_id, 'infinity' from devart.budgets b
    where b.scope = 'user' and b.id = any (devart_private.budgets_of(null, p_approval.subject_id))
$$;

-- Raises each hard limit that blocks p_wait by the missing amount, for the current window only. The
-- caller has locked the limits. Eligibility to approve is checked in approval_deciders.sql.
-- Errors: 42501 a limit of the installation needs an admin's vote.
create or replace function devart_private.raise_budgets_for(
    p_wait devart_private.budget_waits, p_approval_id uuid
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_raise record;
    v_is_one_of_several constant boolean := not devart_private.has_one_project();
begin
    for v_raise in
        select b.id, b.spent_usd + b.held_usd + p_wait.needed_usd - b.budget_usd as usd,
               b.scope = 'project' or b.scope = 'total' and v_is_one_of_several as needs_admin
        from devart.budgets b
        where b.id = any (devart_private.budgets_of(p_wait.agent_id, p_wait.task_id))
          and b.hard_limit
        union all
        -- A suspension ends only if the remaining budget is above zero.
        select s.id,
               s.spent_usd + s.held_usd + greatest(p_wait.needed_usd, 0.000001) - s.budget_usd,
               s.shared and v_is_one_of_several
        from devart.service_registry s where s.id = p_wait.service_id and s.hard_limit
    loop
        if v_raise.usd > 0 and v_raise.needs_admin and not exists (
            select from devart_private.votes_for(p_approval_id) v
            -- The nil UUID is an operator.
            where v.voter = '00000000-0000-0000-0000-000000000000'
               or devart_private.role_in(devart.default_project(), v.voter) = 'admin'
        ) then
            perform devart_private.refuse_installation_limit(
                'raise the budget of the ' || devart_private.limit_name(v_raise.id));
        end if;
        perform devart_private.raise_for_task(
            v_raise.id, p_wait.task_id, v_raise.usd, p_wait.needed_usd);
    end loop;
end
$$;

-- Reserves an approved amount for the task, so that other tasks cannot spend it. The hold waits one
-- day for the claim, or for the refused call if p_for_call.
-- Errors: 55000 the amount cannot be reserved.
create or replace function devart_private.grant_money(
    p_wait devart_private.budget_waits, p_amount_usd numeric, p_for_call boolean
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_verdict jsonb := devart_private.hold_for_task(
        p_wait.service_id, p_amount_usd, p_wait.agent_id, p_wait.task_id, interval '1 day');
begin
    if not (v_verdict ->> 'admitted')::boolean then
        perform devart_private.refuse_argument(
            'approval_id',
            format('The requested amount cannot be reserved: %s',
                   left(v_verdict ->> 'reason', 1000)), '55000');
    end if;
    if p_for_call then
        update devart.holds h set for_call = true where h.id = (v_verdict ->> 'hold_id')::uuid;
    end if;
end
$$;

-- Raises the limits, or switches the task to the fallback service p_substitute. Then reserves the
-- money for the refused call and for the claim that precedes it, and resumes the task.
-- Errors: 55000 the money still cannot be reserved.
create or replace function devart_private.approval_granted_budget(
    p_approval devart.approvals, p_substitute uuid
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_task_id uuid := p_approval.subject_id;
    v_wait devart_private.budget_waits;
    v_headroom_usd numeric;
begin
    perform t.id from devart.tasks t where t.id = v_task_id for no key update;
    select w.* into v_wait from devart_private.budget_waits w where w.task_id = v_task_id;
    if not found then
        perform devart_private.refuse_argument(
            'approval_id', 'The task is no longer waiting for this approval.', '55000');
    end if;
    if p_approval.detail ->> 'code' = 'call_limit' then
        if p_substitute is not null then
            perform devart_private.refuse_argument(
                'decision', 'A fallback does not lift the limit on calls. Approve or reject.');
        end if;
        perform devart_private.resume_task(v_task_id);
        return;
    elsif p_substitute is not null then
        -- This must precede the reservation, because editing a task revokes its approved holds.
        update devart.tasks t set service_id = p_substitute where t.id = v_task_id;
        v_wait.service_id := p_substitute;
    end if;
    -- Two reservations follow, so lock every limit that they may charge first, in id order.
    perform devart_private.lock_budgets(
        devart_private.budgets_of(v_wait.agent_id, v_task_id), true);
    perform devart_private.lock_services(
        array(select c.id from devart_private.substitute_chain(v_wait.service_id) c), true);
    if p_substitute is null then
        -- The approved amount can be more than the task needs next (budget_amounts.sql).
        v_headroom_usd :=
            greatest((p_approval.detail ->> 'needed_usd')::numeric - v_wait.needed_usd, 0);
        v_wait.needed_usd := v_wait.needed_usd + v_headroom_usd;
        v_wait.call_usd := v_wait.call_usd + v_headroom_usd;
        perform devart_private.raise_budgets_for(v_wait, p_approval.id);
    end if;
    if v_wait.needed_usd > coalesce(v_wait.call_usd, -1) then
        perform devart_private.grant_money(
            v_wait, v_wait.needed_usd - coalesce(v_wait.call_usd, 0), false);
    end if;
    if v_wait.call_usd is not null then
        perform devart_private.grant_money(v_wait, v_wait.call_usd, true);
    end if;
    perform devart_private.resume_task(v_task_id);
end
$$;

-- Returns the approver's comment if this call would repeat a request that was sent back: one for
-- the same service and at most this amount, since the task last finished. Null means that a new
-- request may be made.
create or replace function devart_private.note_on_call(
    p_task_id uuid, p_service_id uuid, p_needed_usd numeric
)
returns text language sql stable
set search_path = pg_catalog, pg_temp as $$
    select a.note from devart.approvals a
    where a.subject = 'budget' and a.subject_id = p_task_id and a.decision = 'revise'
      and a.detail ->> 'service_id' = p_service_id::text
      and (a.detail ->> 'call_usd')::numeric <= p_needed_usd
      and (p_needed_usd = 0 or not a.detail ? 'call_limit')
      and devart_private.has_not_finished_since(p_task_id, a.created_at)
    order by a.created_at desc limit 1
$$;

-- Whether the budgets have room for the hold that a claim of the waiting task would make.
create or replace function devart_private.can_begin_again(p_wait devart_private.budget_waits)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    select t.service_id is null or t.estimated_cost_usd is null
        or l.usd = 0 and t.estimated_cost_usd > 0
        or devart_private.scope_without_room(
            t.service_id, p_wait.agent_id, t.id, l.usd, null) is null
    from devart.tasks t cross join lateral devart_private.estimate_left(t.id) l (usd)
    where t.id = p_wait.task_id
$$;

-- If a request for a call is sent back, the task is requeued so that its agent can make a cheaper
-- call. If the budget does not even cover the claim, the task fails and must be edited. A rejected
-- or expired request cancels the task.
create or replace function devart_private.approval_rejected_budget(
    p_approval devart.approvals, p_why text
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    if p_approval.decision = 'revise' and exists (
        select from devart_private.budget_waits w
        where w.task_id = p_approval.subject_id and w.call_usd is not null
          and devart_private.can_begin_again(w)
    ) then
        update devart.tasks t set wake = devart_private.decision_in_short(p_approval)
        where t.id = p_approval.subject_id;
        perform devart_private.resume_task(p_approval.subject_id);
    else
        perform devart_private.end_refused_task(p_approval, p_why);
    end if;
end
$$;
