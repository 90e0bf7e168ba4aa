-- How many tasks there are in each status, for boards: counted as far as a board shows it, however
-- many have ended.

drop function if exists devart_private.count_up_to(devart.task_status, int);

-- Of one status, p_most at most.
create or replace function devart_private.count_up_to(
    p_project_id uuid, p_status devart.task_status, p_most int
)
returns bigint language plpgsql stable
-- Planned for the status, which decides the index.
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_custom_plan
set enable_seqscan = off set jit = off set max_parallel_workers_per_gather = 0 as $$
begin
    return (select count(*) from (
        select from devart.tasks t
        where t.status = p_status and t.project_id = p_project_id limit p_most) f);
end
$$;

-- Each status with its tasks that the caller may see and that fulfil all that is not null. With
-- is_more there are at least so many: 100,000; or 1,000 of those that fulfil something, or that
-- have ended, which are more every day, while the console asks again and again.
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
            when v_is_filtered or s.status in ('DONE', 'SKIPPED', 'FAILED', 'CANCELLED') then 1000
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
        offset 0 -- Lest it is counted for each of its uses.
    ) c;
end
$$;
