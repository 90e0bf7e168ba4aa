-- Functions that the API calls for many agents at once (docs/design/fleet.md).

-- Returns the lanes that have queued tasks. Reads the newest 8 tasks of each priority. The
-- fingerprint changes when those tasks or the stops change.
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
    is_paused boolean, is_passed_over boolean, takes_general_tasks boolean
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
           and devart_private.is_passed_over(i.id),
           a.takes_general_tasks is not false
    from unnest(p_ids, p_claim_keys) with ordinality i (id, key, n)
    left join devart.agents a on a.id = i.id
    order by i.n;
end
$$;

-- For each waiting claim, in order, returns its agent's capabilities and whether it should keep
-- waiting. must_claim means that claim_tasks would refuse or replay the claim.
create or replace function devart_private.claimants_as(
    agent_ids uuid[], caller_claims text[], claim_keys uuid[]
)
returns table (
    project_id uuid, capabilities text[], must_claim boolean, is_blocked boolean,
    is_passed_over boolean, takes_general_tasks boolean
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
        takes_general_tasks := v_agent.takes_general_tasks;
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

-- Records, in one statement, the heartbeats that only repeat the last one: the detail is the same,
-- and lists exactly the leases that the agent holds. There is then nothing for agent_heartbeat to
-- check or decide. Returns agent_heartbeat's result for each of those, and null for the others.
-- Skips locked rows.
create or replace function devart_private.repeat_heartbeats(p_agent_ids uuid[], p_details jsonb[])
returns jsonb[] language plpgsql security definer
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_generic_plan
set enable_seqscan = off set enable_bitmapscan = off set enable_hashjoin = off
set enable_mergejoin = off set jit = off set max_parallel_workers_per_gather = 0 as $$
declare
    v_until timestamptz :=
        now() + make_interval(secs => devart_private.setting_number('lease_seconds'));
    v_answers jsonb[];
begin
    with repeated as materialized (
        select i.n, a.*, held.task_ids
        from unnest(p_agent_ids, p_details) with ordinality i (id, detail, n)
        cross join lateral (
            select o.id, o.status, o.active_task_count, o.project_id, o.capabilities,
                o.takes_general_tasks
            from devart.agents o
            where o.id = i.id and o.status not in ('OFFLINE', 'DEACTIVATED')
              and case when jsonb_typeof(i.detail -> 'lease_tokens') = 'array' then
                  o.detail = i.detail - 'lease_tokens'
                  and o.active_task_count = jsonb_array_length(i.detail -> 'lease_tokens') end
            for no key update skip locked) a
        cross join lateral (
            select array_agg(l.id) as task_ids, count(*) as tasks
            from (
                select t.id from devart.tasks t
                where t.agent_id = a.id and t.status = 'IN_PROGRESS'
                  and i.detail -> 'lease_tokens'
                      ? devart_private.unseal_lease_token(t.lease_token)::text
                for no key update skip locked) l
        ) held
        where held.tasks = a.active_task_count and held.tasks = (
            select count(*) from devart.tasks t
            where t.agent_id = a.id and t.status = 'IN_PROGRESS')
    ), extended as (
        update devart.tasks t set lease_expires_at = v_until
        where t.id = any (array(select unnest(r.task_ids) from repeated r))
    ), heard as (
        update devart.agents a set last_heartbeat_at = now()
        where a.id = any (array(select r.id from repeated r))
    ), queues as materialized (
        select k.*,
            devart_private.queues_of(k.project_id, k.capabilities, k.takes_general_tasks) as names
        from (select distinct r.project_id, r.capabilities, r.takes_general_tasks from repeated r) k
    )
    select array_agg((
        select jsonb_build_object(
            'status', r.status, 'leases_extended', r.active_task_count,
            'active_task_count', r.active_task_count, 'stop', false,
            'stops', devart_private.stops_of_agent(r.id), 'queues', q.names)
        from repeated r join queues q using (project_id, capabilities, takes_general_tasks)
        where r.n = item) order by item)
    into v_answers
    from generate_subscripts(p_agent_ids, 1) item;
    return v_answers;
end
$$;

-- Returns agent_heartbeat's result for each item, in order. Null means that the item changed
-- nothing and must be sent alone: it failed, hit a lock, or has enough tasks to delay the others.
-- Tasks are locked agent by agent instead of in id order, so lock waits must be very short.
create or replace function devart_private.agent_heartbeats_as(
    agent_ids uuid[], caller_claims text[], details text[]
)
returns table (answer jsonb) language plpgsql
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_generic_plan as $$
declare
    v_task_counts int[] := array(
        select s.active_task_count from devart_private.agent_states(agent_ids, null) s);
    v_set text := set_config('role', 'devart_agent', true);
    v_accepted uuid[];
    v_answers jsonb[];
begin
    for i in 1 .. cardinality(agent_ids) loop
        v_set := set_config('request.jwt.claims', caller_claims[i], true);
        v_accepted[i] := devart.my_agent_id();
    end loop;
    v_set := set_config('role', 'none', true);
    v_answers := devart_private.repeat_heartbeats(v_accepted, details::jsonb[]);
    v_set := set_config('role', 'devart_agent', true);
    v_set := set_config('lock_timeout', '1ms', true);
    for i in 1 .. cardinality(agent_ids) loop
        answer := v_answers[i];
        if answer is null and v_task_counts[i] <= 500 then
            v_set := set_config('request.jwt.claims', caller_claims[i], true);
            begin
                answer := devart.agent_heartbeat(detail => details[i]::jsonb);
            exception when others then
                answer := null;
            end;
        end if;
        return next;
    end loop;
end
$$;
