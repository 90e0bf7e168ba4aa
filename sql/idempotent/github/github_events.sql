-- What the handlers of GitHub's events share. ../deliveries dispatches the events to them.

-- Builds the outcome of a delivery. p_status is accepted (with the created task, if any), ignored,
-- duplicate, or unread. An unread delivery is unsupported or invalid, and is shown to users as
-- ignored.
create or replace function devart_private.github_answer(
    p_status text, p_reason text, p_task_id uuid default null
)
returns jsonb language sql immutable parallel safe
set search_path = pg_catalog, pg_temp as $$
    select jsonb_build_object('status', p_status, 'task_id', p_task_id, 'reason', p_reason)
$$;

-- Whether an event has only built-in handling. Rules handle the others (github_rules.sql).
create or replace function devart_private.reads_github_event(p_event text)
returns boolean language sql immutable parallel safe
set search_path = pg_catalog, pg_temp as $$
    select p_event in (
        'ping', 'pull_request', 'issue_comment', 'check_run', 'check_suite', 'installation',
        'installation_repositories', 'installation_target', 'repository')
$$;
