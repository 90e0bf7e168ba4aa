-- Writes the decision about a tool call (pg_devart/core/src/tool_call/decision.rs).

create or replace function devart_private.write_replay(
    p_call devart.tool_calls, p_decision jsonb, p_verdicts jsonb
)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_key constant text := devart_private.tool_step_key(p_call);
    v_run devart.tool_calls;
    v_step devart.task_steps;
    v_written jsonb;
begin
    select c.* into v_run from devart.tool_calls c where c.id = (p_decision ->> 'call_id')::uuid;
    select s.* into v_step from devart.task_steps s
    where s.task_id = p_call.task_id and s.key = v_key;
    case p_decision ->> 'kind'
    when 'running' then
        return jsonb_build_object('verdict', 'running', 'call_id', v_run.id);
    when 'recorded' then
        if (p_decision -> 'is_confirmed')::boolean then
            v_run := devart_private.confirm_tool_run(v_run.id, p_call, v_step.result);
        end if;
        if v_step.trust = 'external' and v_step.attempt <> p_call.attempt then
            perform devart_private.mark_external(array[p_call.task_id], v_step.repository);
        end if;
        return devart_private.replay_tool_call(p_call, v_run);
    when 'lost' then
        p_call.result := devart_private.confirmed_result(p_call, v_step.result);
        perform devart_private.write_tool_step(p_call, 'DONE');
        v_written := devart_private.record_tool_call(p_call, 'replay', 'succeeded');
        perform devart_private.count_tool_call((v_written ->> 'call_id')::uuid, null,
            devart_private.lock_counts(p_call.project_id, p_verdicts));
        return v_written || jsonb_build_object('result', p_call.result);
    when 'abandoned' then
        return devart_private.reuse_tool_run(p_call, v_run);
    when 'chosen' then
        if v_run.outcome in ('running', 'unknown') then
            v_run := devart_private.confirm_tool_run(v_run.id, p_call, null);
        end if;
        return devart_private.reuse_tool_run(p_call, v_run);
    when 'took_effect' then
        return devart_private.succeed_in_place_of(p_call, v_run);
    end case;
end
$$;

-- Records that the call is running, uses up its approvals, and counts it.
create or replace function devart_private.write_run(
    p_call devart.tool_calls, p_decision jsonb, p_verdicts jsonb
)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_written jsonb;
begin
    if (p_decision -> 'is_once')::boolean then
        p_call.effect := 'once';
    end if;
    if p_decision -> 'consumes' <> '[]' then
        update devart.approvals a
        set consumed_at = clock_timestamp(), consumed_by = 'agent:' || p_call.agent_id
        where a.subject_id = p_call.task_id and p_decision -> 'consumes' ? a.id::text
          and a.consumed_at is null;
    end if;
    if p_call.task_id is not null then
        perform devart_private.write_tool_step(p_call, 'RUNNING');
    end if;
    if p_call.effect = 'once' then
        perform devart_private.begin_action(p_call.agent_id, p_call.task_id);
    end if;
    v_written := devart_private.record_tool_call(p_call, 'run', 'running');
    if p_decision ? 'continues' then
        update devart_private.policy_entries e set call_id = (v_written ->> 'call_id')::uuid
        where e.call_id = (p_decision ->> 'continues')::uuid;
    elsif p_verdicts is not null then
        perform devart_private.count_tool_call(
            (v_written ->> 'call_id')::uuid, p_call.key_id, p_verdicts);
    end if;
    return v_written;
end
$$;

-- Takes the results and the options of decide_tool_call. Returns the client's verdict, as
-- begin_tool_call describes it, or running if the run call_id has not finished.
create or replace function devart_private.write_tool_decision(
    p_call devart.tool_calls, p_decision jsonb, p_verdicts jsonb, p_options jsonb default '{}'
)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    p_call.approval_id := p_decision ->> 'approval_id';
    p_call.policies := p_decision -> 'objections';
    case p_decision ->> 'verdict'
    when 'replay' then
        return devart_private.write_replay(p_call, p_decision, p_verdicts);
    when 'run' then
        return devart_private.write_run(p_call, p_decision, p_verdicts);
    when 'deny' then
        return devart_private.write_refusal(p_call, p_decision);
    when 'ask' then
        if p_decision ->> 'kind' = 'changes' then
            return devart_private.ask_about_changes(
                p_call.task_id, p_decision -> 'changes', p_options ? 'wait');
        end if;
        return devart_private.ask_about_tool_call(p_call, p_decision, p_options);
    end case;
end
$$;
