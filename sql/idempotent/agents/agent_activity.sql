-- Agent activity: keys, spending and recent tasks.

-- Returns an agent's active keys as a JSON array of key_id, created_at and expires_at, never the
-- secrets. Returns null unless the caller can read the project.
create or replace function devart.agent_keys(agent_id uuid)
returns jsonb language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
begin
    if not devart_private.sees_project(devart.current_project()) then
        return null;
    end if;
    return (
        select coalesce(
            jsonb_agg(
                jsonb_build_object(
                    'key_id', k.key_id, 'created_at', k.created_at, 'expires_at', k.expires_at)
                order by k.created_at, k.key_id),
            '[]')
        from devart_private.agent_api_keys k
        where k.agent_id = agent_keys.agent_id and k.revoked_at is null
          and coalesce(k.expires_at > now(), true) and devart_private.in_project(
              (select a.project_id from devart.agents a where a.id = k.agent_id)));
end
$$;

-- Summarizes an agent's last 100 tasks: how many are done and failed, and its latest 50 attempts
-- since p_since, as a JSON array in start order. outcome is the task's status after the attempt, or
-- null while the attempt is running.
create or replace function devart_private.work_of_agent(
    p_agent_id uuid, p_since timestamptz, out done int, out failed int, out attempts jsonb
)
language plpgsql stable
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_generic_plan
set enable_seqscan = off set enable_hashjoin = off set enable_mergejoin = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_ids uuid[] := array(
        select f from devart.find_tasks(agent_id => p_agent_id, max_rows => 100) f);
begin
    select count(*) filter (where t.status = 'DONE'), count(*) filter (where t.status = 'FAILED')
    into work_of_agent.done, work_of_agent.failed
    from devart.tasks t where t.id = any (v_ids);
    select coalesce(jsonb_agg(to_jsonb(a) order by a.began_at), '[]') into work_of_agent.attempts
    from (
        select b.task_id, t.title, b.attempt, b.at as began_at, e.at as ended_at,
               e.to_status as outcome
        from devart.tasks t
        -- The time condition prunes the monthly partitions.
        join devart.task_events b on b.task_id = t.id and b.at >= t.created_at
        left join lateral (
            select n.at, n.to_status from devart.task_events n
            where n.task_id = b.task_id and n.id > b.id and n.at >= b.at
            order by n.id limit 1
        ) e on true
        where t.id = any (v_ids) and b.to_status = 'IN_PROGRESS' and b.agent_id = p_agent_id
          and coalesce(e.at >= p_since, true)
        order by b.at desc limit 50
    ) a;
end
$$;

-- How many tasks each agent is running now. devart.agents.active_task_count is older, and stays 0
-- for an agent that sends no heartbeats.
create or replace function devart_private.running_task_counts()
returns table (agent_id uuid, tasks int) language sql stable
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
    select t.agent_id, count(*)::int from devart.tasks t
    where t.status = 'IN_PROGRESS' group by t.agent_id
$$;

-- The agents that can claim nothing because they are running max_tasks_in_hand tasks or more.
create or replace function devart_private.agents_at_limit()
returns table (id uuid, name text, tasks int, max_tasks int) language sql stable
set search_path = pg_catalog, pg_temp as $$
    select a.id, a.name::text, r.tasks, l.max_tasks::int
    from devart_private.setting_number('max_tasks_in_hand') l (max_tasks)
    join devart_private.running_task_counts() r on r.tasks >= l.max_tasks
    join devart.agents a on a.id = r.agent_id
$$;

-- Returns the activity of up to 1000 agents, if the caller can read the project. active_task_count
-- is the current count, and spent_today_usd starts at 0:00 UTC. For the other columns, see
-- devart_private.work_of_agent.
-- Errors: 22023 too many ids.
create or replace function devart.agent_activity(
    agent_ids uuid[], since timestamptz default now() - interval '1 hour'
)
returns table (
    id uuid, name text, status devart.agent_status, last_heartbeat_at timestamptz,
    active_task_count int, is_paused boolean, spent_today_usd numeric, done int, failed int,
    attempts jsonb
)
language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_project_id uuid := devart.current_project();
    v_today date := (now() at time zone 'UTC')::date;
begin
    if cardinality(agent_activity.agent_ids) > 1000 then
        perform devart_private.refuse_argument('agent_ids', 'must contain at most 1000 ids');
    elsif not devart_private.sees_project(v_project_id) then
        return;
    end if;
    return query
    with spent as materialized (
        select u.agent_id, u.spent_usd from devart.usage_by('{agent}', v_today, v_today) u
    ), running as materialized (
        select c.agent_id, c.tasks from devart_private.running_task_counts() c
    )
    select a.id, a.name, a.status, a.last_heartbeat_at, coalesce(r.tasks, 0),
           exists (select from devart.stops s where s.scope = 'agent' and s.scope_id = a.id),
           coalesce(s.spent_usd, 0), w.done, w.failed, w.attempts
    from devart.agents a
    left join spent s on s.agent_id = a.id
    left join running r on r.agent_id = a.id
    cross join lateral devart_private.work_of_agent(a.id, agent_activity.since) w
    where a.id = any (agent_activity.agent_ids) and a.project_id = v_project_id
    order by a.id desc;
end
$$;
