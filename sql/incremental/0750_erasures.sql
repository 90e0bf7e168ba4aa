-- Erasures with their progress, and the retention of a project.

set local role devart_owner;

create table devart_private.erasures (
    id uuid primary key default devart.uuid_v7(),
    project_id uuid not null,
    -- customer, task, call, user, tag, or retention for a project's daily round.
    kind text not null,
    subject_id uuid,
    -- The subject's text, which is cleared at the end: a tag, or the strings of a call's message.
    tag jsonb,
    quotes text[],
    keep_tags boolean not null default false,
    requested_by text not null,
    created_at timestamptz not null default clock_timestamp(),
    finished_at timestamptz,
    -- The name of the current pass, and the last key that it has handled.
    pass text,
    place text,
    counts jsonb not null default '{}',
    waiting_for text,
    next_at timestamptz not null default now()
);
create index erasures_project_idx on devart_private.erasures (project_id, id);
create index erasures_due_idx on devart_private.erasures (next_at) where finished_at is null;

-- These three hold the work of unfinished erasures.
create table devart_private.erased_ids (
    erasure_id uuid not null,
    id uuid not null,
    kind text not null,
    -- found, followed, cancelled or erased.
    stage text not null default 'found',
    primary key (erasure_id, id)
);
create index erased_ids_stage_idx on devart_private.erased_ids (stage, kind, erasure_id, id)
    where stage <> 'erased';

create table devart_private.erased_tags (
    erasure_id uuid not null,
    key text not null,
    value text not null,
    alias text not null default 'erased-' || left(gen_random_uuid()::text, 8),
    primary key (erasure_id, key, value)
);

create table devart_private.erased_messages (
    digest uuid not null,
    day date not null,
    owner_id uuid not null,
    erasure_id uuid not null,
    primary key (digest, day, owner_id, erasure_id)
);
create index erased_messages_erasure_idx
    on devart_private.erased_messages (erasure_id, day, owner_id);

-- The forks and repetitions of a task, instead of an index that every claim would pay for. For a
-- deleted task, also its children and the events that it waited for.
create table devart_private.task_copies (
    original_id uuid not null,
    id uuid not null,
    kind text not null default 'tasks',
    primary key (original_id, id)
);
insert into devart_private.task_copies
select t.replay_of, t.id from devart.tasks t where t.replay_of is not null;

create table devart_private.project_retention (
    project_id uuid primary key constraint project_retention_project_id_fkey
        references devart.projects (id) on delete cascade,
    periods jsonb not null,
    -- Tasks that ended before these times may be gone, even if the periods are longer now.
    expired_before timestamptz,
    failed_expired_before timestamptz,
    next_at timestamptz not null default now()
);

alter table devart.model_calls add column erased_at timestamptz;
