-- The parts of devart.why (coding/why_task.sql): what a task in each status is waiting for.

-- The line of an error that says what happened. That is the first line, unless the error is a bare
-- Python traceback, which ends with the exception.
create or replace function devart_private.error_summary(p_error text)
returns text language sql immutable strict parallel safe
set search_path = pg_catalog, pg_temp set standard_conforming_strings = on as $$
    select left(btrim(split_part(
        e.error, e'\n', case when e.error ^@ 'Traceback (most recent call last)' then -1 else 1 end
    ), e' \r'), 1000)
    from btrim(p_error, e' \r\n') e (error)
$$;

create or replace function devart_private.minute(p_at timestamptz)
returns text language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select to_char(p_at at time zone 'UTC', 'YYYY-MM-DD HH24:MI "UTC"')
$$;

-- Adds the kind to each entry of a JSON array, in the format of the field `movers` of devart.why.
create or replace function devart_private.movers(p_kind text, p_movers jsonb)
returns jsonb language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select coalesce(jsonb_agg(jsonb_build_object('kind', p_kind) || m), '[]')
    from jsonb_array_elements(p_movers) m
$$;

-- Returns whether a task waits for itself: it waits for its children, and one of them waits for it,
-- directly or indirectly. Dependencies alone do not show such a cycle, and it is stuck until the
-- wait expires. The search goes from the task to its waiters, because they are few.
create or replace function devart_private.waits_for_itself(p_task_id uuid)
returns boolean language plpgsql stable
set search_path = pg_catalog, pg_temp
set enable_seqscan = off set enable_hashjoin = off set enable_mergejoin = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
begin
    return exists (
        with recursive waiting (id) as (
            select w.id from devart_private.who_wait_for(p_task_id) w (id)
            union
            select n.id from waiting w cross join devart_private.who_wait_for(w.id) n (id)
        )
        select from waiting w where w.id = p_task_id);
end
$$;

-- Returns the tasks that wait for this unfinished task: its dependents, and its parent if that is
-- waiting for its children.
create or replace function devart_private.who_wait_for(p_task_id uuid)
returns setof uuid language plpgsql stable
set search_path = pg_catalog, pg_temp
set enable_seqscan = off set enable_hashjoin = off set enable_mergejoin = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
begin
    return query
    select d.id from devart_private.dependents(p_task_id) d (id) where devart_private.waits(d.id)
    union all
    select w.task_id
    from devart.tasks t join devart.task_waits w on w.task_id = t.parent_task_id
    where t.id = p_task_id and w.kind = 'children';
end
$$;

-- Returns the online agents with the task's required capabilities, and whether each is paused.
create or replace function devart_private.able_agents(p_task devart.tasks)
returns table (id uuid, name text, status devart.agent_status, is_paused boolean)
language sql stable
set search_path = pg_catalog, pg_temp as $$
    select a.id, a.name::text, a.status,
           exists (select from devart.stops s where s.scope = 'agent' and s.scope_id = a.id)
    from devart.agents a
    where a.status in ('IDLE', 'BUSY') and a.project_id = p_task.project_id
      and a.capabilities @> p_task.required_capabilities
      and (a.takes_general_tasks or p_task.required_capabilities <> '{}')
$$;

-- Returns when a task that this agent declined will be offered to it again
-- (tasks/declined_tasks.sql). Returns null if it did not decline the task, or that time has passed.
create or replace function devart_private.offered_again_at(p_task_id uuid, p_agent_id uuid)
returns timestamptz language sql stable
set search_path = pg_catalog, pg_temp as $$
    select d.until from devart_private.declined_tasks d
    where d.task_id = p_task_id and d.agent_id = p_agent_id and d.until > clock_timestamp()
$$;

