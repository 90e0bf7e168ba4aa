-- Applying webhook endpoints, which a file identifies by name.

-- An endpoint that no file has named is named after its host: example.org, then example.org#2.
create or replace function devart_private.name_webhook()
returns trigger language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_host text := left(split_part(devart_private.webhook_origin(new.url), '//', 2), 100);
    v_place int := 1;
begin
    -- Takes the same lock as sync_webhook_topic, so that concurrent inserts choose different names.
    perform from devart.system_settings s where s.key = 'outbox_topics' for no key update;
    new.name := v_host;
    while exists (
        select from devart_private.webhook_endpoints e
        where e.project_id = new.project_id and e.name = new.name
    ) loop
        v_place := v_place + 1;
        new.name := v_host || '#' || v_place;
    end loop;
    return new;
end
$$;
create or replace trigger webhook_endpoints_name before insert on devart_private.webhook_endpoints
    for each row when (new.name is null) execute function devart_private.name_webhook();

-- If a file names a new webhook and an unlisted endpoint has the same URL, renames that endpoint
-- instead of creating a duplicate. Returns the changes.
create or replace function devart_private.rename_config_webhooks(p_entries jsonb)
returns setof jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_new record;
    v_old devart_private.webhook_endpoints;
begin
    for v_new in
        select k.path, p.id as project_id, e.value ->> 'url' as url
        from jsonb_each(p_entries) e, cast(e.key as text[]) k (path), devart.projects p
        where k.path[3] = 'webhooks' and p.name = k.path[2] and not exists (
            select from devart_private.webhook_endpoints w
            where w.project_id = p.id and w.name = k.path[4])
    loop
        select w.* into v_old from devart_private.webhook_endpoints w
        where w.project_id = v_new.project_id and w.url = v_new.url
          and not p_entries ? (v_new.path[:3] || w.name)::text
        order by w.id limit 1;
        continue when not found;
        update devart_private.webhook_endpoints w set name = v_new.path[4] where w.id = v_old.id;
        return next jsonb_build_object('path', array_to_string(v_new.path[:3], '.'),
            'before', v_old.name, 'after', v_new.path[4]);
    end loop;
end
$$;

-- Returns the fields of an entry that still hold a variable, because the CLI could not expand it.
create or replace function devart_private.config_unset_variables(p_webhook jsonb)
returns table (field text, variable text) language sql immutable rows 1
set search_path = pg_catalog, pg_temp as $$
    select f.name, v.name
    from unnest('{url,secret}'::text[]) f (name),
        substring(p_webhook ->> f.name from '^[$][{](.*)[}]$') v (name)
    where v.name is not null
$$;

-- Applies a webhook entry in the current project. A null p_new deletes the endpoint.
-- Errors: 22023, 55000.
create or replace function devart_private.put_config_webhook(p_name text, p_old jsonb, p_new jsonb)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_changed jsonb := devart_private.config_changed_fields(p_old, p_new);
    v_events text[] := array(select jsonb_array_elements_text(p_new -> 'events'));
    v_id uuid := (
        select w.id from devart_private.webhook_endpoints w
        where w.project_id = devart.current_project() and w.name = p_name);
begin
    if p_new is null then
        perform devart.delete_webhook_endpoint(v_id);
        return;
    end if;
    perform devart_private.refuse_argument(u.field, format(
        'The environment variable %s is not set, and this webhook is new.', u.variable))
    from devart_private.config_unset_variables(p_new) u;
    if v_changed ->> 'format' = 'json' and not v_changed ? 'url' then
        perform devart_private.refuse_argument('format', 'The format json would reveal this '
            'webhook''s Slack URL. Set `format: slack`, or remove the webhook first.');
    end if;
    if v_changed ->> 'secret'
       !~ '^whsec_([A-Za-z0-9+/]{4}){8,21}([A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$' then
        perform devart_private.refuse_argument('secret', 'must be whsec_ and 24 to 64 bytes in '
            'base64. Create one with: echo whsec_$(openssl rand -base64 32)');
    end if;
    if v_id is null then
        v_id := devart.create_webhook_endpoint(p_new ->> 'url', v_events, p_new ->> 'format')
            ->> 'id';
        update devart_private.webhook_endpoints w set name = p_name where w.id = v_id;
        v_changed := devart_private.config_changed_fields(
            p_new - 'secret' || '{"enabled": true}', p_new);
    end if;
    -- Assigning url fires the audit trigger, so that a change of the format is audited too.
    update devart_private.webhook_endpoints w
    set format = p_new ->> 'format', url = w.url where w.id = v_id and v_changed ? 'format';
    perform devart.update_webhook_endpoint(
        v_id, p_new ->> 'url', v_events, (v_changed -> 'enabled')::boolean)
    where v_changed ?| '{url,events,enabled}';
    update devart_private.webhook_endpoints w
    set secret = decode(substr(v_changed ->> 'secret', 7), 'base64'),
        previous_secret = case when p_old is not null then w.secret end,
        rotated_at = case when p_old is not null then now() end
    where w.id = v_id and v_changed ? 'secret';
end
$$;
