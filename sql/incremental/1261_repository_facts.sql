-- What patterns leave out, and whether the list of repositories is fresh and complete.

set local role devart_owner;

alter table devart_private.github_repositories
    add column is_fork boolean not null default false,
    -- The bridge cannot write to it, or its pull requests are turned off.
    add column is_read_only boolean not null default false;

alter table devart_private.github_bridge
    -- When the bridge began to read its last list. Null if it does not list on request.
    add column listing_began_at timestamptz,
    -- Whether GitHub left an organization out, because the token lacks its SSO authorization.
    add column needs_sso boolean not null default false;

-- The name as GitHub spelled it.
alter table devart_private.former_repository_names add column spelling text;
create index former_repository_names_id_idx
    on devart_private.former_repository_names (repository_id);
