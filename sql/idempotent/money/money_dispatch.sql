-- Reservations by an agent that works on a task. A refusal makes the task wait for budget.

-- Makes a locked task wait after its reservation was refused, as dispatch_task describes.
-- Returns the refusal, with task_status and approval_id if the task has left its agent.
create or replace function devart_private.wait_for_budget(
    p_task_id uuid, p_agent_id uuid, p_service_id uuid, p_usage jsonb, p_refusal jsonb
)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_note text;
begin
    if p_refusal ->> 'code' in (
           'price_unknown', 'no_estimate', 'stopped', 'paused', 'service_deferred')
       or p_refusal ->> 'code' = 'too_much_held' and p_refusal ->> 'scope' = 'agent' then
        return p_refusal;
    end if;
    v_note := devart_private.note_on_call(
        p_task_id, p_service_id, (p_refusal ->> 'needed_usd')::numeric);
    -- Whether to accept a cut reply is a new question.
    if v_note is not null and not p_refusal ? 'cut_reply' then
        return p_refusal || jsonb_build_object('reason', format(
            '%s; an approver sent it back: %s', p_refusal ->> 'reason', v_note));
    end if;
    if not devart_private.is_below_wait_limit(p_agent_id) then
        perform devart_private.offer_later(p_task_id, format(
            'is over budget (%s), and its agent has reached its limit of waiting tasks',
            p_refusal ->> 'reason'));
        return p_refusal || jsonb_build_object('task_status', (
            select t.status from devart.tasks t where t.id = p_task_id));
    end if;
    -- The new request covers the whole amount, so release the holds of earlier approvals.
    perform devart_private.release_grants(p_task_id);
    return p_refusal || jsonb_build_object(
        'task_status', 'AWAITING_APPROVAL',
        'approval_id', devart_private.park_task(
            p_task_id, p_agent_id,
            p_refusal || jsonb_strip_nulls(jsonb_build_object(
                'service_id', p_service_id, 'usage', p_usage)),
            false));
end
$$;

-- Reserves money before a paid call, with the arguments, result and errors of reserve_charge. If a
-- task's reservation is refused, the task does not fail. It becomes AWAITING_APPROVAL with an
-- approval of subject budget, the result has task_status and approval_id, and the lease ends.
--
-- If the agent has reached its limit of waiting tasks (is_below_wait_limit), the lease also ends,
-- but task_status is TODO or SCHEDULED and there is no approval. The task is offered to other
-- agents, and later to this one, and uses no retry.
--
-- The task stays with its agent if:
-- - ask is false. The agent may reduce its request to max_affordable_units.
-- - the price is unknown, the estimate is missing, or the agent holds too much already. The request
--   or the agent must change.
-- - the work is stopped or paused, or the service is deferred. No approval would help.
-- - an approver sent back the same request. The reason has their comment.
create or replace function devart.dispatch_task(
    service_id uuid,
    estimate_usd numeric default null,
    usage jsonb default null,
    task_id uuid default null,
    lease_token uuid default null,
    idempotency_key text default null,
    ask boolean default true,
    ttl interval default '10 minutes',
    dispatched boolean default true
)
returns jsonb language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_answer jsonb;
    v_agent_id uuid;
begin
    select t.agent_id into v_agent_id from devart.tasks t
    where t.id = dispatch_task.task_id for no key update;
    v_answer := devart.reserve_charge(
        dispatch_task.service_id, dispatch_task.estimate_usd, dispatch_task.usage,
        dispatch_task.task_id, dispatch_task.lease_token, dispatch_task.idempotency_key,
        dispatch_task.ttl, dispatch_task.dispatched);
    if (v_answer ->> 'admitted')::boolean or dispatch_task.task_id is null or not dispatch_task.ask
    then
        return v_answer;
    end if;
    return devart_private.wait_for_budget(
        dispatch_task.task_id, v_agent_id, dispatch_task.service_id, dispatch_task.usage, v_answer);
end
$$;

-- Releases a task's approved holds. Its agent reserves the money again in the same transaction, or
-- else the release is undone (pg_devart/src/money/reserve.rs). The caller has locked the holds. It
-- first locks everything that the reservation may need, including fallback services, in id order.
create or replace function devart_private.free_granted_holds(
    p_ids uuid[], p_agent_id uuid, p_task_id uuid
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.lock_share_of_agent(p_agent_id, true);
    perform devart_private.lock_budgets(
        devart_private.budgets_of(p_agent_id, p_task_id) || array(
            select unnest(h.budget_ids) from devart.holds h where h.id = any (p_ids)),
        true);
    perform devart_private.lock_services(
        array(
            select h.service_id from devart.holds h where h.id = any (p_ids)
            union
            select c.id from devart.holds h
            cross join lateral devart_private.substitute_chain(
                coalesce(h.delegated_from, h.service_id)) c
            where h.id = any (p_ids)),
        true);
    perform devart_private.release_holds(p_ids, 'RELEASED');
end
$$;
