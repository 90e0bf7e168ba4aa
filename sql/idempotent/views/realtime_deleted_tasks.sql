-- The WAL has only the id of a deleted task. This adds its project, so that devart-realtime can
-- notify that project's members. A wider replica identity would slow every claim.

create or replace function devart_private.log_deleted_task()
returns trigger language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    perform pg_logical_emit_message(true, 'devart.deleted_task', old.project_id::text);
    return old;
end
$$;
-- Triggers fire in the order of their names, and this one must be the last before the deletion.
create or replace trigger tasks_write_project_to_wal before delete on devart.tasks
    for each row when (old.project_id <> devart.default_project())
    execute function devart_private.log_deleted_task();
