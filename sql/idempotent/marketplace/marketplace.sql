-- The marketplace, where supervisors publish workflows and agents as immutable versions. Only a
-- version's status can change. See marketplace_installs.sql for installing, and
-- marketplace_lists.sql for lists and statistics.

create or replace trigger marketplace_items_audit after insert or update or delete
    on devart.marketplace_items
    for each row execute function devart_private.audit();

-- Validates an item before it is published. Errors: 22023.
create or replace function devart_private.check_item(p_item devart.marketplace_items)
returns void language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    if p_item.name is null
       or p_item.name !~ '^[a-z0-9][a-z0-9-]{0,38}/[a-z0-9][a-z0-9._-]{0,99}$' then
        perform devart_private.refuse_argument(
            'name',
            'must have the form owner/name and contain only lowercase letters, digits and - (also '
            '. and _ after the slash)');
    end if;
    if devart_private.version_precedence(p_item.version) is null then
        perform devart_private.refuse_argument(
            'version',
            'must be a semantic version without build metadata, such as 1.2.0 or 2.0.0-beta.1');
    end if;
    perform devart_private.check_length('description', p_item.description, 4000);
    if cardinality(p_item.tags) > 20 or exists (
        select from unnest(p_item.tags) t
        where t is null or t !~ '^[a-z0-9][a-z0-9-]{0,49}$'
    ) then
        perform devart_private.refuse_argument(
            'tags', 'must be at most 20 words of lowercase letters, digits and -');
    end if;
    if p_item.repository_url !~ '^https?://[A-Za-z0-9.-]+(:[0-9]+)?(/[^[:space:]]*)?$'
       or char_length(p_item.repository_url) > 2000 then
        perform devart_private.refuse_argument(
            'repository_url', 'must be a URL that begins with https:// or http://');
    end if;
    if p_item.type is null then
        perform devart_private.refuse_argument('type', 'must be AGENT or WORKFLOW');
    end if;
end
$$;

-- Validates a workflow or agent manifest, including that the services it names exist here.
-- Errors: 22023 with the path in the manifest.
create or replace function devart_private.check_manifest(p_type devart.item_type, p_manifest jsonb)
returns void language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_missing text;
begin
    if p_manifest is null then
        perform devart_private.refuse_argument('manifest', 'must be given');
    end if;
    perform devart_private.check_json(p_manifest, 'manifest', 204800);
    if p_type = 'WORKFLOW' then
        perform devart_private.service_of_template(t)
        from jsonb_array_elements(devart_private.check_workflow(p_manifest)) t;
        return;
    end if;
    perform devart_private.check_agent_manifest(p_manifest);
    select n into v_missing
    from jsonb_array_elements_text(coalesce(p_manifest -> 'services', '[]')) n
    where not exists (
        select from devart.service_registry s
        where s.name = n and devart_private.service_usable(s.id, (select devart.current_project())))
    limit 1;
    if found then
        perform devart_private.refuse_argument(
            'services', format('refers to an unknown service: %s', left(v_missing, 100)));
    end if;
end
$$;

-- Refuses changes to an item of another project, except by admins of the installation.
-- Errors: 42501.
create or replace function devart_private.require_publisher(p_name text, p_project_id uuid)
returns void language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    if not devart_private.in_project(p_project_id) and not devart.may_administer('tasks') then
        perform devart_private.refuse_argument(
            'name', format('The item %s is published by another project.', p_name), '42501');
    end if;
end
$$;

-- Publishes a version of a workflow or an agent to all projects. manifest is a workflow definition
-- as for create_workflow, or an agent's capabilities, requirements and image
-- (docs/guides/marketplace.md). description defaults to the manifest's. With the setting
-- marketplace_approval, another user must approve the version before it can be installed.
-- Errors: 22023 naming an argument or a path in the manifest, 23505 the version exists, 42501.
create or replace function devart.publish_item(
    name text, version text, type devart.item_type, manifest jsonb,
    description text default null, tags text[] default '{}', repository_url text default null
)
returns devart.marketplace_items language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_item devart.marketplace_items;
    v_type devart.item_type;
    v_project_id uuid;
