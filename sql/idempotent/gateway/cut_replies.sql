-- A task's reply that a budget's output cap has cut is withheld. The task waits for the money to
-- lift the cap, and the call is then made again (docs/design/gateway.md).

-- Whether an approver has sent back this task's request to lift a cap.
create or replace function devart_private.accepts_cut_replies(p_task_id uuid)
returns boolean language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return exists (
        select from devart.approvals a
        where a.subject = 'budget' and a.subject_id = p_task_id and a.decision = 'revise'
          and a.detail ? 'cut_reply'
          and devart_private.has_not_finished_since(p_task_id, a.created_at));
end
$$;

-- Whether a call's reply was cut by a budget's cap, and must not reach its task.
create or replace function devart_private.is_withheld(p_call devart.model_calls)
returns boolean language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    if p_call.budget_cap is null or not p_call.cut_by_cap or p_call.outcome <> 'succeeded' then
        return false;
    elsif exists (
        select from devart.model_calls r
        where r.task_id = p_call.task_id and r.replay_of = p_call.id
    ) then
        return false;
    -- Clients run a stream's tool calls before it ends. Other replies cannot have had an effect.
    elsif p_call.streamed and p_call.turn -> 'calls' <> '[]' and p_call.id in (
        select k.id from devart_private.committed_calls(p_call.task_id) k
    ) then
        return false;
    end if;
    return not devart_private.accepts_cut_replies(p_call.task_id) or exists (
        select from devart.model_calls again
        where again.task_id = p_call.task_id and again.attempt > p_call.attempt
          and again.outcome = 'succeeded' and not again.replayed
          and (again.request_digest = p_call.request_digest
               or again.turn -> 'position' = p_call.turn -> 'position'));
end
$$;

-- The highest cap at which a reply to this request was withheld, or null.
create or replace function devart_private.cap_of_cut_reply(p_call devart.model_calls)
returns int language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return (
        select max(c.output_cap) from devart.model_calls c
        where c.task_id = p_call.task_id and c.request_digest = p_call.request_digest
          and devart_private.is_withheld(c) and not devart_private.accepts_cut_replies(c.task_id));
end
$$;

-- The members that mark a budget refusal as a request to lift a cap.
create or replace function devart_private.cut_reply_refusal()
returns jsonb language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select jsonb_build_object('code', 'budget_exceeded', 'cut_reply', true, 'reason',
        'the budget cut a reply short; approve to repeat the call in full, or request changes '
        '(devart revise) to accept cut replies')
$$;

-- Suspends the task of a call whose reply reached its budget's cap. Returns the refusal for the
-- client, or null if it gets the reply. This is not a part of the settlement, because tasks come
-- before holds in the lock order.
create or replace function devart_private.withhold_cut_reply(p_call_id uuid)
returns jsonb language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_call constant devart.model_calls :=
        (select c from devart.model_calls c where c.id = p_call_id);
begin
    perform from devart.tasks t
    where t.id = v_call.task_id and t.status = 'IN_PROGRESS' and t.attempt = v_call.attempt
      and t.agent_id = v_call.agent_id and t.lease_expires_at > clock_timestamp()
    for no key update;
    if not found then
        return '{"code": "unauthenticated"}';
    elsif v_call.outcome = 'succeeded' and not devart_private.is_withheld(v_call) then
        update devart.model_calls c set budget_cap = null where c.id = p_call_id;
        return null;
    end if;
    return devart_private.wait_for_budget(
        v_call.task_id, v_call.agent_id, v_call.service_id, null,
        -- The longest reply is generous, so the headroom is only the task's spending so far.
        devart_private.with_headroom(v_call.task_id, '{"needed_usd": 0}') || v_call.budget_cap
        || devart_private.cut_reply_refusal() || jsonb_build_object('remaining_usd', greatest(0, (
            devart_private.standing_of_limit((v_call.budget_cap ->> 'scope_id')::uuid)).free_usd)));
end
$$;
