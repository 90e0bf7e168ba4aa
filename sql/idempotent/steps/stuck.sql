-- Finds stuck tasks. There should be none: every unfinished task has a lease, a place in a queue, a
-- scheduled time, a pending approval, or a wait that is not circular.

-- Returns tasks whose deadline passed more than five minutes ago. Either maintain() is not running,
-- or it fails on them (see devart_private.put_off_rows).
create or replace function devart_private.overdue_tasks()
returns table (task_id uuid, since timestamptz, problem text) language sql stable
set search_path = pg_catalog, pg_temp as $$
    select t.id, t.lease_expires_at, 'its lease expired, but it was not requeued'
    from devart.tasks t
    where t.status = 'IN_PROGRESS' and t.lease_expires_at < now() - interval '5 minutes'
    union all
    select t.id, t.run_at, 'its scheduled time passed, but it was not queued'
    from devart.tasks t
    where t.status = 'SCHEDULED' and t.run_at < now() - interval '5 minutes'
    union all
    select w.task_id, w.expires_at, 'its wait ended, but it was not resumed'
    from devart.task_waits w where w.expires_at < now() - interval '5 minutes'
    union all
    select t.id, a.expires_at, 'its approval request expired, but it is still waiting'
    from devart.approvals a join devart.tasks t on t.id = a.subject_id
    where a.status = 'PENDING' and a.expires_at < now() - interval '5 minutes'
      and t.status = 'AWAITING_APPROVAL'
      and not exists (
          select from devart.task_waits w
          where w.task_id = t.id and w.expires_at < now() - interval '5 minutes')
$$;

-- A separate function, so that the planner cannot start by scanning all finished tasks.
create or replace function devart_private.is_open_dependency(p_task_id uuid)
returns boolean language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return (select t.status not in ('DONE', 'SKIPPED') from devart.tasks t where t.id = p_task_id);
end
$$;

-- Returns tasks that wait for something that does not exist. Hash and merge joins are off so that
-- each waiting task is checked by index, because most tasks are not waiting.
create or replace function devart_private.tasks_without_mover()
returns table (task_id uuid, since timestamptz, problem text) language plpgsql stable
set search_path = pg_catalog, pg_temp
set enable_hashjoin = off set enable_mergejoin = off set jit = off as $$
begin
    return query
    select t.id, t.ready_at, 'it is blocked, but has no unfinished dependency'
    from devart.tasks t
    where t.status = 'BLOCKED' and t.ready_at < now() - interval '5 minutes'
      and not exists (
          select from devart.task_dependencies d
          where d.task_id = t.id and devart_private.is_open_dependency(d.depends_on))
      and (t.template_id is null or (t.workflow_run_id, t.template_id) not in (
          select i.run_id, i.template_id from devart_private.templates_in_turn() i))
    union all
    select t.id, t.ready_at, 'it is awaiting approval, but has no pending request'
    from devart.tasks t
    where t.status = 'AWAITING_APPROVAL'
      and not exists (
          select from devart.approvals a where a.subject_id = t.id and a.status = 'PENDING')
      and not exists (select from devart_private.budget_waits w where w.task_id = t.id)
      and not exists (select from devart.task_waits w where w.task_id = t.id)
    union all
    select t.id, t.ready_at, 'it is waiting, but has no event, timer or child to wait for'
    from devart.tasks t
    where t.status = 'WAITING' and t.kind <> 'assignment'
      and not exists (select from devart.task_waits w where w.task_id = t.id)
    union all
    select w.task_id, w.waiting_since, 'it is waiting for a child task that depends on it'
    from devart.task_waits w
    where w.kind = 'children'
      and exists (select from devart.task_dependencies d where d.depends_on = w.task_id)
      and devart_private.waits_for_itself(w.task_id)
    union all
    select t.id, t.ready_at, 'its queue (lane) no longer exists'
    from devart_private.lanes_with_waiting_tasks() q
    join devart.tasks t on t.lane_id = q and t.status = 'TODO'
    where not exists (select from devart_private.lanes l where l.id = abs(q));
end
$$;

-- Returns the stuck tasks. Operators see all projects, and callers with a role see their current
-- project.
create or replace function devart.stuck_tasks()
returns table (task_id uuid, since timestamptz, problem text)
language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_project_id uuid := devart.current_project();
begin
    if not devart_private.sees_project(v_project_id) then
        return;
    end if;
    return query
    select s.task_id, s.since, s.problem
    from (
        select o.* from devart_private.overdue_tasks() o
        union all
        select m.* from devart_private.tasks_without_mover() m
    ) s
    where not devart_private.is_api_caller()
       or (select t.project_id from devart.tasks t where t.id = s.task_id) = v_project_id;
end
$$;

create or replace view devart.stuck with (security_invoker = true) as
select t.id as task_id, t.title, t.status, s.since, s.problem
from devart.stuck_tasks() s
join devart.tasks t on t.id = s.task_id;
