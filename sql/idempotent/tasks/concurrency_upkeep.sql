-- The periodic check of concurrency keys. It offers slots that concurrent transactions left free,
-- and lets later tasks overtake paused or declined ones.

-- Returns the id of a pause on this task, its service, its run or an ancestor, or null.
create or replace function devart_private.pause_of_task(p_task_id uuid)
returns uuid language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return (
        select s.id
        from devart.tasks t, devart_private.line_of_work(null, p_task_id) l,
            devart_private.stops_in(t.project_id) s
        where t.id = p_task_id and (
            s.scope = 'service' and s.scope_id = t.service_id
            or s.scope = 'run' and s.scope_id = any (l.run_ids)
            or s.scope = 'task' and s.scope_id = any (l.task_ids))
        limit 1);
end
$$;

-- Lets later tasks overtake a queued task. A paused task is parked until its pause ends, and any
-- other stays on offer. Returns 1, or 0 if the task is locked.
create or replace function devart_private.pass_task(p_task_id uuid, p_stop_id uuid)
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    perform from devart.tasks t where t.id = p_task_id for no key update skip locked;
    if not found then
        return 0;
    end if;
    if p_stop_id is not null then
        perform devart_private.set_parked(p_task_id, true);
    end if;
    update devart_private.key_queue q set is_passed = true, stop_id = p_stop_id
    where q.task_id = p_task_id and q.lane_id <> 0 and q.is_parked = (p_stop_id is not null);
    return found::int;
end
$$;

-- Calls pass_task for the offered tasks of a key that are paused or declined. A pause often covers
-- many tasks, so up to p_limit behind them are checked too. Returns how many were passed.
create or replace function devart_private.pass_stalled_tasks(
    p_key_id uuid, p_any_pause boolean, p_limit int
)
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_task record;
    v_stop_id uuid;
    v_paused_lane_id int;
    v_count int := 0;
begin
    for v_task in
        select q.task_id, q.lane_id, (
            select max(d.until) from devart_private.declined_tasks d where d.task_id = q.task_id
        ) > now() as is_declined
        from devart_private.key_queue q
        where not q.is_parked and q.key_id = p_key_id and q.lane_id > 0 and not q.is_passed
    loop
        v_stop_id := case when p_any_pause then devart_private.pause_of_task(v_task.task_id) end;
        if v_stop_id is not null then
            v_paused_lane_id := v_task.lane_id;
        end if;
        if v_stop_id is not null or v_task.is_declined then
            v_count := v_count + devart_private.pass_task(v_task.task_id, v_stop_id);
        end if;
    end loop;
    if v_paused_lane_id is null then
        return v_count;
    end if;
    for v_task in
        select q.task_id from devart_private.key_queue q
        where q.is_parked and q.key_id = p_key_id and q.lane_id = v_paused_lane_id
          and not q.is_passed
        order by q.priority, q.ready_at, q.task_id limit p_limit
    loop
        v_stop_id := devart_private.pause_of_task(v_task.task_id);
        exit when v_stop_id is null;
        v_count := v_count + devart_private.pass_task(v_task.task_id, v_stop_id);
    end loop;
    return v_count;
end
$$;

-- Restores the queue positions of up to p_limit tasks whose pause has ended. Returns how many.
create or replace function devart_private.restore_resumed_tasks(p_limit int)
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_stop_id uuid := '00000000-0000-0000-0000-000000000000';
    v_ids uuid[] := '{}';
begin
    loop
        select q.stop_id into v_stop_id from devart_private.key_queue q
        where q.stop_id > v_stop_id order by q.stop_id limit 1;
        exit when not found;
        continue when exists (select from devart.stops s where s.id = v_stop_id);
        v_ids := v_ids || array(
            select t.id from devart.tasks t
            where t.id = any (array(
                select q.task_id from devart_private.key_queue q where q.stop_id = v_stop_id
                order by q.priority, q.ready_at limit p_limit - cardinality(v_ids)))
            for no key update skip locked);
    end loop;
    if v_ids <> '{}' then
        perform devart_private.enter_key_queue(v_ids);
    end if;
    return cardinality(v_ids);
end
$$;

-- Checks the next p_limit keys that have parked tasks, or fewer once it has moved as many tasks.
-- Returns how many it moved.
create or replace function devart_private.check_concurrency_keys(p_limit int)
returns int language plpgsql
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_generic_plan
set enable_seqscan = off set enable_bitmapscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_start uuid := (select m.keys_checked_to from devart_private.maintenance m);
    v_key_id uuid := coalesce(v_start, '00000000-0000-0000-0000-000000000000');
    v_any_pause boolean := exists (
        select from devart.stops s where s.scope in ('service', 'run', 'task'));
    v_freed int := devart_private.free_expired_slots(p_limit);
    v_restored int := devart_private.restore_resumed_tasks(p_limit);
    v_count int := 0;
begin
    for v_checked in 1..p_limit loop
        select q.key_id into v_key_id from devart_private.key_queue q
        where q.is_parked and q.key_id > v_key_id and not q.is_passed order by q.key_id limit 1;
        exit when not found;
        v_count := v_count + devart_private.pass_stalled_tasks(v_key_id, v_any_pause, p_limit);
        v_count := v_count + devart_private.offer_slots(v_key_id);
        exit when v_count >= p_limit;
    end loop;
    if v_key_id is distinct from v_start then
        update devart_private.maintenance m set keys_checked_to = v_key_id where m.only_row;
    end if;
    return v_freed + v_restored + v_count;
end
$$;
