-- The slots of attempts that have been ended, and whose agents may still be working. Such a row of
-- key_queue has the attempt's sealed lease token as its task_id, so the task can queue behind it.

set local role devart_owner;

alter table devart_private.key_queue
    add column stopping_task_id uuid, add column kept_until timestamptz;
create index key_queue_kept_idx on devart_private.key_queue (kept_until)
    where kept_until is not null;
