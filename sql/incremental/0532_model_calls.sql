-- The record of model calls, and their requests and responses.

set local role devart_owner;

create type devart.model_call_outcome as enum (
    'running', 'succeeded', 'provider_error', 'interrupted', 'disconnected', 'lost', 'refused');

create table devart.model_calls (
    -- The id of the hold, for a call that was sent.
    id uuid primary key default devart.uuid_v7(),
    -- Not foreign keys, as in the ledger.
    task_id uuid,
    attempt int,
    -- The task's retry_count: a response is not replayed after a reported failure.
    retry_count int,
    agent_id uuid not null,
    service_id uuid not null,
    model_asked text not null,
    model_used text not null,
    -- chat, responses, messages or embeddings.
    route text not null,
    streamed boolean not null,
    -- Equal for identical requests. Only calls of tasks have one.
    request_digest uuid,
    outcome devart.model_call_outcome not null default 'running',
    -- The call whose stored response was returned.
    replay_of uuid,
    replayed boolean not null default false,
    -- Disjoint units, as in the ledger.
    usage jsonb,
    -- Part of usage.output_token.
    reasoning_tokens bigint,
    cost_usd numeric(18, 6),
    -- The provider reported no usage.
    estimated boolean not null default false,
    -- Some usage has no price.
    partly_priced boolean not null default false,
    output_cap int,
    -- The reply ended at a cap that the gateway had set or lowered.
    cut_by_cap boolean not null default false,
    status_code int,
    error text,
    first_byte_ms int,
    duration_ms int,
    created_at timestamptz not null default clock_timestamp()
) with (fillfactor = 85);
comment on table devart.model_calls is 'One row for each call through the gateway.';
create index model_calls_task_idx on devart.model_calls (task_id, id) where task_id is not null;
create index model_calls_agent_idx on devart.model_calls (agent_id, id);
create index model_calls_service_idx on devart.model_calls (service_id, id);

-- Parts of requests, each stored once per day and owner. A part points to the one before it, so a
-- conversation is named by its last message and a longer one adds only what is new.
create table devart_private.model_messages (
    day date not null,
    -- The task, or the agent for calls without one.
    owner_id uuid not null,
    -- Of the content and all parts before it.
    digest uuid not null,
    previous uuid,
    -- JSON as the client wrote it.
    content text not null,
    primary key (day, owner_id, digest)
);

create table devart_private.model_bodies (
    call_id uuid primary key
        constraint model_bodies_call_id_fkey references devart.model_calls (id) on delete cascade,
    day date not null,
    -- The last part of two chains: the request's members other than its messages, and those.
    members uuid,
    messages uuid,
    -- How many of the messages were stored already.
    known_messages int not null,
    -- In the route's non-streamed format.
    response text
);
