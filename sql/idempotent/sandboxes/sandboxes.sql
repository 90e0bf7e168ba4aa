-- The sandbox lifecycle, and the events that suspend or end a sandbox. README.md in this folder
-- lists the other files.
--
--   REQUESTED ─► PROVISIONING ─► RUNNING ─► TERMINATING ─► TERMINATED
--                     ▲             │   └─► FAILED, LOST
--                     └─ SUSPENDED ◄┘
--
-- The database writes the desired state, and a runner reports the observed state. devart or a user
-- can change any state before TERMINATING to SUSPENDED or TERMINATING.
--
-- Lock order: a sandbox comes after its task and approvals, and before holds. A transaction that
-- has locked a sandbox must not wait for a task.

-- Applies the effects of every status change: timestamps, metering, generations and wake-ups. An
-- ended sandbox cannot change. Errors: 55000.
create or replace function devart_private.sandboxes_before_status_change()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_now timestamptz := clock_timestamp();
begin
    if old.ended_at is not null then
        perform devart_private.refuse_argument(
            'status', format('of a sandbox that is %s cannot be changed', old.status), '55000');
    end if;
    new.changed_at := v_now;
    if new.status = 'RUNNING' then
        -- Use the runner's start time, clamped to the possible range.
        new.started_at := greatest(old.changed_at, least(new.started_at, v_now));
        new.metered_from := new.started_at;
        new.metered_to := null;
        new.pay_at := case when new.charge_id is not null
            then least(old.pay_at, devart_private.next_sandbox_payment()) end;
    elsif old.status = 'RUNNING' then
        new.metered_to := v_now;
    end if;
    if new.status in ('SUSPENDED', 'TERMINATING') or old.status = 'SUSPENDED' then
        new.generation := old.generation + 1;
    end if;
    if new.status = 'SUSPENDED' or old.status = 'SUSPENDED' then
        new.begun_generation := new.generation;
    end if;
    if old.status = 'SUSPENDED' and new.status = 'PROVISIONING' then
        new.metered_from := null;
        new.metered_to := null;
        new.expires_at := least(
            old.expires_at + (v_now - old.changed_at), '2999-12-31 00:00+00');
    end if;
    if new.status in ('TERMINATED', 'FAILED', 'LOST') then
        new.ended_at := v_now;
    end if;
    -- Schedule the hold for settlement, unless this update sets pay_at itself.
    if new.status not in ('PROVISIONING', 'RUNNING') and new.pay_at is not distinct from old.pay_at
    then
        new.pay_at := v_now;
    end if;
    if new.generation <> old.generation then
        perform devart_private.wake('sandboxes');
    end if;
    perform devart_private.wake('sandbox_states');
    return new;
end
$$;
create or replace trigger agent_sandboxes_before_status_change before update of status
    on devart.agent_sandboxes
    for each row when (old.status is distinct from new.status)
    execute function devart_private.sandboxes_before_status_change();

-- Terminates these sandboxes with a reason that users see. p_is_fenced skips the grace period,
-- because their agent has lost the right to use them. Returns the number terminated.
create or replace function devart_private.end_sandboxes(
    p_ids uuid[], p_reason text, p_is_fenced boolean
)
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_locked uuid[] := array(
        select s.id from devart.agent_sandboxes s
        where s.id = any (p_ids) and s.ended_at is null and s.status <> 'TERMINATING'
        order by s.id for no key update);
    v_count int;
begin
    update devart.agent_sandboxes s
    set status = 'TERMINATING', reason = p_reason, is_fenced = p_is_fenced
    where s.id = any (v_locked);
    get diagnostics v_count = row_count;
    return v_count;
end
$$;

-- Terminates a task's sandboxes when its lease ends (pg_devart/src/tasks/sandboxes.rs).
create or replace function devart_private.end_sandboxes_of_task(p_task_id uuid)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.end_sandboxes(
        array(
            select s.id from devart.agent_sandboxes s
            where s.task_id = p_task_id and s.ended_at is null),
        (select case when t.status = any (devart_private.finished_statuses())
                    then 'its task has ended' else 'the lease of its task has ended' end
         from devart.tasks t where t.id = p_task_id),
        true);
end
$$;

-- Terminates a deactivated agent's sandboxes that have no task. The others end with the leases that
-- it loses (take_tasks_back). Locking them here could deadlock with a transaction that has locked
-- the task.
create or replace function devart_private.agents_end_sandboxes()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.end_sandboxes(
        array(
            select s.id from devart.agent_sandboxes s
            where s.agent_id = new.id and s.task_id is null and s.ended_at is null),
        'its agent was deactivated', true);
    return null;
end
$$;
create or replace trigger agents_end_sandboxes after update of status on devart.agents
    for each row when (new.status = 'DEACTIVATED' and old.status <> 'DEACTIVATED')
    execute function devart_private.agents_end_sandboxes();

-- Whether a stop or pause applies to the sandbox's project, agent, service, run or task.
create or replace function devart_private.sandbox_is_stopped(p_sandbox devart.agent_sandboxes)
returns boolean language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return exists (select from devart.stops) and exists (
        select from devart_private.stops_in(p_sandbox.project_id) s,
            devart_private.line_of_work(null, p_sandbox.task_id) l
        where s.scope = 'all'
           or s.scope = 'agent' and s.scope_id = p_sandbox.agent_id
           or s.scope = 'service' and s.scope_id = p_sandbox.service_id
           or s.scope = 'run' and s.scope_id = any (l.run_ids)
           or s.scope = 'task' and s.scope_id = any (l.task_ids));
end
$$;

-- Suspends these sandboxes because of a stop or pause. Returns the number suspended.
create or replace function devart_private.pause_sandboxes(p_ids uuid[])
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_count int;
begin
    update devart.agent_sandboxes s set status = 'SUSPENDED', reason = 'a user stopped or paused it'
    where s.id = any (p_ids) and s.status in ('REQUESTED', 'PROVISIONING', 'RUNNING');
    get diagnostics v_count = row_count;
    return v_count;
end
$$;

-- Suspends up to p_limit sandboxes that are stopped or paused. Locked ones are left to the next
-- call, because their lock holders may be waiting for the stop.
create or replace function devart_private.pause_stopped_sandboxes(p_limit int)
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    if not exists (select from devart.stops) then
        return 0;
    end if;
    return devart_private.do_rows('pause_sandboxes', array(
        select s.id from devart.agent_sandboxes s
        where s.ended_at is null and s.status in ('REQUESTED', 'PROVISIONING', 'RUNNING')
          and s.id <> all ((select devart_private.put_off('pause_sandboxes'))::uuid[])
          and devart_private.sandbox_is_stopped(s)
        order by s.id limit p_limit
        for no key update skip locked));
end
$$;

-- Suspends sandboxes in the transaction that creates the stop. None can start after it commits.
create or replace function devart_private.stops_pause_sandboxes()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.pause_stopped_sandboxes(10000);
    return null;
end
$$;
create or replace trigger stops_pause_sandboxes after insert on devart.stops
    for each statement execute function devart_private.stops_pause_sandboxes();
