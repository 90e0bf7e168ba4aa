-- The accounts with which the gateway calls tool servers that use OAuth.

set local role devart_owner;

alter table devart.tool_servers add column account text
    constraint tool_servers_account_check check (account in ('shared', 'user', 'customer'));

-- Not foreign keys: a call outlives its connection, and deleting a connection ends its waits.
alter table devart.tool_calls add column connection_id uuid;
alter table devart.task_waits add column connection_id uuid;
create index task_waits_connection_idx on devart.task_waits (connection_id)
    where connection_id is not null;

-- Without a user and a customer, the account is shared by the project.
create table devart_private.tool_connections (
    id uuid primary key default devart.uuid_v7(),
    project_id uuid not null,
    server_id uuid not null constraint tool_connections_server_id_fkey
        references devart.tool_servers (id) on delete cascade,
    user_id uuid constraint tool_connections_user_id_fkey
        references auth.users (id) on delete cascade,
    customer text,
    -- New with each consent, and null while the account is not connected.
    grant_id uuid constraint tool_connections_grant_id_key unique,
    -- The tokens, encrypted by the gateway.
    sealed bytea,
    -- Until then, one gateway may refresh the tokens.
    locked_until timestamptz,
    connected_at timestamptz,
    constraint tool_connections_owner_key
        unique nulls not distinct (server_id, project_id, customer, user_id),
    constraint tool_connections_owner_check check (user_id is null or customer is null),
    constraint tool_connections_sealed_check check ((grant_id is null) = (sealed is null))
);
create index tool_connections_project_idx on devart_private.tool_connections (project_id, id);
create index tool_connections_user_idx on devart_private.tool_connections (user_id)
    where user_id is not null;
create index tool_connections_customer_idx
    on devart_private.tool_connections (project_id, customer, id) where customer is not null;

-- The latest attempt to connect an account. Its id becomes that of the grant.
create table devart_private.tool_authorizations (
    id uuid primary key default gen_random_uuid(),
    connection_id uuid not null constraint tool_authorizations_connection_id_key unique
        constraint tool_authorizations_connection_id_fkey
        references devart_private.tool_connections (id) on delete cascade,
    user_id uuid,
    actor text not null,
    -- Null for the console.
    return_url text,
    stage text not null default 'requested' constraint tool_authorizations_stage_check check (
        stage in ('requested', 'preparing', 'open', 'confirmed', 'exchanging', 'ended')),
    url text,
    state text constraint tool_authorizations_state_key unique,
    -- The client and the PKCE verifier, encrypted by the gateway. The code is useless without them.
    sealed bytea,
    -- It stays after the exchange, to tell a repeated request from a second use of the link.
    code text,
    issuer text,
    error text,
    expires_at timestamptz not null default now() + interval '10 minutes'
);
create index tool_authorizations_due_idx on devart_private.tool_authorizations (expires_at)
    where stage in ('requested', 'confirmed');
