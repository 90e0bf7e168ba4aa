-- The bounded history that a turn gives its model.

set local role devart_owner;

-- The range of earlier turns that the task read, for each set of options.
alter table devart_private.conversation_turns add column history_windows jsonb;

-- The turn as later turns' models get it, and the attempt, status and size limit that it is for.
alter table devart_private.turn_transcripts
    add column short_form json, add column short_form_key text;
