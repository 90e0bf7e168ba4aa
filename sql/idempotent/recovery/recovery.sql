-- `devart recovery`: pausing, resuming and releasing the work of a restored database.

-- The reason stored on recovery's pauses and dead letters. resume_restored_work finds them by it.
create or replace function devart_private.restore_reason()
returns text language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select 'The database was restored. To continue, run: devart recovery resume'
$$;

-- The next_attempt_at of a paused webhook message.
create or replace function devart_private.paused_webhook_time()
returns timestamptz language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select '2999-01-01 00:00+00'::timestamptz
$$;

-- tasks and runs count the unfinished restored work whose effects need a decision. pauses and
-- messages count the pauses that remain and the messages that are still held.
create or replace function devart_private.recovery_status(
    out tasks bigint, out runs bigint, out pauses bigint, out messages bigint
)
language sql stable
set search_path = pg_catalog, pg_temp as $$
    select
        (select count(*) from devart.tasks t
         where exists (select from devart_private.restored_work)
           and t.status <> all (devart_private.finished_statuses())
           and devart_private.restored_at(t.id) is not null),
        (select count(*) from devart_private.restored_work w join devart.workflow_runs r using (id)
         where r.status in ('RUNNING', 'PAUSED')),
        (select count(*) from devart.stops s where s.reason = devart_private.restore_reason()),
        (select count(*) from devart_private.outbox o
         where o.buried_at is not null and o.last_error = devart_private.restore_reason())
        + (select count(*) from devart_private.webhook_messages m
           where m.next_attempt_at = devart_private.paused_webhook_time())
$$;

create or replace function devart_private.audit_recovery(p_action text, p_task_id uuid)
returns void language sql
set search_path = pg_catalog, pg_temp as $$
    insert into devart.audit_log (actor, action, table_name, row_id, after, project_id)
    select devart_private.actor(), p_action, 'recovery', coalesce(p_task_id::text, 'all'),
        case when p_task_id is null then to_jsonb(devart_private.recovery_status()) end,
        coalesce((select t.project_id from devart.tasks t where t.id = p_task_id),
            devart.default_project())
$$;

-- Starts the runs that schedules have missed, so that they are paused with the others.
create or replace function devart_private.start_missed_schedules()
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_due uuid[];
begin
    loop
        update devart.schedules s set due_at = s.next_at
        where s.is_active and s.next_at <= now() and s.due_at > now();
        v_due := array(
            select s.id from devart.schedules s where s.is_active and s.due_at <= now()
            order by s.id for no key update);
        exit when v_due = '{}';
        perform devart_private.start_schedules(v_due);
    end loop;
end
$$;

-- Requires a new approval for restored tasks that need one, and adds a warning to pending requests.
-- still_counts invalidates the approvals of actions and steps.
create or replace function devart_private.reopen_restored_approvals()
returns void language sql
set search_path = pg_catalog, pg_temp as $$
    update devart.approvals a set voided_at = now()
    from devart_private.restored_work w
    where a.subject_id = w.id and a.subject = 'task' and a.status = 'APPROVED'
      and a.voided_at is null;
    update devart.tasks t set status = 'AWAITING_APPROVAL'
    from devart_private.restored_work w
    where t.id = w.id and t.needs_approval and t.status = 'TODO';
    update devart.approvals a
    set summary = devart_private.with_restore_warning(a.summary),
        detail = case when a.subject = 'step' then a.detail || jsonb_build_object('restored', true,
            'question', devart_private.with_restore_warning(a.detail ->> 'question'))
            else a.detail end
    from devart_private.restored_work w
    where a.subject_id = w.id and a.status = 'PENDING' and a.subject <> 'budget';
$$;

-- Pauses all unfinished work and queued messages. Failed and cancelled work is in doubt too, since
-- it may have been retried after the backup.
create or replace function devart_private.begin_recovery()
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    lock table devart.stops in exclusive mode;
    -- A dead letter does not hold up the new messages of its key.
    update devart_private.outbox o
    set buried_at = now(), lease_token = null, lease_expires_at = null,
        last_error = devart_private.restore_reason()
    where o.buried_at is null;
    update devart_private.webhook_messages m
    set next_attempt_at = devart_private.paused_webhook_time() where m.next_attempt_at is not null;
    perform devart_private.start_missed_schedules();
    insert into devart_private.restored_work (id, restored_at)
    select t.id, now() from devart.tasks t where t.status not in ('DONE', 'SKIPPED')
    union all
    select r.id, now() from devart.workflow_runs r where r.status <> 'COMPLETED'
    on conflict (id) do update set restored_at = excluded.restored_at, is_released = false;
    perform devart_private.reopen_restored_approvals();
    -- A user may have stopped or closed them after the backup.
    update devart_private.merge_orders o set ended_at = now(), reason = 'The database was restored.'
    where o.ended_at is null;
    update devart_private.pull_actions a
    set state = 'unknown', error = 'The database was restored.', finished_at = now()
    where a.action = 'merge' and a.state in ('waiting', 'queued', 'sent');
    -- A run's pause covers its tasks. Every claim searches the pauses, so they should be few.
    insert into devart.stops (scope, scope_id, project_id, reason, stopped_by)
    select p.scope::devart.stop_scope, p.id, p.project_id, devart_private.restore_reason(),
        devart_private.actor()
    from (
        select 'run' as scope, r.id, r.project_id from devart.workflow_runs r
        where r.status in ('RUNNING', 'PAUSED')
        union all
        select 'task', t.id, t.project_id from devart.tasks t
        where t.status <> all (devart_private.finished_statuses()) and not exists (
            select from devart.workflow_runs r
            where r.id = t.workflow_run_id and r.status in ('RUNNING', 'PAUSED'))) p
    on conflict do nothing;
    perform devart_private.audit_recovery('pause', null);
