-- Tools that an agent runs itself: the functions behind sdk.tool.

-- Errors: 22023 the text is not JSON, or is longer than 8 MiB.
create or replace function devart_private.check_json_text(p_field text, p_text text)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    if octet_length(p_text) > 8 << 20 then
        perform devart_private.refuse_argument(p_field, 'must not be longer than 8 MiB');
    end if;
    perform p_text::json;
exception when invalid_text_representation or statement_too_complex then
    perform devart_private.refuse_argument(p_field, 'must be JSON text');
end
$$;

-- Decides about a call of a function tool. arguments: the canonical JSON text of an object.
-- occurrence: the call's number among this attempt's calls with the same tool and arguments.
-- wait: the seconds for which the caller waits in place for an approval; null if it cannot.
-- nested_in: the keys of the enclosing steps, and the ids of the enclosing tool calls.
-- replayed_steps: the keys of the steps that this attempt has replayed.
-- context: a digest of each field of the tool's context, by name. A value can have a second
--   digest, after a space, that ignores any current time in the field.
-- untrusted: the tool's result is untrusted input.
-- question: the text of the customer's confirmation.
-- denied says that a policy has just denied the call. The verdict is one of:
--   run       run it, then call finish_tool_call
--   replay    an earlier attempt ran it, with this result or error; see also raise_for_code
--   rejected  it must not run; error says why
--   busy      it needs a user, but other steps are running: call again when they have finished
--   pending   only with wait: approval_id is not decided yet, so call again soon
--   waiting   the lease has ended: the task awaits approval_id, or has failed with error
-- JIT is off because the guard's query has a high estimate, and compiling it takes 40 ms.
-- Errors: those of begin_step.
drop function if exists devart.begin_tool_call(uuid, uuid, text, text, int, text, boolean);
drop function if exists devart.begin_tool_call(
    uuid, uuid, text, text, int, text, boolean, int, boolean, text[], text[]);
drop function if exists devart.begin_tool_call(
    uuid, uuid, text, text, int, text, boolean, int, boolean, text[], text[], text);
drop function if exists devart.begin_tool_call(
    uuid, uuid, text, text, int, text, boolean, int, boolean, text[], text[], text, jsonb);
drop function if exists devart.begin_tool_call(
    uuid, uuid, text, text, int, text, boolean, int, boolean, text[], text[], text, jsonb, boolean);
create or replace function devart.begin_tool_call(
    task_id uuid, lease_token uuid, tool text, arguments text default '{}',
    occurrence int default 1, effect text default 'idempotent', approval boolean default false,
    wait int default null, replay boolean default true, nested_in text[] default null,
    replayed_steps text[] default null, approver text default null, context jsonb default null,
    untrusted boolean default false, question text default null
)
returns table (
    verdict text, call_id uuid, result text, error text, approval_id uuid, extra text,
    task_occurrence int, streamed boolean, denied boolean
)
language plpgsql security definer
set search_path = pg_catalog, pg_temp set jit = off as $$
#variable_conflict use_variable
declare
    v_call devart.tool_calls;
    v_changed jsonb;
    v_decision jsonb;
    v_is_under_policy boolean;
