-- Deleting an empty project.

-- Keeps credentials and definitions from being added to a project while it is deleted.
create or replace function devart_private.hold_project()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    perform from devart.projects p where p.id = new.project_id for key share;
    if not found then
        perform devart_private.refuse_argument('project_id', 'The project was deleted.', '23503');
    end if;
    return null;
end
$$;

do $$
declare
    v_table text;
begin
    foreach v_table in array array[
        'agents', 'gateway_keys', 'service_accounts', 'service_registry', 'workflows',
        'github_rules', 'knowledge_base']
    loop
        execute format(
            'create or replace trigger hold_project after insert on devart.%I for each row
                when (new.project_id <> %L) execute function devart_private.hold_project()',
            v_table, devart.default_project());
    end loop;
end
$$;

-- Waits for tasks that are being created, and blocks new ones until the transaction ends. It locks
-- the table because creating a task does not lock its project, which would slow down every insert.
-- Errors: 55P03.
create or replace function devart_private.await_new_tasks()
returns void language plpgsql
set search_path = pg_catalog, pg_temp set lock_timeout = '2s' as $$
begin
    lock table devart.tasks in share mode;
exception when lock_not_available then
    raise exception 'A project cannot be deleted while a long transaction changes tasks. Try again.'
        using errcode = '55P03';
end
$$;

-- Deletes an empty project. A row in any table outside v_deleted makes a project non-empty, so a
-- new table is safe by default.
-- Errors: 42501, 55000 it is "default" or not empty.
create or replace function devart.delete_project(name text)
returns void language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_deleted constant name[] := '{
        alerts, budget_windows, budgets, erasures, group_roles, lanes, past_stops, pending_members,
        policies, policy_counts, policy_tests, project_members, project_retention, rate_limits,
        merge_orders, slack_channels, stops, tool_connections, tool_rules, webhook_endpoints}';
    v_id uuid;
    v_table record;
    v_has_rows boolean;
begin
    perform devart_private.require_installation_admin();
    v_id := devart_private.project_to_manage(delete_project.name, 'admin');
    if v_id = devart.default_project() then
        perform devart_private.refuse_argument(
            'name', 'The project "default" cannot be deleted.', '55000');
    end if;
    perform from devart.projects p where p.id = v_id for update;
    for v_table in
        select c.oid::regclass as id, c.relname, a.attname
        from pg_class c join pg_attribute a on a.attrelid = c.oid
        where c.relnamespace in ('devart'::regnamespace, 'devart_private'::regnamespace)
          and c.relkind in ('r', 'p') and not c.relispartition and c.relname <> 'audit_log'
          and a.attname in ('project_id', 'publisher_project_id')
        order by c.relname = any (v_deleted), c.relname not in ('agents', 'tasks'),
            c.relnamespace <> 'devart'::regnamespace, c.relname
    loop
        if v_table.relname = any (v_deleted) then
            execute format('delete from %s where project_id = $1', v_table.id) using v_id;
            continue;
        end if;
        execute format('select exists (select from %s where %I = $1)', v_table.id, v_table.attname)
        into v_has_rows using v_id;
        if v_has_rows then
            perform devart_private.refuse_argument('name', format(
                'The project "%s" cannot be deleted, because it has %s. Archive it instead.',
                delete_project.name,
                replace(replace(v_table.relname, 'service_registry', 'services'), '_', ' ')),
                '55000');
        end if;
    end loop;
    if current_setting('devart.is_dry_run', true) is distinct from 'true' then
        perform devart_private.await_new_tasks();
    end if;
    if exists (
        select from devart.tasks t
        where t.id >= devart_private.first_id_at(now() - interval '1 hour') and t.project_id = v_id
    ) then
        perform devart_private.refuse_argument('name', format(
            'The project "%s" cannot be deleted, because it has tasks. Archive it instead.',
            delete_project.name), '55000');
    end if;
    update devart.service_registry s set shared_with = array_remove(s.shared_with, v_id)
    where v_id = any (s.shared_with);
    perform devart_private.sync_webhook_topic();
    delete from devart.projects p where p.id = v_id;
    -- Move the project's audit log to "default", where installation admins can still read it.
    -- Without the mark, entries about its admins would look like entries about installation admins.
    update devart.audit_log l
    set project_id = devart.default_project(), before = l.before || m.mark,
        after = l.after || m.mark
    from jsonb_build_object('deleted_project', delete_project.name) m (mark)
    where l.project_id = v_id;
end
$$;
