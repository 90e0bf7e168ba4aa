-- Who owns the objects that providers store, and what the gateway needs to settle unfinished calls.

set local role devart_owner;

create table devart_private.provider_objects (
    -- Of the provider's id.
    digest uuid not null,
    -- The project, or for a personal key its owner's member_scope_id.
    owner_id uuid not null,
    -- The call that first returned it.
    call_id uuid not null,
    created_at timestamptz not null default now(),
    primary key (digest, owner_id)
);
create index provider_objects_age_idx on devart_private.provider_objects (created_at);

alter table devart.model_calls
    add column ticket uuid, add column prompt_prefix uuid, add column input_estimate bigint;

-- The part of tokens that is a guess at the output of a call without a cap.
alter table devart_private.rate_limit_calls add column likely_output bigint not null default 0;
alter type devart_private.planned_call add attribute likely_output bigint;

create index tool_calls_refused_idx on devart.tool_calls (coalesce(task_id, agent_id, key_id), id)
    where outcome = 'refused';
