-- The customer of a task.

set local role devart_owner;

-- A trigger checks it, so that claims and completions pay for no constraint.
alter table devart.tasks add column customer text;
