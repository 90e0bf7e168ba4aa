-- A task's descendants are cancelled with it.

set local role devart_owner;

-- Cancelled tasks with descendants that were locked at the time. maintain() cancels those.
create table devart_private.cancelled_ancestors (task_id uuid primary key);
