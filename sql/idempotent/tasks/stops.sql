-- Stop and pause: an emergency stop for all work, and pauses for an agent, a service, a run or a
-- task. Native code enforces them (pg_devart/src/stops.rs). Pausing a run or a task also pauses its
-- descendants.
--
-- Lock order: devart.stops (EXCLUSIVE) before anything else. A transaction that starts work takes
-- ROW SHARE on it as its last lock before commit, so a stop waits only for commits
-- (docs/design/claiming.md).

-- The stops that apply to a project: its own and the installation's. Without a search_path, so that
-- Postgres inlines it.
create or replace function devart_private.stops_in(p_project_id uuid)
returns setof devart.stops language sql stable as $$
    select s.* from devart.stops s
    where s.project_id is null or s.project_id operator(pg_catalog.=) p_project_id
$$;

-- Whether a caller who may stop work may do so for all projects.
create or replace function devart_private.may_stop_installation()
returns boolean language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return not devart_private.is_api_caller() or devart_private.has_one_project()
        or devart.may_administer('stops');
end
$$;

-- The project that the caller's emergency stop applies to, or null for all projects.
create or replace function devart_private.project_to_stop()
returns uuid language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    if devart_private.may_stop_installation() then
        return nullif(devart.current_project(), devart.default_project());
    end if;
    return devart.current_project();
end
$$;

-- Makes direct writes to devart.stops take the same lock as the functions below.
create or replace function devart_private.stops_before_change()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    lock table devart.stops in exclusive mode;
    return null;
end
$$;
create or replace trigger stops_before_change before insert or update or delete or truncate
    on devart.stops for each statement execute function devart_private.stops_before_change();
create or replace trigger stops_forget_cached after insert or update or delete or truncate
    on devart.stops for each statement execute function devart_private.forget_cached();
-- Fire for replicated changes too.
alter table devart.stops enable always trigger stops_before_change;
alter table devart.stops enable always trigger stops_forget_cached;
create or replace trigger stops_audit after insert or update or delete on devart.stops
    for each row execute function devart_private.audit();

-- Returns a task, its run, and all of their ancestor tasks and runs. If p_task_id is null, does so
-- for all of the agent's running tasks (as budgets_of does).
create or replace function devart_private.line_of_work(
    p_agent_id uuid, p_task_id uuid, out task_ids uuid[], out run_ids uuid[]
)
language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    with recursive work (id, run_id) as (
        select t.id, t.workflow_run_id from devart.tasks t
        where t.id = p_task_id
        union all
        select t.id, t.workflow_run_id from devart.tasks t
        where p_task_id is null and t.agent_id = p_agent_id and t.status = 'IN_PROGRESS'
    ),
    line (continues_at, task_ids, run_ids) as (
        select l.continues_at, l.task_ids, l.run_ids
        from work w join devart_private.task_lines l on l.task_id = w.id
        union
        select l.continues_at, l.task_ids, l.run_ids
        from line n join devart_private.task_lines l on l.task_id = n.continues_at
    )
    select
        array(select w.id from work w union select u from line l, unnest(l.task_ids) u),
        array(select w.run_id from work w where w.run_id is not null
              union select u from line l, unnest(l.run_ids) u)
    into line_of_work.task_ids, line_of_work.run_ids;
end
$$;

-- Returns the stops that apply to an agent, for its heartbeat response: a JSON array of at most
-- 1000 objects with scope, reason and task_id. A null task_id stops all of its work, and any other
-- stops that running task. A paused service stops the tasks that name it or have a hold on it. A
-- hold without a task applies to all of the agent's running tasks (as in budgets_of), or to the
-- whole agent if it has none.
create or replace function devart_private.stops_of_agent(p_agent_id uuid)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    if not exists (select from devart.stops) then
        return '[]';
    end if;
    return (
        select coalesce(
            jsonb_agg(
                jsonb_build_object('scope', a.scope, 'reason', a.reason, 'task_id', a.task_id)
                order by a.scope, a.task_id),
            '[]')
        from (
            select s.scope, s.reason, null::uuid as task_id
            from devart_private.stops_in(
                (select o.project_id from devart.agents o where o.id = p_agent_id)) s
            where s.scope = 'all' or s.scope = 'agent' and s.scope_id = p_agent_id
                or s.scope = 'service' and exists (
                    select from devart.holds h
                    where h.agent_id = p_agent_id and h.status = 'HELD'
                      and h.service_id = s.scope_id and h.task_id is null)
                and not exists (
                    select from devart.tasks t
                    where t.agent_id = p_agent_id and t.status = 'IN_PROGRESS')
            union all
            select s.scope, s.reason, t.id
            from devart.tasks t
            cross join lateral devart_private.line_of_work(null, t.id) l
            join devart.stops s
                on s.scope = 'service' and (s.scope_id = t.service_id or exists (
                    select from devart.holds h
                    where h.agent_id = p_agent_id and h.status = 'HELD'
                      and h.service_id = s.scope_id and coalesce(h.task_id, t.id) = t.id))
                or s.scope = 'run' and s.scope_id = any (l.run_ids)
                or s.scope = 'task' and s.scope_id = any (l.task_ids)
            where t.agent_id = p_agent_id and t.status = 'IN_PROGRESS'
            order by scope, task_id nulls first
            limit 1000
        ) a
    );
