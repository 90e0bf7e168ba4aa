-- Transcripts of turns, replaced turns, short leases and long messages.

set local role devart_owner;

-- The stored values fit the narrower limit, so nothing needs to be scanned.
alter domain devart.task_description drop constraint tasks_description_check;
alter domain devart.task_description
    add constraint tasks_description_check check (octet_length(value) <= 1048576) not valid;

alter table devart_private.conversation_turns
    add column has_ended boolean not null default false,
    -- The number of the turn that replaced it.
    add column replaced_by bigint,
    add column has_read_transcripts boolean not null default false,
    add column lease_seconds int
        constraint conversation_turns_lease_seconds_check check (lease_seconds between 5 and 86400);
update devart_private.conversation_turns c set has_ended = true
where (select t.status from devart.tasks t where t.id = c.task_id)
    in ('DONE', 'SKIPPED', 'FAILED', 'CANCELLED');
create index conversation_turns_open_idx on devart_private.conversation_turns (key_id, turn)
    where not is_copy and not has_ended;
create index conversation_turns_replaced_idx on devart_private.conversation_turns (key_id, turn)
    where replaced_by is not null;

-- What a turn streamed. It outlasts the stream.
create table devart_private.turn_transcripts (
    task_id uuid primary key constraint turn_transcripts_task_id_fkey
        references devart_private.conversation_turns (task_id) on delete cascade,
    -- The task's attempt when it ended. A manual retry outdates the row.
    attempt bigint not null,
    -- JSON texts.
    chunks text[] not null
);
