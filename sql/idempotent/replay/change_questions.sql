-- Asks a user whether an attempt does the same work as the task's record, or other work. The
-- question is an approval whose detail.changed lists the differences. Its answers are in
-- change_answers.sql. Each difference has a key, which "the same work" covers, and a kind:
-- - request: the request of the recorded call call_id has changed (changed_requests.sql). The
--   answer also covers the key in its member conversation. grant names the change in all tasks
-- - claimed: call_id was replayed for a changed request, and then its own request arrived
-- - field: a field of a tool's context differs from that of call_id
-- - message: call_id was requested after a different user message
-- - repeated: an earlier attempt failed because it repeated the step or call in what
-- - unmade: the handler returned without making the call that approval_id approved, or without a
--   call that still waited to ask for approval

-- Whether a user has accepted the difference with this key. A field, message or conversation can
-- differ again in a new way, so the answer does not count while it would lend an approval that its
-- user may not give.
create or replace function devart_private.is_same_work(p_task_id uuid, p_key text)
returns boolean language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return exists (
        select from devart.approvals a
        where a.subject_id = p_task_id and a.decision = 'reject' and case
            when a.detail -> 'changed' @> jsonb_build_array(jsonb_build_object('key', p_key))
                or a.detail #>> '{changed,0,conversation}' = p_key
            then p_key !~ '^(field|call|turn):' or not exists (
                select from devart.approval_votes v, devart_private.open_approvals(p_task_id) o
                where v.approval_id = a.id and v.voter <> '00000000-0000-0000-0000-000000000000'
                  and o.detail -> 'approver' is null
                  and devart_private.objection_to_vote(o, v.voter, 'approve') is not null) end);
end
$$;

-- Returns the last time that a user decided that the task's work differs from its record, or
-- -infinity.
create or replace function devart_private.other_work_since(p_task_id uuid)
returns timestamptz language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return coalesce((
        select max(a.decided_at) from devart.approvals a
        where a.subject_id = p_task_id and a.decision = 'approve' and a.detail ? 'changed'
    ), '-infinity');
end
$$;

create or replace function devart_private.change_request(p_task devart.tasks, p_changed jsonb)
returns devart.approvals language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_request devart.approvals;
begin
    v_request.subject := 'command';
    v_request.subject_id := p_task.id;
    v_request.key := 'changed:' || md5(jsonb_path_query_array(p_changed, '$[*].key')::text);
    v_request.detail := jsonb_build_object('changed', p_changed, 'attempt', p_task.attempt);
    v_request.action := convert_to((
        select string_agg(concat(l ->> 'label', ': ', l ->> 'text'), e'\n')
        from jsonb_array_elements(devart_private.approval_evidence_change(
            v_request, devart_private.shows_prompts(p_task.id)) -> 'evidence') l), 'UTF8');
    v_request.digest := sha256(v_request.action);
    v_request.summary := 'Something has changed since the agent last worked on this task. Approve '
        'if it is other work, or reject if it is the same work.';
    v_request.preconditions := '{}';
    -- No answer approves anything.
    v_request.quorum := 1;
    v_request.on_expiry := 'reject';
    v_request.requested_by := p_task.agent_id;
    return v_request;
end
$$;

-- Asks a user about the differences, and returns a verdict like ask_about_tool_call. The task waits
-- in place, keeping its lease, only if a running step prevents its suspension and p_can_wait is
-- true.
create or replace function devart_private.ask_about_changes(
    p_task_id uuid, p_changed jsonb, p_can_wait boolean
)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_task devart.tasks := (select t from devart.tasks t where t.id = p_task_id);
    v_request devart.approvals := devart_private.change_request(v_task, p_changed);
    v_verdict jsonb := devart_private.join_pending_request(v_task, v_request.key, p_can_wait);
    v_expires_in constant interval :=
        make_interval(secs => devart_private.setting_number('approval_expiry_seconds')::float8);
begin
    if v_verdict is not null then
        return v_verdict;
    elsif devart_private.running_step(p_task_id) is not null then
        if not p_can_wait then
            return '{"verdict": "busy"}';
        end if;
        v_request.detail := v_request.detail
            || jsonb_build_object('waits_until', now() + v_expires_in);
    end if;
    v_request := devart_private.ask_for_action(
        v_request, devart_private.unseal_lease_token(v_task.lease_token), v_expires_in);
    return jsonb_build_object('approval_id', v_request.id,
        'verdict', case when v_request.detail ? 'waits_until' then 'pending' else 'waiting' end);
end
$$;

-- ask_about_changes for the gateway, which does not hold the lease.
create or replace function devart_private.ask_about_changes_for_gateway(
    p_task_id uuid, p_changed jsonb, p_can_wait boolean
)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    return devart_private.as_devart(
        'select devart_private.ask_about_changes(
             ($1 ->> 0)::uuid, $1 -> 1, ($1 -> 2)::boolean)',
        jsonb_build_array(p_task_id, p_changed, p_can_wait));
