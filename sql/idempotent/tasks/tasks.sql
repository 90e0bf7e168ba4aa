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

-- Native: pg_devart/src/tasks/arrival.rs and history.rs. The argument says that this schema has
-- the functions that customers.rs calls.
create or replace trigger tasks_before_insert before insert on devart.tasks
    for each row execute function devart_private.tasks_before_insert('customers');

create or replace trigger tasks_after_insert after insert on devart.tasks
    referencing new table as new_tasks
    for each statement execute function devart_private.tasks_after_insert('customers');

-- Native: pg_devart/src/tasks/arrival.rs.
-- Errors: 22023 run_at is out of range, 55000 needs_approval is cleared.
create or replace trigger tasks_before_edit
    before update of title, description, priority, payload, service_id, required_capabilities,
        run_at, estimated_cost_usd, needs_approval
    on devart.tasks
    for each row execute function devart_private.tasks_before_edit();

-- No WHEN clause: Postgres parses it again for each statement, which costs more than the function's
-- own check.
create or replace trigger tasks_before_requeue before update of status on devart.tasks
    for each row execute function devart_private.tasks_before_requeue();

-- The constraint trigger tasks_after_status_change (sql/incremental/0421_next_mover.sql) runs the
-- effects of each status change (pg_devart/src/tasks/history.rs). It is created only once, because
-- recreating it would block readers of tasks.
