-- Assignments: conversations with a coding agent that a prompt starts instead of an issue.

set local role devart_owner;

alter table devart.github_rules
    add column assignable boolean not null default false,
    add column base text,
    add column branch_prefix text;

-- The conversation of an assignment has no number. Its repository is a name in lowercase until the
-- bridge has reported the repository's id.
alter table devart_private.issues
    alter column number drop not null,
    -- The branch that takes the place of the default branch.
    add column base text,
    -- When the bridge last asked GitHub about the pull request, and the ETag of that response.
    add column pull_checked_at timestamptz,
    add column pull_etag text,
    add column is_pull_missing boolean not null default false;
create index issues_open_pulls_idx on devart_private.issues (pull_checked_at nulls first)
    where number is null and pull_state = 'open';

alter table devart_private.issue_turns
    drop constraint issue_turns_kind_check,
    add constraint issue_turns_kind_check check (
        kind in ('label', 'comment', 'review', 'checks', 'revision', 'outdated', 'prompt')),
    -- The user or service account that continued an assignment with this turn.
    add column author uuid,
    -- Whether environment comes from the assignment, because the repository has no file.
    add column has_given_environment boolean,
    -- The pull request's base and its head, if a maintainer has chosen another than base_ref.
    add column pull_base_ref text,
    add column pull_base_commit text;

create table devart_private.assignments (
    -- Not a foreign key. forget_issue_turns deletes the rows of a task.
    task_id uuid primary key,
    issue_id uuid not null
        constraint assignments_issue_id_fkey references devart_private.issues (id),
    -- Whether maintenance has started it since it was created or last retried.
    is_started boolean not null default false
);
create index assignments_issue_idx on devart_private.assignments (issue_id, task_id);

-- The assignments that maintenance must look at. A task can repeat, so an insert never waits.
create table devart_private.changed_assignments (
    task_id uuid not null,
    id uuid primary key default gen_random_uuid()
);
create index changed_assignments_task_idx on devart_private.changed_assignments (task_id);

alter table devart.task_waits add column is_assignment boolean not null default false;
