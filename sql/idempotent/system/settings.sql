-- Settings: their defaults, their current values, and the functions that change them.
--
-- A setting's value is its row in devart.system_settings, or its default if that row was deleted.
-- SQL reads it with setting() and setting_number(), and native functions read the same two tables
-- in pg_devart/src/settings.rs. Each setting has a JSON Schema, in which "unit" gives a number's
-- unit.

-- When a new version changes a default, settings that were never set follow it.
create or replace function devart_private.settings_follow_default()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    update devart.system_settings s set value = new.value
    where s.key = new.key and s.value = old.value and s.updated_by is null;
    return null;
end
$$;
create or replace trigger settings_follow_default
    after update of value on devart_private.setting_defaults
    for each row when (old.value is distinct from new.value)
    execute function devart_private.settings_follow_default();

insert into devart_private.setting_defaults as d (key, value, description, schema) values
    ('lease_seconds', '60',
     'How long a lease lasts unless it is extended.',
     '{"type": "number", "unit": "seconds", "minimum": 5, "maximum": 86400}'),
    ('max_rescues', '10',
     'How many times a task''s lease may expire before the task fails.',
     '{"type": "integer", "unit": "times", "minimum": 1, "maximum": 1000}'),
    ('max_tasks_in_hand', '10000',
     'The most tasks that one agent may have in progress.',
     '{"type": "integer", "unit": "tasks", "minimum": 1, "maximum": 1000000}'),
    ('max_tasks_waiting_per_agent', '1000',
     'The most tasks that one agent may leave waiting for a time, an event, children, an approval '
     'or a late retry.',
     '{"type": "integer", "unit": "tasks", "minimum": 1, "maximum": 1000000}'),
    ('priority_aging_seconds', '3600',
     'A queued task gains one priority level each time it has waited this long.',
     '{"type": "number", "unit": "seconds", "minimum": 1, "maximum": 31536000}'),
    ('retry_base_seconds', '5',
     'The delay before the first retry of a failed task. It doubles with each retry.',
     '{"type": "number", "unit": "seconds", "minimum": 0, "maximum": 86400}'),
    ('retry_max_seconds', '3600',
     'The longest delay before a retry, excluding jitter.',
     '{"type": "number", "unit": "seconds", "minimum": 0, "maximum": 604800}'),
    ('max_defer_seconds', '86400',
     'The longest time for which a rate-limited service can be deferred.',
     '{"type": "number", "unit": "seconds", "minimum": 1, "maximum": 31536000}'),
    ('max_agent_defer_seconds', '900',
     'The longest time for which an agent can defer a service in one request.',
     '{"type": "number", "unit": "seconds", "minimum": 1, "maximum": 31536000}'),
    ('agent_offline_seconds', '90',
     'An agent is OFFLINE after this long without a heartbeat.',
     '{"type": "number", "unit": "seconds", "minimum": 5, "maximum": 86400}'),
    ('approval_quorum', '1',
     'The number of votes needed to approve a request.',
     '{"type": "integer", "unit": "votes", "minimum": 1, "maximum": 20}'),
    ('approval_expiry_seconds', '259200',
     'How long an approval request waits for votes.',
     '{"type": "number", "unit": "seconds", "minimum": 60, "maximum": 31536000}'),
    ('approval_reminder_seconds', '21600',
     'How often approvers are reminded of pending requests.',
     '{"type": "number", "unit": "seconds", "minimum": 60, "maximum": 31536000}'),
    ('self_approval', 'false',
     'Whether users may approve their own requests. Turn it on if you work alone.',
     '{"type": "boolean"}'),
    ('outlier_detection_stddev', '2.0',
     'A task is flagged if it costs this many standard deviations more than the mean of its kind.',
     '{"type": "number", "unit": "standard deviations", "minimum": 0.1, "maximum": 100}'),
    ('outlier_method', '"mean"',
     'How usual costs are computed: mean (and standard deviation) or mad (median and median '
     'absolute deviation).',
     '{"type": "string", "enum": ["mean", "mad"]}'),
    ('max_lanes', '1000',
     'The most distinct sets of required capabilities (lanes) in one project.',
     '{"type": "integer", "unit": "lanes", "minimum": 1, "maximum": 100000}'),
    ('max_lanes_per_caller', '250',
     'The most distinct sets of required capabilities (lanes) that one caller may create.',
     '{"type": "integer", "unit": "lanes", "minimum": 1, "maximum": 100000}'),
    ('max_hold_seconds', '86400',
     'The longest time that a hold may last, including extensions.',
     '{"type": "number", "unit": "seconds", "minimum": 1, "maximum": 2592000}'),
    ('max_held_usd_per_agent', '1000000000',
     'The most that one agent may hold at once over all services. 1000000000 turns the cap off; a '
     'lower value serializes each agent''s reservations.',
     '{"type": "number", "unit": "US dollars", "minimum": 0, "maximum": 1000000000}'),
    ('max_held_percent', '100',
     'The share of a service''s hard limit that one agent may hold at once while other agents are '
     'active. 100 turns the cap off.',
     '{"type": "number", "unit": "percent", "minimum": 1, "maximum": 100}'),
    ('retention_days_tasks', '90',
     'How long finished tasks and runs are kept, with their history. Failed ones are not deleted.',
     '{"type": "integer", "unit": "days", "minimum": 1, "maximum": 36500}'),
    ('retention_days_charges', '400',
     'How long single charges are kept before daily sums replace them. They last at least as long '
     'as their task.',
     '{"type": "integer", "unit": "days", "minimum": 62, "maximum": 36500}'),
    ('record_model_bodies', 'true',
     'Whether requests and responses of model calls are stored. Without them a task that is '
     'attempted again pays for its calls again.',
     '{"type": "boolean"}'),
    ('replay_matching', '"conversation"',
     'With conversation, a user can have the model calls that led to an effect replayed although '
     'their requests have changed. With exact, only identical requests are replayed.',
     '{"type": "string", "enum": ["conversation", "exact"]}'),
    ('retention_days_model_bodies', '30',
     'Requests and responses of model calls are deleted after this many days. The calls themselves '
     'are kept for retention_days_tasks.',
     '{"type": "integer", "unit": "days", "minimum": 1, "maximum": 36500}'),
    ('retention_days_vectors', '30',
     'How long the embeddings of replaced text are kept, so that restoring it costs nothing.',
     '{"type": "integer", "unit": "days", "minimum": 1, "maximum": 36500}'),
    ('sign_up_open', 'false',
     'Whether anyone may create an account without an invitation.',
     '{"type": "boolean"}'),
    ('new_user_domains', '[]',
     'New users with a confirmed email address in one of these domains get new_user_role.',
     '{"type": "array", "maxItems": 100, "items": {"type": "string",
       "pattern": "^[a-z0-9-]{1,63}([.][a-z0-9-]{1,63}){1,10}$"}}'),
    ('new_user_role', '"viewer"',
     'The role of new users from new_user_domains.',
     '{"type": "string", "enum": ["viewer", "supervisor"]}'),
    ('session_idle_seconds', '2592000',
     'A session ends after this long without use.',
     '{"type": "number", "unit": "seconds", "minimum": 3600, "maximum": 31536000}'),
    ('session_max_hours', '0',
     'A session ends this long after its sign-in, even if it is in use. 0 means no limit.',
     '{"type": "integer", "unit": "hours", "minimum": 0, "maximum": 8760}'),
    ('password_sign_in', 'true',
     'Whether users may sign in with passwords and email links. Test single sign-on before you '
     'turn this off.',
     '{"type": "boolean"}'),
    ('marketplace_approval', 'false',
     'Whether a new marketplace version needs approval before it can be installed.',
     '{"type": "boolean"}'),
    ('outside_without_approval', '[]',
     'Actions that tasks from a repository may take without approval, as in "owner/name:publish". '
     'The actions are once, publish and egress.',
     '{"type": "array", "maxItems": 1000, "items": {"type": "string",
       "pattern": "^[A-Za-z0-9._-]{1,100}/[A-Za-z0-9._-]{1,100}:(once|publish|egress)$"}}'),
    ('sandbox_service', '""',
     'The service that pays for sandboxes, by its prices for cpu_second and gib_second. If empty, '
     'they are free.',
     '{"type": "string", "maxLength": 200}'),
    ('sandbox_image', '""',
     'The default sandbox image. If empty, local sandboxes use this machine''s programs, and '
     'Kubernetes has no default.',
     '{"type": "string", "maxLength": 500}'),
    ('sandbox_images', '[]',
     'The allowed sandbox images, with * as a wildcard. If empty, all are allowed.',
     '{"type": "array", "maxItems": 1000, "items": {"type": "string",
       "pattern": "^[A-Za-z0-9._/:@+*-]{1,500}$"}}'),
    ('sandbox_digests', 'false',
     'Whether sandbox images must be named by digest.',
     '{"type": "boolean"}'),
    ('max_sandboxes', '200',
     'The most sandboxes at once.',
     '{"type": "integer", "unit": "sandboxes", "minimum": 0, "maximum": 100000}'),
    ('max_sandboxes_per_agent', '10',
     'The most sandboxes that one agent may have at once.',
     '{"type": "integer", "unit": "sandboxes", "minimum": 0, "maximum": 100000}'),
    ('sandbox_max_seconds', '86400',
     'How far in the future a sandbox''s end may be. It can be extended again later.',
     '{"type": "integer", "unit": "seconds", "minimum": 60, "maximum": 2592000}'),
    ('sandbox_idle_seconds', '900',
     'A sandbox without a task ends after this long without use or a heartbeat from its agent.',
     '{"type": "integer", "unit": "seconds", "minimum": 60, "maximum": 2592000}'),
    ('sandbox_max_cpu', '4',
     'The most CPU cores per sandbox.',
     '{"type": "number", "unit": "cores", "minimum": 0.01, "maximum": 1024}'),
    ('sandbox_max_memory_mib', '8192',
     'The most memory per sandbox.',
     '{"type": "integer", "unit": "MiB", "minimum": 16, "maximum": 16777216}'),
    ('sandbox_max_disk_mib', '20480',
     'The most storage per sandbox.',
     '{"type": "integer", "unit": "MiB", "minimum": 1, "maximum": 16777216}'),
    ('shared_provider_objects', '[]',
     'The ids of files, vector stores and other objects at a model provider that all projects may '
     'use. Any other belongs to the first project that uses it.',
     '{"type": "array", "maxItems": 200,
       "items": {"type": "string", "pattern": "^[!-~]{1,200}$"}}'),
    ('outbox_topics', '[]',
     'The outbox topics that a bridge delivers. Messages for other topics are not written.',
     '{"type": "array", "maxItems": 100, "items": {"type": "string",
       "pattern": "^[a-z][a-z0-9_]{0,30}[.][a-z][a-z0-9_.]{0,30}$"}}')
