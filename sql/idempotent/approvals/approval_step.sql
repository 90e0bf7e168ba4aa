-- Approvals of a step that must not run twice (subject step; see approvals.sql). approve lets the
-- step begin, and reject cancels its task. revise requeues the task, and its agent gets the comment
-- when it begins the step. confirm_step records that the step has already run.

-- The digest of the request: the task and its content, the step, and the number of tries so far.
create or replace function devart_private.step_digest(p_step devart.task_steps)
returns bytea language sql stable
set search_path = pg_catalog, pg_temp as $$
    select sha256(convert_to(jsonb_build_array(
        p_step.task_id, p_step.key, p_step.tries,
        encode(devart_private.task_digest(t), 'hex'))::text, 'UTF8'))
    from devart.tasks t where t.id = p_step.task_id
$$;

-- The comment with which an approver sent the step back; null if none did.
create or replace function devart_private.note_on_step(p_task_id uuid, p_key text)
returns text language sql stable
set search_path = pg_catalog, pg_temp as $$
    select coalesce(a.note, '')
    from devart.task_steps s join devart.approvals a on a.subject_id = s.task_id
    where s.task_id = p_task_id and s.key = p_key
      and a.subject = 'step' and a.detail ->> 'step' = s.key and a.decision = 'revise'
      and a.digest = devart_private.step_digest(s)
      and devart_private.has_not_finished_since(s.task_id, a.created_at)
    order by a.created_at desc limit 1
$$;

-- Raises an error with the approver's comment if the step was sent back, and the task has neither
-- changed nor finished since. Errors: 55000.
create or replace function devart_private.refuse_step_sent_back(p_task_id uuid, p_key text)
returns void language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_note text := devart_private.note_on_step(p_task_id, p_key);
begin
    if v_note is not null then
        perform devart_private.refuse_argument(
            'key', format('An approver sent back this step: %s', v_note), '55000');
    end if;
end
$$;

-- Suspends the task and requests approval before a run-once step begins
-- (pg_devart/src/steps/begin.rs), because the step may have run already or the task has untrusted
-- input. Returns the approval's id. Errors: 55000 an approver sent the step back.
create or replace function devart_private.ask_about_step(
    p_task_id uuid, p_lease_token uuid, p_key text
)
returns uuid language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_step devart.task_steps;
    v_approval devart.approvals;
begin
    perform devart_private.refuse_step_sent_back(p_task_id, p_key);
    insert into devart.task_steps as s (task_id, key, effect, status, attempt, tries)
    select t.id, p_key, 'once', 'ASKED', t.attempt, 0 from devart.tasks t where t.id = p_task_id
    on conflict (task_id, key) do update set effect = excluded.effect, status = excluded.status
    returning s.* into v_step;
    v_approval := devart_private.request_step_approval(
        v_step, (select t.agent_id from devart.tasks t where t.id = p_task_id));
    -- The approval expires by itself. The wait times out an hour later as a safeguard.
    perform devart_private.begin_wait(
        p_task_id, p_lease_token, 'approval', null, v_approval.expires_at + interval '1 hour',
        p_approval_id => v_approval.id);
    return v_approval.id;
end
$$;

-- Requests approval to begin the step, and expires the task's pending step approvals.
create or replace function devart_private.request_step_approval(
    p_step devart.task_steps, p_requested_by uuid
)
returns devart.approvals language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_id uuid;
    v_approval devart.approvals;
    v_is_restored constant boolean := devart_private.restored_at(p_step.task_id) is not null;
    v_files_warning constant text := (
        select 'If you confirm it as done, its changes to the workspace may be lost.'
        from devart_private.workspaces w
        where w.task_id = p_step.task_id and w.name <> 'runner'
          and (p_step.tries > 0 or v_is_restored)
        limit 1);
begin
    update devart.approvals a set status = 'EXPIRED', decided_at = now()
    where a.subject = 'step' and a.subject_id = p_step.task_id and a.status = 'PENDING';
    v_id := devart_private.request_approval(
        'step', p_step.task_id, devart_private.step_digest(p_step), p_requested_by,
        now() + make_interval(
            secs => devart_private.setting_number('approval_expiry_seconds')::float8),
        jsonb_strip_nulls(jsonb_build_object(
            'step', p_step.key, 'tries', p_step.tries, 'last_error', p_step.error,
            'restored', nullif(v_is_restored, false), 'files_warning', v_files_warning,
            'question', concat_ws(' ', case
                when v_is_restored then devart_private.with_restore_warning('Run this step?')
                when p_step.tries = 0
                    then 'This task has untrusted input. Allow it to run this irreversible step?'
                else 'This step was interrupted, and its outcome is unknown. Run it again?' end,
                v_files_warning))));
    select a.* into v_approval from devart.approvals a where a.id = v_id;
    return v_approval;