begin
    v_call.attempt := devart_private.lock_lease(task_id, lease_token);
    perform devart_private.check_length('tool', coalesce(tool, ''), 128);
    perform devart_private.check_json_text('arguments', arguments);
    if tool ~ '[/[:space:]]' then
        perform devart_private.refuse_argument('tool', 'must not contain a slash or a space');
    elsif left(arguments, 1) is distinct from '{' then
        perform devart_private.refuse_argument('arguments', 'must be a JSON object');
    elsif coalesce(occurrence, 0) < 1 then
        perform devart_private.refuse_argument('occurrence', 'must be 1 or more');
    elsif coalesce(effect, '') not in ('pure', 'idempotent', 'once') then
        perform devart_private.refuse_argument('effect', 'must be pure, idempotent or once');
    elsif approval is null then
        perform devart_private.refuse_argument('approval', 'must be true or false');
    elsif approver <> 'customer' or approver is not null and not approval then
        perform devart_private.refuse_argument(
            'approver', 'must be customer, and requires approval');
    elsif question is not null and approver is null then
        perform devart_private.refuse_argument('question', 'requires approver');
    elsif wait not between 0 and 86400 then
        perform devart_private.refuse_argument('wait', 'must be from 0 to 86400 seconds');
    elsif not replay and (approval or effect = 'once') then
        perform devart_private.refuse_argument(
            'replay', 'cannot be false for a tool that needs approval or has the effect once');
    elsif cardinality(nested_in) > 100 then
        perform devart_private.refuse_argument('nested_in', 'must have at most 100 elements');
    end if;
    perform devart_private.check_context(context);
    select t.id, t.agent_id, t.retry_count, t.project_id
    into v_call.task_id, v_call.agent_id, v_call.retry_count, v_call.project_id
    from devart.tasks t where t.id = task_id;
    v_call.tool := tool;
    v_call.arguments := arguments;
    v_call.untrusted := untrusted;
    v_call.digest := devart_private.tool_digest(v_call);
    v_call.asked_by := devart_private.asking_response(v_call);
    v_call.attempt_occurrence := occurrence;
    if cardinality(nested_in) > 0 then
        v_call.nested_in := array(
            select case when c.id is null then left(n.key, 200)
                else devart_private.tool_step_key(c) end
            from unnest(nested_in) as n (key)
            left join devart.tool_calls c on c.task_id = task_id and c.id::text = n.key);
    end if;
    v_call.effect := case when approval then 'once' else effect end;
    if v_call.effect = 'once' then
        perform devart_private.inherit_effects(task_id);
    end if;
    v_call.occurrence := devart_private.occurrence_in_task(v_call, occurrence, replayed_steps);
    select p.occurrence, p.changed into v_call.occurrence, v_changed
    from devart_private.place_tool_call(v_call, context, replayed_steps) p;
    if v_changed is not null then
        v_decision := devart_private.ask_about_changes(task_id, v_changed, wait is not null);
        return query select v_decision ->> 'verdict', null::uuid, null::text, null::text,
            (v_decision ->> 'approval_id')::uuid, null::text, occurrence, false, false;
        return;
    end if;

    v_is_under_policy := devart_private.is_under_policy(
        v_call.project_id, null, tool, task_id, v_call.digest);
    v_decision := coalesce(
        case when v_is_under_policy then devart_private.replay_denial(v_call) end,
        devart_private.decide_tool_call(
            v_call, approval and approver is null, jsonb_strip_nulls(jsonb_build_object(
                'replay', replay, 'replayed_steps', coalesce(replayed_steps, '{}'),
                'context', context, 'approver', approver))));
    if v_is_under_policy then
        v_decision := devart_private.apply_policies(v_call, v_decision, replay is not false);
        if v_decision ->> 'verdict' = 'rejected' and not approval then
            v_decision := devart_private.raise_for_code(v_call, v_decision);
        end if;
    end if;
    if approver is not null then
        v_decision := devart_private.require_confirmation(v_call, v_decision);
    end if;
    v_decision := devart_private.doubt_restored_call(v_call, v_decision);
    if v_decision ->> 'verdict' <> 'ask' and (v_call.effect = 'once' or v_is_under_policy) then
        perform devart_private.withdraw_tool_request(task_id, devart_private.tool_step_key(v_call));
    end if;
    if v_decision ->> 'verdict' = 'run' and devart_private.has_unused_waits(v_call) then
        v_decision := devart_private.fail_without_progress(v_call, lease_token, 'waits');
    elsif v_decision ->> 'verdict' = 'run' then
        v_decision := devart_private.start_tool_call(v_call, v_decision);
    elsif v_decision ->> 'verdict' in ('ask', 'ask_again') then
        v_decision := devart_private.ask_about_tool_call(
            v_call, v_decision || jsonb_build_object('question', question), wait);
    elsif v_decision ->> 'verdict' = 'running' then
        -- The response to the first request was lost.
        v_decision := v_decision || '{"verdict": "run"}';
    end if;
    if context <> '{}' and v_decision ->> 'call_id' is not null then
        insert into devart_private.tool_contexts (call_id, fields)
        values ((v_decision ->> 'call_id')::uuid, context) on conflict do nothing;
    end if;
    return query select d.*, v_call.occurrence,
        d.verdict = 'replay' and devart_private.has_streamed(task_id, d.call_id::text),
        v_decision ? 'denied'
    from jsonb_to_record(v_decision)
        as d (verdict text, call_id uuid, result text, error text, approval_id uuid, extra text);