on conflict (key) do update
    set value = excluded.value, description = excluded.description, schema = excluded.schema
    where (d.value, d.description, d.schema)
        is distinct from (excluded.value, excluded.description, excluded.schema);

-- Recreates the missing row of a setting, or of all settings if p_key is null.
create or replace function devart_private.restore_settings(p_key text default null)
returns void language sql
set search_path = pg_catalog, pg_temp as $$
    insert into devart.system_settings (key, value, description, schema)
    select d.key, d.value, d.description, d.schema from devart_private.setting_defaults d
    where p_key is null or d.key = p_key
    on conflict (key) do nothing
$$;

select devart_private.restore_settings();

-- Descriptions and schemas always follow this version, even for settings that were changed.
update devart.system_settings s set description = d.description, schema = d.schema
from devart_private.setting_defaults d
where d.key = s.key and (s.description, s.schema) is distinct from (d.description, d.schema);

-- Invalidates the backends' cache of the settings that every claim reads
-- (pg_devart/src/pg/cached.rs). ENABLE ALWAYS makes the trigger fire for replicated changes too.
create or replace trigger system_settings_forget_cached after insert or update or delete
    on devart.system_settings
    for each statement execute function devart_private.forget_cached();
alter table devart.system_settings enable always trigger system_settings_forget_cached;

