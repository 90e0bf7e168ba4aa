-- Replay that asks a user when an attempt may be doing other work.

set local role devart_owner;

alter table devart.tool_calls
    add column attempt_occurrence int
        constraint tool_calls_attempt_occurrence_check check (attempt_occurrence >= 1),
    add column had_no_effect boolean;

-- A context can hold secrets, so only digests are stored, by the name of their field.
create table devart_private.tool_contexts (
    call_id uuid primary key
        constraint tool_contexts_call_id_fkey references devart.tool_calls (id) on delete cascade,
    -- When the call began.
    fields jsonb not null,
    -- The fields that it changed, when it ended.
    changed_fields jsonb
);

-- For a replay of a changed request, the passages that were removed and added. Such a row has no
-- request or response of its own.
alter table devart_private.model_bodies add column difference jsonb;

-- What the attempt returned, while a user decides whether the task may end with it.
alter table devart_private.replay_attempts add column result jsonb;
