-- Webhook endpoints, which the admins of a project manage.

create or replace function devart_private.webhook_origin(p_url text)
returns text language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select regexp_replace(substring(p_url from '^https?://[^/?]+'), '//.*@', '//')
$$;

-- An endpoint without its secrets. The path of a Slack URL is one, and a user name can be a token.
-- check_webhook refuses the ellipsis, so a URL that is sent back cannot overwrite them.
create or replace function devart_private.webhook_json(p_endpoint devart_private.webhook_endpoints)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    select jsonb_build_object(
        'id', p_endpoint.id, 'events', p_endpoint.events, 'format', p_endpoint.format,
        'url', case p_endpoint.format
            when 'slack' then devart_private.webhook_origin(p_endpoint.url) || '/…'
            else regexp_replace(p_endpoint.url, '(?<=^https?://)[^/?]*@', '…@') end,
        'status', case
            when p_endpoint.disabled_reason is not null then 'disabled'
            when p_endpoint.failing_since is not null then 'failing'
            else 'active' end,
        'disabled_reason', p_endpoint.disabled_reason, 'failing_since', p_endpoint.failing_since,
        'rotated_at', p_endpoint.rotated_at, 'created_at', p_endpoint.created_at)
$$;

-- Whether a URL may go into exports and the audit log. Many services put a token in theirs, so it
-- may have only a host and a path of short lowercase words.
create or replace function devart_private.is_plain_webhook_url(p_url text, p_format text)
returns boolean language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select p_format = 'json' and p_url ~ '^https?://[^/?@]+(/([a-z_-]{0,15}|v[0-9]))*$'
$$;

create or replace function devart_private.audited_webhook(
    p_endpoint devart_private.webhook_endpoints, p_has_new_url boolean
)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    select devart_private.webhook_json(p_endpoint) || jsonb_build_object('url', case
        when devart_private.is_plain_webhook_url(p_endpoint.url, p_endpoint.format)
            then p_endpoint.url
        else concat(devart_private.webhook_origin(p_endpoint.url), '/…',
            case when p_has_new_url then ' (new)' end) end)
$$;

create or replace function devart_private.audit_webhook()
returns trigger language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    -- A rotation also sets rotated_at. The first secret from a configuration file does not.
    if to_jsonb(new) - 'secret' = to_jsonb(old) - 'secret' then
        return null;
    end if;
    insert into devart.audit_log (actor, action, table_name, row_id, before, after, project_id)
    values (devart_private.actor(), lower(tg_op), tg_table_name, coalesce(new.id, old.id),
            case when tg_op <> 'INSERT' then devart_private.audited_webhook(old, false) end,
            case when tg_op <> 'DELETE'
                then devart_private.audited_webhook(new, new.url <> old.url) end,
            coalesce(new.project_id, old.project_id));
    return null;
end
$$;
create or replace trigger webhook_endpoints_audit
    after insert or delete or update of url, events, secret, disabled_reason
    on devart_private.webhook_endpoints
    for each row execute function devart_private.audit_webhook();

-- Keeps the topic notify.webhook enabled exactly while there is an endpoint, so that finishing a
-- task costs nothing otherwise.
create or replace function devart_private.sync_webhook_topic()
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    perform from devart.system_settings s where s.key = 'outbox_topics' for no key update;
    if exists (select from devart_private.webhook_endpoints) then
        perform devart_private.enable_topic('notify.webhook');
    else
        update devart.system_settings s set value = s.value - 'notify.webhook', updated_at = now()
        where s.key = 'outbox_topics' and s.value ? 'notify.webhook';
    end if;
end
$$;

-- Errors: P0002 no such endpoint in the caller's project.
create or replace function devart_private.visible_webhook(p_id uuid)
returns devart_private.webhook_endpoints language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_endpoint devart_private.webhook_endpoints;
begin
    select e.* into v_endpoint from devart_private.webhook_endpoints e where e.id = p_id;
    if not found or not devart_private.in_project(v_endpoint.project_id) then
        perform devart_private.refuse_argument(
            'endpoint_id', format('No webhook endpoint has the id %s.', p_id), 'P0002');
    end if;
    return v_endpoint;
end
$$;

-- Null arguments pass. The address is checked by devart-notify, when it connects. Errors: 22023.
create or replace function devart_private.check_webhook(p_url text, p_events text[])
returns void language plpgsql
set search_path = pg_catalog, pg_temp set standard_conforming_strings = on as $$
declare
    v_known text[] := '{
        task.done, task.failed, task.cancelled, task.skipped, run.completed, run.failed,
        run.cancelled, approval.requested, approval.approved, approval.rejected, approval.expired,
        budget.threshold, tool.denied, task.*, run.*, approval.*, budget.*, tool.*, alert.*, *}';
    v_event text;