-- Backends cache defaults under devart.system_settings, so a no-op update of that table invalidates
-- them.
create or replace function devart_private.setting_defaults_after_change()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    update devart.system_settings s set value = s.value where false;
    return null;
end
$$;
create or replace trigger setting_defaults_forget_cached
    after insert or update or delete on devart_private.setting_defaults
    for each statement execute function devart_private.setting_defaults_after_change();
alter table devart_private.setting_defaults enable always trigger setting_defaults_forget_cached;

-- A setting's value, or its default; null when there is no such setting.
create or replace function devart_private.setting(p_key text)
returns jsonb language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
begin
    return coalesce(
        (select s.value from devart.system_settings s where s.key = p_key),
        (select d.value from devart_private.setting_defaults d where d.key = p_key));
end
$$;

-- Returns a numeric setting, or null if there is no such setting. A value that violates its schema,
-- which only a direct write can store, is replaced by the default, as in native functions.
create or replace function devart_private.setting_number(p_key text)
returns numeric language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
begin
    return (
        select (case
            when s.value is null
                 or s.value <> d.value and devart_private.misfit(d.schema, s.value) is not null
                then d.value
            else s.value
        end #>> '{}')::numeric
        from devart_private.setting_defaults d
        left join devart.system_settings s on s.key = d.key
        where d.key = p_key);
end
$$;

-- Returns all current settings, including those whose row was deleted, if the caller can read the
-- project. default_value is null for a setting that this version does not define.
create or replace function devart.settings()
returns table (
    key text, value jsonb, default_value jsonb, unit text, description text, schema jsonb,
    updated_by uuid, updated_at timestamptz
)
language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
begin
    if not devart_private.sees_project(devart.current_project()) then
        return;
    end if;
    return query
    select coalesce(d.key, s.key), coalesce(s.value::jsonb, d.value), d.value,
        coalesce(d.schema, s.schema) ->> 'unit', coalesce(d.description, s.description),
        coalesce(d.schema, s.schema), s.updated_by, s.updated_at
    from devart_private.setting_defaults d full join devart.system_settings s on s.key = d.key;
end
$$;

-- Returns the area that controls a setting. The settings listed here only tune how work runs, and
-- service accounts can change them. All others are for users only: a service account that
-- controlled sign-up, approvals, alerts or retention could extend its own privileges.
create or replace function devart_private.area_of_setting(p_key text)
returns devart.area language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select case when p_key in (
        'lease_seconds', 'max_rescues', 'max_tasks_in_hand', 'priority_aging_seconds',
        'retry_base_seconds', 'retry_max_seconds', 'max_defer_seconds', 'agent_offline_seconds',
        'outlier_detection_stddev', 'outlier_method', 'max_lanes', 'max_lanes_per_caller',
        'max_hold_seconds', 'max_held_usd_per_agent', 'max_held_percent',
        'max_agent_defer_seconds', 'max_tasks_waiting_per_agent'
    ) then 'settings' else 'people' end::devart.area
$$;

-- Checks that the caller can change this setting, recreates its row if it is missing, and locks and
-- returns the row. Errors: 42501, P0002 no such setting.
create or replace function devart_private.setting_to_change(p_key text)
returns devart.system_settings language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_setting devart.system_settings;
begin
    perform devart_private.require_installation_admin(devart_private.area_of_setting(p_key));
    perform devart_private.restore_settings(p_key);
    select s.* into v_setting from devart.system_settings s where s.key = p_key for no key update;
    if not found then
        perform devart_private.refuse_argument(
            'key', format('is not a known setting: %s', left(p_key, 100)), 'P0002');
    end if;
    return v_setting;
end
$$;

-- Changes a setting, as an admin or operator.
-- Errors: 42501 not an admin, P0002 no such key, 22023 the value violates the setting's schema (the
-- error names the path, such as value.2).
create or replace function devart.set_setting(key text, value jsonb)
returns devart.system_settings language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_setting devart.system_settings := devart_private.setting_to_change(set_setting.key);
    v_misfit jsonb;
