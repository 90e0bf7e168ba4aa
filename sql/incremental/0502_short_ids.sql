-- Finds a task by the last 8 characters of its id. The index is on the table of titles, which is
-- filled in batches, so that creating and claiming tasks costs no more.

create index task_titles_short_id_idx on devart_private.task_titles (right(task_id::text, 8));
