-- Concurrency keys (docs/design/concurrency-keys.md).

set local role devart_owner;

-- The extension checks both columns, so that tasks without a key pay for no constraint.
alter table devart.tasks add column concurrency_key text, add column concurrency_limit int;

alter table devart.task_templates
    add column concurrency_key text,
    add column concurrency_limit int constraint task_templates_concurrency_limit_check
        check (concurrency_limit between 1 and 10000);

-- One row for each TODO or IN_PROGRESS task with a key. Only a transaction that has locked the task
-- writes its row, so nobody waits for a lock on this table.
create table devart_private.key_queue (
    task_id uuid primary key,
    -- A hash of the project and the key.
    key_id uuid not null,
    ready_at timestamptz not null,
    priority devart.task_priority not null,
    concurrency_limit int not null,
    -- 0 while the task holds a slot.
    lane_id int not null,
    -- Whether the task is hidden from claims.
    is_parked boolean not null,
    -- Whether later tasks may pass it, because it cannot start.
    is_passed boolean not null default false,
    -- The pause for which it is passed, if any.
    stop_id uuid
) with (autovacuum_vacuum_scale_factor = 0.02);
create index key_queue_stop_idx on devart_private.key_queue (stop_id, priority, ready_at)
    where stop_id is not null;

-- The key after which maintain() continues its check of keys.
alter table devart_private.maintenance add column keys_checked_to uuid;