end
$$;

-- Locks the task, and returns a call of its current attempt. Errors: those of lock_lease, P0002.
create or replace function devart_private.own_tool_call(
    p_task_id uuid, p_lease_token uuid, p_id uuid
)
returns devart.tool_calls language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_attempt int := devart_private.lock_lease(p_task_id, p_lease_token);
    v_call devart.tool_calls;
begin
    select c.* into v_call from devart.tool_calls c
    where c.id = p_id and c.task_id = p_task_id and c.attempt = v_attempt and c.server is null;
    if not found then
        perform devart_private.refuse_argument(
            'call_id', format('This attempt has no tool call with the id %s.', p_id), 'P0002');
    end if;
    return v_call;
end
$$;

-- Lets the task be suspended while this call runs, for a wait inside the tool.
-- Errors: those of finish_tool_call.
create or replace function devart.yield_tool_call(task_id uuid, lease_token uuid, call_id uuid)
returns void language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.own_tool_call(task_id, lease_token, call_id);
    update devart.tool_calls c set yielded = true where c.id = call_id;
    -- The next attempt must make the same call, or it would begin its wait again.
    perform devart_private.commit_calls(task_id);
end
$$;

-- Saves the outcome of a call that begin_tool_call let run: its result as JSON text, or its error.
-- extra: JSON text that a replay returns beside them. context: the fields that the call changed, as
-- for begin_tool_call. had_no_effect: the tool failed before it did anything.
-- The first outcome stays. Errors: those of complete_step, P0002 no such call.
drop function if exists devart.finish_tool_call(uuid, uuid, uuid, text, text),
    devart.finish_tool_call(uuid, uuid, uuid, text, text, text);
create or replace function devart.finish_tool_call(
    task_id uuid, lease_token uuid, call_id uuid, result text default null, error text default null,
    extra text default null, context jsonb default null, had_no_effect boolean default false
)
returns void language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
#variable_conflict use_variable
declare
    v_call devart.tool_calls := devart_private.own_tool_call(task_id, lease_token, call_id);
begin
    perform devart_private.check_json_text('result', result);
    perform devart_private.check_json_text('extra', extra);
    perform devart_private.check_context(context);
    if v_call.outcome <> 'running' then
        return;
    elsif v_call.untrusted then
        perform devart_private.mark_external(array[task_id], null);
    end if;
    if error is null then
        perform devart.complete_step(task_id, lease_token, devart_private.tool_step_key(v_call));
    else
        perform devart.fail_step(task_id, lease_token, devart_private.tool_step_key(v_call), error);
        if had_no_effect then
            perform devart_private.release_counts(call_id);
        end if;
    end if;
    update devart.tool_calls c
    set outcome = case when error is null then 'succeeded' else 'failed' end, result = result,
        error = left(error, 10000), extra = extra, finished_at = clock_timestamp(),
        had_no_effect = case when error is not null then had_no_effect end
    where c.id = call_id;
    if context <> '{}' then
        insert into devart_private.tool_contexts (call_id, fields, changed_fields)
        values (call_id, '{}', context)
        on conflict on constraint tool_contexts_pkey
            do update set changed_fields = excluded.changed_fields;
    end if;
end
$$;
