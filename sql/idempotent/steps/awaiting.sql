-- Functions that suspend a task until an event, a time, or the end of its children. Each returns
-- null if the task is now waiting and the agent has lost its lease. Once the wait is over, the same
-- call in the next attempt returns the outcome:
--   {"reason": "event", "name", "key", "payload", "at", "by"}
--   {"reason": "time", "at"}
--   {"reason": "children", "children": [{"task_id", "title", "status", "result", "last_error"}]}
--   {"reason": "expired", "of": "event", "payload": the argument `otherwise`}
-- The outcome is stored as a step of the task, under the name in the argument `step`. A task that
-- waits for the same thing several times must give each wait its own name.
--
-- Lock order: a task that begins to wait, then the event. An emitter locks the event, then the
-- tasks that are already waiting.

-- Validates a wait's arguments and returns its step key. If p_step is null, uses p_default,
-- shortened with a hash if it is too long. Errors: 22023.
create or replace function devart_private.wait_key(p_step text, p_default text, p_at timestamptz)
returns text language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.check_length('step', p_step, 200);
    if p_at is null then
        perform devart_private.refuse_argument('expires_at', 'must be given');
    end if;
    perform devart_private.check_moment('expires_at', p_at);
    return coalesce(
        p_step,
        case when char_length(p_default) <= 200 then p_default
             else left(p_default, 167) || ' ' || md5(p_default) end);
end
$$;

-- The event that a task gets: the first with this name and key. An event without a key names no
-- task, so it counts only if it was emitted after the task was created.
create or replace function devart_private.event_for(p_task_id uuid, p_name text, p_key text)
returns setof devart.events language sql stable
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
    select e.* from devart.tasks t, lateral (
        select k.* from devart.events k
        where p_key <> '' and (k.name, k.key, k.project_id) = (p_name, p_key, t.project_id)
          and k.at is not null
        union all
        (select n.* from devart.events n
         where p_key = '' and (n.name, n.key, n.project_id) = (p_name, '', t.project_id)
           and n.at >= t.created_at
         order by n.at limit 1)) e
    where t.id = p_task_id
$$;

-- The waiting tasks that are to get this event, or that hold its row until it is emitted.
create or replace function devart_private.waiters_of_event(p_event devart.events)
returns setof uuid language sql stable
set search_path = pg_catalog, pg_temp as $$
    select w.task_id from devart.task_waits w
    where w.kind = 'event'
      and (w.event_name, w.event_key, w.project_id)
          = (p_event.name, p_event.key, p_event.project_id)
      and (p_event.key <> '' or p_event.at is null
           or p_event.at >= (select t.created_at from devart.tasks t where t.id = w.task_id))
$$;

-- One event ends one wait of a task, so that one review cannot stand for two drafts. A later event
-- with this name and key may be a double click, so it does not count either. Errors: 55000.
create or replace function devart_private.refuse_received_event(
    p_task_id uuid, p_name text, p_key text
)
returns void language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    if exists (
        select from devart.task_steps s
        where s.task_id = p_task_id and s.effect = 'wait'
          and s.result @> jsonb_build_object('reason', 'event', 'name', p_name, 'key', p_key)
    ) then
        perform devart_private.refuse_argument('key', format(
            'An earlier wait of this task has received the event %s %s. Give each wait a key of '
            'its own, such as the id of its item, and emit the event with that key.', p_name,
            case p_key when '' then 'without a key' else 'with the key ' || p_key end), '55000');
    end if;
end
$$;

-- Waits for the task's event with this name and key, which may already have been emitted.
-- `otherwise` is the payload to return if none arrives before expires_at.
-- Errors: P0002 no such task, 42501 another agent's task, 55P03 not the current lease, 22023
-- invalid argument, 55000 one of the task's steps is running or another of its waits has received
-- the event, 53400 the agent has reached max_tasks_waiting_per_agent.
create or replace function devart.await_event(
    task_id uuid, lease_token uuid, name text,
    expires_at timestamptz default now() + interval '7 days',
    key text default '', otherwise jsonb default null, step text default null
)
returns jsonb language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_step text;
    v_outcome jsonb;
    v_event devart.events;
