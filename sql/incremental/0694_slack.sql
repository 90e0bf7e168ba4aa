-- Slack: linked users, each project's channel, and the messages of open approval requests.

set local role devart_owner;

create table devart_private.slack_links (
    -- TEAM_ID/USER_ID.
    slack_user text primary key,
    user_id uuid not null constraint slack_links_user_id_key unique
        constraint slack_links_user_id_fkey references auth.users (id) on delete cascade,
    linked_at timestamptz not null default now()
);
comment on table devart_private.slack_links is 'The account that each Slack user acts for.';

create table devart_private.slack_link_codes (
    user_id uuid primary key
        constraint slack_link_codes_user_id_fkey references auth.users (id) on delete cascade,
    code_hash bytea not null constraint slack_link_codes_code_hash_key unique,
    expires_at timestamptz not null
);
comment on table devart_private.slack_link_codes is 'Single-use codes that link a Slack user.';

create table devart_private.slack_channels (
    -- For the audit log.
    id uuid not null default gen_random_uuid(),
    project_id uuid primary key constraint slack_channels_project_id_fkey
        references devart.projects (id) on delete cascade,
    channel text not null
);
comment on table devart_private.slack_channels is
    'The channel that gets the alerts and approval requests of a project.';

create table devart_private.slack_messages (
    approval_id uuid constraint slack_messages_approval_id_fkey
        references devart.approvals (id) on delete cascade,
    channel text,
    -- Slack's id of the message.
    ts text not null,
    -- The state of the request that it shows.
    shown text not null,
    primary key (approval_id, channel)
);
comment on table devart_private.slack_messages is
    'The message about an approval request, until it shows the decision.';
