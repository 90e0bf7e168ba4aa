-- A merge waits for its base and for a trial, and the database finishes the closing of a campaign.

set local role devart_owner;

alter table devart_private.coding_turns
    drop constraint issue_turns_kind_check,
    add constraint issue_turns_kind_check check (kind in (
        'label', 'comment', 'review', 'checks', 'revision', 'outdated', 'prompt', 'screening',
        'redo', 'update', 'trial'));

alter table devart_private.proposals
    drop constraint proposals_state_check,
    add constraint proposals_state_check check (state in (
        'inspecting', 'pending', 'publishing', 'published', 'returned', 'outdated', 'rejected',
        'refused', 'withdrawn', 'previewed', 'checked')),
    -- Whether its base takes only signed commits, and the bridge cannot sign.
    add column lacks_signature boolean not null default false;

alter table devart_private.pull_actions
    drop constraint pull_actions_state_check,
    -- A merge is waiting until it has its base and any trial. Only then does it get a message.
    add constraint pull_actions_state_check check (state in (
        'waiting', 'queued', 'sent', 'enqueued', 'done', 'refused', 'unknown')),
    -- The id of a merge's repository, and the name of its base.
    add column base_key text,
    -- When it last took that base, and its share of the standing order's merges.
    add column held_at timestamptz,
    add column trial_id uuid,
    -- The base's head when it was sent.
    add column base_commit text,
    -- Whether the base's checks have passed after it.
    add column is_confirmed boolean not null default false;
drop index devart_private.pull_actions_open_idx;
create unique index pull_actions_open_idx on devart_private.pull_actions (issue_id, action)
    where state in ('waiting', 'queued', 'sent');
create index pull_actions_base_idx on devart_private.pull_actions (base_key, held_at)
    where base_key is not null;
create index pull_actions_order_idx on devart_private.pull_actions (order_id)
    where order_id is not null;

update devart_private.pull_readings set state = 'in_review' where state = 'unread';

alter table devart_private.abandoned_issues
    -- Who has closed its campaign, until maintenance has closed the conversation itself.
    add column due_for text;

alter table devart_private.assignments
    -- Whether a user has retried it after it was skipped as already merged.
    add column is_forced boolean not null default false;
