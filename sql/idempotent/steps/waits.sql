-- Waits: an agent leaves its task until something happens, and the task comes back to the queue
-- with what did. Meanwhile it holds no lease, no money and no agent.
--
-- What may be waited for is a function of its own, which calls begin_wait: await_event and its like
-- (awaiting.sql), request_approval. Whatever ends a wait calls wake_task. The outcome is kept
-- with the task's steps, so that an agent that asks again is answered from there.

-- What became of the task's wait under this key; null while nothing has.
create or replace function devart_private.outcome_of_wait(p_task_id uuid, p_step_key text)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    select s.result from devart.task_steps s
    where s.task_id = p_task_id and s.key = p_step_key and s.effect = 'wait'
$$;

-- The first running step of the current attempt whose result would be lost without the lease. The
-- gateway finishes the calls of tool servers, which have their hold from the start, without one.
-- A tool call that has yielded does not count.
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

-- Refuses to let a task go, which the caller has locked, while a step of this attempt runs: what
-- that gives, and was perhaps paid for, could not be kept any more. Errors: 55000.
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

-- Whether an agent may leave one task more for long: no more than max_tasks_waiting_per_agent at
-- once, else one that may have few in hand takes all there are, and puts them to sleep. Every way
-- in which it does so asks here: a wait (begin_wait), a call whose money is not there
-- (dispatch_task), and a failure that is to be tried again later than devart would (retry_late).
-- Counts no further than that, and only here, so claims cost what they did.
--
-- Nothing is locked, so that the waits of an agent do not queue. Transactions that are open at once
-- do not see each other's waits (of serializable ones one fails with 40001): each may go up to the
-- limit, and what begins after them is refused. Over HTTP, where each has one wait, an agent comes
-- past the limit by as many as it begins in the same moment.
create or replace function devart_private.may_leave_another(p_agent_id uuid)
returns boolean language plpgsql stable
set search_path = pg_catalog, pg_temp set enable_seqscan = off set enable_bitmapscan = off
set enable_hashjoin = off set enable_mergejoin = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_most int := devart_private.setting_number('max_tasks_waiting_per_agent');
begin
    -- Operators, who may let any task wait, are no agents.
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

drop function if exists devart_private.refuse_another_wait(uuid);

-- Whether a failed task, which the caller has locked, is tried again only after so many seconds, as
-- its agent asks: it is longer than devart would let it wait (pg_devart/src/tasks/fail.rs).
create or replace function devart_private.retry_late(
    p_task_id uuid, p_agent_id uuid, p_seconds float8
)
returns boolean language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    if not devart_private.may_leave_another(p_agent_id) then
        return false;
    end if;
    insert into devart_private.late_retries as r (task_id, agent_id, until)
    values (p_task_id, p_agent_id, clock_timestamp() + make_interval(secs => p_seconds))
    on conflict (task_id) do update set agent_id = excluded.agent_id, until = excluded.until;
    return true;
end
$$;

-- The task leaves its agent and waits: WAITING, for an approval AWAITING_APPROVAL.
-- p_step_key: under which the outcome is kept, if it is. p_expires_at: every wait ends.
-- p_otherwise: what the agent is told then. Errors: P0002 no such task, 42501 another agent's,
-- 55P03 not the current lease, 22023 an argument, 55000 a step runs, 53400 too many tasks wait that
-- the agent left; the task stays in its hand.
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
    if not devart_private.may_leave_another(v_agent_id) then
        perform devart_private.refuse_argument(
            'lease_token',
            format('The agent has reached its limit of %s waiting tasks (the setting '
                   'max_tasks_waiting_per_agent).',
                   devart_private.setting_number('max_tasks_waiting_per_agent')), '53400');
    end if;
    -- Before the status: it is refused without anything to wait for.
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

-- Keeps what became of a wait with the steps of its task, which the caller has locked.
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

-- Ends the wait of a task that its agent left: it goes back to the queue with p_wake, which says
-- why ({"reason": "event|time|children|approval|expired", ...}) and is what the agent is answered.
-- In any other state nothing happens. Returns whether it went: one that somebody approved who has
-- left since waits for people from then on, and only for them (pg_devart/src/tasks/runnable.rs).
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

-- Called by the history (pg_devart/src/tasks/history.rs) for each task that leaves WAITING or
-- AWAITING_APPROVAL, however: nothing is asked any more. An approval that somebody decides just now
-- is left to them.
create or replace function devart_private.end_agents_wait(p_task_id uuid)
returns void language plpgsql
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_approval_id uuid;
begin
    delete from devart.task_waits w where w.task_id = p_task_id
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
