-- The effects of a new turn on earlier turns: it can replace them or decline their open question.

-- Errors: 55000 a cancellation could leave an effect half done.
create or replace function devart_private.require_interruptible(p_task_ids uuid[], p_field text)
returns void language plpgsql
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
begin
    if exists (
        select from devart.tasks t
        join devart.task_steps s on s.task_id = t.id and s.attempt = t.attempt
        where t.id = any (p_task_ids) and t.status <> all (devart_private.finished_statuses())
          and s.status = 'RUNNING' and s.effect = 'once'
    ) then
        perform devart_private.refuse_argument(p_field,
            'The task is in the middle of an action that cannot be interrupted. Try again later.',
            '55000');
    end if;
end
$$;

-- Errors: 22023, 55000 another turn is between p_last_turn and the new one.
create or replace function devart_private.require_last_turn(
    p_new devart_private.conversation_turns, p_last_turn uuid
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_seen constant bigint := (
        select c.turn from devart_private.conversation_turns c
        where c.task_id = p_last_turn and c.key_id = p_new.key_id and not c.is_copy);
begin
    if v_seen is null then
        perform devart_private.refuse_argument(
            'last_turn', 'must be a turn of the same conversation');
    elsif exists (
        select from devart_private.conversation_turns c
        where c.key_id = p_new.key_id and not c.is_copy and c.turn > v_seen
          and c.turn < p_new.turn and c.replaced_by is null
    ) then
        perform devart_private.refuse_argument(
            'last_turn', 'The conversation has a newer message. Load it again.', '55000');
    end if;
end
$$;

-- Replaces a turn and those after it, and cancels what is unfinished of them and their descendants.
-- The new turn's number keeps other new turns of the conversation waiting. Errors: 22023, 55000.
create or replace function devart_private.replace_turns(
    p_new devart_private.conversation_turns, p_replaces uuid
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_first devart_private.conversation_turns;
    v_ids uuid[];
    v_trees uuid[];
begin
    select c.* into v_first from devart_private.conversation_turns c
    where c.task_id = p_replaces and c.key_id = p_new.key_id and not c.is_copy
      and c.turn < p_new.turn;
    if not found then
        perform devart_private.refuse_argument(
            'replaces', 'must be an earlier turn of the same conversation');
    elsif v_first.replaced_by is not null then
        perform devart_private.refuse_argument('replaces',
            'The turn has already been replaced. Load the conversation again.', '55000');
    end if;
    v_ids := array(
        select c.task_id from devart_private.conversation_turns c
        where c.key_id = p_new.key_id and not c.is_copy and c.turn >= v_first.turn
          and c.turn < p_new.turn and c.replaced_by is null);
    v_trees := devart_private.lock_task_trees(v_ids);
    perform devart_private.require_interruptible(v_trees, 'replaces');
    -- The check for repeated effects covers only tool calls, so such a step would run again.
    perform devart_private.refuse_argument('replaces', 'The turn has taken an action that would '
        'be repeated. Send a new message instead.', '55000')
    from unnest(v_trees) t (id), devart_private.plain_steps(t.id) s
    where s.effect = 'once' and s.tries > 0;
    perform devart_private.cancel_unfinished(v_trees, 'Replaced by a later turn.');
    update devart_private.conversation_turns c set replaced_by = p_new.turn
    where c.task_id = any (v_ids);
    perform devart_private.offer_slots(p_new.key_id);
end
$$;

-- Null if the task is not a turn, or if the caller cannot see it.
create or replace function devart.is_replaced(task_id uuid)
returns boolean language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
begin
    return (
        select c.replaced_by is not null from devart_private.conversation_turns c
        where c.task_id = is_replaced.task_id and not c.is_copy
          and devart_private.may_see_task(is_replaced.task_id));
end
$$;

-- Rejects the task's open confirmation, or ends its open question without an answer.
create or replace function devart_private.decline_question(p_task_id uuid)
returns void language plpgsql
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_approval_id uuid;
begin
    perform from devart.tasks t where t.id = p_task_id for no key update;
    select a.id into v_approval_id from devart.approvals a
    where a.subject = 'command' and a.subject_id = p_task_id and a.status = 'PENDING'
      and a.detail ? 'approver' and devart_private.approval_is_current_action(a)
    for update;
    if found then
        perform devart_private.decide_as_customer(v_approval_id, 'false', devart_private.actor());
    elsif devart_private.customers_question(p_task_id) is not null then
        perform devart_private.wake_task(p_task_id, jsonb_build_object(
            'reason', 'declined', 'question_id', w.question_id, 'text', w.question,
            'by', devart_private.actor(), 'at', clock_timestamp()))
        from devart.task_waits w where w.task_id = p_task_id and w.question_id is not null;
    end if;
end
$$;

-- Errors: those of require_last_turn and replace_turns, 42501.
create or replace function devart_private.equip_new_turn(
    p_task_id uuid, p_replaces uuid, p_on_question text, p_lease_seconds int, p_last_turn uuid
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_turn devart_private.conversation_turns;
begin
    if p_on_question not in ('wait', 'decline') then
        perform devart_private.refuse_argument('on_question', 'must be wait or decline');
    elsif p_lease_seconds not between 5 and 86400 then
        perform devart_private.refuse_argument('lease_seconds', 'must be from 5 to 86400');
    elsif p_last_turn is not null and p_replaces is null then
        perform devart_private.refuse_argument('last_turn', 'requires replaces');
    end if;
    update devart_private.conversation_turns c set lease_seconds = p_lease_seconds
    where c.task_id = p_task_id and not c.is_copy returning c.* into v_turn;
    if not found then
        perform devart_private.refuse_argument(case when p_replaces is not null then 'replaces'
            when p_on_question is not null then 'on_question' else 'lease_seconds' end,
            'requires conversation');
    end if;
    perform devart_private.require_supervisor('tasks');
    if p_last_turn is not null then
        perform devart_private.require_last_turn(v_turn, p_last_turn);
    end if;
    if p_replaces is not null then
        perform devart_private.replace_turns(v_turn, p_replaces);
    end if;
    if p_on_question = 'decline' then
        perform devart_private.decline_question(devart_private.current_turn(v_turn.key_id));
    end if;
end
$$;
