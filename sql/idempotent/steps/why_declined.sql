-- The part of devart.why that says why agents have declined a task (tasks/declined_tasks.sql).

-- The reasons of the last three agents, if the task has no other agent to wait for; otherwise null.
-- A reason may contain untrusted input, so agents do not get it.
create or replace function devart_private.why_declined(p_task devart.tasks)
returns text language sql stable
set search_path = pg_catalog, pg_temp as $$
    select string_agg(
        format('Agent %s declined it: %s.', r.name, rtrim(r.reason, '.')), ' '
        order by r.attempt desc)
    from (
        select a.name, d.reason, d.attempt
        from devart_private.declined_tasks d join devart.agents a on a.id = d.agent_id
        where d.task_id = p_task.id and d.reason <> '' order by d.attempt desc limit 3
    ) r
    where devart_private.is_declined(p_task) and devart_private.sees_project(p_task.project_id)
      and (p_task.status = 'SCHEDULED' or not exists (
          select from devart_private.able_agents(p_task) a
          where not a.is_paused and not exists (
              select from devart_private.declined_tasks d
              where d.task_id = p_task.id and d.agent_id = a.id)))
$$;

-- Null unless the task is a turn that waits for its provider (tasks/provider_outages.sql).
create or replace function devart_private.why_outage(p_task devart.tasks)
returns text language sql stable
set search_path = pg_catalog, pg_temp as $$
    select format('It waits for its model''s provider until %s, without using retries.',
        devart_private.minute(d.deadline))
    from devart_private.outage_deadline(p_task.id) d (deadline)
    where d.deadline is not null and devart_private.is_declined(p_task)
$$;