begin
    if set_setting.value is null then
        perform devart_private.refuse_argument('value', 'must be given');
    end if;
    -- Prefer this version's schema, because the row's own copy may be outdated.
    v_misfit := devart_private.misfit(
        coalesce((select d.schema from devart_private.setting_defaults d
                  where d.key = set_setting.key), v_setting.schema),
        set_setting.value);
    if v_misfit is not null then
        perform devart_private.refuse_argument(
            'value' || (v_misfit ->> 'path'), v_misfit ->> 'problem');
    end if;
    update devart.system_settings s
    set value = set_setting.value, updated_by = devart.my_id(), updated_at = now()
    where s.key = set_setting.key
    returning s.* into v_setting;
    return v_setting;
end
$$;

-- Resets a setting to its default, as an admin or operator. It then follows the defaults of future
-- versions.
-- Errors: 42501 not an admin, P0002 no such key, or the setting has no default.
create or replace function devart.reset_setting(key text)
returns devart.system_settings language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_setting devart.system_settings := devart_private.setting_to_change(reset_setting.key);
begin
    update devart.system_settings s set value = d.value, updated_by = null, updated_at = now()
    from devart_private.setting_defaults d
    where s.key = reset_setting.key and d.key = s.key
    returning s.* into v_setting;
    if not found then
        perform devart_private.refuse_argument(
            'key',
            format('The setting %s belongs to an older version.', reset_setting.key), 'P0002');
    end if;
    return v_setting;
end
$$;
