-- What a turn takes from its repository's default branch, and the private submodules of a work rule.

set local role devart_owner;

alter table devart.github_rules add column submodules text[] not null default '{}'
    constraint github_rules_submodules_shape_check
        check (array_ndims(submodules) = 1 and array_lower(submodules, 1) = 1);

-- The bridge sets these with commit_id. A bridge of 0.9.0 leaves them null.
alter table devart_private.issue_turns
    -- The head of the default branch, from which the other two are read.
    add column base_commit text,
    -- The parsed .github/devart.yml, if there is one.
    add column environment jsonb,
    -- The entries of .gitmodules: path, url, and either repository and is_public, or problem.
    add column submodules jsonb;