begin
    perform devart_private.lock_lease(await_event.task_id, await_event.lease_token);
    perform devart_private.check_event(
        await_event.name, await_event.key, await_event.otherwise, 'otherwise');
    v_step := devart_private.wait_key(
        await_event.step, rtrim(format('event %s %s', await_event.name, await_event.key)),
        await_event.expires_at);
    v_outcome := devart_private.outcome_of_wait(await_event.task_id, v_step);
    if v_outcome is not null then
        return v_outcome;
    end if;
    perform devart_private.refuse_received_event(
        await_event.task_id, await_event.name, await_event.key);
    -- The row with the number 0 is the lock of its name and key.
    insert into devart.events as e (project_id, name, key)
    select t.project_id, await_event.name, await_event.key
    from devart.tasks t where t.id = await_event.task_id
    on conflict on constraint events_pkey do update set touched_at = excluded.touched_at;
    select e.* into v_event
    from devart_private.event_for(await_event.task_id, await_event.name, await_event.key) e;
    if not found then
        perform devart_private.begin_wait(
            await_event.task_id, await_event.lease_token, 'event', v_step, await_event.expires_at,
            await_event.otherwise, await_event.name, await_event.key);
        return null;
    end if;
    v_outcome := devart_private.event_outcome(v_event);
    perform devart_private.keep_outcome(await_event.task_id, v_step, v_outcome);
    perform devart_private.mark_by_event(await_event.task_id, v_event);
    return v_outcome;
end
$$;

