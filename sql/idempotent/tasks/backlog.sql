-- The metric that an autoscaler uses to size a group of agents.

-- Counts the queued and running tasks that an agent with these capabilities can run. Running tasks
-- count so that busy agents are not scaled away. Counting stops at 10,000 queued tasks, which
-- bounds the cost. Errors: 22023 capabilities is null.
create or replace function devart.backlog(capabilities text[])
returns bigint language plpgsql stable security definer
set search_path = pg_catalog, pg_temp set enable_seqscan = off set enable_bitmapscan = off
set jit = off set max_parallel_workers_per_gather = 0 as $$
declare
    v_project_id uuid := devart.current_project();
    v_paused uuid[] := array(select s.scope_id from devart.stops s where s.scope <> 'all');
    v_lanes int[];
    v_waiting bigint := 0;
begin
    if backlog.capabilities is null then
        perform devart_private.refuse_argument('capabilities', 'must not be null');
    end if;
    if not exists (select from devart_private.stops_in(v_project_id) s where s.scope = 'all') then
        v_lanes := array(
            select l.id from devart_private.lanes l
            where l.project_id = v_project_id and l.required_capabilities <@ backlog.capabilities);
        -- The order selects the claim index, so that tasks of other lanes are not read.
        select count(*) into v_waiting
        from (
            select from unnest(v_lanes) l (id), lateral (
                select from devart.tasks t
                where t.status = 'TODO' and t.lane_id = l.id
                  and not array[t.id, t.service_id, t.workflow_run_id] && v_paused
                order by t.priority, t.ready_at limit 10000) t
            limit 10000
        ) w;
    end if;
    return v_waiting + (
        select count(*) from devart.tasks t
        where t.status = 'IN_PROGRESS' and t.project_id = v_project_id
          and t.required_capabilities <@ backlog.capabilities);
end
$$;
