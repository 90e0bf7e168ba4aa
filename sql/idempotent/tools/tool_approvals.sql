-- Approvals of tool calls. A first run needs the approval of an exact action, "TOOL ARGUMENTS"
-- (approvals/approval_action.sql). A second run needs that of a step (approvals/approval_step.sql).

-- The kinds confirmation and policies have keys of their own, so that no other approval answers
-- them. An action is at most 256 KiB, so longer arguments are cut and identified by their hash.
create or replace function devart_private.tool_approval_request(
    p_call devart.tool_calls, p_kind text
)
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
    if p_kind = 'confirmation' then
        v_request.key := v_request.key || ':customer';
        v_request.quorum := 1;
        v_request.detail['approver'] := '"customer"';
    elsif p_kind = 'policies' then
        v_request.key := v_request.key || ':policy';
        v_request.detail['policies'] := p_call.policies;
        select greatest(v_request.quorum, max((o -> 'quorum')::int)),
            left(concat_ws('. ', v_request.summary, string_agg(concat(
                'The policy ', o ->> 'name', ' asks. ', o ->> 'reason',
                case when o ? 'is_uncounted' then ' It will not be counted if you approve it.' end),
                ' ')), 500)
        into v_request.quorum, v_request.summary from jsonb_array_elements(p_call.policies) o;
    end if;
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

-- When the call's tool last started a `once` run in its task, or null.
create or replace function devart_private.last_effect_at(p_call devart.tool_calls)
returns timestamptz language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return (
        select max(c.created_at) from devart.tool_calls c
        where c.task_id = p_call.task_id and c.tool = p_call.tool and c.effect = 'once'
          and c.replay_of is null and c.outcome in ('running', 'succeeded', 'failed', 'unknown'));
end
$$;

-- A decision, or null for none, as an Answer of pg_devart/core/src/tool_call/facts.rs.
-- p_last_effect_at is null if the tool has not run.
create or replace function devart_private.answer_facts(
    p_answer devart.approvals, p_last_effect_at timestamptz
)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return jsonb_build_object(
        'id', p_answer.id, 'is_approved', p_answer.status is not distinct from 'APPROVED',
        'is_consumed', p_answer.consumed_at is not null,
        'objections', p_answer.detail -> 'policies',
        'chose_earlier_run', p_answer.detail -> 'repeats' is not null
            and p_answer.decision is not distinct from 'reject',
        'is_overtaken', p_last_effect_at is not null and p_last_effect_at > p_answer.created_at);
end
$$;

-- The decision that still applies to the call's request of a kind: approval, confirmation or
-- policies.
create or replace function devart_private.answer_about_call(p_call devart.tool_calls, p_kind text)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_request devart.approvals := devart_private.tool_approval_request(p_call, p_kind);
    v_quorum constant int := v_request.quorum;
    v_answer devart.approvals;
begin
    if p_kind = 'policies' then
        -- A rejection stands even if the quorum has been raised since.
        v_request.quorum := 1;
    end if;
    v_answer := devart_private.answer_to(v_request);
    if v_answer.id is null and p_kind = 'approval' then
        -- A rejection that the conversation builds on still applies after a manual retry and in a
        -- fork.
        select a.* into v_answer
        from devart.tool_calls c join devart.approvals a on a.id = c.approval_id
        where c.task_id = p_call.task_id and c.digest = p_call.digest
          and c.occurrence = p_call.occurrence and c.outcome = 'rejected'
          and (c.attempt = 0 or devart_private.is_committed(c))
        limit 1;
    end if;
    if v_answer.id is null
       or p_kind = 'policies' and v_answer.status = 'APPROVED' and v_answer.quorum < v_quorum then
        return devart_private.answer_facts(null, null);
    end if;
    return devart_private.answer_facts(v_answer, devart_private.last_effect_at(p_call));
end
$$;
