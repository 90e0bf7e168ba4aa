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
-- full_arguments: the arguments with their defaults, which policies and approvers see.
-- files: the digest of the workspaces' files; a hash of each that has changed since the previous
--   call; the unrecorded changes to a plain sandbox; and whether the call is patient.
-- identified_by: the arguments that identify the effect, with dots for nested fields.
-- denied says that a policy has just denied the call, and by_code that no model asked for a call
-- that is rejected or denied. The verdict is one of:
--   run       run it, then call finish_tool_call
--   replay    an earlier attempt ran it, with this result or error
--   rejected  it must not run; error says why
--   busy      it needs a user, but other steps are running: call again when they have finished
--   pending   only with wait: call again soon. approval_id is not decided yet or, if it is null,
--             parallel calls may still be replayed
--   waiting   the lease has ended: the task awaits approval_id, or has failed with error
--   other_files  only if patient: it was recorded with other files, so let parallel calls go first
-- Errors: those of begin_step.
create or replace function devart.begin_tool_call(
    task_id uuid, lease_token uuid, tool text, arguments text default '{}',
    occurrence int default 1, effect text default 'idempotent', approval boolean default false,
    wait int default null, replay boolean default true, nested_in text[] default null,
    replayed_steps text[] default null, approver text default null, context jsonb default null,
    untrusted boolean default false, question text default null, full_arguments text default null,
    files jsonb default null, identified_by text[] default null
)
returns table (
    verdict text, call_id uuid, result text, error text, approval_id uuid, extra text,
    task_occurrence int, streamed boolean, denied boolean, by_code boolean
)
language plpgsql security definer
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_generic_plan
set enable_seqscan = off set jit = off set max_parallel_workers_per_gather = 0 as $$
#variable_conflict use_variable
declare
    v_call devart.tool_calls;
    v_options jsonb;
    v_decided record;
    v_decision jsonb;
    v_skipped text;
    v_written jsonb;
    v_by_code boolean := false;
