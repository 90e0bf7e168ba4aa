-- Lanes: the sets of capabilities that a project's tasks require (docs/design/claiming.md). A lane
-- is created with its first task and deleted after a day without use.

-- Created here, in one transaction with the functions: the extension takes this index as the sign
-- that the database has projects (pg_devart/src/projects.rs).
create index if not exists lanes_project_idx on devart_private.lanes (project_id, id);

-- Every project has a general lane, for tasks that require nothing.
create or replace function devart_private.projects_make_lane()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    insert into devart_private.lanes (project_id, required_capabilities) values (new.id, '{}');
    return null;
end
$$;
create or replace trigger projects_make_lane after insert on devart.projects
    for each row execute function devart_private.projects_make_lane();

-- Invalidates the backends' cache of lanes (pg_devart/src/pg/cached.rs). used_at is not cached, so
-- updating it does not fire the trigger.
create or replace trigger lanes_forget_cached
    after insert or delete or update of id, required_capabilities on devart_private.lanes
    for each statement execute function devart_private.forget_cached();
alter table devart_private.lanes enable always trigger lanes_forget_cached;

-- Returns the lane for a canonical set of capabilities, creating it if necessary. p_field is the
-- argument to name in errors. Errors: those of check_new_lane.
create or replace function devart_private.lane_of(
    p_capabilities text[], p_field text default 'required_capabilities',
    p_project_id uuid default devart.current_project()
)
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_lane_id int;
begin
    select l.id into v_lane_id from devart_private.lanes l
    where l.required_capabilities = p_capabilities and l.project_id = p_project_id;
    if not found then
        perform devart_private.check_new_lane(p_capabilities, p_field, p_project_id);
        insert into devart_private.lanes (required_capabilities, created_by, task_id, project_id)
        values (p_capabilities, devart.my_id(), devart.my_task_id(), p_project_id)
        on conflict do nothing;
        select l.id into v_lane_id from devart_private.lanes l
        where l.required_capabilities = p_capabilities and l.project_id = p_project_id;
    end if;
    return v_lane_id;
end
$$;