-- Returns up to ten agents that could claim the task now. A calling agent sees only itself.
create or replace function devart_private.agents_for(p_task devart.tasks, p_at_limit uuid[])
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    select coalesce(jsonb_agg(jsonb_build_object('id', a.id, 'name', a.name)), '[]')
    from (
        select a.id, a.name from devart_private.able_agents(p_task) a
        where not a.is_paused
          and (devart_private.sees_project(p_task.project_id) or a.id = devart.my_agent_id())
          and devart_private.offered_again_at(p_task.id, a.id) is null and a.id <> all (p_at_limit)
        order by a.status, a.name limit 10
    ) a
$$;

-- Why a queued task waits if only max_tasks_in_hand keeps agents from claiming it; otherwise null.
-- An agent that has never sent a heartbeat counts as online here, since it is running tasks. Names
-- and numbers are only for callers who may read agents and settings.
create or replace function devart_private.why_at_limit(p_task devart.tasks, p_at_limit uuid[])
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    with held_back as (
        select l.*, row_number() over (order by l.tasks desc, l.name) as place
        from devart_private.agents_at_limit() l join devart.agents a on a.id = l.id
        where (a.status in ('IDLE', 'BUSY') or a.last_heartbeat_at is null)
          and a.project_id = p_task.project_id and a.capabilities @> p_task.required_capabilities
          and (a.takes_general_tasks or p_task.required_capabilities <> '{}')
          and not exists (select from devart.stops s where s.scope = 'agent' and s.scope_id = a.id)
          and devart_private.offered_again_at(p_task.id, a.id) is null
    )
    select jsonb_build_object(
        'since', p_task.ready_at,
        'movers', devart_private.movers('agent', coalesce(
            jsonb_agg(jsonb_build_object('id', h.id, 'name', h.name) order by h.place) filter (
                where case when devart_private.sees_project(p_task.project_id) then h.place <= 10
                           else h.id = devart.my_agent_id() end),
            '[]')),
        'why', format(
            'Queued, but every agent that could claim it is at the limit of running tasks%s. '
            'An admin can raise the limit in the console''s Settings, or with: '
            'devart settings set max_tasks_in_hand NUMBER',
            case when devart_private.sees_project(p_task.project_id) then format(
                ' (%s per agent): %s%s', min(h.max_tasks),
                string_agg(format('%s has %s', h.name, h.tasks), ', ' order by h.place)
                    filter (where h.place <= 3),
                case when count(*) > 3 then format(', and %s more', count(*) - 3) end) end))
    from held_back h
    having count(*) > 0 and not exists (
        select from devart_private.able_agents(p_task) a
        where not a.is_paused and a.id <> all (p_at_limit)
          and devart_private.offered_again_at(p_task.id, a.id) is null)
$$;

-- Why a queued task waits if every agent that could claim it is full; otherwise null. The heartbeat
-- of a full agent has its concurrency in full_at.
create or replace function devart_private.why_all_full(p_task devart.tasks)
returns text language sql stable
set search_path = pg_catalog, pg_temp as $$
    select format(
        'Queued, but every agent that could claim it is full%s. Raise the concurrency, start '
        'another agent, or look for a handler that does not return.',
        case when devart_private.sees_project(p_task.project_id) then ': ' || array_to_string(
            (array_agg(format('%s runs %s of %2$s', a.name, g.detail -> 'full_at')
                order by a.name))[:3], ', ')
            || case when count(*) > 3 then format(', and %s more', count(*) - 3) else '' end end)
    from devart_private.able_agents(p_task) a join devart.agents g on g.id = a.id
    where not a.is_paused and devart_private.offered_again_at(p_task.id, a.id) is null
    having bool_and(jsonb_typeof(g.detail -> 'full_at') is not distinct from 'number')
$$;

-- Each why_* function explains a task in one status, and returns fields of devart.why's result.
create or replace function devart_private.why_todo(p_task devart.tasks)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_at_limit uuid[] := array(select l.id from devart_private.agents_at_limit() l);
    v_why_at_limit jsonb := case
        when v_at_limit <> '{}' then devart_private.why_at_limit(p_task, v_at_limit) end;
    v_agents jsonb := devart_private.agents_for(p_task, v_at_limit);
    -- Null if no online agent has the required capabilities.
    v_are_paused boolean := (
        select bool_and(a.is_paused) from devart_private.able_agents(p_task) a);
    -- Null unless every unpaused agent has declined the task.
    v_again timestamptz := (
        select case when bool_and(o.at is not null) then min(o.at) end
        from devart_private.able_agents(p_task) a
        cross join lateral devart_private.offered_again_at(p_task.id, a.id) o (at)
        where not a.is_paused);