end
$$;

-- Returns, as differences, the approved tool calls that this attempt omitted after replaying a
-- changed request, or after their client may have timed out. A call that only followed a restarted
-- turn is exempt.
create or replace function devart_private.unmade_calls(p_task devart.tasks)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    select jsonb_agg(jsonb_build_object(
        'kind', 'unmade', 'key', 'approval:' || a.id, 'approval_id', a.id,
        'tool', a.detail -> 'tool', 'call_id', w.id) order by a.id)
    from devart.approvals a join devart.tool_calls w on w.id = (a.detail ->> 'tool_call_id')::uuid
    where a.subject_id = p_task.id and a.subject = 'command' and a.status = 'APPROVED'
      and a.consumed_at is null and a.detail ->> 'reason' is distinct from 'restarted'
      and a.created_at > devart_private.other_work_since(p_task.id)
      and (devart_private.has_not_finished_since(p_task.id, a.created_at) or exists (
          select from devart.approvals q
          where q.subject_id = p_task.id and q.decision in ('stop', 'expire')
            and q.detail -> 'changed'
                @> jsonb_build_array(jsonb_build_object('approval_id', a.id))))
      and not devart_private.is_same_work(p_task.id, 'approval:' || a.id)
      and (exists (
          select from devart.model_calls m
          where m.task_id = p_task.id and m.attempt = p_task.attempt
            and m.request_changes is not null
      ) or w.server is not null and exists (
          select from devart_private.replay_attempts r
          where r.task_id = p_task.id and r.attempt = w.attempt
            and r.delayed_calls ? devart_private.tool_step_key(w)))
      -- Exclude a call that was made again, or replaced by a reworded one that needed its own
      -- decision.
      and not exists (
          select from devart.tool_calls c
          where c.task_id = p_task.id and c.tool = w.tool and c.created_at > w.created_at and (
              (c.digest, c.occurrence) = (w.digest, w.occurrence)
              or c.outcome = 'waiting' and w.asked_by <> c.asked_by
                 and not devart_private.follow_other_messages(w.asked_by, c.asked_by)))
$$;

-- Whether a user must decide before a running task ends (pg_devart/src/tasks/complete.sql).
create or replace function devart_private.ends_in_doubt(p_task_id uuid)
returns boolean language plpgsql stable
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_task devart.tasks;
begin
    if not exists (select from devart.approvals a where a.subject_id = p_task_id) and not exists (
        select from devart_private.replay_attempts r
        where r.task_id = p_task_id and r.delayed_calls is not null
    ) then
        return false;
    end if;
    select t.* into v_task from devart.tasks t where t.id = p_task_id;
    return devart_private.unmade_calls(v_task) is not null
        or devart_private.dropped_calls(v_task) is not null
        or (devart_private.open_change_request(v_task)).id is not null;
end
$$;

-- The question for which this attempt waits in place.
create or replace function devart_private.open_change_request(p_task devart.tasks)
returns devart.approvals language sql stable
set search_path = pg_catalog, pg_temp as $$
    select a from devart.approvals a
    where a.subject_id = p_task.id and a.status = 'PENDING' and a.detail ? 'changed'
      and (a.detail -> 'attempt')::int = p_task.attempt
$$;

-- Suspends a task for which ends_in_doubt holds, if p_lease_token is its lease. Returns whether it
-- did.
create or replace function devart_private.ask_before_completing(
    p_task_id uuid, p_lease_token uuid, p_result jsonb, p_agent_id uuid
)
returns boolean language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_task devart.tasks;
    v_open devart.approvals;
begin
    select t.* into v_task from devart.tasks t
    where t.id = p_task_id and t.lease_token = devart_private.seal_lease_token(p_lease_token)
      and t.status = 'IN_PROGRESS' and t.agent_id = coalesce(p_agent_id, t.agent_id)
    for no key update;
    if not found or not devart_private.ends_in_doubt(p_task_id) then
        return false;
    end if;
    update devart.task_steps s
    set status = 'FAILED', error = 'The handler returned before this step ended.',
        finished_at = clock_timestamp()
    where s.task_id = p_task_id and s.attempt = v_task.attempt and s.status = 'RUNNING'
      and s.hold_id is null;
    v_open := devart_private.open_change_request(v_task);
    if v_open.id is not null then
        -- The handler stopped waiting and continued, so its result is discarded.
        perform devart_private.await_approval(v_open, p_lease_token);
        return true;
    end if;
    perform devart_private.withdraw_tool_request(p_task_id, null);
    perform devart_private.commit_calls(p_task_id);
    update devart_private.replay_attempts a set result = p_result
    where a.task_id = p_task_id and a.attempt = v_task.attempt;
    perform devart_private.ask_about_changes(p_task_id,
        coalesce(devart_private.unmade_calls(v_task), '[]')
            || coalesce(devart_private.dropped_calls(v_task), '[]'), false);
    return true;
end
$$;