end
$$;

-- The project that a pause belongs to, or null for a shared service. Errors: P0002, 22023, 42501.
create or replace function devart_private.project_to_pause(p_scope devart.stop_scope, p_id uuid)
returns uuid language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_project_id uuid := case p_scope
        when 'agent' then (select a.project_id from devart.agents a where a.id = p_id)
        when 'service' then (select s.project_id from devart.service_registry s where s.id = p_id)
        when 'run' then coalesce(
            (select r.project_id from devart.workflow_runs r where r.id = p_id),
            (select t.project_id from devart.tasks t where t.workflow_run_id = p_id limit 1))
        when 'task' then (select t.project_id from devart.tasks t where t.id = p_id) end;
begin
    if p_id is null then
        perform devart_private.refuse_argument('id', 'must be given');
    end if;
    if p_scope = 'service'
       and exists (select from devart.service_registry s where s.id = p_id and s.shared) then
        if devart_private.may_stop_installation() then
            return null;
        elsif devart_private.service_usable(p_id, devart.current_project()) then
            perform devart_private.refuse_writing('admins of the installation', 'stops');
        end if;
        v_project_id := null;
    end if;
    if v_project_id is null or not devart_private.in_project(v_project_id) then
        perform devart_private.refuse_argument(
            'id', format('No %s has the id %s.', p_scope, p_id), 'P0002');
    end if;
    return v_project_id;
end
$$;

-- Converts the argument `kind` of pause and resume to a scope. Errors: 22023.
create or replace function devart_private.stop_scope_of(p_kind text)
returns devart.stop_scope language plpgsql immutable
set search_path = pg_catalog, pg_temp as $$
begin
    if p_kind is null or p_kind not in ('agent', 'service', 'run', 'task') then
        perform devart_private.refuse_argument('kind', 'must be agent, service, run or task');
    end if;
    return p_kind::devart.stop_scope;
end
$$;

-- Sends an alert that work was stopped or resumed.
create or replace function devart_private.alert_stop(p_kind text, p_stop devart.stops)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.alert(p_kind, 'stop', jsonb_build_object(
        'scope', p_stop.scope, 'scope_id', p_stop.scope_id, 'reason', p_stop.reason,
        'actor', devart_private.actor(),
        'name', case p_stop.scope
            when 'all' then (select p.name from devart.projects p where p.id = p_stop.project_id)
            when 'agent' then (select a.name from devart.agents a where a.id = p_stop.scope_id)
            when 'service' then
                (select s.name from devart.service_registry s where s.id = p_stop.scope_id)
            when 'task' then
                (select left(t.title, 200) from devart.tasks t where t.id = p_stop.scope_id)
        end), a.id)
    from devart.projects a
    where a.id = coalesce(p_stop.project_id, devart.default_project())
       -- The installation's stop is announced in every project that it holds up.
       or p_stop.project_id is null and a.archived_at is null
          and (p_stop.scope = 'all' or devart_private.service_usable(p_stop.scope_id, a.id));
end
$$;