begin
    if v_why_at_limit is not null then
        return v_why_at_limit;
    end if;
    return jsonb_build_object(
        'since', p_task.ready_at, 'until', v_again,
        'movers', case when v_are_paused then '[{"kind": "people"}]'
                       when v_again is not null then '[{"kind": "time"}]'
                       else devart_private.movers('agent', v_agents) end,
        'why', case
            when v_are_paused then
                'Queued, but every agent that could claim it is paused.'
            when v_again is not null then format(
                'Queued, but every agent that could claim it has declined it. It will be offered '
                'again at %s.', devart_private.minute(v_again))
            when not v_are_paused then coalesce(
                devart_private.why_all_full(p_task), 'Queued for the next available agent.')
            when p_task.required_capabilities = '{}' and exists (
                select from devart.agents a
                where a.status in ('IDLE', 'BUSY') and a.project_id = p_task.project_id) then
                'Queued, but it requires no capability, and no online agent takes such tasks. '
                'Give it a capability, or let an agent take them: general_tasks=True in Python, '
                'generalTasks: true in TypeScript, or --general-tasks for a runner.'
            when p_task.required_capabilities = '{}' then
                'Queued, but no agent is online.'
            else format(
                'Queued, but no online agent has the required capabilities: %s.',
                array_to_string(p_task.required_capabilities, ', ')) end,
        'starved_since', case when v_are_paused is null then greatest(
            p_task.ready_at,
            (select l.starved_since from devart_private.lanes l where l.id = p_task.lane_id)) end);
end
$$;

-- A workflow's task can also be blocked until its turn: workflows/run_turns.sql.
create or replace function devart_private.why_blocked(p_task devart.tasks)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return coalesce(
        devart_private.why_not_its_turn(p_task), devart_private.why_it_depends(p_task));
end
$$;

create or replace function devart_private.why_it_depends(p_task devart.tasks)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    select jsonb_build_object(
        'since', p_task.ready_at, 'movers', devart_private.movers('task', coalesce(o.tasks, '[]')),
        'why', format('Waiting for %s to finish%s.%s',
            case p_task.open_dependencies when 1 then 'a task'
                 else p_task.open_dependencies || ' tasks' end,
            coalesce(', of which ' || nullif(o.failed, 0) || ' failed and can be retried', ''),
            case when devart_private.waits_for_itself(p_task.id)
                then ' This is a deadlock: a dependency is waiting for this task as one of its '
                    'children.' end))
    from (
        select jsonb_agg(jsonb_build_object('id', p.id, 'name', p.title, 'status', p.status))
                   filter (where p.place <= 10) as tasks,
               count(*) filter (where p.status = 'FAILED') as failed
        from (
            select t.id, t.title, t.status, row_number() over (order by t.id) as place
            from devart.task_dependencies d join devart.tasks t on t.id = d.depends_on
            where d.task_id = p_task.id and t.status not in ('DONE', 'SKIPPED')
              and devart_private.may_see_task(t.id)
            limit 1000
        ) p
    ) o
$$;

create or replace function devart_private.why_scheduled(p_task devart.tasks)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    select jsonb_build_object(
        'since', p_task.ready_at, 'until', p_task.run_at, 'movers', '[{"kind": "time"}]'::jsonb,
        'why', case
            when s.deferred_until > now() then format(
                'Its service %s is rate-limited until %s.', s.name,
                devart_private.minute(s.deferred_until))
            when devart_private.is_declined(p_task) then format(
                'Every agent that could claim it has declined it. It will be offered again at %s.',
                devart_private.minute(p_task.run_at))
            when p_task.retry_count > 0 then format(
                'The last attempt failed. Next retry at %s.', devart_private.minute(p_task.run_at))
            else format('Scheduled to start at %s.', devart_private.minute(p_task.run_at)) end)
    from (select) o left join devart.service_registry s on s.id = p_task.service_id
