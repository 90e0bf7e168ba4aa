-- Replay that follows a conversation although its requests have changed.

set local role devart_owner;

alter table devart.model_calls add column turn jsonb, add column request_changes text;

alter table devart.tool_calls
    add column extra text,
    add column asked_by uuid,
    add column nested_in text[] constraint tool_calls_nested_in_check
        check (array_ndims(nested_in) = 1 and array_lower(nested_in, 1) = 1),
    add column yielded boolean;

-- Attempt 0 is the record that a fork inherits.
create table devart_private.replay_attempts (
    -- Not a foreign key. tasks_after_delete_steps deletes the rows of a task.
    task_id uuid not null,
    attempt int not null
        constraint replay_attempts_attempt_check check (attempt between 0 and 1000000000),
    -- When the attempt last started a `once` step or tool, or asked a user about an action.
    committed_at timestamptz,
    -- Only identical requests match, in this attempt and for its calls in later ones.
    is_exact boolean not null default false,
    -- For attempt 0, the first original in the chain of forks.
    root_task_id uuid,
    primary key (task_id, attempt)
);
create index replay_attempts_root_idx on devart_private.replay_attempts (root_task_id)
    where root_task_id is not null;

create index approvals_in_place_idx on devart.approvals (subject_id)
    where status = 'PENDING' and detail ? 'waits_until';