-- Creates a stop. If it already exists, updates only its reason, if one is given, and stopped_by.
-- stopped_at is kept, because timeouts exclude all the time since the stop began.
create or replace function devart_private.put_stop(
    p_scope devart.stop_scope, p_id uuid, p_project_id uuid, p_reason text
)
returns devart.stops language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_stop devart.stops;
begin
    perform devart_private.check_length('reason', p_reason, 1000);
    lock table devart.stops in exclusive mode;
    -- Repeating a stop is a decision too, although it may change no row.
    perform devart_private.record_stop_decision(p_scope, coalesce(p_id, p_project_id));
    update devart.stops s
    set reason = p_reason, stopped_by = devart_private.actor()
    where s.scope = p_scope
      and coalesce(s.scope_id, s.project_id) is not distinct from coalesce(p_id, p_project_id)
      and p_reason is not null and s.reason is distinct from p_reason;
    insert into devart.stops (scope, scope_id, project_id, reason, stopped_by)
    values (p_scope, p_id, p_project_id, p_reason, devart_private.actor())
    on conflict do nothing
    returning * into v_stop;
    if found then
        perform devart_private.alert_stop('stopped', v_stop);
        return v_stop;
    end if;
    select s.* into v_stop from devart.stops s
    where s.scope = p_scope
      and coalesce(s.scope_id, s.project_id) is not distinct from coalesce(p_id, p_project_id);
    return v_stop;
end
$$;

-- Ends a stop and returns whether it existed. p_id is the paused object, the stopped project, or
-- null for the stop of all projects. Errors: 42501.
create or replace function devart_private.end_stop(p_scope devart.stop_scope, p_id uuid)
returns boolean language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_stop devart.stops;
begin
    lock table devart.stops in exclusive mode;
    delete from devart.stops s
    where s.scope = p_scope and coalesce(s.scope_id, s.project_id) is not distinct from p_id
      and (s.project_id is null or devart_private.in_project(s.project_id))
    returning s.* into v_stop;
    if not found then
        return false;
    elsif v_stop.project_id is null and not devart_private.may_stop_installation() then
        perform devart_private.refuse_writing('admins of the installation', 'stops');
    end if;
    insert into devart_private.past_stops (id, during, project_id)
    select v_stop.id, tstzrange(least(v_stop.stopped_at, now()), now()), v_stop.project_id
    where p_scope = 'all';
    perform devart_private.alert_stop('resumed', v_stop);
    perform devart_private.wake('tasks');
    return true;
end
$$;

-- Stops all work: after the commit, nothing is claimed, started, reserved, extended or dispatched.
-- Dispatched calls can settle, spending is still charged, and running tasks can complete. Agents
-- find out with their next heartbeat. Calling it again updates the reason. Requires a supervisor.
-- It applies to the current project or to all (project_to_stop).
-- Errors: 22023 reason is missing, empty or longer than 1,000 characters, 42501.
create or replace function devart.emergency_stop(reason text)
returns devart.stops language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.require_supervisor('stops');
    if emergency_stop.reason is null then
        perform devart_private.refuse_argument('reason', 'must be given');
    end if;
    return devart_private.put_stop(
        'all', null, devart_private.project_to_stop(), emergency_stop.reason);
end
$$;

-- Ends the emergency stop and returns whether there was one. Individual pauses remain.
-- Errors: 42501.
create or replace function devart.resume_work()
returns boolean language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.require_supervisor('stops');
    if devart_private.end_stop('all', devart_private.project_to_stop()) then
        return true;
    elsif exists (select from devart.stops s where s.scope = 'all' and s.project_id is null) then
        raise exception 'All projects are stopped. An admin of the installation can resume them '
            'from the project "default".'
            using errcode = '42501', detail = '{"field": "all_projects"}';
    end if;
    -- The caller may be an admin in "default", and a supervisor may have stopped only that project.
    return devart_private.end_stop('all', devart.current_project());
end
$$;

-- Like emergency_stop, for one agent, service, run or task (kind). Pausing a run or a task also
-- pauses its descendants, and a paused service is not used as a fallback. Requires a supervisor.
-- Errors: P0002 nothing of that kind has this id, 22023 kind, id or reason, 42501.
create or replace function devart.pause(kind text, id uuid, reason text default null)
returns devart.stops language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_scope devart.stop_scope;
begin
    perform devart_private.require_supervisor('stops');
    v_scope := devart_private.stop_scope_of(pause.kind);
    return devart_private.put_stop(
        v_scope, pause.id, devart_private.project_to_pause(v_scope, pause.id), pause.reason);
end
$$;

-- Ends a pause and returns whether there was one. Works even if the paused object was deleted.
-- Errors: 22023 kind or id, 42501.
create or replace function devart.resume(kind text, id uuid)
returns boolean language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_scope devart.stop_scope;
begin
    perform devart_private.require_supervisor('stops');
    v_scope := devart_private.stop_scope_of(resume.kind);
    if resume.id is null then
        perform devart_private.refuse_argument('id', 'must be given');
    end if;
    return devart_private.end_stop(v_scope, resume.id);
end
$$;
