-- Creating, changing and listing projects.

-- The id of a project in which the caller is a user with at least this role. Errors: 42501.
create or replace function devart_private.project_to_manage(p_name text, p_role devart.app_role)
returns uuid language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_user_id uuid := devart.my_user_id();
    v_project_id uuid := (select p.id from devart.projects p where p.name = p_name);
    v_role devart.app_role := 'admin';
begin
    if devart.my_account_id() is not null then
        perform devart_private.refuse_writing(p_role || 's of the project', 'people');
    elsif devart_private.is_api_caller() then
        perform devart_private.require_same_by_now(
            'select devart_private.role_in($1, $2)::text', v_project_id, v_user_id);
        v_role := devart_private.role_in(v_project_id, v_user_id);
    end if;
    if v_project_id is null or v_role is null then
        perform devart_private.refuse_project(p_name);
    elsif v_role > p_role then
        perform devart_private.refuse_writing(p_role || 's of the project', 'people');
    end if;
    return v_project_id;
end
$$;

-- Drops the indexes that keep "on conflict (name)" working until there is a second project.
--
-- That needs exclusive locks on three tables, which other transactions use in any order. To avoid a
-- deadlock, an attempt waits only for its first lock. If another table is in use, it releases its
-- locks, and the next attempt starts with that table. Errors: 55000 the tables stayed in use.
create or replace function devart_private.drop_single_project_indexes()
returns void language plpgsql
set search_path = pg_catalog, pg_temp set lock_timeout = '250ms' as $$
declare
    v_table text := 'agents';
    v_until timestamptz := clock_timestamp() + least(
        interval '1 minute', nullif(current_setting('statement_timeout')::interval, '0') / 2);
begin
    while to_regclass('devart.agents_single_project_idx') is not null loop
        begin
            execute format('lock table devart.%I', v_table);
            foreach v_table in array array['agents', 'schedules', 'workflows'] loop
                execute format('lock table devart.%I nowait', v_table);
            end loop;
            drop index if exists devart.agents_single_project_idx,
                devart.schedules_single_project_idx, devart.workflows_single_project_idx;
        exception when lock_not_available or deadlock_detected then
            if clock_timestamp() > v_until then
                perform devart_private.refuse_argument('name', format(
                    'Creating the second project needs a brief lock on devart.%s, which is in use. '
                    'Try again when any backup or long transaction has finished.', v_table),
                    '55000');
            end if;
            perform pg_sleep(random() / 5);
        end;
    end loop;
end
$$;

-- Errors: 22023.
create or replace function devart_private.check_project_name(p_name text)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    if not coalesce(p_name ~ '^[a-z][a-z0-9_-]{0,39}$', false) then
        perform devart_private.refuse_argument(
            'name', 'must be 1 to 40 lowercase letters, digits, - or _, starting with a letter');
    end if;
end
$$;

-- Errors: 22023, 23505 the name is taken, 42501, 55000 it is "default".
create or replace function devart_private.rename_project(p_id uuid, p_name text)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.require_installation_admin();
    perform devart_private.check_project_name(p_name);
    if p_id = devart.default_project() then
        perform devart_private.refuse_argument(
            'name', 'The project "default" cannot be renamed.', '55000');
    end if;
    -- RabbitMQ queue names contain the project's name. Retire the queues, so that a later project
    -- with the old name does not inherit them.
    insert into devart_private.retired_lanes (routing_key)
    select devart_private.lane_key(p_id, l.required_capabilities) from devart_private.lanes l
    where l.project_id = p_id and devart_private.task_messages_wanted()
    on conflict do nothing;
    update devart.projects p set name = p_name where p.id = p_id;
exception when unique_violation then
    perform devart_private.refuse_argument(
        'name', format('A project named "%s" already exists.', p_name), '23505');
end
$$;

-- Errors: 22023, 23505 the name is taken, 42501, 55000 a table stayed in use.
create or replace function devart.create_project(name text)
returns devart.projects language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_project devart.projects;
begin
    perform devart_private.require_installation_admin();
    perform devart_private.check_project_name(create_project.name);
    insert into devart.projects as p (name) values (create_project.name)
    on conflict do nothing
    returning p.* into v_project;
    if not found then
        perform devart_private.refuse_argument(
            'name', format('A project named "%s" already exists.', create_project.name), '23505');
    end if;
    perform devart_private.drop_single_project_indexes();
    return v_project;
end
$$;

-- Updates a project. changes can contain name, prompt_role and archived.
-- Errors: 22023, 23505 the name is taken, 42501, 55000 "default" cannot be archived or renamed.
create or replace function devart.update_project(name text, changes jsonb)
returns devart.projects language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_project_id uuid := devart_private.project_to_manage(update_project.name, 'admin');
    v_project devart.projects;
begin
    perform devart_private.check_changes(changes, '{name,prompt_role,archived}');
    if changes -> 'prompt_role' not in ('"viewer"', '"supervisor"', '"admin"') then
        perform devart_private.refuse_argument(
            'prompt_role', 'must be viewer, supervisor or admin');
    end if;
    if changes ? 'archived' then
        perform devart_private.require_installation_admin();
        if jsonb_typeof(changes -> 'archived') <> 'boolean' then
            perform devart_private.refuse_argument('archived', 'must be true or false');
        elsif changes -> 'archived' = 'true' and v_project_id = devart.default_project() then
            perform devart_private.refuse_argument(
                'name', 'The project "default" cannot be archived.', '55000');
        end if;
    end if;
    if changes -> 'name' <> to_jsonb(update_project.name) then
        perform devart_private.rename_project(v_project_id, changes ->> 'name');
    end if;
    update devart.projects p
    set prompt_role = coalesce((changes ->> 'prompt_role')::devart.app_role, p.prompt_role),
        archived_at = case (changes ->> 'archived')::boolean
            when true then coalesce(p.archived_at, now())
            when false then null
            else p.archived_at end
    where p.id = v_project_id
    returning p.* into v_project;
    return v_project;
end
$$;

-- Lists the caller's projects. role is null for an agent, and for a billing user who is not a
-- member.
create or replace function devart.my_projects()
returns table (
    id uuid, name text, role devart.app_role, prompt_role devart.app_role, created_at timestamptz,
    archived_at timestamptz
)
language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_user_id uuid := devart.my_user_id();
    v_lists_all boolean := v_user_id is not null and devart.reads_all_costs();
    v_own uuid;
    v_role devart.app_role;
begin
    if not devart_private.is_api_caller() then
        v_lists_all := true;
        v_role := 'admin';
    elsif coalesce(devart.my_account_id(), devart.my_agent_id(), devart.my_task_id()) is not null
    then
        v_own := devart.current_project();
        v_role := devart.get_my_role();
    end if;
    return query
    select p.id, p.name, coalesce(r.role, v_role), p.prompt_role, p.created_at, p.archived_at
    from devart.projects p left join devart_private.role_in(p.id, v_user_id) r (role) on true
    where v_lists_all or r.role is not null or p.id = v_own
    order by p.id <> devart.default_project(), p.name;
end
$$;
