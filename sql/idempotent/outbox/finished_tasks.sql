-- Queues webhooks and traces for tasks that have just reached a final status. The extension calls
-- this (pg_devart/src/tasks/finished.rs) once per batch, and only while one of these topics is
-- enabled.
create or replace function devart_private.tasks_finished(p_ids uuid[])
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_topics jsonb := devart_private.setting('outbox_topics');
begin
    if v_topics ? 'notify.webhook' then
        perform devart_private.emit_task_events(p_ids);
    end if;
    if v_topics ? 'notify.trace' then
        perform devart_private.trace_tasks(p_ids);
    end if;
end
$$;
