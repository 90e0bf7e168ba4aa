-- The amount of a budget request (detail.needed_usd of the approval): how the gateway computes it,
-- and how an approver changes it. The task still resumes by itself as soon as the budget covers the
-- refused call alone (budget_waits.needed_usd).

-- Adds headroom_usd to a refusal, so that the request covers three such calls plus the task's
-- spending so far. The task then gets further with each approval, even if nothing is replayed.
create or replace function devart_private.with_headroom(p_task_id uuid, p_refusal jsonb)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    select p_refusal || jsonb_build_object(
        'headroom_usd', 2 * (p_refusal ->> 'needed_usd')::numeric + greatest(sum(c.amount_usd), 0))
    from devart.charges c
    where c.task_id = p_task_id and c.kind in ('settle', 'overage', 'adjustment')
$$;

-- Votes for a budget request with another amount. After the first vote, the amount can only be
-- lowered. Errors: those of decide_approval, 22023 amount_usd.
create or replace function devart.approve_budget(
    approval_id uuid, amount_usd numeric, comment text default null
)
returns devart.approvals language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_approval devart.approvals;
    v_least_usd numeric;
begin
    perform devart_private.require_supervisor('people');
    perform devart_private.check_amount('amount_usd', approve_budget.amount_usd, 1e9);
    v_approval := devart_private.lock_pending_approval(approve_budget.approval_id);
    if v_approval.subject = 'allowance' then
        perform devart_private.change_allowance(v_approval, approve_budget.amount_usd);
        return devart.decide_approval(v_approval.id, 'approve', approve_budget.comment);
    end if;
    select w.needed_usd into v_least_usd from devart_private.budget_waits w
    where w.task_id = v_approval.subject_id and v_approval.subject = 'budget'
      and not v_approval.detail ? 'call_limit';
    if not found then
        perform devart_private.refuse_argument('amount_usd', 'applies only to budget requests');
    elsif coalesce(approve_budget.amount_usd < v_least_usd, true) then
        perform devart_private.refuse_argument('amount_usd', format(
            'must be at least %s, which the task needs to continue', trim_scale(v_least_usd)));
    elsif approve_budget.amount_usd > (v_approval.detail ->> 'needed_usd')::numeric
          and exists (select from devart.approval_votes v where v.approval_id = v_approval.id) then
        perform devart_private.refuse_argument('amount_usd', format(
            'must be at most %s, which another approver has voted for',
            v_approval.detail ->> 'needed_usd'));
    end if;
    update devart.approvals a
    set detail = a.detail
        || jsonb_build_object('needed_usd', devart.round_up_usd(approve_budget.amount_usd))
    where a.id = v_approval.id;
    return devart.decide_approval(v_approval.id, 'approve', approve_budget.comment);
end
$$;
