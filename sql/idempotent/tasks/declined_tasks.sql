-- Tasks that come back to the queue, since their agent cannot go on with them.

-- Whether somebody else may go on with a task: an agent that has what it asks for, is in none of
-- these states, and has not declined it lately.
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
          and not exists (
              select from devart_private.declined_tasks d
              where d.task_id = t.id and d.agent_id = a.id and d.until > clock_timestamp()))
$$;

-- Whether others with the same capabilities may find tasks where this agent finds none: it is
-- paused, has declined too many (1000: TOO_MANY in pg_devart/src/tasks/declined.rs), or one that
-- somebody who is there has not declined (of the ten that are kept from it for longest).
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

-- Gives a task back that somebody works on, and that the caller has locked: to everybody else at
-- once, and to its agent after a while, each time a longer one (2 seconds to 10 minutes). So who
-- declines whatever comes keeps it only from itself (pg_devart/src/tasks/declined.rs). Where there
-- is nobody else, the task is SCHEDULED for then. No retry is used up. p_why: what people see.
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
    -- Not scheduled at once, which would be a failed attempt.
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

-- Its form without for_now, beside which calls would be ambiguous.
drop function if exists devart.decline_task(uuid, uuid, text);

-- Hands a task back that its agent does not know what to do with, and says why. One that asks for
-- no capability went to whoever was free, and somebody else may know it: it is offered to others at
-- once, and to this agent after a while (offer_later). One that asks for capabilities was meant for
-- this agent: nobody understands it, and it fails for good. for_now: the agent knows what to do,
-- and cannot at the moment, so it is offered again whatever it asks for.
-- Errors: P0002 no such task, 42501 another agent's, 55P03 not the current lease, 22023 an argument
-- is missing.
create or replace function devart.decline_task(
    task_id uuid, lease_token uuid, error text, for_now boolean default false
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
    perform devart_private.lock_lease(decline_task.task_id, decline_task.lease_token);
    select t.* into v_task from devart.tasks t where t.id = decline_task.task_id;
    if cardinality(v_task.required_capabilities) > 0 and not decline_task.for_now then
        return query
        select f.status, f.run_at
        from devart.report_task_failure(
            decline_task.task_id, decline_task.lease_token, decline_task.error, false) f;
        return;
    end if;
    -- What the agent says is for its log: strangers may have written what it has read.
    perform devart_private.offer_later(decline_task.task_id, format(
        case when decline_task.for_now then '%s cannot continue it at the moment'
            else '%s has no handler for it' end,
        (select a.name from devart.agents a where a.id = v_task.agent_id)));
    return query
    select t.status::text, t.run_at from devart.tasks t where t.id = decline_task.task_id;
end
$$;