end
$$;

-- Records an erasure of the replaced database, unless this one has it too or lacks its subject.
-- For a customer or a tag, p_subject_id is the erasure's tag_digest, or null if it has none.
create or replace function devart_private.note_undone_erasure(
    p_id uuid, p_project_id uuid, p_kind text, p_subject_id uuid, p_description text
)
returns void language sql
set search_path = pg_catalog, pg_temp as $$
    insert into devart_private.undone_erasures
    select p_id, p.id, p_kind, p_subject_id, p_description from devart.projects p
    where p.id = p_project_id
      and not exists (select from devart_private.erasures e where e.id = p_id)
      and case p_kind
          when 'task' then exists (select from devart.task_events e where e.task_id = p_subject_id)
          when 'call' then exists (select from devart.model_calls c where c.id = p_subject_id)
              or exists (select from devart.tool_calls c where c.id = p_subject_id)
          else true end
    on conflict do nothing
$$;

create or replace function devart_private.waive_undone_erasures()
returns void language sql
set search_path = pg_catalog, pg_temp as $$
    with waived as (delete from devart_private.undone_erasures u where u.id is not null returning *)
    insert into devart.audit_log (actor, action, table_name, row_id, after, project_id)
    select devart_private.actor(), 'waive', 'recovery', w.id::text,
        jsonb_build_object('erasure', w.description), w.project_id
    from waived w
$$;

-- Ends the pauses of begin_recovery, and sends its messages. Effects still need a decision.
-- Errors: 55000 erased data is back, which the work could use or send.
create or replace function devart_private.resume_restored_work()
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_ids bigint[];
begin
    lock table devart.stops in exclusive mode;
    if exists (select from devart_private.undone_erasures) then
        perform devart_private.refuse_argument('erasures', 'The restore has brought erased data '
            'back. Repeat the erasures that `devart recovery status` lists, or run: devart '
            'recovery waive-erasures', '55000');
    end if;
    perform devart_private.audit_recovery('resume', null);
    delete from devart.stops s where s.reason = devart_private.restore_reason();
    loop
        v_ids := array(
            select o.id from devart_private.outbox o
            where o.buried_at is not null and o.last_error = devart_private.restore_reason()
            order by o.id limit 1000);
        exit when v_ids = '{}';
        perform devart_private.replay_outbox(null, v_ids);
    end loop;
    update devart_private.webhook_messages m set next_attempt_at = now()
    where m.next_attempt_at = devart_private.paused_webhook_time();
    perform devart_private.wake('tasks');
end
$$;

-- Records a user's confirmation that a task, or all work if p_task_id is null, had no effect after
-- the backup. Resumes that work and withdraws its approval requests for steps that never began.
-- Errors: P0002 the task was not restored, or was already released.
create or replace function devart_private.release_restored_work(p_task_id uuid)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_step record;
begin
    lock table devart.stops in exclusive mode;
    if p_task_id is not null and devart_private.restored_at(p_task_id) is null then
        perform devart_private.refuse_argument('task', format(
            'The task %s was not restored, or has already been released.', p_task_id), 'P0002');
    end if;
    perform devart_private.audit_recovery('release', p_task_id);
    if p_task_id is null then
        perform devart_private.resume_restored_work();
        delete from devart_private.restored_work w where w.id is not null;
    else
        insert into devart_private.restored_work values (p_task_id, now(), true)
        on conflict (id) do update set is_released = true;
        delete from devart.stops s
        where s.scope_id = p_task_id and s.reason = devart_private.restore_reason();
        perform devart_private.wake('tasks');
    end if;
    for v_step in
        select s.task_id, s.key
        from devart.approvals a
        join devart.task_steps s on s.task_id = a.subject_id and s.key = a.detail ->> 'step'
        join devart.tasks t on t.id = s.task_id
        where a.subject = 'step' and a.status = 'PENDING' and a.detail ? 'restored' and s.tries = 0
          and t.id = coalesce(p_task_id, t.id)
        order by t.id for no key update of t
    loop
        perform devart_private.wake_task(
            v_step.task_id, '{"reason": "approval", "decision": "approve"}');
        delete from devart.task_steps s where s.task_id = v_step.task_id and s.key = v_step.key;
    end loop;
end
$$;