begin
    perform devart_private.require_supervisor('tasks');
    perform devart_private.require_active_project(devart.current_project());
    v_item.name := publish_item.name;
    v_item.version := publish_item.version;
    v_item.type := publish_item.type;
    v_item.description := coalesce(publish_item.description, left(nullif(
        btrim(publish_item.manifest ->> 'description'), ''), 4000));
    v_item.tags := array(select distinct t from unnest(publish_item.tags) t order by t);
    v_item.repository_url := publish_item.repository_url;
    perform devart_private.check_item(v_item);
    perform devart_private.check_manifest(publish_item.type, publish_item.manifest);
    -- The lock ensures that versions published concurrently also have the same type.
    perform devart_private.take_lock(hashtextextended('devart item ' || publish_item.name, 0));
    select i.type, i.publisher_project_id into v_type, v_project_id
    from devart.marketplace_items i where i.name = publish_item.name limit 1;
    v_project_id := coalesce(v_project_id, devart.current_project());
    perform devart_private.require_publisher(publish_item.name, v_project_id);
    if v_type <> publish_item.type then
        perform devart_private.refuse_argument(
            'type', format('must be %s to match the other versions', v_type));
    end if;
    insert into devart.marketplace_items as i (
        name, version, type, description, tags, repository_url, manifest, digest, publisher, status,
        publisher_project_id)
    values (
        v_item.name, v_item.version, v_item.type, v_item.description, v_item.tags,
        v_item.repository_url, publish_item.manifest,
        sha256(convert_to(publish_item.manifest::text, 'UTF8')), devart.my_id(),
        case when devart_private.setting('marketplace_approval') = 'true'
            then 'proposed' else 'active' end::devart.item_status,
        v_project_id)
    on conflict do nothing
    returning i.* into v_item;
    if not found then
        perform devart_private.refuse_argument('version', format(
            '%s of %s is already published and cannot be changed', publish_item.version,
            publish_item.name), '23505');
    end if;
    if v_item.status = 'proposed' then
        perform devart_private.ask_about_item(v_item);
    end if;
    return v_item;
end
$$;

-- Locks and returns a version. Errors: P0002.
create or replace function devart_private.item_to_change(p_name text, p_version text)
returns devart.marketplace_items language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_item devart.marketplace_items;
begin
    select i.* into v_item from devart.marketplace_items i
    where i.name = p_name and i.version = p_version for no key update;
    if not found then
        perform devart_private.refuse_argument(
            'version',
            format('The marketplace has no item %s with version %s.',
                   left(p_name, 200), left(p_version, 100)), 'P0002');
    end if;
    return v_item;
end
$$;

-- Sets a version's status: active, deprecated (installable but discouraged) or yanked (not
-- installable). Existing installations are unaffected. reason is shown to users and has at most
-- 1000 characters.
-- Errors: P0002 no such version, 55000 it is not approved yet, 22023, 42501.
create or replace function devart.set_item_status(
    name text, version text, status devart.item_status, reason text default null
)
returns devart.marketplace_items language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_item devart.marketplace_items;
begin
    perform devart_private.require_supervisor('tasks');
    if coalesce(set_item_status.status, 'proposed') = 'proposed' then
        perform devart_private.refuse_argument('status', 'must be active, deprecated or yanked');
    end if;
    perform devart_private.check_length('reason', set_item_status.reason, 1000);
    v_item := devart_private.item_to_change(set_item_status.name, set_item_status.version);
    perform devart_private.require_publisher(v_item.name, v_item.publisher_project_id);
    if v_item.status = 'proposed' then
        perform devart_private.refuse_argument(
            'version', 'This version has not been approved yet.', '55000');
    end if;
    update devart.marketplace_items i
    set status = set_item_status.status, status_reason = set_item_status.reason
    where i.id = v_item.id returning i.* into v_item;
    return v_item;
end
$$;
