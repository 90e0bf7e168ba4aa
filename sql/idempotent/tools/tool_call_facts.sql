-- Loads the facts that pg_devart/core/src/tool_call/ needs to decide about a call. facts.rs there
-- describes their members. Every flag must be true or false. These functions write nothing. The
-- caller has locked the call's task, if it has one.

-- The fact record, apart from a previous identical call of the same attempt.
create or replace function devart_private.record_of_call(p_call devart.tool_calls)
returns jsonb language plpgsql stable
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
    end if;
    v_record['run'] := jsonb_build_object(
        'id', v_run.id, 'outcome', v_run.outcome,
        'is_once', 'once' in (v_step.effect, v_run.effect),
        'is_of_server', v_run.server is not null, 'was_approved', v_run.approval_id is not null,
        'is_of_earlier_attempt', v_run.attempt < p_call.attempt,
        'is_stale_read', false, 'is_stale_error', false);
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
        return v_task
            || '{"is_untrusted": false, "may_have_used_tool": false, "is_restored": false}';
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

-- The fact policies.
create or replace function devart_private.policy_state_of_call(
    p_call devart.tool_calls, p_had_objections boolean
)
returns jsonb language plpgsql stable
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
        return v_state || jsonb_build_object('answer', devart_private.answer_facts(null, null));
    end if;
    v_key := devart_private.tool_step_key(p_call) || ':policy';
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
