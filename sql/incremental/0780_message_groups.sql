-- Messages that are named by their content alone, and compressed streams
-- (docs/design/stored-messages.md). Existing rows keep their format.

set local role devart_owner;

-- A row with parts is a group of other rows, and its content is empty.
alter table devart_private.model_messages add column parts uuid[];

alter table devart_private.model_bodies
    -- These two replace the chains in members and messages.
    add column member_parts uuid[],
    add column message_parts uuid[],
    -- The owner of the parts, if the call's task belongs to a conversation.
    add column conversation_id uuid,
    -- These two replace response and stream for a task's streamed call. The format is raw DEFLATE.
    add column deflated_response bytea,
    add column deflated_stream bytea;
alter table devart_private.model_bodies
    alter column deflated_response set storage external,
    alter column deflated_stream set storage external;
create index model_bodies_conversation_idx on devart_private.model_bodies (conversation_id, day)
    where conversation_id is not null;

-- Conversations that have lost a task, until maintenance has deleted their unused messages.
create table devart_private.message_sweeps (
    conversation_id uuid not null,
    day date not null,
    task_id uuid not null,
    primary key (conversation_id, day, task_id)
);

-- Writers look for their owner first.
alter table devart_private.erased_messages
    drop constraint erased_messages_pkey,
    add primary key (day, owner_id, digest, erasure_id);
