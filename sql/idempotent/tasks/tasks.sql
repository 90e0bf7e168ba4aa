-- Triggers on devart.tasks. They run for every insert and update, including direct writes.

-- The statuses of a task that has ended. The planner replaces the call with its value. A trigger's
-- condition lists them instead, because it runs with the caller's privileges.
create or replace function devart_private.finished_statuses()
returns devart.task_status[] language sql immutable parallel safe
set search_path = pg_catalog, pg_temp as $$
    select '{DONE,SKIPPED,FAILED,CANCELLED}'::devart.task_status[]
$$;

-- Sorts and deduplicates capabilities, so that each set maps to one lane.
create or replace function devart_private.canonical_capabilities(p_capabilities text[])
returns text[] language sql immutable parallel safe
set search_path = pg_catalog, pg_temp as $$
    select coalesce(array_agg(distinct c order by c), '{}') from unnest(p_capabilities) c
$$;

-- Native: pg_devart/src/tasks/arrival.rs and history.rs.
create or replace trigger tasks_before_insert before insert on devart.tasks
    for each row execute function devart_private.before_task_insert();

create or replace trigger tasks_after_insert after insert on devart.tasks
    referencing new table as new_tasks
    for each statement execute function devart_private.tasks_after_insert();

-- Native: pg_devart/src/tasks/update.rs, which calls every other function that follows an update.
create or replace trigger tasks_before_update before update on devart.tasks
    for each row execute function devart_private.before_task_update();

-- A constraint, because it refuses a task that could never make progress.
drop trigger if exists tasks_after_update on devart.tasks;
create constraint trigger tasks_after_update after update on devart.tasks
    for each row execute function devart_private.after_task_update();
