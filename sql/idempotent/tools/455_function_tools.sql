-- Tools that an agent runs itself: the functions behind sdk.tool.

-- Errors: 22023 the text is not JSON, or is longer than 1 MiB.
create or replace function devart_private.check_json_text(p_field text, p_text text)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    if octet_length(p_text) > 1048576 then
        perform devart_private.refuse_argument(p_field, 'must not be longer than 1 MiB');
    end if;
    perform p_text::json;
exception when invalid_text_representation or statement_too_complex then
    perform devart_private.refuse_argument(p_field, 'must be JSON text');
end
$$;

-- Decides about a call of a function tool. arguments: the canonical JSON text of an object.
-- occurrence: the call's number among this attempt's calls with the same tool and arguments.
-- The verdict is one of:
--   run       run it, then call finish_tool_call
--   replay    an earlier attempt ran it, with this result or error
--   rejected  it must not run; error says why
--   busy      it needs a user, but other steps are running: call again when they have finished
--   waiting   the task awaits approval_id, and its lease has ended
-- Errors: those of begin_step.
create or replace function devart.begin_tool_call(
    task_id uuid, lease_token uuid, tool text, arguments text default '{}',
    occurrence int default 1, effect text default 'idempotent', approval boolean default false
)
returns table (verdict text, call_id uuid, result text, error text, approval_id uuid)
language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
#variable_conflict use_variable
declare
    v_call devart.tool_calls;
    v_decision jsonb;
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
    end if;
    select t.id, t.agent_id, t.retry_count, t.project_id
    into v_call.task_id, v_call.agent_id, v_call.retry_count, v_call.project_id
    from devart.tasks t where t.id = task_id;
    v_call.tool := tool;
    v_call.arguments := arguments;
    v_call.digest := devart_private.tool_digest(v_call);
    v_call.occurrence := occurrence;
    v_call.effect := case when approval then 'once' else effect end;

    v_decision := devart_private.decide_tool_call(v_call, approval, true);
    if v_decision ->> 'verdict' = 'run' then
        v_decision := devart_private.start_tool_call(v_call, v_decision);
    elsif v_decision ->> 'verdict' in ('ask', 'ask_again') then
        v_decision := devart_private.ask_about_tool_call(v_call, v_decision ->> 'verdict');
    elsif v_decision ->> 'verdict' = 'running' then
        -- The response to the first request was lost.
        v_decision := v_decision || '{"verdict": "run"}';
    end if;
    return query select d.* from jsonb_to_record(v_decision)
        as d (verdict text, call_id uuid, result text, error text, approval_id uuid);
end
$$;

-- Saves the outcome of a call that begin_tool_call let run: its result as JSON text, or its error.
-- The first outcome stays. Errors: those of complete_step, P0002 no such call.
create or replace function devart.finish_tool_call(
    task_id uuid, lease_token uuid, call_id uuid, result text default null, error text default null
)
returns void language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
#variable_conflict use_variable
declare
    v_attempt int := devart_private.lock_lease(task_id, lease_token);
    v_call devart.tool_calls;
begin
    perform devart_private.check_json_text('result', result);
    select c.* into v_call from devart.tool_calls c
    where c.id = call_id and c.task_id = task_id and c.attempt = v_attempt and c.server is null;
    if not found then
        perform devart_private.refuse_argument(
            'call_id', format('This attempt has no tool call with the id %s.', call_id), 'P0002');
    elsif v_call.outcome <> 'running' then
        return;
    elsif error is null then
        perform devart.complete_step(task_id, lease_token, devart_private.tool_step_key(v_call));
    else
        perform devart.fail_step(task_id, lease_token, devart_private.tool_step_key(v_call), error);
    end if;
    update devart.tool_calls c
    set outcome = case when error is null then 'succeeded' else 'failed' end, result = result,
        error = left(error, 10000), finished_at = clock_timestamp()
    where c.id = call_id;
end
$$;
