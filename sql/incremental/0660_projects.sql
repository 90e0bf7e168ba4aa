-- Projects and their members. Existing rows belong to the project "default".

set local role devart_owner;

create table devart.projects (
    id uuid primary key default devart.uuid_v7(),
    name text not null constraint projects_name_key unique
        constraint projects_name_check check (name ~ '^[a-z][a-z0-9_-]{0,39}$'),
    prompt_role devart.app_role not null default 'viewer',
    created_at timestamptz not null default now(),
    archived_at timestamptz
);
comment on table devart.projects is 'A team''s space in the installation.';
comment on column devart.projects.prompt_role is
    'The lowest role that may read prompts and tool results.';

insert into devart.projects (id, name) values ('00000000-0000-0000-0000-000000000001', 'default');

create table devart.project_members (
    project_id uuid not null constraint project_members_project_id_fkey references devart.projects
        constraint project_members_project_id_check
            check (project_id <> '00000000-0000-0000-0000-000000000001'),
    user_id uuid not null constraint project_members_user_id_fkey
        references auth.users (id) on delete cascade,
    role devart.app_role not null,
    from_group boolean not null default false,
    created_at timestamptz not null default now(),
    primary key (project_id, user_id)
);
create index project_members_user on devart.project_members (user_id);
comment on table devart.project_members is
    'The role of a user in a project. Roles in the project "default" are in user_roles.';
comment on column devart.project_members.from_group is
    'Whether a group of the identity provider granted the role, and can take it away.';

alter table devart.user_roles add column from_group boolean not null default false;

-- Memberships that begin when an account with the address is confirmed.
create table devart_private.pending_members (
    project_id uuid not null constraint pending_members_project_id_fkey references devart.projects,
    email text not null,
    role devart.app_role not null,
    added_by uuid,
    primary key (project_id, email)
);

create table devart_private.billing_users (
    user_id uuid primary key constraint billing_users_user_id_fkey
        references auth.users (id) on delete cascade
);

create table devart_private.suspended_users (
    user_id uuid primary key constraint suspended_users_user_id_fkey
        references auth.users (id) on delete cascade,
    suspended_at timestamptz not null default now()
);

-- A constant default rewrites no table. Projects are never deleted, so there is no foreign key,
-- which would make every insert lock the project's row.
do $$
declare
    v_table text;
begin
    foreach v_table in array array[
        'tasks', 'agents', 'events', 'approvals', 'approval_delegations', 'approval_grants',
        'workflows', 'workflow_runs', 'schedules', 'knowledge_base', 'agent_sandboxes',
        'github_rules', 'holds', 'charges', 'model_calls', 'tool_calls', 'tool_rules', 'alerts',
        'service_accounts', 'audit_log']
    loop
        execute format(
            'alter table devart.%I add column project_id uuid not null
                default ''00000000-0000-0000-0000-000000000001''',
            v_table);
    end loop;
end
$$;

alter table devart.service_accounts drop constraint service_accounts_name_key,
    add constraint service_accounts_name_key unique (project_id, name);
create index audit_log_project_idx on devart.audit_log (project_id, id);
