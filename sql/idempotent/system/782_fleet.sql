-- What the API asks for many agents at once (docs/design/fleet.md). Tasks are still handed out only
-- by claim_tasks, and leases extended only by agent_heartbeat, each as the calling agent.

-- The lanes in which tasks wait. Reads the newest 8 tasks of each priority. The fingerprint changes
-- with those, and with the stops.
create or replace function devart_private.ready_lanes()
returns table (id int, project_id uuid, required_capabilities text[], tasks int, fingerprint bigint)
language plpgsql stable security definer
set search_path = pg_catalog, pg_temp set enable_seqscan = off set enable_bitmapscan = off
set enable_sort = off set jit = off set max_parallel_workers_per_gather = 0 as $$
begin
    return query
    select l.id, l.project_id, l.required_capabilities, n.tasks,
           n.fingerprint + (select coalesce(sum(uuid_hash(s.id)), 0) from devart.stops s)
    from devart_private.lanes_with_waiting_tasks() w (id)
    cross join lateral (select o.* from devart_private.lanes o where o.id = w.id limit 1) l
    cross join lateral (
        select count(*)::int as tasks, sum(uuid_hash(q.id) # q.attempt) as fingerprint
        from unnest(enum_range(null::devart.task_priority)) p
        cross join lateral (
            select t.id, t.attempt from devart.tasks t
            where t.status = 'TODO' and t.lane_id = l.id and t.priority = p
            order by t.ready_at desc limit 8) q
    ) n;
end
$$;

-- One row for each id, in order. has_claimed: the agent holds a task that it claimed under this key
-- (pg_devart/src/tasks/claim_replay.sql).
create or replace function devart_private.agent_states(p_ids uuid[], p_claim_keys uuid[])
returns table (
    item bigint, project_id uuid, capabilities text[], active_task_count int, has_claimed boolean,
    is_paused boolean, is_passed_over boolean
) language plpgsql stable security definer
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_generic_plan
set enable_seqscan = off set enable_bitmapscan = off set enable_hashjoin = off
set enable_mergejoin = off set jit = off set max_parallel_workers_per_gather = 0 as $$
begin
    return query
    select i.n, coalesce(a.project_id, devart.default_project()),
           coalesce(a.capabilities::text[], '{}'), a.active_task_count::int,
           i.key is not null and exists (
               select from devart.tasks t
               where t.agent_id = i.id and t.status = 'IN_PROGRESS'
                 and t.lease_token = md5(i.key::text || t.id::text || t.attempt::text)::uuid),
           exists (select from devart.stops s where s.scope = 'agent' and s.scope_id = i.id),
           exists (
               select from devart_private.declined_tasks d
               where d.agent_id = i.id and d.until > now())
           and devart_private.is_passed_over(i.id)
    from unnest(p_ids, p_claim_keys) with ordinality i (id, key, n)
    left join devart.agents a on a.id = i.id
    order by i.n;
end
$$;

-- For each waiting claim, in order: what its agent can do, and whether it should wait. must_claim:
-- claim_tasks would refuse it or replay it.
create or replace function devart_private.claimants_as(
    agent_ids uuid[], caller_claims text[], claim_keys uuid[]
)
returns table (
    project_id uuid, capabilities text[], must_claim boolean, is_blocked boolean,
    is_passed_over boolean
) language plpgsql
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_generic_plan as $$
declare
    v_agent record;
    v_set text;
begin
    for v_agent in select * from devart_private.agent_states(agent_ids, claim_keys) loop
        v_set := set_config('request.jwt.claims', caller_claims[v_agent.item], true);
        v_set := set_config('role', 'devart_agent', true);
        project_id := v_agent.project_id;
        capabilities := v_agent.capabilities;
        is_passed_over := v_agent.is_passed_over;
        begin
            is_blocked := devart.room_for_tasks() = 0 or v_agent.is_paused;
            must_claim := v_agent.has_claimed;
        exception when insufficient_privilege or no_data_found then
            is_blocked := true;
            must_claim := true;
        end;
        return next;
    end loop;
end
$$;

-- Returns agent_heartbeat's answer for each item, in order. Null means that the item changed
-- nothing and must be sent alone: it failed, met a lock, or has enough tasks to delay the others.
-- Tasks are locked agent by agent and not by id, so no wait may last.
create or replace function devart_private.agent_heartbeats_as(
    agent_ids uuid[], caller_claims text[], details text[]
)
returns table (answer jsonb) language plpgsql
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_generic_plan
set lock_timeout = '1ms' as $$
declare
    v_agent record;
    v_set text;
begin
    for v_agent in select * from devart_private.agent_states(agent_ids, null) loop
        v_set := set_config('request.jwt.claims', caller_claims[v_agent.item], true);
        v_set := set_config('role', 'devart_agent', true);
        begin
            answer := case when v_agent.active_task_count <= 500 then
                devart.agent_heartbeat(detail => details[v_agent.item]::jsonb) end;
        exception when others then
            answer := null;
        end;
        return next;
    end loop;
end
$$;
