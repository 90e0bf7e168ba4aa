-- Three indexes of tasks less. Every statement that writes a task opens each index and compiles its
-- condition, also where the task does not belong in it.

set local role devart_owner;

-- A task's trust is read from its row, and what an agent has from outside is found with the rest
-- that it has (pg_devart/src/tasks/in_hand.rs).
drop index devart.tasks_external_idx, devart.tasks_external_in_hand_idx;
drop index devart.tasks_in_progress_idx;
create index tasks_in_progress_idx on devart.tasks (agent_id, trust, lease_expires_at)
    where status = 'IN_PROGRESS';

-- With the key first, this also finds the child that another agent made under a key.
drop index devart.tasks_child_key_idx, devart.tasks_idempotency_key_key;
create unique index tasks_idempotency_key_key
    on devart.tasks (idempotency_key, coalesce(created_by, '00000000-0000-0000-0000-000000000000'))
    where idempotency_key is not null;
