-- Tests of models, refused calls, calls whose client timed out, and streams as they were sent.

set local role devart_owner;

alter table devart.model_calls
    -- A test has no agent, and a call to an unknown model has no service.
    alter column agent_id drop not null,
    alter column service_id drop not null,
    add column client_left boolean not null default false;
comment on column devart.model_calls.client_left is
    'A task''s client disconnected before the response ended. Its repeated request is replayed.';
create index model_calls_client_left_idx on devart.model_calls (task_id) where client_left;

-- Each agent's latest refused calls. An index on model_calls.outcome would slow down every call.
create table devart_private.refused_calls (
    call_id uuid primary key
        constraint refused_calls_call_id_fkey references devart.model_calls (id) on delete cascade,
    agent_id uuid
);
create index refused_calls_agent_idx on devart_private.refused_calls (agent_id, call_id);

-- The provider's events, for a task's call.
alter table devart_private.model_bodies add column stream text;