-- Rejects a lane whose name would not fit an index or a broker, or that exceeds a limit. Each lane
-- slows every claim and heartbeat of the agents that serve it. Operators have no limit. A task
-- token can use a quarter of its agent's limit, and all of an agent's task tokens half, which
-- leaves the rest to the agent. Concurrent calls can exceed a limit slightly, which is harmless.
-- Errors: 22023 a capability is empty or longer than 100 characters, all of them take more than
-- 2,000 bytes, or the caller has reached max_lanes_per_caller, or the project max_lanes.
create or replace function devart_private.check_new_lane(
    p_capabilities text[], p_field text, p_project_id uuid
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_most numeric := devart_private.setting_number('max_lanes_per_caller');
    v_task_id uuid := devart.my_task_id();
begin
    if octet_length(array_to_string(p_capabilities, '')) > 2000
       or exists (
           select from unnest(p_capabilities) c where char_length(c) not between 1 and 100) then
        perform devart_private.refuse_argument(
            p_field, 'must be 1 to 100 characters each and at most 2,000 bytes in total');
    end if;
    if not devart_private.is_api_caller() then
        return;
    end if;
    if (select count(*) >= v_most
            or v_task_id is not null and (
                count(l.task_id) >= v_most / 2
                or count(*) filter (where l.task_id = v_task_id) >= v_most / 4)
        from devart_private.lanes l
        where l.created_by = devart.my_id() and l.project_id = p_project_id) then
        perform devart_private.refuse_argument(
            p_field, 'would exceed your limit of distinct capability sets (the setting '
                'max_lanes_per_caller)');
    end if;
    if (select count(*) from devart_private.lanes l where l.project_id = p_project_id)
       >= devart_private.setting_number('max_lanes') then
        perform devart_private.refuse_argument(
            p_field, 'would exceed the limit of distinct capability sets (the setting max_lanes)');
    end if;
end
$$;

-- Returns the lanes that have queued tasks, with one index probe per lane. An id is negated for
-- tasks that wait for a slot of their concurrency key.
create or replace function devart_private.lanes_with_waiting_tasks()
returns setof int language plpgsql stable
set search_path = pg_catalog, pg_temp set enable_seqscan = off set enable_bitmapscan = off
set jit = off set max_parallel_workers_per_gather = 0 as $$
begin
    return query
    with recursive waiting (lane_id) as (
        (select t.lane_id from devart.tasks t where t.status = 'TODO' order by t.lane_id limit 1)
        union all
        select (select t.lane_id from devart.tasks t
                where t.status = 'TODO' and t.lane_id > w.lane_id order by t.lane_id limit 1)
        from waiting w where w.lane_id is not null
    )
    select w.lane_id from waiting w where w.lane_id is not null;
end
$$;

-- Assigns a lane to tasks whose lane was deleted while they were scheduled, blocked or failed. The
-- caller has locked them. Returns how many.
create or replace function devart_private.give_lanes(p_ids uuid[])
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    -- Bypass check_new_lane, because its limits are for new tasks. An error here would block
    -- tidy_lanes permanently, so that no lane would be freed again.
    insert into devart_private.lanes (project_id, required_capabilities)
    select distinct t.project_id, devart_private.canonical_capabilities(t.required_capabilities)
    from devart.tasks t where t.id = any (p_ids)
    on conflict do nothing;
    update devart.tasks t
    set lane_id = case when t.lane_id < 0 then -1 else 1 end * devart_private.lane_of(
        devart_private.canonical_capabilities(t.required_capabilities),
        p_project_id => t.project_id)
    where t.id = any (p_ids);
    perform devart_private.wake('tasks');
    if devart_private.task_messages_wanted() then
        perform devart_private.send_task_messages('invite', p_ids);
    end if;
    return cardinality(p_ids);
end
$$;

-- Assigns new lanes to up to p_limit queued tasks of these deleted lanes. Returns how many.
create or replace function devart_private.give_lanes_again(p_lane_ids int[], p_limit int)
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    return devart_private.do_rows('give_lanes', array(
        select t.id from devart.tasks t
        where t.status = 'TODO' and t.lane_id = any (p_lane_ids)
          and t.id <> all ((select devart_private.put_off('give_lanes'))::uuid[])
        limit p_limit
        for no key update skip locked));
end
$$;

-- Returns whether the lane is a single capability of an agent that is not deactivated. Heartbeat
-- responses list the lanes' queues, so such a lane must exist before its first task.
create or replace function devart_private.is_capability_of_an_agent(p_lane devart_private.lanes)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    select cardinality(p_lane.required_capabilities) = 1 and exists (
        select from devart.agents a
        where a.status <> 'DEACTIVATED' and a.project_id = p_lane.project_id
          and p_lane.required_capabilities <@ a.capabilities)
$$;

-- Returns whether an online agent could claim the lane's tasks.
create or replace function devart_private.is_served(p_lane devart_private.lanes)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    select exists (
        select from devart.agents a
        where a.status in ('IDLE', 'BUSY') and a.project_id = p_lane.project_id
          and a.capabilities @> p_lane.required_capabilities
          and (a.takes_general_tasks or p_lane.required_capabilities <> '{}'))
$$;

-- Returns the ready_at of a lane's oldest queued task, with one index probe per priority.
create or replace function devart_private.oldest_waiting(p_lane_id int)
returns timestamptz language sql stable
set search_path = pg_catalog, pg_temp set enable_seqscan = off set enable_bitmapscan = off
set jit = off set max_parallel_workers_per_gather = 0 as $$
    select min((
        select t.ready_at from devart.tasks t
        where t.status = 'TODO' and t.lane_id = p_lane_id and t.priority = p
        order by t.ready_at limit 1))
    from unnest(enum_range(null::devart.task_priority)) p
$$;

-- Marks lanes as starved if a task has waited for ten minutes and no online agent can claim it, and
-- sends one alert for each. p_waiting lists the lanes that have queued tasks.
create or replace function devart_private.note_starved_lanes(p_waiting int[])
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_lane record;
begin
    update devart_private.lanes l set starved_since = null
    where l.starved_since is not null
      and (l.id <> all (p_waiting) or devart_private.is_served(l));
    for v_lane in
        update devart_private.lanes l set starved_since = devart_private.oldest_waiting(l.id)
        where l.id = any (p_waiting) and l.starved_since is null
          and not devart_private.is_served(l)
          and devart_private.oldest_waiting(l.id) < now() - interval '10 minutes'
        returning l.required_capabilities, l.starved_since, l.id, l.project_id
    loop
        perform devart_private.alert('tasks_starve', 'lane ' || v_lane.id, jsonb_build_object(
            'capabilities', v_lane.required_capabilities, 'since', v_lane.starved_since),
            v_lane.project_id);
    end loop;
end
$$;

-- Once a minute, records which lanes are in use or starved, repairs tasks without a lane, and
-- deletes up to p_limit lanes that have been unused for a day. General lanes are never deleted. The
-- used_at of lane 1 records the last run. Returns how many were deleted.
create or replace function devart_private.tidy_lanes(p_limit int)
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_waiting int[];
    v_lost int[];
    v_count int;
begin
    update devart_private.lanes l set used_at = now()
    where l.id = 1 and l.used_at < now() - interval '1 minute';
    if not found then
        return 0;
    end if;
    v_waiting := array(select devart_private.lanes_with_waiting_tasks());
    v_lost := array(
        select w from unnest(v_waiting) w
        where not exists (select from devart_private.lanes l where l.id = abs(w)));
    if v_lost <> '{}' then
        perform devart_private.give_lanes_again(v_lost, 1000);
    end if;
    perform devart_private.note_starved_lanes(v_waiting);
    update devart_private.lanes l set used_at = now()
    where l.used_at < now() - interval '1 hour'
      and (l.id = any (v_waiting) or -l.id = any (v_waiting)
           or l.id in (select t.lane_id from devart.tasks t where t.status = 'IN_PROGRESS'));
    delete from devart_private.lanes l
    where l.id in (
        select u.id from devart_private.lanes u
        where u.required_capabilities <> '{}' and u.used_at < now() - interval '1 day'
          and not devart_private.is_capability_of_an_agent(u)
        limit p_limit);
    get diagnostics v_count = row_count;
    return v_count;
end
$$;
