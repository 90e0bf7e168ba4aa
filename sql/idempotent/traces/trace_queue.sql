-- Queues finished tasks and calls for export as traces. A message only names a record. Its spans
-- are built when it is sent (trace_spans.sql).

-- A manually retried task finishes again, so the message also names its latest event.
create or replace function devart_private.trace_tasks(p_ids uuid[])
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    insert into devart_private.outbox (topic, payload)
    select 'notify.trace', jsonb_build_object('kind', 'task', 'id', t.id, 'event', (
        select max(e.id) from devart.task_events e where e.task_id = t.id))
    from unnest(p_ids) as t (id);
    perform devart_private.wake('notify.trace');
end
$$;

create or replace function devart_private.trace_call()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    if new.outcome <> 'running' and (tg_op = 'INSERT' or old.outcome = 'running')
       and new.attempt is distinct from 0
       and devart_private.setting('outbox_topics') ? 'notify.trace' then
        perform devart_private.enqueue(
            'notify.trace', null, jsonb_build_object('kind', tg_argv[0], 'id', new.id));
    end if;
    return null;
end
$$;

create or replace trigger model_calls_trace after insert or update of outcome on devart.model_calls
    for each row when (new.outcome <> 'running')
    execute function devart_private.trace_call('model_call');

create or replace trigger tool_calls_trace after insert or update of outcome on devart.tool_calls
    for each row execute function devart_private.trace_call('tool_call');

-- Bounds the backlog to the newest 50,000 messages, those in flight, and 100 dead letters. It runs
-- in maintenance, so it also works while the exporter is down. Returns the number deleted.
create or replace function devart_private.trim_trace_backlog()
returns int language plpgsql
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_ids bigint[];
    v_count int;
begin
    v_ids := array(
        select o.id from devart_private.outbox o
        where o.topic = 'notify.trace' and o.buried_at is null
        order by o.next_attempt_at desc, o.id desc offset 50000 limit 50000
    ) || array(
        select o.id from devart_private.outbox o
        where o.topic = 'notify.trace' and o.buried_at is not null
        order by o.id desc offset 100 limit 50000);
    delete from devart_private.outbox d where d.id = any (array(
        select o.id from devart_private.outbox o
        where o.id = any (v_ids) and coalesce(o.lease_expires_at <= now(), true)
        for update skip locked));
    get diagnostics v_count = row_count;
    return v_count;
end
$$;