$$;

create or replace function devart_private.why_awaiting_approval(p_task devart.tasks)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    select jsonb_build_object(
        'since', coalesce(a.created_at, p_task.ready_at), 'until', a.expires_at,
        'movers', '[{"kind": "people"}]'::jsonb || case
            when a.subject = 'budget' and not a.detail ? 'call_limit'
                then '[{"kind": "money"}]' else '[]' end::jsonb,
        'approval_id', a.id,
        'why', case
            when a.id is null then 'Waiting for approval.'
            when a.detail ? 'call_limit' then format(
                'Waiting for approval: %s.', a.detail ->> 'reason')
            when a.subject = 'budget' then format(
                'Waiting for budget: %s. It continues when budget is available or an increase '
                'is approved.',
                left(a.detail ->> 'reason', 1000))
            when a.detail ? 'changed' then
                'Waiting for a user to say whether this attempt does the same work as its record.'
            when a.subject = 'step' and a.detail ? 'tool' then 'Waiting for approval. ' || a.summary
            when a.detail ? 'approver' then format(
                'Waiting for the customer to confirm a call of %s.', a.detail ->> 'tool')
            when a.detail ? 'tool' then format(
                'Waiting for approval to call the tool %s.', a.detail ->> 'tool')
            when a.subject = 'step' then format(
                'Waiting for approval of step %s: %s', a.detail ->> 'step',
                a.detail ->> 'question')
            else format(
                'Waiting for approval: %s of %s votes%s.',
                (select count(*) from devart.approval_votes v
                 where v.approval_id = a.id and v.approve),
                a.quorum, coalesce(', until ' || devart_private.minute(a.expires_at), '')) end)
    from (select) o left join lateral (
        select * from devart.approvals a
        where a.subject_id = p_task.id and a.status = 'PENDING'
        order by a.created_at limit 1
    ) a on true
$$;

create or replace function devart_private.why_in_progress(p_task devart.tasks)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    select jsonb_build_object(
        'since', p_task.claimed_at, 'until', p_task.lease_expires_at,
        'movers', devart_private.movers('agent', jsonb_build_array(
            jsonb_build_object('id', a.id, 'name', a.name))),
        'why', format(
            'Agent %s is running it, attempt %s%s.', a.name, p_task.attempt,
            (select format(', step %s', s.key) from devart.task_steps s
             where s.task_id = p_task.id and s.status = 'RUNNING' and s.attempt = p_task.attempt
             order by s.started_at desc limit 1)))
    from (select) o left join devart.agents a on a.id = p_task.agent_id
$$;

create or replace function devart_private.why_waiting(p_task devart.tasks)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    select jsonb_build_object(
        'since', w.waiting_since, 'until', w.expires_at,
        'movers', case w.kind
            when 'event' then devart_private.movers('event', jsonb_build_array(
                jsonb_build_object('name', w.event_name, 'key', w.event_key)))
            when 'children' then devart_private.movers('task', (
                select coalesce(jsonb_agg(jsonb_build_object(
                    'id', c.id, 'name', c.title, 'status', c.status)), '[]')
                from (select t.id, t.title, t.status from devart.tasks t
                      where t.parent_task_id = p_task.id
                        and t.status <> all (devart_private.finished_statuses())
                      order by t.id limit 10) c))
            else case when w.question_id is null then '[]' else '[{"kind": "people"}]' end::jsonb
            end || '[{"kind": "time"}]',
        'why', format(case w.kind
            when 'event' then 'Waiting for the event %1$s%2$s, until %3$s.'
            when 'children' then 'Waiting for its child tasks, until %3$s.' || case
                when devart_private.waits_for_itself(p_task.id)
                    then ' One of them depends on this task, so neither can continue before '
                        'then.' else '' end
            else case when w.proposal_id is not null
                    then 'Waiting for the GitHub bridge to check or publish its change. If this '
                        'lasts, see `devart status` and `devart outbox list`.'
                when w.question_id is null then 'Sleeping until %3$s.'
                when w.connection_id is not null
                    then 'Waiting for an account at %4$s to be connected, until %3$s.'
                else 'Waiting for the answer to its question, until %3$s.' end end,
            w.event_name, ' ' || nullif(w.event_key, ''), devart_private.minute(w.expires_at),
            split_part(w.step_key, ':', 2)))
    from (select) o left join devart.task_waits w on w.task_id = p_task.id
