-- Waits: an agent suspends its task until something happens, and the task is then requeued with the
-- outcome. A waiting task holds no lease, no money and no agent.
--
-- Each kind of wait has its own function, which calls begin_wait: await_event, sleep_until and
-- await_children (awaiting.sql), and request_approval. wake_task ends a wait. The outcome is stored
-- with the task's steps, so that a repeated call returns it from there.

-- Returns the stored outcome of the task's wait with this key, or null if there is none yet.
create or replace function devart_private.outcome_of_wait(p_task_id uuid, p_step_key text)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_outcome jsonb;
begin
    select s.result into v_outcome from devart.task_steps s
    where s.task_id = p_task_id and s.key = p_step_key and s.effect = 'wait';
    if found then
        perform devart_private.note_replayed_step(t.id, p_step_key, t.attempt)
        from devart.tasks t where t.id = p_task_id;
    end if;
    return v_outcome;
end
$$;

-- Returns the first running step of the current attempt whose result would be lost without the
-- lease. Calls to tool servers, which have a hold from the start, do not count, because the gateway
-- finishes them without a lease. Neither does a tool call that has yielded.
create or replace function devart_private.running_step(p_task_id uuid)
returns text language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return (
        select s.key
        from devart.tasks t join devart.task_steps s on s.task_id = t.id and s.attempt = t.attempt
        where t.id = p_task_id and s.status = 'RUNNING' and s.hold_id is null
          and s.key not in (
              select devart_private.tool_step_key(c) from devart.tool_calls c
              where c.task_id = p_task_id and c.attempt = t.attempt and c.yielded)
        order by s.started_at limit 1);
end
$$;

-- Refuses to suspend a task while a step of this attempt is running, because the step's result,
-- which may have been paid for, could not be saved. The caller has locked the task. Errors: 55000.
create or replace function devart_private.refuse_running_step(p_task_id uuid)
returns void language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_key text := devart_private.running_step(p_task_id);
begin
    if v_key is not null then
        perform devart_private.refuse_argument(
            'lease_token',
            format('The task cannot wait while step %s is still running. Finish the step first.',
                   v_key), '55000');
    end if;
end
$$;

-- Returns whether an agent is below max_tasks_waiting_per_agent. Without this limit, an agent that
-- may run only a few tasks could claim all of them and put them to sleep. Every way to suspend a
-- task checks it: a wait (begin_wait), an over-budget call (dispatch_task), and a retry that is
-- delayed beyond the normal backoff (retry_late). Counting stops at the limit and happens only
-- here, so it adds no cost to claims.
--
-- It takes no lock, so that an agent's waits do not serialize. Concurrent transactions do not see
-- each other's waits (under serializable isolation, one fails with 40001). Each can reach the
-- limit, and later ones are refused. Over HTTP, with one wait per transaction, an agent can exceed
-- the limit by the number of its concurrent requests.
create or replace function devart_private.is_below_wait_limit(p_agent_id uuid)
returns boolean language plpgsql stable
set search_path = pg_catalog, pg_temp set enable_seqscan = off set enable_bitmapscan = off
set enable_hashjoin = off set enable_mergejoin = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_most int := devart_private.setting_number('max_tasks_waiting_per_agent');
begin
    -- The limit does not apply to operators, who can suspend any task.
    if coalesce(devart.my_agent_id(), devart.my_task_id()) is null then
        return true;
    end if;
    return v_most > (
        select count(*) from (
            (select 1 from devart.task_waits w where w.agent_id = p_agent_id limit v_most)
            union all
            (select 1 from devart_private.budget_waits w
             where w.agent_id = p_agent_id and w.call_usd is not null limit v_most)
            union all
            (select 1 from devart_private.late_retries r join devart.tasks t on t.id = r.task_id
             where r.agent_id = p_agent_id and r.until > now() and t.status = 'SCHEDULED'
             limit v_most)
        ) l);
end
$$;

-- Records an agent's request to retry a failed task after p_seconds, which is longer than the
-- normal backoff (pg_devart/src/tasks/fail.rs). Returns false if the agent is at its limit of
-- waiting tasks. The caller has locked the task.
create or replace function devart_private.retry_late(
    p_task_id uuid, p_agent_id uuid, p_seconds float8
)
returns boolean language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    if not devart_private.is_below_wait_limit(p_agent_id) then
        return false;
    end if;
    insert into devart_private.late_retries as r (task_id, agent_id, until)
    values (p_task_id, p_agent_id, clock_timestamp() + make_interval(secs => p_seconds))
    on conflict (task_id) do update set agent_id = excluded.agent_id, until = excluded.until;
    return true;
end
$$;

