-- Lists the messages sent about a task: alerts to users, RabbitMQ notifications to agents, and
-- messages to GitHub.
--
-- Most task changes send a message, and delivered messages are deleted. Instead of storing a record
-- of each, this derives the messages from the task's history and looks in the outbox for the
-- undelivered ones.

-- Returns the topics that were enabled at a given time, as far back as the audit log goes.
create or replace function devart_private.topics_at(p_at timestamptz)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    select coalesce((
        select a.before -> 'value' from devart.audit_log a
        where a.row_id = 'outbox_topics' and a.table_name = 'system_settings' and a.at > p_at
        order by a.id limit 1
    ), devart_private.setting('outbox_topics'))
$$;

-- Returns the newest 50 RabbitMQ notifications for a task (rabbitmq/bridge_rabbitmq.sql). It scans
-- only the next 10000 waiting rows, because a million can pile up while the bridge is down. A
-- notification that is newer than all of those is assumed to be waiting behind them.
create or replace function devart_private.invitations_to_task(p_task_id uuid)
returns table (kind text, attempt int, at timestamptz, state text) language sql stable
set search_path = pg_catalog, pg_temp as $$
    with written as (
        select k.kind, e.attempt + (k.kind <> 'dead')::int as attempt, e.at
        from devart.task_events e
        cross join lateral (
            select case
                when e.to_status = 'TODO' then 'invite'
                when e.to_status = 'FAILED' then 'dead'
                when e.from_status = 'IN_PROGRESS' and e.to_status = 'SCHEDULED' then 'delay'
            end) k (kind)
        where e.task_id = p_task_id and k.kind is not null
          and devart_private.topics_at(e.at) ? 'rabbitmq.task'
          -- A task with a concurrency key is announced only when the key has a slot for it.
          and not exists (
              select from devart.tasks t
              where t.id = p_task_id and t.concurrency_key is not null and (
                  k.kind = 'delay'
                  or k.kind = 'invite' and t.lane_id < 0 and t.attempt = e.attempt))
        order by e.id desc limit 50
    ), next as materialized (
        select o.payload, o.created_at from devart_private.outbox o
        where o.topic = 'rabbitmq.task' and o.buried_at is null
        order by o.next_attempt_at limit 10000
    ), left_over as materialized (
        select n.payload, 'waiting' as state from next n
        where n.payload ->> 'task_id' = p_task_id::text
        union all
        select o.payload, 'given_up' from devart_private.outbox o
        where o.topic = 'rabbitmq.task' and o.buried_at is not null
          and o.payload ->> 'task_id' = p_task_id::text
    )
    select w.kind, w.attempt, w.at, coalesce(
        (select min(l.state) from left_over l
         where l.payload ->> 'kind' = w.kind and (l.payload ->> 'attempt')::int = w.attempt),
        (select 'waiting' from next n having count(*) = 10000 and max(n.created_at) < w.at),
        'sent')
    from written w
$$;

-- Returns the newest 100 messages about a task, newest first, if the caller can read the project.
-- bridge is null for an alert that only the console shows. payload is the alert's payload or, for
-- GitHub, the entry from task_pull_request. state is waiting, sent or given_up (dead-lettered).
-- Errors: P0002 no such task.
create or replace function devart.task_messages(task_id uuid)
returns table (bridge text, kind text, payload jsonb, at timestamptz, state text)
language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
begin
    if not devart_private.sees_project(devart.current_project()) then
        return;
    end if;
    perform devart_private.visible_task(task_messages.task_id);
    return query
    select m.* from (
        select split_part(s.topic, '.', 1), a.kind, devart.readable_json(a.payload), a.created_at,
               case when o.id is null then 'sent' when o.buried_at is null then 'waiting'
                    else 'given_up' end
        from devart.alerts a
        left join lateral jsonb_each_text(a.messages) s (topic, id) on true
        left join devart_private.outbox o on o.id = s.id::bigint
        where coalesce(
            a.payload ->> 'task_id', a.payload ->> 'subject_id', a.payload ->> 'scope_id'
        ) = task_messages.task_id::text and devart_private.in_project(a.project_id)
        union all
        select 'rabbitmq', i.kind, jsonb_build_object('attempt', i.attempt), i.at, i.state
        from devart_private.invitations_to_task(task_messages.task_id) i
        union all
        select 'github', s.said ->> 'what', s.said, (s.said ->> 'at')::timestamptz,
               s.said ->> 'state'
        from jsonb_array_elements(
            devart.task_pull_request(task_messages.task_id) -> 'said') s (said)
    ) m (bridge, kind, payload, at, state)
    order by m.at desc limit 100;
end
$$;
