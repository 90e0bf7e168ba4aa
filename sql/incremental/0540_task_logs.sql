-- The log lines of tasks.

set local role devart_owner;

create table devart.task_logs (
    -- Not a foreign key, which would add a trigger to tasks. tasks_after_delete_steps deletes them.
    task_id uuid not null,
    seq int not null constraint task_logs_seq_check check (seq between 1 and 1000000000),
    attempt int not null
        constraint task_logs_attempt_check check (attempt between 0 and 1000000000),
    logged_at timestamptz not null default clock_timestamp(),
    level text not null
        constraint task_logs_level_check check (level in ('debug', 'info', 'warning', 'error')),
    message text not null,
    total_bytes bigint not null,
    truncated boolean not null default false,
    primary key (task_id, seq)
);
