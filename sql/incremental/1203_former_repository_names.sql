-- The former names of repositories, so that a renamed one stays excepted from a campaign.

set local role devart_owner;

create table devart_private.former_repository_names (
    -- In lower case.
    name text not null,
    repository_id bigint not null,
    -- When the bridge last found that the repository was renamed, or no longer listed.
    ended_at timestamptz not null default now(),
    primary key (name, repository_id)
);
