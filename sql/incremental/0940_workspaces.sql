-- Workspaces: folders whose changes are recorded with a task. A change is an archive in
-- devart_private.files, with the kind workspace and the workspace's name.

create table devart_private.workspaces (
    -- Not a foreign key. delete_task_content deletes the rows of a task.
    task_id uuid not null,
    name text not null,
    path text,
    -- The saved state: the ids of its changes, in order.
    changes uuid[] not null default '{}',
    saved_at timestamptz,
    -- The steps of attempts before this one have no stored changes.
    first_attempt int not null default 0
        constraint workspaces_first_attempt_check check (first_attempt between 0 and 1000000000),
    -- The attempt that opened it last, its agent, and the SHA-256 of its lease token.
    attempt int not null default 0
        constraint workspaces_attempt_check check (attempt between 0 and 1000000000),
    agent_id uuid,
    lease_digest bytea,
    -- Whether that attempt has made a save, and its last one.
    has_saved boolean not null default false,
    is_closed boolean not null default false,
    -- The `once` calls that were missing from a restored session.
    unsaved_calls uuid[] not null default '{}',
    primary key (task_id, name)
);

-- For a change, the path, status and size of its files.
alter table devart_private.files add column changed_files jsonb;

-- The steps and tool calls that a change belongs to.
create table devart_private.step_changes (
    task_id uuid not null,
    key text not null,
    upload_id uuid not null constraint step_changes_upload_id_fkey
        references devart_private.files (upload_id) on delete cascade,
    -- Identifies the run of the step. Null if that run's result is not the step's.
    step_started_at timestamptz,
    linked_at timestamptz not null default clock_timestamp(),
    primary key (task_id, key, upload_id)
);
create index step_changes_upload_idx on devart_private.step_changes (upload_id);

-- The files that a tool call found, as begin_tool_call received them.
create table devart_private.call_files (
    call_id uuid primary key
        constraint call_files_call_id_fkey references devart.tool_calls (id) on delete cascade,
    files jsonb not null,
    -- The recorded call that was not replayed, because it had found other files.
    instead_of uuid
);
