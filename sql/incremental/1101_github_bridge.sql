-- What the GitHub bridge has reported about itself. There is no row until it has run.

set local role devart_owner;

create table devart_private.github_bridge (
    is_only boolean primary key default true
        constraint github_bridge_is_only_check check (is_only),
    -- token is GITHUB_BRIDGE_TOKEN. app is GITHUB_APP_ID with GITHUB_APP_PRIVATE_KEY.
    credential text not null
        constraint github_bridge_credential_check check (credential in ('none', 'token', 'app')),
    -- Whether the local stack has connected it to the mock, because the user gave no credential.
    is_demo boolean not null default false,
    -- Whether it reads the App's delivery log, because the App's webhook has no public URL.
    is_polling boolean not null default false,
    -- When polling was first enabled. Earlier events are never read.
    polling_since timestamptz,
    -- GitHub's time up to which the delivery log has been processed.
    polled_until timestamptz,
    -- It reports at startup, and then every GITHUB_DELIVERIES_INTERVAL_MS.
    seen_at timestamptz not null default now()
);
