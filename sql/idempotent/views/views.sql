-- Summary views for users and dashboards. All run as the caller, under the policies.

-- The conditions match the partial indexes. A single IN list would scan all finished tasks.
create or replace view devart.queue_depth with (security_invoker = true) as
select t.priority, t.status, count(*) as tasks, min(t.ready_at) as oldest_at
from devart.tasks t
where t.status = 'TODO' or t.status = 'SCHEDULED' or t.status = 'IN_PROGRESS'
  or t.status in ('BLOCKED', 'AWAITING_APPROVAL')
group by t.priority, t.status;

create or replace view devart.agent_status_summary with (security_invoker = true) as
select a.status, count(*) as agents, coalesce(sum(a.active_task_count), 0) as active_tasks
from devart.agents a
group by a.status;

-- Each run's progress: its task templates, counted by status.
create or replace view devart.workflow_run_progress with (security_invoker = true) as
select
    r.id, r.workflow_id, w.name as workflow, w.version, r.status, r.reason, r.started_at,
    r.finished_at, n.templates, n.done, n.skipped, n.failed, n.in_progress
from devart.workflow_runs r
join devart.workflows w on w.id = r.workflow_id
cross join lateral (
    select
        count(*) as templates, count(*) filter (where n.status = 'DONE') as done,
        count(*) filter (where n.status = 'SKIPPED') as skipped,
        count(*) filter (where n.status = 'FAILED') as failed,
        count(*) filter (where n.status = 'IN_PROGRESS') as in_progress
    from devart.run_nodes n where n.run_id = r.id and n.template_id is not null
) n;

-- Passages that wait to be embedded, or cannot be.
create or replace view devart.knowledge_backlog with (security_invoker = true) as
select k.status, count(*) as passages, min(k.updated_at) as oldest_at
from devart.knowledge_base k
where k.status <> 'READY' and k.position is not null
group by k.status;
