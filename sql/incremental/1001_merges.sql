-- Turns that merge the base branch, and work rules whose pull requests are not drafts.

set local role devart_owner;

alter table devart.github_rules add column ready boolean not null default false;

-- The bridge sets these with commit_id.
alter table devart_private.issue_turns
    -- The commit of the base branch that the turn merges, because the pull request conflicts.
    add column merge_commit text,
    -- Why the turn does not merge, although the pull request conflicts.
    add column merge_problem text,
    add column pull_request_title text;

-- The files that the pull request changed before this proposal's merge, and no longer does.
alter table devart_private.proposals add column dropped_paths text[] not null default '{}'
    constraint proposals_dropped_paths_shape_check
        check (array_ndims(dropped_paths) = 1 and array_lower(dropped_paths, 1) = 1);
