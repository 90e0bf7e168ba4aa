-- Installing from the marketplace: a workflow is created here, an agent registered.

-- The version, or the newest of the name (p_version null), locked so that nobody yanks it before it
-- is installed. Errors: P0002, 55000 it cannot be installed.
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

-- Makes the workflow one of here, under the item's name. Its newest version is this one afterwards,
-- and can be started. Each version of the item is another of the workflow, also with the same
-- manifest: what was observed of one stays with it.
create or replace function devart_private.install_workflow(p_item devart.marketplace_items)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_definition jsonb := p_item.manifest - 'version' || jsonb_build_object('name', p_item.name);
    v_workflow devart.workflows := devart.create_workflow(v_definition);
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

-- Registers an agent with what it can do. Its configuration is completed and given back, to be
-- given to its program: nothing of it is stored, since it may hold secrets.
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

-- Installs something from the marketplace; version null: the newest that is no pre-release.
-- A workflow becomes one of here, owner/name, and can be started. Of an agent it gives the API key,
-- which is shown this once, and the configuration with its defaults. agent_name: what it is called
-- here, when not as in the marketplace.
-- Returns item_id, name, version, type, status, status_reason and workflow_id, workflow_version; or
-- agent_id, agent_name, key_id, api_key, configuration.
-- Errors: P0002 nothing to install, 55000 it was yanked, or people have not approved it, 22023
-- configuration.<path>, or something that is missing here, 23505 the agent's name is taken, 42501.
create or replace function devart.install_item(
    name text, version text default null, agent_name text default null,
    configuration jsonb default '{}'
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
        v_installed := devart_private.install_workflow(v_item);
    else
        v_installed := devart_private.install_agent(
            v_item, install_item.agent_name, install_item.configuration);
    end if;
    return v_installed || jsonb_build_object(
        'item_id', v_item.id, 'name', v_item.name, 'version', v_item.version, 'type', v_item.type,
        'status', v_item.status, 'status_reason', v_item.status_reason);
end
$$;