end
$$;

-- Replaces a pending step approval after its task was edited, so that approvers decide on the new
-- content.
create or replace function devart_private.ask_again_about_step(p_task_id uuid)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_asked devart.approvals;
    v_next devart.approvals;
begin
    select a.* into v_asked from devart.task_waits w join devart.approvals a on a.id = w.approval_id
    where w.task_id = p_task_id and a.subject = 'step' and a.status = 'PENDING';
    if found then
        v_next := devart_private.request_step_approval(s, v_asked.requested_by)
        from devart.task_steps s where s.task_id = p_task_id and s.key = v_asked.detail ->> 'step';
        update devart.approvals a set detail = v_asked.detail || a.detail, summary = v_asked.summary
        where a.id = v_next.id and v_asked.detail ? 'tool';
        update devart.task_waits w
        set approval_id = v_next.id, expires_at = v_next.expires_at + interval '1 hour'
        where w.task_id = p_task_id;
    end if;
end
$$;

-- Whether the step's approval is still valid when the step begins: the task is unchanged, has not
-- finished since, and the voters are still eligible.
create or replace function devart_private.step_is_allowed(p_task_id uuid, p_key text)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    select exists (
        select from devart.task_steps s join devart.approvals a on a.subject_id = s.task_id
        where s.task_id = p_task_id and s.key = p_key
          and a.subject = 'step' and a.detail ->> 'step' = s.key and a.status = 'APPROVED'
          and a.digest = devart_private.step_digest(s) and devart_private.still_counts(a))
$$;

create or replace function devart_private.approval_decisions_step()
returns text[] language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select '{approve,reject,revise}'::text[]
$$;

create or replace function devart_private.approval_is_current_step(p_approval devart.approvals)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    select exists (
        select from devart.task_steps s
        where s.task_id = p_approval.subject_id and s.key = p_approval.detail ->> 'step'
          and s.status = 'ASKED' and devart_private.step_digest(s) = p_approval.digest)
$$;

create or replace function devart_private.approval_granted_step(
    p_approval devart.approvals, p_substitute uuid
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    update devart.task_steps s set status = 'ALLOWED'
    where s.task_id = p_approval.subject_id and s.key = p_approval.detail ->> 'step';
    perform devart_private.wake_with_decision(p_approval);
end
$$;

create or replace function devart_private.approval_rejected_step(
    p_approval devart.approvals, p_why text
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    if p_approval.decision = 'revise' then
        perform devart_private.wake_with_decision(p_approval);
    else
        perform devart_private.end_refused_task(p_approval, p_why);
    end if;
end
$$;

-- Confirms, as a supervisor, that a step with an unknown outcome did run. The task resumes with
-- this result as if the agent had saved it.
-- Errors: P0002 no such task or step, 55000 the step is not awaiting approval, 22023 invalid
-- result, 42501.
create or replace function devart.confirm_step(task_id uuid, key text, result jsonb default null)
returns devart.task_steps language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_step devart.task_steps;
begin
    perform devart_private.require_supervisor('people');
    if confirm_step.result is not null then
        perform devart_private.check_json(confirm_step.result, 'result', 1048576);
    end if;
    perform t.id from devart.tasks t
    where t.id = confirm_step.task_id and devart_private.in_project(t.project_id) for no key update;
    if found then
        select s.* into v_step from devart.task_steps s
        where s.task_id = confirm_step.task_id and s.key = confirm_step.key;
    end if;
    if not found then
        perform devart_private.refuse_argument(
            'key', 'The task has no step with this key.', 'P0002');
    end if;
    if v_step.status <> 'ASKED' then
        perform devart_private.refuse_argument(
            'key', format('The step is %s and needs no approval.', v_step.status), '55000');
    end if;
    update devart.task_steps s
    set status = 'DONE', result = confirm_step.result, finished_at = clock_timestamp()
    where s.task_id = v_step.task_id and s.key = v_step.key
    returning s.* into v_step;
    -- A bridge may be announcing the request, and wake_task would then leave it open.
    perform from devart.approvals a
    where a.subject_id = v_step.task_id and a.status = 'PENDING' for update;
    perform devart_private.audit_tool_decision(w.approval_id, 'confirm')
    from devart.task_waits w where w.task_id = v_step.task_id;
    perform devart_private.wake_task(v_step.task_id, jsonb_build_object(
        'reason', 'approval', 'decision', 'confirm'));
    return v_step;
end
$$;
