-- Task counts by status, for boards. Counts are capped, so the cost is bounded however many tasks
-- have finished.

-- Counts a project's tasks with one status, up to p_most.
create or replace function devart_private.count_up_to(
    p_project_id uuid, p_status devart.task_status, p_most int
)
returns bigint language plpgsql stable
-- Plan each call for its status, which determines the index.
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_custom_plan
set enable_seqscan = off set jit = off set max_parallel_workers_per_gather = 0 as $$
begin
    return (select count(*) from (
        select from devart.tasks t
        where t.status = p_status and t.project_id = p_project_id limit p_most) f);
end
$$;

-- Counts the current project's tasks that match all non-null filters, by status. is_more means that
-- the count reached its cap. The cap is 100,000, or 1,000 with a filter or for a final status,
-- because finished tasks keep accumulating and the console polls this.
create or replace function devart.task_counts(
    priority devart.task_priority default null, agent_id uuid default null,
    workflow_run_id uuid default null, flagged boolean default null,
    trust devart.task_trust default null
)
returns table (status devart.task_status, tasks bigint, is_more boolean)
language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_project_id uuid := devart.current_project();
    v_is_filtered boolean := num_nonnulls(
        task_counts.priority, task_counts.agent_id, task_counts.workflow_run_id,
        task_counts.flagged, task_counts.trust) > 0;
begin
    if not devart_private.sees_project(v_project_id) then
        return;
    end if;
    return query
    select s.status, c.tasks, c.tasks = m.most
    from unnest(enum_range(null::devart.task_status)) s (status) cross join lateral (
        select case
            when v_is_filtered or s.status = any (devart_private.finished_statuses()) then 1000
            else 100000 end as most) m
    cross join lateral (
        select case
            when v_is_filtered then (
                select count(*) from devart.find_tasks(
                    status => s.status, priority => task_counts.priority,
                    agent_id => task_counts.agent_id,
                    workflow_run_id => task_counts.workflow_run_id,
                    flagged => task_counts.flagged, trust => task_counts.trust,
                    max_rows => m.most))
            else devart_private.count_up_to(v_project_id, s.status, m.most) end as tasks
        offset 0 -- Stops the planner from repeating the count for each use.
    ) c;
end
$$;
