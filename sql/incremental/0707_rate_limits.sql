-- Rate limits of the gateway, and the calls that count against them.

set local role devart_owner;

create table devart_private.rate_limits (
    -- The id of the key, agent, project, deployment or tool server.
    id uuid primary key,
    scope text not null,
    -- Null for a deployment or a tool server, which projects share.
    project_id uuid,
    requests_per_minute bigint,
    tokens_per_minute bigint,
    calls_in_flight bigint
);

-- A sliding window, with one row for each second that had calls.
create table devart_private.rate_limit_usage (
    limit_id uuid not null constraint rate_limit_usage_limit_id_fkey
        references devart_private.rate_limits (id) on delete cascade,
    counted_until timestamptz not null,
    requests bigint not null,
    tokens bigint not null,
    primary key (limit_id, counted_until)
) with (fillfactor = 50);

-- Unfinished calls. A call is in flight only while its hold is open.
create table devart_private.rate_limit_calls (
    limit_id uuid not null constraint rate_limit_calls_limit_id_fkey
        references devart_private.rate_limits (id) on delete cascade,
    call_id uuid not null,
    counted_until timestamptz not null,
    tokens bigint not null,
    -- Output tokens that count even if the reply is shorter.
    least_output bigint not null,
    primary key (limit_id, call_id)
);
create index rate_limit_calls_call_idx on devart_private.rate_limit_calls (call_id);

-- Requests of tasks that a limit refused, until the same attempt repeats them with success.
create table devart_private.rate_limited_requests (
    task_id uuid not null,
    attempt bigint not null,
    digest uuid not null,
    reason text not null,
    refused_at timestamptz not null default clock_timestamp(),
    retry_at timestamptz not null,
    primary key (task_id, attempt, digest)
);
create index rate_limited_requests_age_idx on devart_private.rate_limited_requests (refused_at);
