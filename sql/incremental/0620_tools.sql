-- Tool servers, the rules for their tools, and the record of tool calls.

set local role devart_owner;

create table devart.tool_servers (
    id uuid primary key constraint tool_servers_id_fkey
        references devart.service_registry (id) on delete cascade,
    name text not null constraint tool_servers_name_key unique,
    untrusted boolean not null default false,
    replay boolean not null default true,
    last_error text,
    reported_at timestamptz not null default now()
);

create table devart.server_tools (
    server_id uuid not null constraint server_tools_server_id_fkey
        references devart.tool_servers (id) on delete cascade,
    name text not null,
    description text,
    effect devart.step_effect not null,
    primary key (server_id, name)
);

create table devart.tool_rules (
    id uuid primary key default devart.uuid_v7(),
    pattern text not null constraint tool_rules_pattern_key unique,
    action text not null
        constraint tool_rules_action_check check (action in ('allow', 'ask', 'deny')),
    created_at timestamptz not null default now()
);

create table devart.tool_calls (
    -- The id of the hold, for a call that was sent to a tool server.
    id uuid primary key default devart.uuid_v7(),
    -- Not foreign keys. tasks_after_delete_steps deletes the calls of a task.
    task_id uuid,
    attempt int constraint tool_calls_attempt_check check (attempt >= 0),
    retry_count int constraint tool_calls_retry_count_check check (retry_count >= 0),
    agent_id uuid,
    server text,
    tool text not null,
    -- JSON as text, since jsonb reorders keys and refuses the null character.
    arguments text,
    result text,
    error text,
    digest uuid,
    occurrence int constraint tool_calls_occurrence_check check (occurrence >= 1),
    effect devart.step_effect not null,
    outcome text not null constraint tool_calls_outcome_check check (outcome in (
        'running', 'succeeded', 'failed', 'unknown', 'waiting', 'rejected', 'refused')),
    replay_of uuid,
    untrusted boolean not null default false,
    abandoned boolean not null default false,
    approval_id uuid,
    cost_usd numeric(18, 6) constraint tool_calls_cost_usd_check check (cost_usd < 'Infinity'),
    created_at timestamptz not null default clock_timestamp(),
    finished_at timestamptz
) with (fillfactor = 85);
create index tool_calls_task_idx on devart.tool_calls (task_id, digest, occurrence)
    where task_id is not null;
create index tool_calls_without_task_idx on devart.tool_calls (id) where task_id is null;
