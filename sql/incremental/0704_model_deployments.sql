-- Several deployments of a model, and the conversations that stay on one of them.

set local role devart_owner;

create table devart.model_deployments (
    id uuid primary key default devart.uuid_v7(),
    model_id uuid not null
        constraint model_deployments_model_id_fkey references devart.models (id) on delete cascade,
    provider text not null
        constraint model_deployments_provider_check check (provider ~ '^[a-z0-9][a-z0-9_]{0,63}$'),
    upstream text not null
        constraint model_deployments_upstream_check check (char_length(upstream) between 1 and 200),
    weight int not null default 1
        constraint model_deployments_weight_check check (weight between 1 and 1000000),
    -- Health is recorded only while the model has several deployments.
    failures bigint,
    cooling_until timestamptz,
    is_rate_limited boolean not null default false,
    last_error text,
    created_at timestamptz not null default clock_timestamp(),
    constraint model_deployments_key unique (model_id, provider, upstream)
);
comment on table devart.model_deployments is
    'The providers that serve each model, including the one that devart.models names.';
comment on column devart.model_deployments.failures is
    'Failures since the last success, apart from those during a cool-down. Null: not called yet.';
comment on column devart.model_deployments.is_rate_limited is
    'The cool-down follows a 429, so the deployment is not even called as a last resort.';

insert into devart.model_deployments (model_id, provider, upstream, created_at)
select m.id, m.provider, m.upstream, m.created_at from devart.models m;

-- Not foreign keys: each call would lock its deployment.
alter table devart.model_calls add column deployment_id uuid, add column provider text;

create table devart_private.deployment_pins (
    -- Of a task, a conversation or a response.
    digest uuid primary key,
    deployment_id uuid not null,
    expires_at timestamptz not null
);
create index deployment_pins_expiry_idx on devart_private.deployment_pins (expires_at);
