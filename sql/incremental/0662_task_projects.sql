-- Projects in the indexes of tasks, and in their history and waits.

set local role devart_owner;

-- Replaced rather than joined by a second one, because every index costs each claim and completion.
drop index devart.tasks_list_idx;
create index tasks_list_idx on devart.tasks (status, project_id, priority, trust, uuid_send(id))
    where status <> 'IN_PROGRESS';

-- The previous create_task needs the previous index. 230_task_functions.sql drops it.
alter index devart.tasks_idempotency_key_key rename to tasks_previous_key_idx;
create unique index tasks_idempotency_key_key
    on devart.tasks (
        idempotency_key, coalesce(created_by, '00000000-0000-0000-0000-000000000000'), project_id)
    where idempotency_key is not null;

-- The history outlives its task. task_events_kept exists while a month is being thinned.
alter table devart.task_events
    add column project_id uuid not null default '00000000-0000-0000-0000-000000000001';
alter table if exists devart_private.task_events_kept
    add column project_id uuid not null default '00000000-0000-0000-0000-000000000001';

alter table devart.task_waits
    add column project_id uuid not null default '00000000-0000-0000-0000-000000000001';
drop index devart.task_waits_event_idx;
create index task_waits_event_idx on devart.task_waits (event_name, event_key, project_id)
    where kind = 'event';
