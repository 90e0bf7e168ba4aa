-- Declined tasks: an agent requeues a task that it cannot handle.

-- Returns whether another agent could take the task: one that has the required capabilities, has no
-- status in p_but, and has not recently declined it.
create or replace function devart_private.others_may_take(
    p_task_id uuid, p_agent_id uuid, p_but devart.agent_status[] default '{DEACTIVATED}'
)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp set enable_hashjoin = off set enable_mergejoin = off
set jit = off set max_parallel_workers_per_gather = 0 as $$
    select exists (
        select from devart.tasks t
        join devart.agents a
            on a.project_id = t.project_id and a.capabilities @> t.required_capabilities
        where t.id = p_task_id and a.id <> p_agent_id and a.status <> all (p_but)
          and (a.takes_general_tasks or t.required_capabilities <> '{}')
          and not exists (
              select from devart_private.declined_tasks d
              where d.task_id = t.id and d.agent_id = a.id and d.until > clock_timestamp()))
$$;

-- Returns whether other agents with the same capabilities might find tasks where this one finds
-- none. That is so if it is paused, has declined too many tasks (1000: TOO_MANY in
-- pg_devart/src/tasks/declined.rs), or has declined a task that another online agent could take.
-- The last check covers only the ten declines that expire last.
create or replace function devart_private.is_passed_over(p_agent_id uuid)
returns boolean language sql stable security definer
set search_path = pg_catalog, pg_temp set enable_hashjoin = off set enable_mergejoin = off
set jit = off set max_parallel_workers_per_gather = 0 as $$
    with declined as (
        select d.task_id from devart_private.declined_tasks d
        where d.agent_id = p_agent_id and d.until > clock_timestamp()
        order by d.until desc limit 1000
    )
    select exists (select from devart.stops s where s.scope = 'agent' and s.scope_id = p_agent_id)
        or (select count(*) from declined) = 1000
        or exists (
            select from (select n.task_id from declined n limit 10) d
            join devart.tasks t on t.id = d.task_id and t.status = 'TODO'
            where devart_private.others_may_take(t.id, p_agent_id, '{OFFLINE,DEACTIVATED}'))
$$;

-- Requeues a running task, which the caller has locked. Other agents can claim it immediately, and
-- its own agent after a backoff of 2 seconds to 10 minutes. An agent that declines everything
-- therefore delays only itself (pg_devart/src/tasks/declined.rs). If no other agent could take the
-- task, it is SCHEDULED for the end of the backoff. No retry is used. p_why becomes last_error.
create or replace function devart_private.offer_later(p_task_id uuid, p_why text)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_agent_id uuid;
    v_until timestamptz;
    v_is_for_others boolean;
begin
    select t.agent_id,
           clock_timestamp() + make_interval(secs => least(2 ^ least(t.attempt, 10), 600))
    into v_agent_id, v_until
    from devart.tasks t where t.id = p_task_id and t.status = 'IN_PROGRESS';
    if not found then
        return;
    end if;
    v_is_for_others := devart_private.others_may_take(p_task_id, v_agent_id);
    if v_is_for_others then
        insert into devart_private.declined_tasks as d (task_id, agent_id, until)
        values (p_task_id, v_agent_id, v_until)
        on conflict (task_id, agent_id) do update set until = excluded.until;
    end if;
    -- Go through TODO, because a direct change to SCHEDULED would count as a failed attempt.
    update devart.tasks t
    set status = 'TODO', agent_id = null, lease_token = null, lease_expires_at = null,
        last_error = p_why
    where t.id = p_task_id;
    if not v_is_for_others then
        update devart.tasks t set status = 'SCHEDULED', run_at = v_until
        where t.id = p_task_id and t.status = 'TODO';
        perform devart_private.pass_turn_on(p_task_id);
    end if;
end
$$;

-- Returns whether a task is queued because its last attempt was declined.
create or replace function devart_private.is_declined(p_task devart.tasks)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    select p_task.status in ('TODO', 'SCHEDULED') and exists (
        select from devart_private.declined_tasks d
        where d.task_id = p_task.id and d.attempt = p_task.attempt)
$$;

-- Declines a task that the agent cannot handle. A task without required capabilities could have
-- gone to any agent, so it is offered to others immediately, and to this agent after a backoff
-- (offer_later). A task with required capabilities was meant for this agent, so it fails
-- permanently. for_now means that the agent is only temporarily unable, and requeues the task,
-- unless it is a turn that has waited a day for its provider (provider_outages.sql).
-- Errors: P0002 no such task, 42501 another agent's task, 55P03 not the current lease, 22023 an
-- argument is missing.
create or replace function devart.decline_task(
    task_id uuid, lease_token uuid, error text, for_now boolean default false,
    cause text default null
)
returns table (status text, run_at timestamptz) language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_task devart.tasks;
begin
    if decline_task.error is null then
        perform devart_private.refuse_argument('error', 'must be given');
    elsif decline_task.for_now is null then
        perform devart_private.refuse_argument('for_now', 'must be given');
    end if;
    perform devart_private.check_length('cause', decline_task.cause, 50);
    perform devart_private.lock_lease(decline_task.task_id, decline_task.lease_token);
    select t.* into v_task from devart.tasks t where t.id = decline_task.task_id;
    if cardinality(v_task.required_capabilities) > 0 and not decline_task.for_now then
        return query
        select f.status, f.run_at
        from devart.report_task_failure(decline_task.task_id, decline_task.lease_token,
            decline_task.error, false, cause => decline_task.cause) f;
        return;
    end if;
    -- The reason may contain untrusted input, so it stays out of last_error, which agents read.
    -- offer_later sets the backoff.
    insert into devart_private.declined_tasks (task_id, agent_id, until, attempt, cause, reason)
    values (v_task.id, v_task.agent_id, to_timestamp(0), v_task.attempt, decline_task.cause,
        left(substring(decline_task.error from '[^[:space:][:cntrl:]][^[:cntrl:]]*'), 500))
    on conflict on constraint declined_tasks_pkey
        do update set attempt = excluded.attempt, cause = excluded.cause, reason = excluded.reason;
    if decline_task.cause = 'provider_unavailable' then
        if devart_private.note_outage(v_task.id) then
            return query
            select f.status, f.run_at
            from devart.report_task_failure(decline_task.task_id, decline_task.lease_token,
                decline_task.error, false, cause => decline_task.cause) f;
            return;
        end if;
    end if;
    perform devart_private.offer_later(decline_task.task_id, format(
        case when decline_task.for_now then '%s cannot continue it at the moment'
            else '%s has no handler for it' end,
        (select a.name from devart.agents a where a.id = v_task.agent_id)));
    return query
    select t.status::text, t.run_at from devart.tasks t where t.id = decline_task.task_id;
end
$$;
