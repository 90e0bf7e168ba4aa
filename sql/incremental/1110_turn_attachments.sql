-- The attachments of a turn's message.

set local role devart_owner;

alter table devart_private.issue_turns
    -- How many of them the agent does not get.
    add column unfetched_attachments int check (unfetched_attachments >= 0);
