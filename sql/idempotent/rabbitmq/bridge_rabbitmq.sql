-- Outbox messages (topic rabbitmq.task) that notify agents of tasks, so that they need not poll.
-- Their kinds are invite (the task can start), delay (it can start at run_at) and dead (it failed
-- permanently).
--
-- A message is only a notification, and start_task decides. A duplicate is harmless, but a missing
-- one leaves the task to polling agents. New tasks and status changes are detected in
-- pg_devart/src/tasks/history.rs.

-- Returns the routing key of the lane with these canonical capabilities. A digest is used if the
-- plain name would be ambiguous or too long.
create or replace function devart_private.task_routing_key(p_capabilities text[])
returns text language plpgsql immutable parallel safe
set search_path = pg_catalog, pg_temp as $$
begin
    return case
        when p_capabilities = '{}' then 'todo'
        when exists (select from unnest(p_capabilities) c
                     where c !~ '^[A-Za-z0-9._-]+$' or c ^@ 'sha256-')
             or length(array_to_string(p_capabilities, '+')) > 200
            then 'todo.sha256-' || left(encode(
                sha256(convert_to(to_jsonb(p_capabilities)::text, 'UTF8')), 'hex'), 32)
        else 'todo.' || array_to_string(p_capabilities, '+')
    end;
end
$$;

-- Returns the prefix of a project's routing keys. With the longest project name and capabilities, a
-- queue's name has 254 of the 255 bytes that RabbitMQ allows.
create or replace function devart_private.routing_prefix(p_project_id uuid)
returns text language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    if p_project_id = devart.default_project() then
        return '';
    end if;
    return (select 'p.' || p.name || '.' from devart.projects p where p.id = p_project_id);
end
$$;

-- Returns a lane's routing key. It sets no search_path, so that Postgres inlines it.
create or replace function devart_private.lane_key(p_project_id uuid, p_capabilities text[])
returns text language sql stable as $$
    select devart_private.routing_prefix(p_project_id)
        operator(pg_catalog.||) devart_private.task_routing_key(p_capabilities)
$$;

-- The queues of the lanes that an agent can serve, as a JSON array.
create or replace function devart_private.queues_of(
    p_project_id uuid, p_capabilities text[], p_takes_general_tasks boolean
)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_generic_plan as $$
begin
    return (
        select jsonb_agg(
            'tasks.' || devart_private.lane_key(l.project_id, l.required_capabilities)
            order by l.id)
        from devart_private.lanes l
        where l.project_id = p_project_id and l.required_capabilities <@ p_capabilities
          and (p_takes_general_tasks or l.required_capabilities <> '{}'));
end
$$;

-- Whether a bridge delivers task messages. Call it once per statement, since this check is usually
-- the whole cost.
create or replace function devart_private.task_messages_wanted()
returns boolean language sql stable security definer
set search_path = pg_catalog, pg_temp as $$
    select devart_private.setting('outbox_topics') ? 'rabbitmq.task'
$$;

-- Writes a message of this kind about each of the tasks, in the order given.
create or replace function devart_private.send_task_messages(p_kind text, p_task_ids uuid[])
returns void language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    insert into devart_private.outbox (topic, payload)
    select 'rabbitmq.task', jsonb_build_object(
        'kind', p_kind, 'task_id', t.id,
        'attempt', case p_kind when 'dead' then t.attempt else t.attempt + 1 end,
        'title', t.title, 'priority', t.priority, 'run_at', t.run_at,
        'routing_key', devart_private.lane_key(t.project_id, t.required_capabilities),
        'reason', case p_kind when 'dead' then t.last_error end, 'traceparent', t.traceparent,
        'trust', t.trust)
    from unnest(p_task_ids) with ordinality as u (task_id, place)
    join devart.tasks t on t.id = u.task_id
    -- A task with a concurrency key is announced when the key has a slot for it.
    where t.lane_id > 0 or p_kind = 'dead'
    order by u.place;
    if found then
        perform devart_private.wake('rabbitmq.task');
    end if;
