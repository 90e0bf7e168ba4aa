-- Inferred commands, scripts, conditions, and the revisions of campaigns.

set local role devart_owner;

alter table devart_private.coding_turns
    drop constraint issue_turns_kind_check,
    add constraint issue_turns_kind_check check (kind in (
        'label', 'comment', 'review', 'checks', 'revision', 'outdated', 'prompt', 'screening',
        'redo', 'update')),
    -- Not null once a runner has inferred the turn's commands: what they do not cover.
    add column not_covered text[],
    -- Whether it takes the assignment's newest instructions, instead of those of the earlier work.
    add column is_afresh boolean,
    -- The workflow version of the last revision that applies to it, or 0.
    add column revision int,
    add column runs_script boolean,
    add column has_passed_condition boolean,
    -- What has shown that no change is needed.
    add column ruled_out_by text constraint issue_turns_ruled_out_by_check
        check (ruled_out_by in ('only_if', 'goal', 'script', 'base')),
    -- The runners that have claimed it, and cannot start a coding agent for it.
    add column agentless_runners uuid[];

alter table devart_private.assignments
    add column is_screened boolean not null default false,
    -- The turn of that screening, until its result is applied.
    add column screening_id uuid;

alter table devart_private.proposals
    drop constraint proposals_state_check,
    add constraint proposals_state_check check (state in (
        'inspecting', 'pending', 'publishing',
        'published', 'returned', 'outdated', 'rejected', 'refused', 'withdrawn', 'previewed')),
    add column made_by text not null default 'agent' constraint proposals_made_by_check
        check (made_by in ('script', 'agent', 'both')),
    -- Whether it only merges the base, and neither a script nor an agent has worked in its turn.
    add column is_plain_merge boolean not null default false,
    -- The labels and reviewers of its pull request.
    add column triage jsonb;

-- It applies to the runs of the workflow's earlier versions.
create table devart_private.campaign_revisions (
    workflow_id uuid primary key references devart.workflows (id) on delete cascade,
    -- Members of an assignment's payload, prompt, note and max_open. A null removes a member.
    changes jsonb not null
);

-- The paid assignments of a campaign that have ended badly in a row.
create table devart_private.campaign_failures (
    project_id uuid not null references devart.projects (id) on delete cascade,
    name text not null,
    failures int not null constraint campaign_failures_failures_check check (failures >= 0),
    rejected_at timestamptz,
    primary key (project_id, name)
);
