-- Obtains the decision about a tool call. It first brings the task's approvals and record up to
-- date, and then loads the facts (tool_call_facts.sql) that the decision asks for.

-- Expires a request of policies that is about to pass its deadline in place, so that the call is
-- not told to wait elsewhere.
create or replace function devart_private.expire_policy_request(p_call devart.tool_calls)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    update devart.approvals a set status = 'EXPIRED', decided_at = now(), decision = 'expire'
    where a.subject_id = p_call.task_id and a.status = 'PENDING'
      and a.key = devart_private.tool_step_key(p_call) || ':policy'
      and a.detail ? 'waits_until' and a.expires_at <= clock_timestamp() + interval '1 second';
end
$$;

-- Decides with the objections of policies, and keeps their counts locked only if the call is to
-- run: one that waits or is denied may lock other tasks.
create or replace function devart_private.judge_with_counts(
    p_project_id uuid, p_facts jsonb, inout verdicts jsonb, out decision jsonb
)
language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    verdicts := devart_private.lock_counts(p_project_id, verdicts);
    p_facts['objections'] := devart_private.objections_among(verdicts);
    decision := devart_private.judge_tool_facts(jsonb_strip_nulls(p_facts));
    if decision ->> 'verdict' <> 'run' then
        raise sqlstate 'DVPOL';
    end if;
exception when sqlstate 'DVPOL' then
    -- The locks are released, and the variables keep their values.
    null;
end
$$;

-- Identifies a call within its task, and returns the first facts about it. A function tool has its
-- attempt_occurrence. A server's call follows the previous identical one, of any attempt if the
-- agent continues a session. A call that was not sent, or whose outcome is unknown, is skipped.
create or replace function devart_private.identify_tool_call(
    inout tool_call devart.tool_calls, p_options jsonb, p_steps text[], out record jsonb
)
language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_is_resumed constant boolean := p_options @> '{"resumed": true}';
    v_previous devart.tool_calls;
    v_changes jsonb;
