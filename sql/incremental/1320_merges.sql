-- The states of assignments' pull requests, and the requests and standing orders to merge them.

set local role devart_owner;

alter table devart.github_rules
    add column mergeable boolean not null default false,
    add column allows_workflows boolean not null default false;

alter table devart_private.coding_conversations
    drop column pull_etag,
    -- Reviews and checks from before this time start no turn by polling. Null for no limit.
    add column polled_since timestamptz default now();
alter table devart_private.coding_conversations alter column polled_since drop default;

-- What GitHub last said about an open pull request.
create table devart_private.pull_readings (
    issue_id uuid primary key constraint pull_readings_issue_id_fkey
        references devart_private.coding_conversations (id) on delete cascade,
    -- As the bridge reports them (services/github/src/pull_facts.rs and commit_checks.rs).
    pull jsonb not null,
    checks jsonb,
    checks_due_at timestamptz not null default now(),
    -- Whether devart published each commit of the pull request.
    is_own boolean not null,
    -- The last commit that devart had published.
    last_commit text,
    -- When devart first saw this head, or first saw that it was marked ready.
    quiet_since timestamptz not null default now(),
    was_ready boolean not null,
    -- The reviews and the failed checks of this head that have asked for a turn.
    announced jsonb not null default '[]',
    -- Why the standing order does not go on with it.
    order_problem text,
    state text,
    state_since timestamptz not null default now(),
    read_at timestamptz not null default now()
);

create table devart_private.merge_orders (
    id uuid primary key default devart.uuid_v7(),
    project_id uuid not null,
    -- The name of the campaign's workflow.
    name text not null,
    method text
        constraint merge_orders_method_check check (method in ('squash', 'merge', 'rebase')),
    -- As devart_private.actor() writes it, and the key of a service account.
    ordered_by text not null,
    service_key text,
    created_at timestamptz not null default now(),
    ended_at timestamptz,
    -- Why it has ended, unless a user ended it.
    reason text
);
create unique index merge_orders_standing_idx on devart_private.merge_orders (project_id, name)
    where ended_at is null;
create index merge_orders_name_idx on devart_private.merge_orders (project_id, name, id);

create table devart_private.pull_actions (
    id uuid primary key default devart.uuid_v7(),
    issue_id uuid not null constraint pull_actions_issue_id_fkey
        references devart_private.coding_conversations (id) on delete cascade,
    action text not null constraint pull_actions_action_check
        check (action in ('ready', 'update', 'merge', 'close')),
    -- A request that was sent has an unknown outcome if no response has told it.
    state text not null default 'queued' constraint pull_actions_state_check
        check (state in ('queued', 'sent', 'enqueued', 'done', 'refused', 'unknown')),
    error text,
    -- The head that it is for.
    head text,
    method text,
    -- As in merge_orders.
    requested_by text not null,
    service_key text,
    order_id uuid,
    -- Whether GitHub or a policy has had its say, so that an early repeat would end the same way.
    is_attempted boolean not null default false,
    -- A merge's call of merge_change.
    call_id uuid,
    -- Whether the bridge must go on reading the pull request after it is merged.
    is_watched boolean not null default false,
    merge_commit text,
    created_at timestamptz not null default clock_timestamp(),
    finished_at timestamptz
);
create index pull_actions_issue_idx on devart_private.pull_actions (issue_id, action, created_at);
create unique index pull_actions_open_idx on devart_private.pull_actions (issue_id, action)
    where state in ('queued', 'sent');
create index pull_actions_watched_idx on devart_private.pull_actions (issue_id) where is_watched;

-- The conversations that a user has closed through devart. Their work is not declined.
create table devart_private.abandoned_issues (
    issue_id uuid primary key constraint abandoned_issues_issue_id_fkey
        references devart_private.coding_conversations (id) on delete cascade
);