begin
    if length(p_url) > 2000
       or p_url !~ '^https?://([A-Za-z0-9._~%!$&''()*+,;=:-]+@)?'
           '([A-Za-z0-9._-]+|\[[0-9A-Fa-f:.]+\])(:[0-9]{1,5})?([/?][!-"$-~]*)?$'
       or substring(devart_private.webhook_origin(p_url) from ':([0-9]{1,5})$')::int > 65535 then
        perform devart_private.refuse_argument('url', 'must be an http:// or https:// URL of at '
            'most 2000 ASCII characters, without a fragment, and with special characters in a '
            'password percent-encoded');
    end if;
    if cardinality(p_events) not between 1 and 50 or array_ndims(p_events) > 1 then
        perform devart_private.refuse_argument('events', 'must list 1 to 50 event types');
    end if;
    foreach v_event in array coalesce(p_events, '{}') loop
        if (v_event = any (v_known) or v_event ~ '^alert\.[a-z_]{1,50}$') is not true then
            perform devart_private.refuse_argument('events', format(
                'Unknown event type "%s". Use %s or alert.KIND.',
                left(v_event, 60), array_to_string(v_known, ', ')));
        end if;
    end loop;
end
$$;

-- 32 bytes, of which 244 bits are random.
create or replace function devart_private.new_webhook_secret()
returns bytea language sql
set search_path = pg_catalog, pg_temp as $$
    select uuid_send(gen_random_uuid()) || uuid_send(gen_random_uuid())
$$;

-- Errors: 22023, 42501, 55000 the project is archived or has too many endpoints.
create or replace function devart.create_webhook_endpoint(
    url text, events text[] default null, format text default null
)
returns jsonb language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
#variable_conflict use_variable
declare
    v_project_id uuid := devart.current_project();
    v_endpoint devart_private.webhook_endpoints;
begin
    perform devart_private.require_admin();
    perform devart_private.require_active_project(v_project_id);
    perform devart_private.check_webhook(coalesce(url, ''), events);
    if format not in ('json', 'slack') then
        perform devart_private.refuse_argument('format', 'must be json or slack');
    end if;
    insert into devart_private.webhook_endpoints as e (project_id, url, events, format, secret)
    values (v_project_id, url,
            coalesce(events, array[case format when 'slack' then 'alert.*' else '*' end]),
            coalesce(format, 'json'), devart_private.new_webhook_secret())
    returning e.* into v_endpoint;
    -- The lock that this call takes also serializes concurrent callers for the count below.
    perform devart_private.sync_webhook_topic();
    if (select count(*) from devart_private.webhook_endpoints e
        where e.project_id = v_project_id) > 50 then
        perform devart_private.refuse_argument(
            'url', 'A project can have at most 50 webhook endpoints. Delete one first.', '55000');
    end if;
    return devart_private.webhook_json(v_endpoint)
        || jsonb_build_object('secret', 'whsec_' || encode(v_endpoint.secret, 'base64'),
            'duplicate_of', (
                select e.id from devart_private.webhook_endpoints e
                where e.project_id = v_project_id and e.url = url and e.id <> v_endpoint.id
                order by e.id limit 1));
end
$$;

-- Null keeps a value. Errors: 22023, 42501, P0002.
create or replace function devart.update_webhook_endpoint(
    endpoint_id uuid, url text default null, events text[] default null,
    enabled boolean default null
)
returns jsonb language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
#variable_conflict use_variable
begin
    perform devart_private.require_admin();
    perform devart_private.visible_webhook(endpoint_id);
    perform devart_private.check_webhook(url, events);
    update devart_private.webhook_endpoints e
    set url = coalesce(url, e.url), events = coalesce(events, e.events),
        failing_since = case when enabled or url <> e.url then null else e.failing_since end,
        disabled_reason = case enabled
            when true then null
            when false then coalesce(e.disabled_reason, 'An admin disabled it.')
            else e.disabled_reason end
    where e.id = endpoint_id;
    return devart_private.webhook_json(devart_private.visible_webhook(endpoint_id));
end
$$;

-- Errors: 42501, P0002.
create or replace function devart.rotate_webhook_secret(endpoint_id uuid)
returns jsonb language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_secret bytea := devart_private.new_webhook_secret();
begin
    perform devart_private.require_admin();
    perform devart_private.visible_webhook(endpoint_id);
    update devart_private.webhook_endpoints e
    set secret = v_secret, previous_secret = e.secret, rotated_at = now()
    where e.id = endpoint_id;
    return devart_private.webhook_json(devart_private.visible_webhook(endpoint_id))
        || jsonb_build_object('secret', 'whsec_' || encode(v_secret, 'base64'));
end
$$;

-- The endpoint's messages become unreadable, are not sent, and expire as usual.
-- Errors: 42501, P0002.
create or replace function devart.delete_webhook_endpoint(endpoint_id uuid)
returns void language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.require_admin();
    perform devart_private.visible_webhook(endpoint_id);
    delete from devart_private.webhook_endpoints e where e.id = endpoint_id;
    perform devart_private.sync_webhook_topic();
end
$$;

-- All endpoints of the current project, or one. Errors: 42501, P0002.
create or replace function devart.webhook_endpoints(endpoint_id uuid default null)
returns setof jsonb language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.require_admin_to_look();
    if endpoint_id is not null then
        return next devart_private.webhook_json(devart_private.visible_webhook(endpoint_id));
        return;
    end if;
    return query
    select devart_private.webhook_json(e) from devart_private.webhook_endpoints e
    where e.project_id = (select devart.current_project()) order by e.id;
end
$$;
