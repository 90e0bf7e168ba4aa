-- Loads the facts that pg_devart/core/src/tool_call/ needs to decide about a call. facts.rs there
-- describes their members. The caller has locked the call's task, if it has one.

drop function if exists
    devart_private.decide_tool_call(devart.tool_calls, boolean, boolean),
    devart_private.decide_tool_call(devart.tool_calls, boolean, jsonb),
    devart_private.authorize_tool_call, devart_private.authorize_second_run,
    devart_private.is_error_replayed, devart_private.is_stale_read, devart_private.has_run_since,
    devart_private.previous_tool_call, devart_private.repeat_tool_call,
    devart_private.is_under_policy, devart_private.apply_policies, devart_private.check_totals,
    devart_private.policy_answer, devart_private.rejected_objections,
    devart_private.covers_objections, devart_private.replay_denial, devart_private.guard_tool_call,
    devart_private.require_confirmation, devart_private.doubt_restored_call;

-- The fact record, apart from a previous identical call of the same attempt.
create or replace function devart_private.record_of_call(p_call devart.tool_calls)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_generic_plan
set enable_seqscan = off set jit = off set max_parallel_workers_per_gather = 0 as $$
declare
    v_key constant text := devart_private.tool_step_key(p_call);
    v_step devart.task_steps;
    v_run devart.tool_calls;
    v_record jsonb := '{}';
    v_is_retried boolean;
begin
    select c.* into v_run from devart.tool_calls c
    where c.task_id = p_call.task_id and c.digest = p_call.digest
      and c.occurrence = p_call.occurrence and (c.replay_of is null or c.denied is not true)
      and c.outcome <> 'refused'
    order by c.created_at desc limit 1;
    if v_run.denied then
        v_record['denial'] := jsonb_build_object(
            'id', v_run.id, 'is_of_other_response', v_run.asked_by is distinct from p_call.asked_by,
            'is_retried',
                not devart_private.has_not_finished_since(v_run.task_id, v_run.created_at),
            'has_later_effect', exists (
                select from devart.tool_calls c
                where c.task_id = p_call.task_id and c.created_at > v_run.created_at
                  and c.effect <> 'pure' and c.replay_of is null
                  and c.outcome in ('running', 'succeeded', 'failed', 'unknown')));
    end if;
    select s.* into v_step from devart.task_steps s
    where s.task_id = p_call.task_id and s.key = v_key;
    if not found then
        return v_record;
    end if;
    v_record := v_record || jsonb_build_object(
        'is_step_done', v_step.status = 'DONE', 'is_step_untried', v_step.tries = 0);
    v_run := devart_private.last_tool_run(p_call);
    if v_run.id is null then
        return v_record;
    elsif v_run.outcome = 'running' and v_run.server is null and v_run.attempt < p_call.attempt then
        update devart.tool_calls c set outcome = 'unknown' where c.id = v_run.id;
    end if;
    v_record['run'] := jsonb_build_object(
        'id', v_run.id, 'outcome', v_run.outcome,
        'is_once', 'once' in (v_step.effect, v_run.effect),
        'is_of_server', v_run.server is not null, 'was_approved', v_run.approval_id is not null,
        'is_of_earlier_attempt', v_run.attempt < p_call.attempt);
    if v_run.outcome <> 'failed' and (v_run.server is null or v_run.effect <> 'pure') then
        return v_record;
    end if;
    v_is_retried := not devart_private.has_not_finished_since(p_call.task_id, v_run.created_at);
    v_record['run']['is_stale_read'] := to_jsonb(
        v_run.server is not null and v_run.effect = 'pure' and (
            v_is_retried or v_run.retry_count < p_call.retry_count and v_run.attempt
                <= devart_private.last_suspect_attempt(p_call.task_id, p_call.retry_count)
        ) and not devart_private.is_committed(v_run));
    v_record['run']['is_stale_error'] := to_jsonb(v_run.outcome = 'failed' and (
        v_is_retried or v_run.retry_count <> p_call.retry_count or exists (
            select from devart_private.rate_limited_requests r
            where r.task_id = v_run.task_id and r.attempt = v_run.attempt and v_run.server is null
              and r.attempt < p_call.attempt
              and r.refused_at between v_run.created_at and v_run.finished_at)
    ) and not devart_private.is_committed(v_run) and not exists (
        select from devart.approvals a
        where a.subject_id = p_call.task_id and a.decision in ('approve', 'reject')
          and a.detail ->> 'reason' = 'failed' and a.detail -> 'repeats' ? v_run.id::text));
    return v_record;
end
$$;

-- The fact task.
create or replace function devart_private.task_of_call(p_call devart.tool_calls)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_generic_plan
set enable_seqscan = off set jit = off set max_parallel_workers_per_gather = 0 as $$
declare
    v_task constant jsonb := jsonb_build_object(
        'has_record', p_call.attempt > 1 or devart_private.related_tasks(p_call.task_id) <> '{}');