begin
    v_call.attempt := devart_private.lock_lease(task_id, lease_token);
    perform devart_private.check_length('tool', coalesce(tool, ''), 128);
    perform devart_private.check_json_text('arguments', arguments);
    if full_arguments is not null then
        perform devart_private.check_json_text('full_arguments', full_arguments);
    end if;
    if tool ~ '[/[:space:]]' then
        perform devart_private.refuse_argument('tool', 'must not contain a slash or a space');
    elsif left(arguments, 1) is distinct from '{' then
        perform devart_private.refuse_argument('arguments', 'must be a JSON object');
    elsif left(full_arguments, 1) <> '{' then
        perform devart_private.refuse_argument('full_arguments', 'must be a JSON object');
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
    elsif cardinality(identified_by) > 20 or array_ndims(identified_by) > 1 or exists (
        select from unnest(identified_by) n where coalesce(char_length(n), 0) not between 1 and 200
    ) then
        perform devart_private.refuse_argument(
            'identified_by', 'must be a list of at most 20 names of 1 to 200 characters');
    end if;
    perform devart_private.check_context(context);
    files := jsonb_strip_nulls(files);
    perform devart_private.check_call_files(files);
    select t.id, t.agent_id, t.retry_count, t.project_id
    into v_call.task_id, v_call.agent_id, v_call.retry_count, v_call.project_id
    from devart.tasks t where t.id = task_id;
    v_call.tool := tool;
    v_call.arguments := arguments;
    v_call.untrusted := untrusted;
    v_call.full_arguments := nullif(full_arguments, arguments);
    v_call.attempt_occurrence := occurrence;
    if cardinality(nested_in) > 0 then
        v_call.nested_in := array(
            select case when c.id is null then left(n.key, 200)
                else devart_private.tool_step_key(c) end
            from unnest(nested_in) as n (key)
            left join devart.tool_calls c on c.task_id = task_id and c.id::text = n.key);
    end if;
    v_call.effect := case when approval then 'once' else effect end;
    v_options := jsonb_strip_nulls(jsonb_build_object(
        'needs_approval', approval and approver is null, 'approver', approver, 'replay', replay,
        'replayed_steps', coalesce(replayed_steps, '{}'), 'context', context, 'wait', wait,
        'question', question, 'files', files, 'identified_by', identified_by));
    v_decided := devart_private.decide_tool_call(v_call, v_options);
    v_call := v_decided.tool_call;
    v_decision := v_decided.decision;
    if v_call.effect = 'once' and v_decision ->> 'verdict' in ('run', 'ask') and occurrence > 1
       and coalesce(v_decision ->> 'kind', '') not in ('changes', 'second_run')
       and devart_private.is_repeated_in_scope(v_call, context) then
        perform devart_private.note_repetition(task_id, v_call.attempt, 'a call of ' || tool);
        v_written := devart_private.fail_at_call(v_call, lease_token, format(
            'The once tool %s was called again with the same arguments, so a replay could give one '
            'call the result of the other. Add an argument that tells them apart, or make each '
            'call in a step with a name of its own.', tool));
        return query select v_written ->> 'verdict', (v_written ->> 'call_id')::uuid, null,
            v_written ->> 'error', null::uuid, null, occurrence, false, false, false;
        return;
    elsif v_decision is null
       or (case when wait is not null then devart_private.wait_for_replays(v_call, v_decision) end)
    then
        return query select case when v_decision is null then 'other_files' else 'pending' end,
            null::uuid, null, null, null::uuid, null, occurrence, false, false, false;
        return;
    end if;
    v_options['instead_of'] := to_jsonb(v_decided.instead_of);

    if (v_decision ->> 'verdict' <> 'ask' or v_decision ->> 'kind' = 'second_run')
       and (v_call.effect = 'once' or v_decided.is_under_policy) then
        perform devart_private.withdraw_tool_request(task_id, devart_private.tool_step_key(v_call));
    end if;
    if files ? 'digest' and v_call.attempt > 1 and v_decision ->> 'verdict' in ('run', 'ask') then
        v_skipped := devart_private.skipped_change(task_id, v_call.attempt, v_call);
    end if;
    v_written := case
        when v_skipped is not null then devart_private.fail_at_call(v_call, lease_token, v_skipped)
        when v_decision ->> 'verdict' = 'run'
            and devart_private.has_unused_waits(v_call, v_decided.instead_of is not null)
        then devart_private.fail_without_progress(v_call, lease_token, 'waits')
        else devart_private.write_tool_decision(v_call, v_decision, v_decided.verdicts, v_options)
    end;
    if v_written ->> 'verdict' = 'running' then
        -- The response to the first request was lost.
        v_written['verdict'] := '"run"';
    elsif v_written ->> 'verdict' = 'rejected' then
        -- An earlier attempt's response may seem to ask for a call, so its first record must agree.
        -- Inside another tool, only a sub-agent's response, which began later, can ask for it.
        v_by_code := exists (
            select from unnest(array[v_call.asked_by, (
                select c.asked_by from devart.tool_calls c
                where c.task_id = task_id and c.digest = v_call.digest
                  and c.occurrence = v_call.occurrence order by c.created_at limit 1)]) as a (id)
            where not exists (
                select from devart.model_calls m
                where m.id = a.id and (m.outcome = 'running'
                    or devart_private.times_called(m.turn, null, tool) > 0))
        ) or exists (
            select from devart.tool_calls c
            where c.task_id = task_id and c.id::text = any (nested_in) and not exists (
                select from devart.model_calls m
                where m.task_id = task_id and coalesce(m.replay_of, m.id) = v_call.asked_by
                  and m.created_at > c.created_at));
    end if;
    if v_by_code and v_decided.is_under_policy and not approval then
        -- Code that expects no rejection would continue as if the call had run. Every SDK raises a
        -- replayed error. TypeScript's reads the name, and Python's the other members.
        v_written := v_written || jsonb_build_object(
            'verdict', 'replay', 'result', jsonb_build_object(
                'name', 'ToolRejected', 'classes', jsonb '[["devart", "ToolRejected"]]',
                'args', jsonb_build_array(v_written -> 'error'),
                'repr', format('ToolRejected(%s)', v_written -> 'error'))::text);
    end if;
    if context <> '{}' and v_written ->> 'call_id' is not null then
        insert into devart_private.tool_contexts (call_id, fields)
        values ((v_written ->> 'call_id')::uuid, context) on conflict do nothing;
    end if;
    if files <> '{}' and v_written ->> 'call_id' is not null then
        insert into devart_private.call_files (call_id, files, instead_of)
        values ((v_written ->> 'call_id')::uuid, files - 'patient', v_decided.instead_of)
        on conflict do nothing;
    end if;
    return query select d.*, coalesce(v_call.occurrence, occurrence),
        d.verdict = 'replay' and devart_private.has_streamed(task_id, d.call_id::text),
        v_written ? 'denied', v_by_code
    from jsonb_to_record(v_written)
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
