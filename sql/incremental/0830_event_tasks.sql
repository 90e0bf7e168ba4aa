-- The task that emitted an event, so that an erasure of the task finds the event.

alter table devart.events add column task_id uuid;
