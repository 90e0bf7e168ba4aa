-- The project of a task. A new task inherits it in pg_devart/src/tasks/project.rs.

create or replace function devart_private.has_one_project()
returns boolean language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return not exists (select from devart.projects p where p.id <> devart.default_project());
end
$$;

-- Errors: 55000.
create or replace function devart_private.keep_project()
returns trigger language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    if new.project_id is distinct from old.project_id then
        raise exception 'project_id cannot be changed'
            using errcode = '55000', detail = '{"field": "project_id"}';
    end if;
    return new;
end
$$;
create or replace trigger agents_keep_project before update of project_id on devart.agents
    for each row execute function devart_private.keep_project();

-- Errors: 23503 the service does not exist, or the project cannot use it.
create or replace function devart_private.check_task_service(p_project_id uuid, p_service_id uuid)
returns void language plpgsql stable strict
set search_path = pg_catalog, pg_temp as $$
begin
    if not devart_private.service_usable(p_service_id, p_project_id) then
        perform devart_private.refuse_argument(
            'service_id', format('No service has the id %s.', p_service_id), '23503');
    end if;
end
$$;

-- Checks a new task that belongs to no run. A running task can still create children in an archived
-- project, so that it can finish. Errors: 23503 the project or the service, 42501, 55000 archived.
create or replace function devart_private.check_new_task(
    p_project_id uuid, p_parent_task_id uuid, p_service_id uuid
)
returns void language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_is_active boolean;
begin
    select p.archived_at is null into v_is_active from devart.projects p where p.id = p_project_id;
    if v_is_active
       and (p_service_id is null or devart_private.service_usable(p_service_id, p_project_id)) then
        return;
    end if;
    -- Policies are checked after the trigger, and the errors below describe the project.
    if devart.my_id() is not null and not devart_private.in_project(p_project_id) then
        raise exception 'new row violates row-level security policy "project" for table "tasks"'
            using errcode = '42501';
    elsif v_is_active is null then
        perform devart_private.refuse_argument(
            'project_id', format('No project has the id %s.', p_project_id), '23503');
    end if;
    perform devart_private.check_task_service(p_project_id, p_service_id);
    if not exists (
        select from devart.tasks t
        where t.id = p_parent_task_id and t.status = 'IN_PROGRESS' and t.project_id = p_project_id
    ) then
        perform devart_private.require_active_project(p_project_id);
    end if;
end
$$;

-- Those of the tasks that the caller can address by id.
create or replace function devart_private.tasks_in_project(p_task_ids uuid[])
returns uuid[] language plpgsql stable
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_project_id uuid := case when devart_private.is_api_caller() then devart.current_project() end;
begin
    return array(
        select t.id from devart.tasks t
        where t.id = any (p_task_ids) and t.project_id = coalesce(v_project_id, t.project_id));
end
$$;

-- Whether the task exists and the caller may read it.
create or replace function devart_private.may_see_task(p_task_id uuid)
returns boolean language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return coalesce((
        select devart_private.sees_project(t.project_id) or devart.is_my_task(t.id)
        from devart.tasks t where t.id = p_task_id), false);
end
$$;

-- A task that the caller may read. Errors: P0002 for callers with a role, 42501 for others.
create or replace function devart_private.visible_task(p_task_id uuid)
returns devart.tasks language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    if not devart_private.may_see_task(p_task_id) then
        if not devart_private.sees_project(devart.current_project()) then
            raise exception 'you do not have access to this task' using errcode = '42501';
        end if;
        perform devart_private.refuse_argument(
            'task_id', format('No task has the id %s.', p_task_id), 'P0002');
    end if;
    return (select t from devart.tasks t where t.id = p_task_id);
end
$$;
