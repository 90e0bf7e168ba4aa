-- Running gateways, and the health of models and providers.

set local role devart_owner;

create table devart.gateways (
    id uuid primary key,
    -- For each provider's name, its kind and has_key.
    providers jsonb not null,
    online_until timestamptz not null
);
comment on table devart.gateways is
    'Gateway processes and the names of their providers. URLs and keys are never stored.';

create table devart.model_health (
    id uuid primary key
        constraint model_health_id_fkey references devart.models (id) on delete cascade,
    -- Null: no call has shown it yet.
    is_working boolean,
    last_error text,
    last_error_at timestamptz,
    test_requested_at timestamptz,
    test_started_at timestamptz,
    -- ok, error, call_id, cost_usd and duration_ms. Null until the test ends.
    test_result jsonb
);
comment on table devart.model_health is
    'Whether each model''s latest call worked, its last error, and its latest test.';

create table devart_private.provider_failures (
    provider text primary key,
    -- Since the last success.
    failures bigint not null default 1,
    is_alerted boolean not null default false,
    alerted_at timestamptz
);
