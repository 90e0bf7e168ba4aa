-- From an issue to a pull request: conversations, their turns, and the changes that turns propose.

set local role devart_owner;

alter table devart.github_rules
    add column label text,
    add column budget_usd numeric
        constraint github_rules_budget_usd_check check (budget_usd >= 0 and budget_usd < 1e13),
    add column needs_approval boolean not null default true,
    add column checkout boolean not null default false;

alter table devart.task_waits add column proposal_id uuid;

-- An issue with its branch and pull request. After that pull request is closed, further work on the
-- issue gets a new row.
create table devart_private.issues (
    id uuid primary key default devart.uuid_v7(),
    project_id uuid not null,
    -- The repository's key, as in pull_requests, and its owner/name.
    repository text not null,
    name text not null,
    installation_id bigint,
    number int not null constraint issues_number_check check (number between 1 and 1000000000),
    title text not null,
    url text,
    conversation text not null,
    branch text not null,
    pull_number int
        constraint issues_pull_number_check check (pull_number between 1 and 1000000000),
    pull_url text,
    pull_state text
        constraint issues_pull_state_check check (pull_state in ('open', 'closed', 'merged')),
    -- GitHub's time of the event that set pull_state.
    pull_updated_at timestamptz,
    constraint issues_branch_key unique (repository, branch)
);
create index issues_number_idx on devart_private.issues (repository, number);
create index issues_pull_number_idx on devart_private.issues (repository, pull_number);

create table devart_private.issue_turns (
    -- Not a foreign key. forget_issue_turns deletes the rows of a task.
    task_id uuid primary key,
    issue_id uuid not null
        constraint issue_turns_issue_id_fkey references devart_private.issues (id),
    -- Orders the turns. A fork or a replay has the value of its original.
    created_at timestamptz not null default clock_timestamp(),
    kind text not null constraint issue_turns_kind_check
        check (kind in ('label', 'comment', 'review', 'checks', 'revision', 'outdated')),
    -- Identifies the event that started it. Null for a fork or a replay, which cannot propose.
    subject text constraint issue_turns_subject_key unique,
    sender text,
    event_at timestamptz not null,
    is_on_issue boolean not null,
    -- The commit whose checks failed.
    checked_commit text,
    -- The bridge sets these three at the first attempt.
    commit_id text,
    base_ref text,
    is_on_branch boolean,
    -- The task of the earlier turn whose unpublished change it continues.
    continues uuid,
    -- The last text that it gave the issue's comment.
    reported text
);
create index issue_turns_issue_idx on devart_private.issue_turns (issue_id, created_at);

create table devart_private.proposals (
    id uuid primary key default devart.uuid_v7(),
    task_id uuid not null constraint proposals_task_id_fkey
        references devart_private.issue_turns (task_id) on delete cascade,
    agent_id uuid,
    lease_digest bytea not null,
    state text not null default 'inspecting' constraint proposals_state_check check (state in (
        'inspecting', 'pending', 'publishing',
        'published', 'returned', 'outdated', 'rejected', 'refused', 'withdrawn')),
    error text,
    -- The change, which digest covers. blobs is cleared when the proposal ends.
    parent text not null,
    tree text not null,
    files jsonb not null,
    blobs bytea,
    title text not null,
    body text not null,
    digest text not null,
    opens_pull_request boolean not null,
    -- The task's output file with the agent's own patch.
    patch_file_id uuid,
    -- The diff that the bridge derived, and its summary as the arguments of publish_change.
    diff jsonb,
    arguments jsonb,
    approval_id uuid,
    call_id uuid,
    commit_id text,
    created_at timestamptz not null default clock_timestamp()
);
create index proposals_task_idx on devart_private.proposals (task_id, created_at);
