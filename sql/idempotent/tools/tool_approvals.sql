-- Approvals of tool calls. A first run needs the approval of an exact action, "TOOL ARGUMENTS"
-- (approvals/approval_action.sql). A second run needs that of a step (approvals/approval_step.sql).

-- An action is at most 256 KiB, so longer arguments are cut and identified by their hash.
create or replace function devart_private.tool_approval_request(p_call devart.tool_calls)
returns devart.approvals language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_name text := devart_private.tool_name(p_call);
    v_request devart.approvals;
begin
    v_request.action := convert_to(v_name || ' ' || p_call.arguments, 'UTF8');
    if octet_length(v_request.action) > 262144 then
        v_request.action := convert_to(format(
            '%s %s [cut: the console shows all arguments; SHA-256 %s]', v_name,
            left(p_call.arguments, 60000), encode(sha256(v_request.action), 'hex')), 'UTF8');
    end if;
    v_request.project_id := p_call.project_id;
    v_request.subject := 'command';
    v_request.subject_id := p_call.task_id;
    v_request.digest := sha256(v_request.action);
    v_request.key := devart_private.tool_step_key(p_call);
    v_request.summary := 'Call the tool ' || v_name;
    v_request.preconditions := '{}';
    v_request.quorum := devart_private.setting_number('approval_quorum');
    v_request.on_expiry := 'reject';
    v_request.requested_by := p_call.agent_id;
    v_request.detail := jsonb_build_object('tool', v_name, 'tool_call_id', p_call.id);
    return v_request;
end
$$;

-- Whether the task has untrusted input, so that its `once` calls need approval. An approval of the
-- task itself does not cover what an untrusted server returned afterwards.
create or replace function devart_private.has_untrusted_input(p_task_id uuid)
returns boolean language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_task devart.tasks;
begin
    select t.* into v_task from devart.tasks t where t.id = p_task_id;
    select case when r.task_ids is null then 'internal' else 'external' end, r.repository
    into v_task.trust, v_task.repository
    from devart_private.reached_from_outside(array[p_task_id], devart.my_agent_id()) r;
    return v_task.trust = 'external' and (
        devart_private.requires_approval_outside(v_task, 'once')
        or exists (select from devart.tool_calls c where c.task_id = p_task_id and c.untrusted));
end
$$;

-- The start of the error for a task's call that must not run. A policy can also stop a second run.
create or replace function devart_private.not_run_in_words(p_call devart.tool_calls)
returns text language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_run constant devart.tool_calls := devart_private.last_tool_run(p_call);
begin
    return format(case when v_run.outcome = 'unknown'
        or v_run.outcome = 'failed' and v_run.effect = 'once' and v_run.had_no_effect is not true
        then 'The outcome of this call of %s is unknown, and it did not run again'
        when v_run.outcome = 'succeeded' then 'The tool %s did not run again'
        else 'The tool %s did not run' end, p_call.tool);
end
$$;

create or replace function devart_private.reject_tool_call(
    p_call devart.tool_calls, p_approval devart.approvals
)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    p_call.approval_id := p_approval.id;
    return devart_private.record_tool_call(p_call, 'rejected', 'rejected', format(
        case p_approval.decision
            when 'expire' then '%s: the approval request expired.'
            when 'revise' then '%s. The approver asked for a change: %s'
            else '%s. The approver rejected the call: %s' end,
        devart_private.not_run_in_words(p_call), p_approval.note));
end
$$;

-- Whether the call's tool has started a `once` run in its task since a time.
create or replace function devart_private.has_run_since(
    p_call devart.tool_calls, p_since timestamptz
)
returns boolean language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return exists (
        select from devart.tool_calls c
        where c.task_id = p_call.task_id and c.tool = p_call.tool and c.effect = 'once'
          and c.created_at > p_since and c.replay_of is null
          and c.outcome in ('running', 'succeeded', 'failed', 'unknown'));
end
$$;

-- Decides about a call that has not run yet. The verdict is run (with the approval_id to use, if
-- any), ask, rejected, or one of guard_tool_call. A rejection applies even if the call has since
-- stopped needing approval. p_options is as for decide_tool_call.
drop function if exists devart_private.authorize_tool_call(devart.tool_calls, boolean);
create or replace function devart_private.authorize_tool_call(
    p_call devart.tool_calls, p_needs_approval boolean, p_options jsonb
)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_is_needed boolean := p_needs_approval
        or p_call.effect = 'once' and devart_private.has_untrusted_input(p_call.task_id);
    v_request devart.approvals;
    v_is_first boolean :=
        p_call.attempt = 1 and devart_private.related_tasks(p_call.task_id) = '{}';
    v_is_guarded boolean := p_call.effect = 'once' and (
        not v_is_first or devart_private.has_run_since(p_call, '-infinity')
        or (devart_private.turn_of_task(p_call.task_id)).task_id is not null);
    v_approval devart.approvals;
    v_decision jsonb;
begin
    if not v_is_needed and v_is_first and not v_is_guarded then
        return '{"verdict": "run"}';
    end if;
    v_request := devart_private.tool_approval_request(p_call);
    v_approval := devart_private.answer_to(v_request);
    if v_approval.id is null and not v_is_first then
        -- A rejection that the conversation builds on still applies after a manual retry and in a
        -- fork.
        select a.* into v_approval
        from devart.tool_calls c join devart.approvals a on a.id = c.approval_id
        where c.task_id = p_call.task_id and c.digest = p_call.digest
          and c.occurrence = p_call.occurrence and c.outcome = 'rejected'
          and (c.attempt = 0 or devart_private.is_committed(c))
        limit 1;
    end if;
    if v_is_guarded and (
        v_approval.id is null or v_approval.detail ? 'repeats' and v_approval.decision = 'reject'
        or v_approval.status = 'APPROVED'
           and devart_private.has_run_since(p_call, v_approval.decided_at)
    ) then
        v_decision := devart_private.guard_tool_call(p_call, p_options);
        if v_decision is not null then
            return v_decision;
        end if;
    end if;
    if v_approval.status <> 'APPROVED' then
        return devart_private.reject_tool_call(p_call, v_approval);
    end if;
    if v_approval.id is null or v_approval.consumed_at is not null then
        if not v_is_needed then
            return '{"verdict": "run"}';
        end if;
        v_approval := devart_private.answer_by_grant(v_request);
    end if;
    return case when v_approval.id is null then '{"verdict": "ask"}'
        else jsonb_build_object('verdict', 'run', 'approval_id', v_approval.id) end;
end
$$;

-- Decides about a `once` call that may have run. The verdict is run, ask_again or rejected.
create or replace function devart_private.authorize_second_run(p_call devart.tool_calls)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_key text := devart_private.tool_step_key(p_call);
    v_note text := devart_private.note_on_step(p_call.task_id, v_key);
begin
    if devart_private.step_is_allowed(p_call.task_id, v_key) then
        return '{"verdict": "run", "effect": "once"}';
    elsif v_note is null then
        return '{"verdict": "ask_again"}';
    end if;
    return devart_private.record_tool_call(p_call, 'rejected', 'rejected', format(
        'The outcome of this call of %s is unknown, and the approver did not let it run again: %s',
        p_call.tool, v_note));
end
$$;
