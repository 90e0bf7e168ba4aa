-- The bounded history that a turn gives its model.

set local role devart_owner;

-- The range of earlier turns that the task read, for each set of options.
alter table devart_private.conversation_turns add column history_windows jsonb;

-- The turn as later turns' models get it, and the attempt, status and size limit that it is for.
alter table devart_private.turn_transcripts
    add column short_form json, add column short_form_key text;

-- A window's notes on the effects of child tasks and dropped turns, as they were first read.
create table devart_private.history_notes (
    task_id uuid not null constraint history_notes_task_id_fkey
        references devart_private.conversation_turns (task_id) on delete cascade,
    -- The window's key in history_windows.
    options text not null,
    notes jsonb not null,
    -- The row is deleted with any of these tasks.
    quoted_ids uuid[] not null,
    primary key (task_id, options)
);
create index history_notes_quoted_idx on devart_private.history_notes using gin (quoted_ids)
    with (fastupdate = off);