begin
    if p_call.effect <> 'once' then
        return v_task;
    end if;
    return v_task || jsonb_build_object(
        'is_untrusted', devart_private.has_untrusted_input(p_call.task_id),
        'may_have_used_tool', devart_private.last_effect_at(p_call) is not null
            or (devart_private.turn_of_task(p_call.task_id)).task_id is not null,
        -- An approver's rejection of the call still applies after the task's release.
        'is_restored', devart_private.restored_at(p_call.task_id) is not null or exists (
            select from devart.task_steps s
            where s.task_id = p_call.task_id and s.key = devart_private.tool_step_key(p_call)
              and s.tries = 0 and s.status = 'ASKED'));
end
$$;

-- The fact policies. A request that is about to pass its deadline in place expires here, so that
-- the call is not told to wait elsewhere.
create or replace function devart_private.policy_state_of_call(
    p_call devart.tool_calls, p_had_objections boolean
)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_state jsonb := jsonb_build_object('cannot_wait', p_call.task_id is null
        or p_call.server is not null and devart_private.is_inside_step(p_call));
    v_run devart.tool_calls;
    v_key text;
begin
    if p_call.attempt > 1 then
        v_run := devart_private.last_tool_run(p_call);
        if devart_private.was_suspended(v_run) then
            v_state['suspended_id'] := to_jsonb(v_run.id);
        end if;
    end if;
    if not p_had_objections then
        return v_state;
    end if;
    v_key := devart_private.tool_step_key(p_call) || ':policy';
    update devart.approvals a set status = 'EXPIRED', decided_at = now(), decision = 'expire'
    where a.subject_id = p_call.task_id and a.key = v_key and a.status = 'PENDING'
      and a.detail ? 'waits_until' and a.expires_at <= clock_timestamp() + interval '1 second';
    return v_state || jsonb_build_object(
        'answer', devart_private.answer_about_call(p_call, 'policies'),
        'rejected', (
            select case when a.status = 'REJECTED' then a.detail -> 'policies' end
            from devart.approvals a
            where a.subject_id = p_call.task_id and a.key = v_key and p_call.attempt > 1
              and a.decision in ('approve', 'reject', 'revise')
            order by a.id desc limit 1));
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
    record := case
        when v_changes is not null then jsonb_build_object('changes', v_changes)
        when v_previous.outcome = 'running' then jsonb_build_object('running_id', v_previous.id)
        when v_previous.abandoned
            or (p_options ->> 'awaited_id')::uuid in (v_previous.id, v_previous.replay_of)
        then jsonb_build_object('abandoned_id', (devart_private.last_tool_run(v_previous)).id)
        else devart_private.record_of_call(tool_call) end;
end
$$;

-- Decides about a call, for write_tool_decision. verdicts are those of its policies, whose counts
-- stay locked only if the call is to run: one that waits or is denied may lock other tasks.
-- instead_of is a recorded call with other files. A patient call then gets no decision.
-- p_options has needs_approval, replay, and:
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
    is_under_policy := v_policies <> '[]' or v_had_objections;
    v_facts['call'] := jsonb_build_object(
        'has_task', tool_call.task_id is not null, 'is_once', tool_call.effect = 'once',
        'needs_approval', p_options -> 'needs_approval',
        'needs_confirmation', p_options ? 'approver',
        'runs_each_attempt', p_options @> '{"replay": false}', 'is_under_policy', is_under_policy);
    loop
        decision := devart_private.judge_tool_call(jsonb_strip_nulls(v_facts));
        v_name := decision ->> 'fact';
        exit when v_name is null or v_name = 'objections';
        case v_name
        when 'task' then
            v_fact := devart_private.task_of_call(tool_call);
        when 'approval', 'grant', 'confirmation' then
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
            v_fact := devart_private.policy_state_of_call(tool_call, v_had_objections)
                || jsonb_build_object(
                    'is_premature', verdicts @> '[{"action": "deny", "is_premature": true}]');
        end case;
        v_facts[v_name] := v_fact;
    end loop;
    if v_name is not null then
        begin
            verdicts := devart_private.lock_counts(tool_call.project_id, verdicts);
            v_facts[v_name] := devart_private.objections_among(verdicts);
            decision := devart_private.judge_tool_call(jsonb_strip_nulls(v_facts));
            if decision ->> 'verdict' <> 'run' then
                raise sqlstate 'DVPOL';
            end if;
        exception when sqlstate 'DVPOL' then
            -- The locks are released, and the variables keep their values.
            null;
        end;
    end if;
    decision := jsonb_strip_nulls(decision);
end
$$;
