-- Why agents decline a task, and the turns whose comment says that they wait for an agent.

set local role devart_owner;

-- The attempt that the agent last declined, and the first line of its reason.
alter table devart_private.declined_tasks
    add column attempt int
        constraint declined_tasks_attempt_check check (attempt between 0 and 1000000000),
    add column reason text;

alter table devart_private.issue_turns add column is_declined boolean;
create index issue_turns_declined_idx on devart_private.issue_turns (task_id) where is_declined;
