-- Installs marketplace items: creates a workflow or registers an agent.

-- Returns the version, or the newest one if p_version is null, and locks it so that it cannot be
-- yanked during the installation. Errors: P0002, 55000 it cannot be installed.
create or replace function devart_private.item_to_install(p_name text, p_version text)
returns devart.marketplace_items language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_item devart.marketplace_items;
begin
    select i.* into v_item from devart.marketplace_items i
    where i.name = p_name and i.version = coalesce(
        p_version, (select m.version from devart.marketplace m where m.name = p_name))
    for share;
    if not found then
        perform devart_private.refuse_argument(
            'name',
            format('No installable marketplace item matches %s.',
                   left(concat_ws(' ', p_name, p_version), 200)), 'P0002');
    end if;
    if v_item.status = 'proposed' then
        perform devart_private.refuse_argument(
            'version', 'This version has not been approved yet.', '55000');
    elsif v_item.status = 'yanked' then
        perform devart_private.refuse_argument(
            'version', concat_ws(': ', 'was yanked', v_item.status_reason), '55000');
    end if;
    return v_item;
end
$$;

-- Creates a workflow under the item's name, as its newest version, and activates it. Each item
-- version gets its own workflow version, even if the manifest is the same, so that their statistics
-- stay separate.
create or replace function devart_private.install_workflow(
    p_item devart.marketplace_items, p_overwrite boolean
)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_definition jsonb := devart_private.with_when_unmet(p_item.manifest) - 'version'
        || jsonb_build_object('name', p_item.name);
    v_workflow devart.workflows := devart.create_workflow(v_definition, p_overwrite, (
        select n.id from devart_private.newest_version_of(p_item.name) n
        where n.item_id is not null));
begin
    if v_workflow.item_id <> p_item.id then
        v_workflow := devart.create_workflow(
            v_definition || jsonb_build_object('version', v_workflow.version + 1));
    end if;
    update devart.workflows w set item_id = p_item.id, is_active = true
    where w.id = v_workflow.id
      and (w.item_id, w.is_active) is distinct from (p_item.id, true);
    return jsonb_build_object(
        'workflow_id', v_workflow.id, 'workflow_version', v_workflow.version);
end
$$;

-- Registers an agent with the manifest's capabilities. Its configuration is filled with defaults
-- and returned for its program. It is not stored, since it may contain secrets.
create or replace function devart_private.install_agent(
    p_item devart.marketplace_items, p_name text, p_configuration jsonb
)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_configuration jsonb := devart_private.fill_configuration(
        coalesce(p_item.manifest -> 'configuration_schema', '{}'), coalesce(p_configuration, '{}'));
    v_agent jsonb;
begin
    perform devart_private.check_manifest('AGENT', p_item.manifest);
    v_agent := devart.register_agent(
        coalesce(p_name, p_item.name),
        array(select jsonb_array_elements_text(p_item.manifest -> 'capabilities')),
        p_item.version);
    update devart.agents a set item_id = p_item.id where a.id = (v_agent ->> 'id')::uuid;
    return jsonb_build_object(
        'agent_id', v_agent -> 'id', 'agent_name', v_agent -> 'name', 'key_id', v_agent -> 'key_id',
        'api_key', v_agent -> 'api_key', 'configuration', v_configuration);
end
$$;

-- Installs a marketplace item. A null version selects the one in the view devart.marketplace. A
-- workflow is created as owner/name and can be started. For an agent, the result has the API key,
-- which is shown only once, and the configuration with its defaults. agent_name overrides the
-- item's name. Without overwrite, a workflow whose newest version was not installed is kept.
--
-- Returns item_id, name, version, type, status and status_reason, plus either workflow_id and
-- workflow_version, or agent_id, agent_name, key_id, api_key and configuration.
-- Errors: P0002 nothing to install, 55000 it is yanked or not approved, 22023 configuration.<path>
-- or a missing dependency, 23505 the agent's name is taken or it would overwrite, 42501.
create or replace function devart.install_item(
    name text, version text default null, agent_name text default null,
    configuration jsonb default '{}', overwrite boolean default true
)
returns jsonb language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_item devart.marketplace_items;
    v_installed jsonb;
begin
    perform devart_private.require_supervisor('tasks');
    v_item := devart_private.item_to_install(install_item.name, install_item.version);
    if v_item.type = 'WORKFLOW' then
        if install_item.agent_name is not null then
            perform devart_private.refuse_argument('agent_name', 'applies only to agents');
        elsif install_item.configuration <> '{}' then
            perform devart_private.refuse_argument('configuration', 'applies only to agents');
        end if;
        v_installed := devart_private.install_workflow(v_item, install_item.overwrite);
    else
        v_installed := devart_private.install_agent(
            v_item, install_item.agent_name, install_item.configuration);
    end if;
    return v_installed || jsonb_build_object(
        'item_id', v_item.id, 'name', v_item.name, 'version', v_item.version, 'type', v_item.type,
        'status', v_item.status, 'status_reason', v_item.status_reason);
end
$$;
