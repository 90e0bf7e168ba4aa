-- Sign-in with OpenID Connect, group mappings, admin recovery and logins from a terminal.

set local role devart_owner;

-- For OpenID Connect, provider_id is the issuer, a space, and the subject.
alter table devart_private.identities
    drop constraint identities_provider_check,
    add constraint identities_provider_check check (provider in ('github', 'oidc'));

-- Null: no role in the project "default".
alter table devart_private.invitations alter column role drop not null;

create index sessions_open_idx on devart_private.sessions (created_at) where ended_at is null;

create table devart_private.group_roles (
    id uuid primary key default gen_random_uuid(),
    project_id uuid not null constraint group_roles_project_id_fkey references devart.projects,
    group_name text not null,
    role devart.app_role not null,
    constraint group_roles_group_key unique (project_id, group_name)
);

-- Accounts whose password an operator set while passwords were turned off.
create table devart_private.password_recoveries (
    user_id uuid primary key constraint password_recoveries_user_id_fkey
        references auth.users (id) on delete cascade,
    expires_at timestamptz not null
);

create table devart_private.device_logins (
    device_sha256 bytea primary key,
    user_code text not null constraint device_logins_user_code_key unique,
    -- The terminal's IP address.
    address text not null,
    -- The session that confirmed the code.
    session_id uuid constraint device_logins_session_id_fkey
        references devart_private.sessions (id) on delete cascade,
    expires_at timestamptz not null
);
create index device_logins_session_idx on devart_private.device_logins (session_id);
create index device_logins_expires_idx on devart_private.device_logins (expires_at);
