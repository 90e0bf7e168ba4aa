-- The gate of an agent that works on a task: a refusal makes the task wait for budget.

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
    if v_note is not null then
        return p_refusal || jsonb_build_object('reason', format(
            '%s; an approver sent it back: %s', p_refusal ->> 'reason', v_note));
    end if;
    if not devart_private.may_leave_another(p_agent_id) then
        perform devart_private.offer_later(p_task_id, format(
            'is over budget (%s), and its agent has reached its limit of waiting tasks',
            p_refusal ->> 'reason'));
        return p_refusal || jsonb_build_object('task_status', (
            select t.status from devart.tasks t where t.id = p_task_id));
    end if;
    -- People are asked for all of it again.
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

-- The gate before a call that costs money: reserves as reserve_charge does and answers the same.
-- When a task's reserve is refused, the task becomes AWAITING_APPROVAL, with an approval of subject
-- budget, instead of failing; the answer then has task_status and approval_id, and the caller's
-- lease is over. So it is with task_status TODO or SCHEDULED and no approval, where the agent has
-- left as many tasks to wait as it may (may_leave_another): the task is offered to others, and to
-- the agent after a while, and no retry is used up. ask false leaves the task with its agent, which
-- may shrink its request to max_affordable_units. An unknown price or a missing estimate never
-- makes a task wait, nor does what the agent has set aside for others: it is the request that must
-- change, or the agent. Nor does a stop, a pause or a service that is deferred: nobody has to be
-- asked. Nor what people sent back: the reason says what they said, and the task stays with its
-- agent. Errors: as reserve_charge.
-- (Dropped: its forms without ttl or dispatched, beside which calls would be ambiguous.)
drop function if exists
    devart.dispatch_task(uuid, numeric, jsonb, uuid, uuid, text, boolean),
    devart.dispatch_task(uuid, numeric, jsonb, uuid, uuid, text, boolean, interval);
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

drop function if exists
    devart_private.free_granted_holds(uuid, uuid),
    devart_private.free_granted_holds(uuid, uuid, uuid);

-- Gives back what people granted a task, which its agent reserves again in the same transaction, or
-- leaves as it was (pg_devart/src/money/reserve.rs). The caller has locked it. Locks all that the
-- reservation may need first, the services that could be billed as well: each by id.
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
