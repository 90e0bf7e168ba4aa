-- The repositories that the GitHub bridge can reach, over which campaigns fan out.

set local role devart_owner;

create table devart_private.github_repositories (
    -- GitHub's id, which a new name does not change.
    id bigint primary key,
    name text not null,
    default_branch text,
    topics text[] not null default '{}',
    -- Archived or disabled.
    is_archived boolean not null default false,
    installation_id bigint
);
create index github_repositories_name_idx on devart_private.github_repositories (lower(name));

alter table devart_private.github_bridge add column repositories_listed_at timestamptz;
