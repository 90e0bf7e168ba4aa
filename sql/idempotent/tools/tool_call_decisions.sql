-- Whether a task's tool call is replayed, runs, or needs a user. Function tools and tool servers
-- share these rules. The caller has locked the task.

-- The latest run of the call's step, or the call whose result the step was given.
create or replace function devart_private.last_tool_run(p_call devart.tool_calls)
returns devart.tool_calls language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return (
        select o from devart.tool_calls o where o.id = (
            select case when c.result is null then coalesce(c.replay_of, c.id) else c.id end
            from devart.tool_calls c
            where c.task_id = p_call.task_id and c.digest = p_call.digest
              and c.occurrence = p_call.occurrence
              and c.outcome in ('running', 'succeeded', 'failed', 'unknown')
            order by c.created_at desc limit 1));
end
$$;

-- An error is replayed after a crash or a wait, but not after a reported failure or a manual retry,
-- which it may have caused. Nor is the error of a function tool that met a rate limit.
-- An error that a committed model call has seen, or a user has decided about, is always replayed.
create or replace function devart_private.is_error_replayed(
    p_call devart.tool_calls, p_run devart.tool_calls
)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    select p_run.outcome = 'failed' and (p_run.retry_count = p_call.retry_count
        and devart_private.has_not_finished_since(p_call.task_id, p_run.created_at)
        and not exists (
            select from devart_private.rate_limited_requests r
            where r.task_id = p_run.task_id and r.attempt = p_run.attempt and p_run.server is null
              and r.attempt < p_call.attempt
              and r.refused_at between p_run.created_at and p_run.finished_at)
        or devart_private.is_committed(p_run)
        or exists (
            select from devart.approvals a
            where a.subject_id = p_call.task_id and a.decision in ('approve', 'reject')
              and a.detail ->> 'reason' = 'failed' and a.detail -> 'repeats' ? p_run.id::text))
$$;

-- Whether a recorded read from a tool server is stale. The read is repeated whenever the model is
-- asked again, since the data may have been fixed.
create or replace function devart_private.is_stale_read(
    p_call devart.tool_calls, p_run devart.tool_calls
)
returns boolean language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return p_run.server is not null and p_run.effect = 'pure' and (
        not devart_private.has_not_finished_since(p_call.task_id, p_run.created_at)
        or p_run.retry_count < p_call.retry_count and p_run.attempt
            <= devart_private.last_suspect_attempt(p_call.task_id, p_call.retry_count)
    ) and not devart_private.is_committed(p_run);
end
$$;

-- Returns an object whose verdict is one of:
--   replay, rejected  final, and recorded
--   run               pass it to start_tool_call
--   ask, ask_again    pass it to ask_about_tool_call
--   running           call_id is this call, and has not finished
-- p_options: replay (if false, calls of earlier attempts run again unless they needed approval),
-- resumed (the attempt continues a session), and replayed_steps, context and approver as for
-- begin_tool_call. For a `once` call, the caller has called inherit_effects.
drop function if exists devart_private.decide_tool_call(devart.tool_calls, boolean, boolean);
create or replace function devart_private.decide_tool_call(
    p_call devart.tool_calls, p_needs_approval boolean, p_options jsonb
)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_key text := devart_private.tool_step_key(p_call);
    v_replays boolean := not p_options @> '{"replay": false}';
    v_step devart.task_steps;
    v_run devart.tool_calls;
begin
    select s.* into v_step from devart.task_steps s
    where s.task_id = p_call.task_id and s.key = v_key;
    if found then
        v_run := devart_private.last_tool_run(p_call);
    end if;
    if v_run.id is null and v_step.status = 'DONE' and v_step.tries = 0 then
        -- A user has confirmed a run that a restore lost.
        p_call.result := devart_private.confirmed_result(p_call, v_step.result);
        perform devart_private.write_tool_step(p_call, 'DONE');
        return devart_private.record_tool_call(p_call, 'replay', 'succeeded')
            || jsonb_build_object('result', p_call.result, 'is_lost_run', true);
    elsif v_run.outcome = 'running' then
        -- The gateway finishes a call after its attempt has ended. An agent cannot.
        if v_run.server is not null or v_run.attempt = p_call.attempt then
            return jsonb_build_object('verdict', 'running', 'call_id', v_run.id);
        end if;
        update devart.tool_calls c set outcome = 'unknown' where c.id = v_run.id;
    end if;
    if v_run.id is null or devart_private.is_stale_read(p_call, v_run)
       or not v_replays and v_run.attempt < p_call.attempt and v_run.outcome <> 'unknown'
       and v_run.approval_id is null and not p_needs_approval then
        return devart_private.authorize_tool_call(p_call, p_needs_approval, p_options);
    end if;

    if v_step.status = 'DONE' and v_run.outcome <> 'succeeded' then
        v_run := devart_private.confirm_tool_run(v_run.id, p_call, v_step.result);
    end if;
    if v_run.outcome = 'succeeded' or devart_private.is_error_replayed(p_call, v_run) then
        if v_step.trust = 'external' and v_step.attempt <> p_call.attempt then
            perform devart_private.mark_external(array[p_call.task_id], v_step.repository);
        end if;
        return devart_private.replay_tool_call(p_call, v_run);
    elsif 'once' in (v_step.effect, v_run.effect, p_call.effect) then
        return devart_private.authorize_second_run(p_call);
    end if;
    return devart_private.authorize_tool_call(p_call, p_needs_approval, p_options);
end
$$;

-- Records that a call with the verdict run is running, and uses up its approval.
create or replace function devart_private.start_tool_call(
    p_call devart.tool_calls, p_decision jsonb
)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    if p_decision ? 'policy' then
        return devart_private.start_under_policies(p_call, p_decision);
    end if;
    p_call.approval_id := p_decision ->> 'approval_id';
    if p_call.approval_id is not null or p_decision ->> 'effect' = 'once' then
        p_call.effect := 'once';
        update devart.approvals a
        set consumed_at = clock_timestamp(), consumed_by = 'agent:' || p_call.agent_id
        where a.id in (p_call.approval_id, (p_decision ->> 'confirmation_id')::uuid);
    end if;
    if p_call.task_id is not null then
        perform devart_private.write_tool_step(p_call, 'RUNNING');
    end if;
    if p_call.effect = 'once' then
        perform devart_private.begin_action(p_call.agent_id, p_call.task_id);
    end if;
    return devart_private.record_tool_call(p_call, 'run', 'running');
end
$$;
