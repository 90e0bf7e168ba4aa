-- Outgoing webhooks. The tables are private because they hold signing secrets.

set local role devart_owner;

create table devart_private.webhook_endpoints (
    id uuid primary key default devart.uuid_v7(),
    project_id uuid not null constraint webhook_endpoints_project_id_fkey
        references devart.projects,
    url text not null,
    events text[] not null,
    format text not null,
    secret bytea not null,
    previous_secret bytea,
    rotated_at timestamptz,
    created_at timestamptz not null default now(),
    failing_since timestamptz,
    -- Null while the endpoint is enabled.
    disabled_reason text,
    lease_token uuid,
    lease_expires_at timestamptz
);
create index webhook_endpoints_project_idx on devart_private.webhook_endpoints (project_id);

-- One event for one endpoint: its outbox while pending, and its log afterwards. There is no foreign
-- key, which would make every finishing task lock the endpoint's row.
create table devart_private.webhook_messages (
    id uuid primary key default devart.uuid_v7(),
    endpoint_id uuid not null,
    type text not null,
    -- The path of the console page that the event links to.
    page text not null,
    data jsonb not null,
    created_at timestamptz not null default clock_timestamp(),
    -- Null once it is delivered or has failed permanently.
    next_attempt_at timestamptz default now(),
    -- Consecutive failed deliveries.
    failures int not null default 0
        constraint webhook_messages_failures_check check (failures between 0 and 100),
    -- The latest 20, newest first.
    deliveries jsonb not null default '[]'
);
create index webhook_messages_log_idx on devart_private.webhook_messages (endpoint_id, id);
create index webhook_messages_due_idx
    on devart_private.webhook_messages (endpoint_id, next_attempt_at)
    where next_attempt_at is not null;