end
$$;

-- Sends a new notification for an edited queued task, because its earlier message is in another
-- lane or has another priority.
create or replace function devart_private.tasks_after_edit_invite()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    if (old.lane_id, old.priority) is distinct from (new.lane_id, new.priority)
       and devart_private.task_messages_wanted() then
        perform devart_private.send_task_messages('invite', array[new.id]);
    end if;
    return null;
end
$$;

-- Returns each lane's routing key, and whether a task has waited in it for more than
-- waiting_seconds. That is false while the outbox has a backlog as old, which may contain the
-- task's notification.
create or replace function devart_private.task_lanes(waiting_seconds float8)
returns table (routing_key text, has_waiting boolean) language sql stable security definer
set search_path = pg_catalog, pg_temp as $$
    select devart_private.lane_key(l.project_id, l.required_capabilities),
    not backlog.is_there and exists (
        select from unnest(enum_range(null::devart.task_priority)) p
        cross join lateral (
            select from devart.tasks t
            where t.status = 'TODO' and t.lane_id = l.id and t.priority = p
              and t.ready_at < now() - make_interval(secs => task_lanes.waiting_seconds)
            limit 1
        ) w
    )
    from devart_private.lanes l, (
        select exists (
            select from devart_private.outbox o
            where o.topic = 'rabbitmq.task' and o.buried_at is null
              and o.created_at < now() - make_interval(secs => task_lanes.waiting_seconds)
        ) as is_there
    ) backlog
$$;

-- Records deleted lanes, so that the bridge deletes their queues.
create or replace function devart_private.lanes_after_delete_retire()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    if devart_private.task_messages_wanted() then
        insert into devart_private.retired_lanes (routing_key)
        select distinct devart_private.lane_key(g.project_id, g.required_capabilities) from gone g
        on conflict do nothing;
    end if;
    return null;
end
$$;

create or replace trigger lanes_after_delete_retire after delete on devart_private.lanes
    referencing old table as gone
    for each statement execute function devart_private.lanes_after_delete_retire();

-- Returns the routing keys of up to 1000 deleted lanes whose queues may still exist. Lanes that
-- have been recreated are removed from the list.
create or replace function devart_private.retired_lanes()
returns setof text language sql security definer
set search_path = pg_catalog, pg_temp as $$
    delete from devart_private.retired_lanes r
    using devart_private.lanes l
    where r.routing_key = devart_private.lane_key(l.project_id, l.required_capabilities);
    select r.routing_key from devart_private.retired_lanes r order by r.retired_at limit 1000
$$;

-- Records that the bridge has deleted the queues of these lanes.
create or replace function devart_private.forget_retired_lanes(routing_keys text[])
returns void language sql security definer
set search_path = pg_catalog, pg_temp as $$
    delete from devart_private.retired_lanes r
    where r.routing_key = any (forget_retired_lanes.routing_keys)
$$;

-- Sends a notification for every queued task, or for those of the given lanes. The bridge calls it
-- when queues are new, or empty while tasks wait. Returns the number of tasks.
create or replace function devart_private.invite_waiting_tasks(routing_keys text[] default null)
returns bigint language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_task_ids uuid[];
begin
    if not devart_private.task_messages_wanted() then
        return 0;
    end if;
    select array_agg(t.id order by t.priority, t.ready_at) into v_task_ids
    from devart_private.lanes l
    join devart.tasks t on t.lane_id = l.id and t.status = 'TODO'
    where invite_waiting_tasks.routing_keys is null
       or devart_private.lane_key(l.project_id, l.required_capabilities)
          = any (invite_waiting_tasks.routing_keys);
    perform devart_private.send_task_messages('invite', v_task_ids);
    return coalesce(cardinality(v_task_ids), 0);
end
$$;