-- Suspends a task: ends its lease and sets it to WAITING, or to AWAITING_APPROVAL for an approval.
-- p_step_key, if not null, is the key for the stored outcome. Every wait expires, at p_expires_at,
-- and the agent then receives p_otherwise.
-- Errors: P0002 no such task, 42501 another agent's task, 55P03 not the current lease, 22023
-- invalid argument, 55000 a step is running, 53400 the agent has too many waiting tasks, and keeps
-- this one.
create or replace function devart_private.begin_wait(
    p_task_id uuid, p_lease_token uuid, p_kind devart.wait_kind, p_step_key text,
    p_expires_at timestamptz, p_otherwise jsonb default null, p_event_name text default null,
    p_event_key text default null, p_approval_id uuid default null
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_agent_id uuid;
    v_project_id uuid;
begin
    perform devart_private.lock_lease(p_task_id, p_lease_token);
    perform devart_private.refuse_running_step(p_task_id);
    select t.agent_id, t.project_id into v_agent_id, v_project_id
    from devart.tasks t where t.id = p_task_id;
    if not devart_private.is_below_wait_limit(v_agent_id) then
        perform devart_private.refuse_argument(
            'lease_token',
            format('The agent has reached its limit of %s waiting tasks (the setting '
                   'max_tasks_waiting_per_agent).',
                   devart_private.setting_number('max_tasks_waiting_per_agent')), '53400');
    end if;
    -- Insert the wait first, because the status change is rejected if there is nothing to wait for.
    insert into devart.task_waits (
        task_id, kind, step_key, expires_at, otherwise, event_name, event_key, approval_id,
        agent_id, project_id
    ) values (
        p_task_id, p_kind, p_step_key, p_expires_at, p_otherwise, p_event_name, p_event_key,
        p_approval_id, v_agent_id, v_project_id
    );
    update devart.tasks t
    set status = case p_kind when 'approval' then 'AWAITING_APPROVAL' else 'WAITING' end
            ::devart.task_status,
        agent_id = null, lease_token = null, lease_expires_at = null, wake = null
    where t.id = p_task_id;
    perform devart_private.pass_turn_on(p_task_id);
end
$$;

-- Stores a wait's outcome as a step of its task, which the caller has locked.
create or replace function devart_private.keep_outcome(
    p_task_id uuid, p_step_key text, p_outcome jsonb, p_since timestamptz default now()
)
returns void language sql
set search_path = pg_catalog, pg_temp as $$
    insert into devart.task_steps as s (
        task_id, key, effect, status, attempt, result, started_at, finished_at
    )
    select t.id, p_step_key, 'wait', 'DONE', t.attempt, p_outcome, p_since, clock_timestamp()
    from devart.tasks t
    where t.id = p_task_id and p_step_key is not null
    on conflict (task_id, key) do update
        set effect = excluded.effect, status = excluded.status, attempt = excluded.attempt,
            result = excluded.result, started_at = excluded.started_at,
            finished_at = excluded.finished_at
$$;

-- Ends a task's wait and requeues it. p_wake is the outcome that the agent receives: {"reason":
-- "event|time|children|approval|expired", ...}. Does nothing if the task is not waiting. Returns
-- whether it was requeued. A task whose approver has since left is not: its wait ends, and it
-- awaits a new approval instead (pg_devart/src/tasks/runnable.rs).
create or replace function devart_private.wake_task(p_task_id uuid, p_wake jsonb)
returns boolean language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_wait devart.task_waits;
    v_status devart.task_status;
begin
    perform t.id from devart.tasks t
    where t.id = p_task_id and t.status in ('WAITING', 'AWAITING_APPROVAL')
    for no key update;
    if not found then
        return false;
    end if;
    select w.* into v_wait from devart.task_waits w where w.task_id = p_task_id;
    if not found then
        return false;
    end if;
    perform devart_private.keep_outcome(
        p_task_id, v_wait.step_key, p_wake, v_wait.waiting_since);
    update devart.tasks t set status = 'TODO', wake = p_wake where t.id = p_task_id
    returning t.status into v_status;
    if v_status = 'AWAITING_APPROVAL' then
        perform devart_private.end_agents_wait(p_task_id);
        perform devart_private.ask_again_about_task(p_task_id);
    end if;
    return v_status <> 'AWAITING_APPROVAL';
end
$$;

-- Deletes a task's wait and expires the wait's pending approval. The history trigger
-- (pg_devart/src/tasks/history.rs) calls this whenever a task leaves WAITING or AWAITING_APPROVAL.
-- A locked approval is left to withdraw_ended_requests.
create or replace function devart_private.end_agents_wait(p_task_id uuid)
returns void language plpgsql
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_approval_id uuid;
begin
    delete from devart.task_waits w
    -- The wait for a proposal continues when its task moves between those two.
    where w.task_id = p_task_id and (w.proposal_id is null or not exists (
        select from devart.tasks t
        where t.id = p_task_id and t.status in ('WAITING', 'AWAITING_APPROVAL')))
    returning w.approval_id into v_approval_id;
    if not found then
        return;
    end if;
    if v_approval_id is not null then
        update devart.approvals a set status = 'EXPIRED', decided_at = now()
        where a.id = any (array(
            select p.id from devart.approvals p
            where p.id = v_approval_id and p.status = 'PENDING'
            for update skip locked));
    end if;
    perform devart_private.look_at_turns(p_task_id);
end
$$;
