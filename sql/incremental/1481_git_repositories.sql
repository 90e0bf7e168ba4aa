-- Repositories on the host `git`, whose assignments end on a branch instead of a pull request.

set local role devart_owner;

create table devart_private.git_repositories (
    -- Negative, so that it is never one of GitHub's.
    id bigint primary key generated always as identity (start with -1 increment by -1),
    name text not null,
    -- A folder or a remote. Which ones the bridge may reach is in its own settings.
    location text not null,
    -- Equal for the ways to reach one repository.
    location_key text not null constraint git_repositories_location_key_key unique,
    -- Null until the bridge has found it, unless it was given.
    base text,
    push_options text[] not null,
    -- The check that the bridge has yet to answer.
    check_id uuid,
    -- What its last check has found.
    problem text,
    created_at timestamptz not null default now()
);
create unique index git_repositories_name_idx on devart_private.git_repositories (lower(name));

alter table devart_private.github_bridge
    -- The host of its repositories, such as github.com.
    add column host text;

alter table devart_private.coding_conversations
    add column host text not null default 'github'
        constraint coding_conversations_host_check check (host in ('github', 'git')),
    -- On the host `git`: the heads at the bridge's last look, and why it could not follow the branch.
    add column seen_heads jsonb,
    add column branch_problem text,
    add column is_branch_gone boolean not null default false;
alter table devart_private.coding_conversations
    -- Whether it has a pull request, or on the host `git` a branch that stands for one.
    add column is_published boolean not null generated always as (
        pull_number is not null or host = 'git' and pull_state is not null) stored;
create index coding_conversations_branches_idx
    on devart_private.coding_conversations (pull_checked_at nulls first)
    where host = 'git' and pull_state in ('open', 'closed');

alter table devart_private.proposals
    -- Why the bridge cannot publish it yet, if a user can change that.
    add column obstacle text;