$$;

create or replace function devart_private.why_ended(p_task devart.tasks)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    select jsonb_build_object(
        'since', p_task.finished_at,
        'movers', case when p_task.status in ('FAILED', 'CANCELLED')
            then '[{"kind": "people"}]' else '[]' end::jsonb,
        'why', case p_task.status
            when 'DONE' then 'It is done.'
            when 'SKIPPED' then format(
                'It was skipped%s.', ': ' || devart_private.error_summary(p_task.last_error))
            when 'FAILED' then format(
                'It failed permanently: %s. You can retry it.',
                rtrim(devart_private.error_summary(p_task.last_error), '.'))
            else format(
                'It was cancelled%s. You can retry it.',
                ': ' || rtrim(devart_private.error_summary(p_task.last_error), '.')) end)
$$;

-- Returns the stops and pauses that apply to a task.
create or replace function devart_private.stops_of_task(p_task devart.tasks)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    if not exists (select from devart.stops) then
        return '[]';
    end if;
    return (
        select coalesce(jsonb_agg(
            jsonb_build_object('scope', s.scope, 'reason', s.reason) order by s.scope), '[]')
        from devart_private.line_of_work(null, p_task.id) l
        join devart_private.stops_in(p_task.project_id) s
            on s.scope = 'all'
            or s.scope = 'agent' and s.scope_id = p_task.agent_id
            or s.scope = 'service' and s.scope_id = p_task.service_id
            or s.scope = 'run' and s.scope_id = any (l.run_ids)
            or s.scope = 'task' and s.scope_id = any (l.task_ids));
end
$$;

create or replace function devart_private.stops_in_words(p_stops jsonb)
returns text language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select string_agg(
        case s ->> 'scope'
            when 'all' then 'Everything is stopped'
            when 'task' then 'It is paused'
            else format('Its %s is paused', s ->> 'scope') end
        || coalesce(': ' || rtrim(s ->> 'reason', '.'), '') || '.', ' ')
    from jsonb_array_elements(p_stops) s
$$;

-- For lists: returns one word for what an AWAITING_APPROVAL or WAITING task is waiting for:
-- 'people', 'money', 'event', 'time', 'children' or 'question'. Null for an agent that cannot see
-- the task.
create or replace function devart.waits_for(task_id uuid)
returns text language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
begin
    if not devart_private.may_see_task(waits_for.task_id) then
        -- A task that the same statement created is not visible yet, and can only await approval.
        return case when devart_private.sees_project(devart.current_project()) then 'people' end;
    end if;
    return devart_private.awaited_by(waits_for.task_id);
end
$$;

create or replace function devart_private.awaited_by(p_task_id uuid)
returns text language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    if exists (select from devart_private.budget_waits w where w.task_id = p_task_id) then
        return 'money';
    elsif devart_private.customers_question(p_task_id) is not null then
        return 'question';
    elsif (select t.kind = 'assignment' and t.status = 'WAITING'
           from devart.tasks t where t.id = p_task_id) then
        return 'children';
    end if;
    return coalesce((
        select case when w.proposal_id is null then w.kind else 'event' end
        from devart.task_waits w
        where w.task_id = p_task_id and w.kind <> 'approval' and w.connection_id is null
    )::text, 'people');
end
$$;
