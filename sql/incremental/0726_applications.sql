-- Conversations, streams, questions and files (docs/design/applications.md). A foreign key to tasks
-- would slow every claim, so delete_task_content deletes the rows of a task.

set local role devart_owner;

alter table devart.tasks add column conversation text;
alter table devart.workflow_runs add column customer text;

-- Instead of an index on tasks, which all tasks would pay for.
create table devart_private.customer_tasks (
    task_id uuid primary key,
    project_id uuid not null,
    customer text not null
);
create index customer_tasks_customer_idx
    on devart_private.customer_tasks (project_id, customer, task_id);

create table devart_private.conversation_turns (
    task_id uuid primary key,
    -- The id of the conversation's concurrency key.
    key_id uuid not null,
    turn bigint not null,
    -- A fork or a repetition reads its original's history, but is not a turn.
    is_copy boolean not null default false,
    -- When the task first read its history.
    history_at timestamptz
);
create unique index conversation_turns_turn_key
    on devart_private.conversation_turns (key_id, turn) where not is_copy;

-- A question is a wait of the kind time that an answer ends early.
alter table devart.task_waits
    add column question_id uuid, add column question text, add column answer_schema jsonb;
create index task_waits_question_idx on devart.task_waits (project_id, question_id)
    where question_id is not null;

create table devart_private.streams (
    task_id uuid primary key,
    -- The last attempt that wrote, and how much. An item that replays a step is many chunks.
    attempt bigint not null,
    items bigint not null default 0,
    chunks bigint not null default 0,
    bytes bigint not null default 0,
    -- The attempt whose chunks readers get, and their number.
    shown_attempt bigint not null,
    shown_chunks bigint not null default 0,
    -- The last attempt that differed from those before it.
    version bigint not null,
    -- When maintenance next checks whether the stream can be deleted.
    check_at timestamptz not null default now() + interval '1 day'
) with (fillfactor = 50);
create index streams_check_at_idx on devart_private.streams (check_at);

create table devart_private.stream_chunks (
    task_id uuid not null,
    attempt bigint not null,
    seq bigint not null,
    -- JSON text.
    chunk text not null,
    -- The keys of the enclosing steps and the ids of the enclosing tool calls.
    scopes jsonb,
    primary key (task_id, attempt, seq)
);

create table devart_private.files (
    upload_id uuid primary key default devart.uuid_v7(),
    -- The public id: a hash of the kind, name, type and content so far.
    id uuid not null,
    -- Null for an input file until its task is created.
    task_id uuid,
    project_id uuid not null,
    uploaded_by text not null,
    kind text not null,
    name text not null,
    content_type text not null,
    size bigint not null default 0,
    is_complete boolean not null default false,
    created_at timestamptz not null default clock_timestamp()
);
create index files_task_idx on devart_private.files (task_id, id);
create index files_pending_idx on devart_private.files (created_at)
    where task_id is null or not is_complete;

create table devart_private.file_parts (
    upload_id uuid not null constraint file_parts_upload_id_fkey
        references devart_private.files (upload_id) on delete cascade,
    start bigint not null,
    content bytea not null,
    primary key (upload_id, start)
);
-- Most files are compressed already.
alter table devart_private.file_parts alter column content set storage external;