begin
    tool_call.digest := devart_private.tool_digest(tool_call);
    tool_call.asked_by := devart_private.asking_response(tool_call);
    if tool_call.effect = 'once' then
        perform devart_private.inherit_effects(tool_call.task_id);
    end if;
    if tool_call.server is not null then
        select c.* into v_previous from devart.tool_calls c
        where c.task_id = tool_call.task_id and c.digest = tool_call.digest
          and (v_is_resumed or c.attempt = tool_call.attempt)
          and c.outcome in ('running', 'succeeded', 'failed', 'rejected')
        order by case when v_is_resumed then c.occurrence else c.attempt_occurrence end
            desc nulls last, c.created_at desc limit 1;
        tool_call.occurrence := coalesce(v_previous.occurrence, 0) + 1;
        tool_call.attempt_occurrence := case when not v_is_resumed
            then coalesce(v_previous.attempt_occurrence, v_previous.occurrence, 0) + 1 end;
    end if;
    if not v_is_resumed then
        if v_previous.id is null then
            tool_call.occurrence := devart_private.occurrence_in_task(
                tool_call, tool_call.attempt_occurrence, p_steps);
        end if;
        select p.occurrence, p.changed into tool_call.occurrence, v_changes
        from devart_private.place_tool_call(
            tool_call, p_options -> 'context', p_options -> 'files', p_steps) p;
    end if;
    record := '{"is_step_done": false, "is_step_untried": false}' || case
        when v_changes is not null then jsonb_build_object('changes', v_changes)
        when v_previous.outcome = 'running' then jsonb_build_object('running_id', v_previous.id)
        when v_previous.abandoned
            or (p_options ->> 'awaited_id')::uuid in (v_previous.id, v_previous.replay_of)
        then jsonb_build_object('abandoned_id', (devart_private.last_tool_run(v_previous)).id)
        else devart_private.record_of_call(tool_call) end;
    if record -> 'run' @> '{"outcome": "running", "is_of_server": false,
                           "is_of_earlier_attempt": true}' then
        update devart.tool_calls c set outcome = 'unknown'
        where c.id = (record #>> '{run,id}')::uuid;
    end if;
end
$$;

-- Decides about a call, for write_tool_decision. verdicts are those of its policies.
-- instead_of is a recorded call with other files. A patient call then gets no decision.
-- p_options has needs_approval, replay, identified_by, and:
--   for a function tool  replayed_steps, context, files and approver, as for begin_tool_call
--   for a server's tool  resumed and awaited_id, as for begin_server_call
create or replace function devart_private.decide_tool_call(
    inout tool_call devart.tool_calls, p_options jsonb,
    out decision jsonb, out verdicts jsonb, out is_under_policy boolean, out instead_of uuid
)
language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_policies constant jsonb := devart_private.policies_for(tool_call);
    v_steps text[];
    v_identified record;
    -- Denials and rejections outlast their policies.
    v_had_objections boolean := false;
    v_facts jsonb := '{}';
    v_name text;
    v_fact jsonb;
    v_uncounted jsonb;
begin
    if p_options ? 'replayed_steps' then
        v_steps := array(select jsonb_array_elements_text(p_options -> 'replayed_steps'));
    end if;
    if tool_call.attempt > 1 then
        perform devart_private.void_unrestored_approvals(tool_call);
    end if;
    if tool_call.task_id is not null then
        v_identified := devart_private.identify_tool_call(tool_call, p_options, v_steps);
        tool_call := v_identified.tool_call;
        if p_options -> 'files' ? 'digest' and tool_call.occurrence is not null then
            instead_of :=
                devart_private.call_with_other_files(tool_call, p_options -> 'files', v_steps);
            if instead_of is not null and p_options @> '{"files": {"patient": true}}' then
                return;
            end if;
            perform devart_private.void_approvals_of_call(instead_of);
        end if;
        v_facts['record'] := v_identified.record;
        v_had_objections := exists (
            select from devart.tool_calls c
            where c.task_id = tool_call.task_id and c.digest = tool_call.digest
              and c.policies is not null);
    end if;
    if v_had_objections then
        perform devart_private.expire_policy_request(tool_call);
    end if;
    is_under_policy := v_policies <> '[]' or v_had_objections;
    v_facts['call'] := jsonb_build_object(
        'has_task', tool_call.task_id is not null, 'is_once', tool_call.effect = 'once',
        'needs_approval', p_options -> 'needs_approval',
        'needs_confirmation', p_options ? 'approver',
        'runs_each_attempt', p_options @> '{"replay": false}', 'is_under_policy', is_under_policy);
    loop
        decision := devart_private.judge_tool_facts(jsonb_strip_nulls(v_facts));
        if decision ->> 'fact' = 'objections' then
            select j.verdicts, j.decision into verdicts, decision
            from devart_private.judge_with_counts(tool_call.project_id, v_facts, v_uncounted) j;
        end if;
        -- A standing grant is used only if the call lacks nothing else.
        if decision @> '{"verdict": "ask", "kind": "approval"}' then
            v_facts['grant'] := devart_private.answer_facts(devart_private.answer_by_grant(
                devart_private.tool_approval_request(tool_call, 'approval')), null);
            continue when v_facts #>> '{grant,id}' is not null;
        end if;
        v_name := decision ->> 'fact';
        exit when v_name is null;
        case v_name
        when 'task' then
            v_fact := devart_private.task_of_call(tool_call);
        when 'grant' then
            v_fact := devart_private.answer_facts(null, null);
        when 'approval', 'confirmation' then
            v_fact := devart_private.answer_about_call(tool_call, v_name);
        when 'suspects' then
            v_fact := devart_private.suspects_of_call(tool_call, p_options);
        when 'second_run' then
            select jsonb_build_object(
                'is_allowed', devart_private.step_is_allowed(tool_call.task_id, k),
                'note', devart_private.note_on_step(tool_call.task_id, k))
            into v_fact from devart_private.tool_step_key(tool_call) k;
        when 'policies' then
            if v_policies @> '[{"reads": {"facts": ["untrusted"]}}]' then
                tool_call.had_untrusted_input := tool_call.task_id is not null
                    and devart_private.has_untrusted_input(tool_call.task_id);
            end if;
            verdicts := devart_private.policy_verdicts(
                tool_call, v_policies, clock_timestamp(), p_steps => v_steps);
            v_uncounted := verdicts;
            v_fact := devart_private.policy_state_of_call(tool_call, v_had_objections)
                || jsonb_build_object('is_premature',
                    verdicts @> '[{"action": "deny", "is_premature": true}]' is true);
        end case;
        v_facts[v_name] := v_fact;
    end loop;
    decision := jsonb_strip_nulls(decision);
end
$$;
