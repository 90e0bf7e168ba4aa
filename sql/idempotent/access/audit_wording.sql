-- Audit log entries in words, for the console, the CLI and CSV.

-- The words before the resource's name, such as "Added member".
create or replace function devart_private.audit_action(p_table text, p_action text)
returns text language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select coalesce('{
        "acknowledged_failures insert": "Acknowledged failed task",
        "acknowledged_failures update": "Acknowledged failed task",
        "project_members delete": "Removed member", "user_roles delete": "Removed member",
        "suspended_users insert": "Suspended", "suspended_users delete": "Reinstated",
        "stops delete": "Ended stop or pause", "erasures insert": "Erased the data of",
        "recovery pause": "Paused restored work:", "recovery resume": "Resumed restored work:",
        "recovery release": "Released restored work:",
        "pull_requests request": "Requested an action on", "pull_requests merge": "Merged",
        "pull_requests ready": "Marked ready", "pull_requests close": "Closed",
        "pull_requests enqueue": "Enqueued", "pull_requests fail": "Could not act on",
        "campaigns close": "Closed campaign", "merge_orders update": "Ended merge order",
        "policy_counts reset": "Reset counts of policy",
        "tool_calls approve": "Approved a call of", "tool_calls reject": "Rejected a call of",
        "tool_calls revise": "Sent back a call of", "tool_calls confirm": "Confirmed a call of",
        "tool_calls stop": "Stopped the task at a call of",
        "project_retention update": "Changed the retention of project"
    }'::jsonb ->> (p_table || ' ' || p_action), coalesce('{
        "insert": "Added", "update": "Changed", "delete": "Deleted", "request": "Requested",
        "correct": "Corrected", "trust": "Trusted", "extend": "Extended", "terminate": "Stopped",
        "exec": "Ran a command in", "logs": "Read the logs of", "read": "Read a file in",
        "write": "Wrote a file in"
    }'::jsonb ->> p_action, initcap(p_action)) || ' ' || coalesce('{
        "agent_api_keys": "key", "agent_sandboxes": "sandbox", "github_rules": "GitHub rule",
        "group_roles": "group mapping", "knowledge_base": "document",
        "model_deployments": "deployment", "policies": "policy", "project_members": "member",
        "service_account_keys": "key", "service_prices": "price", "service_registry": "service",
        "slack_channels": "Slack channel", "slack_links": "Slack link of",
        "stops": "stop or pause", "system_settings": "setting",
        "telegram_links": "Telegram link of", "user_roles": "member"
    }'::jsonb ->> p_table, replace(regexp_replace(p_table, 's$', ''), '_', ' ')))
$$;

-- A field's value in one line, with names for ids. Null if it is too long.
create or replace function devart_private.audit_value(p_value jsonb, p_names jsonb)
returns text language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select v.words
    from (
        select coalesce(nullif(string_agg(case jsonb_typeof(e.item)
            when 'number' then trim_scale(e.item::numeric)::text
            else coalesce(p_names ->> (e.item #>> '{}'), e.item #>> '{}') end, ' '), ''), 'empty')
        from jsonb_path_query(p_value, '$[*]') e (item)
    ) v (words)
    where length(v.words) <= 60
$$;

-- The changed fields, such as "role viewer → admin", or the main ones of a new or deleted row.
create or replace function devart_private.audit_changes(p_entry devart.audit_log, p_names jsonb)
returns text language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select string_agg(concat_ws(' ', replace(f.key, '_', ' '), case
        when p_entry.before is null or p_entry.after is null
            then devart_private.audit_value(f.value, p_names)
        else devart_private.audit_value(p_entry.before -> f.key, p_names) || ' → '
            || devart_private.audit_value(p_entry.after -> f.key, p_names)
        end), ', ' order by f.key)
    from jsonb_each(coalesce(p_entry.before, '{}') || coalesce(p_entry.after, '{}')) f
    where case
        when p_entry.before is null or p_entry.after is null
            then f.value not in ('null', '[]', '"none"') and (f.key in (
                'role', 'scopes', 'budget_usd', 'period', 'action', 'reason', 'cron', 'events',
                'requests_per_minute', 'tokens_per_minute', 'calls_in_flight', 'version',
                'usd_per_unit', 'account', 'tools', 'else', 'policies', 'counts')
                or p_entry.table_name = 'tasks' and f.key in ('status', 'created_by'))
        else p_entry.before ->> f.key is distinct from p_entry.after ->> f.key and f.key not in (
            'created_at', 'updated_at', 'updated_by', 'alerted_percent', 'next_alert_usd',
            'window_id') end
$$;