-- Errors: 22023.
create or replace function devart_private.check_event(
    p_name text, p_key text, p_payload jsonb, p_payload_name text default 'payload'
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    if p_name is null then
        perform devart_private.refuse_argument('name', 'must be given');
    end if;
    perform devart_private.check_length('name', p_name, 100);
    if p_key is null or char_length(p_key) > 200 then
        perform devart_private.refuse_argument(
            'key', 'is required and must be at most 200 characters long');
    end if;
    perform devart_private.check_json(p_payload, p_payload_name, 262144);
end
$$;

create or replace function devart_private.event_outcome(p_event devart.events)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    select jsonb_build_object(
        'reason', 'event', 'name', p_event.name, 'key', p_event.key, 'payload', p_event.payload,
        'at', p_event.at, 'by', p_event.emitted_by)
$$;

-- Marks a task as external (untrusted) when it receives an external event.
create or replace function devart_private.mark_by_event(p_task_id uuid, p_event devart.events)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    if p_event.trust = 'external' then
        perform devart_private.mark_external(array[p_task_id], p_event.repository);
    end if;
end
$$;

-- Emits an event, which wakes the tasks that wait for it, and is kept for 30 days for later waits.
-- A repeat is only counted. It has the name and key of an earlier event, or without a key also its
-- task and payload. Returns whether the event was the first, and how many tasks it woke within
-- seven seconds. maintain() wakes the rest. An event from an agent that works on untrusted input is
-- external, and so is every task that receives it.
--
-- Agents and callers who can write tasks may emit events. Agents cannot emit names that begin with
-- "people.", so a waiting task knows that no agent sent such an event.
-- Errors: 22023 invalid argument, 42501.
create or replace function devart.emit_event(
    name text, payload jsonb default null, key text default '', task_id uuid default null
)
returns jsonb language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_until timestamptz := devart_private.leaves_off_at();
    v_new devart.events;
    v_event devart.events;
    v_task_id uuid;
    v_woken int := 0;
begin
    if coalesce(devart.my_agent_id(), devart.my_task_id()) is null
       or emit_event.name like 'people.%' then
        perform devart_private.require_supervisor('tasks');
    end if;
    perform devart_private.check_event(emit_event.name, emit_event.key, emit_event.payload);
    if emit_event.task_id is not null then
        perform devart_private.visible_task(emit_event.task_id);
    end if;
    select o.trust, o.repository, coalesce(devart.my_task_id(), emit_event.task_id)
    into v_new.trust, v_new.repository, v_new.task_id from devart_private.origin_of_agent() o;
    insert into devart.events as e (name, key, payload, at, emitted_by, trust, repository, task_id)
    values (emit_event.name, emit_event.key, emit_event.payload, clock_timestamp(),
        devart_private.actor(), v_new.trust, v_new.repository, v_new.task_id)
    on conflict on constraint events_pkey do update
        set payload = case when e.at is null then excluded.payload else e.payload end,
            emitted_by = coalesce(e.emitted_by, excluded.emitted_by),
            trust = case when e.at is null then excluded.trust else e.trust end,
            repository = case when e.at is null then excluded.repository else e.repository end,
            task_id = case when e.at is null then excluded.task_id else e.task_id end,
            repeats = least(e.repeats, 999999999) + (e.at is not null)::int,
            at = coalesce(e.at, excluded.at), touched_at = excluded.touched_at
    returning e.* into v_event;
    if v_event.repeats > 0 then
        if v_event.key <> '' or exists (
            select from devart.tasks t join devart.events e on e.at >= t.created_at
            where t.id = v_new.task_id and e.task_id = t.id
              and (e.name, e.key, e.project_id) = (v_event.name, '', v_event.project_id)
              and e.payload is not distinct from emit_event.payload
        ) then
            return '{"first": false, "woken": 0}';
        end if;
        insert into devart.events as e (
            name, number, payload, at, emitted_by, trust, repository, task_id)
        values (emit_event.name, nextval('devart_private.event_numbers'), emit_event.payload,
            clock_timestamp(), devart_private.actor(), v_new.trust, v_new.repository, v_new.task_id)
        returning e.* into v_event;
    end if;
    for v_task_id in select w.id from devart_private.waiters_of_event(v_event) w (id) order by 1
    loop
        if clock_timestamp() > v_until then
            update devart.events e set is_waking = true
            where (e.name, e.key, e.project_id, e.number)
                = (v_event.name, v_event.key, v_event.project_id, v_event.number);
            exit;
        end if;
        v_woken := v_woken + devart_private.wake_for_events(array[v_task_id]);
    end loop;
    return jsonb_build_object('first', true, 'woken', v_woken);
end
$$;

-- Returns the trust of the calling agent's output: external if output to any of its running tasks
-- would be. Also returns the source repository, if there is exactly one.
create or replace function devart_private.origin_of_agent(
    out trust devart.task_trust, out repository text
)
language plpgsql stable
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
begin
    select case when r.task_ids is null then 'internal' else 'external' end, r.repository
    into origin_of_agent.trust, origin_of_agent.repository
    from devart_private.reached_from_outside(
        array(
            select t.id from devart.tasks t
            where t.id = devart.my_task_id()
               or t.agent_id = devart.my_agent_id() and t.status = 'IN_PROGRESS'),
        devart.my_agent_id()) r;
end
$$;

-- Waits until this time. Errors: as in await_event. 22023 names the field expires_at.
create or replace function devart.sleep_until(
    task_id uuid, lease_token uuid, at timestamptz, step text default null
)
returns jsonb language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_step text;
    v_outcome jsonb;
begin
    perform devart_private.lock_lease(sleep_until.task_id, sleep_until.lease_token);
    v_step := devart_private.wait_key(sleep_until.step, 'sleep', sleep_until.at);
    v_outcome := devart_private.outcome_of_wait(sleep_until.task_id, v_step);
    if v_outcome is not null then
        return v_outcome;
    end if;
    if sleep_until.at > clock_timestamp() then
        perform devart_private.begin_wait(
            sleep_until.task_id, sleep_until.lease_token, 'time', v_step, sleep_until.at);
        return null;
    end if;
    v_outcome := jsonb_build_object('reason', 'time', 'at', sleep_until.at);
    perform devart_private.keep_outcome(sleep_until.task_id, v_step, v_outcome);
    return v_outcome;
end
$$;

-- Waits until every child of the task is DONE, SKIPPED, FAILED or CANCELLED. Returns up to 1000
-- children, oldest first, and includes their results up to a total of 1 MiB. If that leaves out a
-- child or a result, the outcome has "is_truncated": true, and the caller reads the tasks.
-- Errors: as in await_event.
create or replace function devart.await_children(
    task_id uuid, lease_token uuid, expires_at timestamptz default now() + interval '7 days',
    step text default null
)
returns jsonb language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_step text;
    v_outcome jsonb;
    v_open uuid;
begin
    perform devart_private.lock_lease(await_children.task_id, await_children.lease_token);
    v_step := devart_private.wait_key(await_children.step, 'children', await_children.expires_at);
    v_outcome := devart_private.outcome_of_wait(await_children.task_id, v_step);
    if v_outcome is null or devart_private.has_retried_child(await_children.task_id, v_step) then
        v_open := devart_private.open_child(await_children.task_id, null);
        if v_open is not null then
            perform devart_private.begin_wait(
                await_children.task_id, await_children.lease_token, 'children', v_step,
                await_children.expires_at);
            update devart.task_waits w set open_child = v_open, look_at = now()
            where w.task_id = await_children.task_id;
            return null;
        end if;
        v_outcome := '{"reason": "children"}';
        perform devart_private.keep_outcome(await_children.task_id, v_step, v_outcome);
    end if;
    perform devart_private.mark_by_children(await_children.task_id);
    return v_outcome || devart_private.children_in_short(await_children.task_id);
end
$$;

-- Returns whether a child that had finished when this wait ended has been retried and is
-- unfinished. Children that were created after that belong to a later wait.
create or replace function devart_private.has_retried_child(p_task_id uuid, p_step_key text)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
    select exists (
        select from devart.task_steps s join devart.tasks c on c.parent_task_id = s.task_id
        where s.task_id = p_task_id and s.key = p_step_key and s.effect = 'wait'
          and s.result ->> 'reason' = 'children' and c.created_at <= s.finished_at
          and c.status <> all (devart_private.finished_statuses()))
$$;

-- Marks a task as external if any of its children is, because it receives their results.
create or replace function devart_private.mark_by_children(p_task_id uuid)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_repositories text[] := array(
        select distinct coalesce(t.repository, '') from devart.tasks t
        where t.parent_task_id = p_task_id and t.trust = 'external');
begin
    if v_repositories <> '{}' then
        perform devart_private.mark_external(
            array[p_task_id],
            case cardinality(v_repositories) when 1 then nullif(v_repositories[1], '') end);
    end if;
end
$$;

-- Returns a summary of the task's children, as a JSON object with the field `children`, and
-- `is_truncated` if it is incomplete. An omitted result is never null, which a child can return.
create or replace function devart_private.children_in_short(p_task_id uuid)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    select jsonb_build_object('children', coalesce(jsonb_agg(
        jsonb_build_object(
            'task_id', c.id, 'title', c.title, 'status', c.status, 'last_error', c.last_error,
            'result', case when c.bytes <= 1048576 or coalesce(c.result, 'null') = 'null'
                then devart.readable_json(c.result)
                else '{"unreadable": "the results exceed 1 MiB together: read the task"}' end)
        order by c.id) filter (where c.number <= 1000), '[]'))
        || case when count(*) > 1000 or max(c.bytes) > 1048576
            then '{"is_truncated": true}'::jsonb else '{}' end
    from (
        select t.id, t.title, t.status, left(t.last_error, 1000) as last_error, t.result,
            sum(coalesce(octet_length(devart.readable_json(t.result)::text), 0))
                over (order by t.id) as bytes,
            row_number() over (order by t.id) as number
        from devart.tasks t
        where t.parent_task_id = p_task_id
        order by t.id limit 1001
    ) c
$$;

-- Returns the first unfinished child with an id above p_after.
create or replace function devart_private.open_child(p_task_id uuid, p_after uuid)
returns uuid language sql stable
set search_path = pg_catalog, pg_temp set enable_seqscan = off set enable_bitmapscan = off
set enable_sort = off set jit = off set max_parallel_workers_per_gather = 0 as $$
    select t.id from devart.tasks t
    where t.parent_task_id = p_task_id
      and t.id > coalesce(p_after, '00000000-0000-0000-0000-000000000000')
      and t.status <> all (devart_private.finished_statuses())
    order by t.id limit 1
$$;

-- Called when a child of a waiting task ends (pg_devart/src/tasks/history.rs). The wait tracks one
-- unfinished child (open_child). If any other child ends, there is nothing to do, so the cost per
-- child is constant even with ten thousand children. look_after_parents handles the cases that this
-- misses: the parent is locked, or two children end concurrently without seeing each other.
create or replace function devart_private.child_ended(p_task_id uuid, p_child uuid)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    perform w.task_id from devart.task_waits w
    where w.task_id = p_task_id and w.kind = 'children' and w.open_child = p_child;
    if not found then
        return;
    end if;
    perform t.id from devart.tasks t where t.id = p_task_id for no key update skip locked;
    if found then
        perform devart_private.look_at_children(array[p_task_id]);
    end if;
end
$$;

-- For each of these tasks, which the caller has locked, picks another unfinished child if the
-- tracked one has ended. Wakes the tasks that have none left. Returns how many were woken.
create or replace function devart_private.look_at_children(p_ids uuid[])
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_wait devart.task_waits;
    v_open uuid;
    v_count int := 0;
begin
    for v_wait in
        select w.* from devart.task_waits w where w.task_id = any (p_ids) and w.kind = 'children'
    loop
        -- Search forward from the tracked child, then from the start, because an earlier child may
        -- have been retried.
        v_open := coalesce(
            (select t.id from devart.tasks t
             where t.id = v_wait.open_child
               and t.status <> all (devart_private.finished_statuses())),
            devart_private.open_child(v_wait.task_id, v_wait.open_child),
            devart_private.open_child(v_wait.task_id, null));
        if v_open is null then
            v_count := v_count
                + devart_private.wake_task(v_wait.task_id, '{"reason": "children"}')::int;
            continue;
        end if;
        -- Check less often as the wait gets longer. The check only catches ends that child_ended
        -- missed.
        update devart.task_waits w
        set open_child = v_open,
            look_at = clock_timestamp() + greatest(interval '1 second', least(
                interval '1 minute', (clock_timestamp() - w.waiting_since) / 10))
        where w.task_id = v_wait.task_id;
    end loop;
    return v_count;
end
$$;

-- Checks up to p_limit tasks that wait for their children. Returns how many were woken.
create or replace function devart_private.look_after_parents(p_limit int)
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    return devart_private.do_rows('look_at_children', array(
        select t.id
        from devart.task_waits w join devart.tasks t on t.id = w.task_id
        where w.kind = 'children' and w.look_at <= clock_timestamp()
          and w.task_id <> all ((select devart_private.put_off('look_at_children'))::uuid[])
        order by w.look_at limit p_limit
        for no key update of t skip locked));
end
$$;

-- Wakes those of these tasks whose event has been emitted. Returns how many.
create or replace function devart_private.wake_for_events(p_ids uuid[])
returns int language plpgsql
set search_path = pg_catalog, pg_temp
set enable_seqscan = off set enable_hashjoin = off set enable_mergejoin = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_wait record;
    v_count int := 0;
begin
    for v_wait in
        select w.task_id, e as event
        from devart.task_waits w, devart_private.event_for(w.task_id, w.event_name, w.event_key) e
        where w.task_id = any (p_ids) and w.kind = 'event'
        order by w.task_id
    loop
        if devart_private.wake_task(v_wait.task_id, devart_private.event_outcome(v_wait.event)) then
            perform devart_private.mark_by_event(v_wait.task_id, v_wait.event);
            v_count := v_count + 1;
        end if;
    end loop;
    return v_count;
end
$$;

-- Wakes the remaining tasks of events that had too many waiters for emit_event to wake in time.
create or replace function devart_private.go_on_with_events(p_limit int)
returns int language plpgsql
set search_path = pg_catalog, pg_temp
set enable_seqscan = off set enable_hashjoin = off set enable_mergejoin = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
begin
    if not exists (select from devart.events e where e.is_waking) then
        return 0;
    end if;
    update devart.events e set is_waking = false
    where (e.name, e.key, e.project_id, e.number) in (
        select o.name, o.key, o.project_id, o.number from devart.events o
        where o.is_waking and not exists (select from devart_private.waiters_of_event(o))
        for no key update skip locked);
    return devart_private.do_rows('wake_for_events', array(
        select t.id
        from devart.events e cross join devart_private.waiters_of_event(e) w (id)
        join devart.tasks t on t.id = w.id
        where e.is_waking
          and w.id <> all ((select devart_private.put_off('wake_for_events'))::uuid[])
        limit p_limit
        for no key update of t skip locked));
end
$$;

-- Ends the expired waits of these tasks. Returns how many tasks were woken.
create or replace function devart_private.end_these_waits(p_ids uuid[])
returns int language sql
set search_path = pg_catalog, pg_temp as $$
    select count(*) filter (where devart_private.wake_task(w.task_id, case
        when w.question_id is not null then jsonb_build_object(
            'reason', 'expired', 'of', 'question', 'payload', null, 'question_id', w.question_id,
            'text', w.question)
        when w.kind = 'time' then jsonb_build_object('reason', 'time', 'at', w.expires_at)
        else jsonb_build_object(
            'reason', 'expired', 'of', w.kind, 'payload', w.otherwise) end))::int
    from devart.task_waits w where w.task_id = any (p_ids)
$$;

-- Ends up to p_limit expired waits. Returns how many tasks were woken.
create or replace function devart_private.end_waits(p_limit int)
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    return devart_private.do_rows('end_these_waits', array(
        select t.id
        from devart.task_waits w join devart.tasks t on t.id = w.task_id
        where w.expires_at <= clock_timestamp()
          and w.task_id <> all ((select devart_private.put_off('end_these_waits'))::uuid[])
          -- Skip a wait whose event arrived in time. go_on_with_events will wake it.
          and not exists (
              select from devart.events e
              where e.name = w.event_name and e.key = w.event_key and e.project_id = w.project_id
                and e.is_waking and (e.key <> '' or e.at >= t.created_at))
        order by w.expires_at limit p_limit
        for no key update of t skip locked));
end
$$;

-- Deletes events, emitted or not, that have been untouched for 30 days and have no waiters. Returns
-- how many.
create or replace function devart_private.forget_old_events(p_limit int)
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_count int;
begin
    delete from devart.events e
    where (e.name, e.key, e.project_id, e.number) in (
        select o.name, o.key, o.project_id, o.number from devart.events o
        where o.touched_at < now() - interval '30 days'
          and not exists (select from devart_private.waiters_of_event(o))
        order by o.touched_at limit p_limit
        for update skip locked);
    get diagnostics v_count = row_count;
    return v_count;
end
$$;
