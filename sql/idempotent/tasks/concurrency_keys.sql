-- Which tasks of a concurrency key are offered to agents (docs/design/concurrency-keys.md). The
-- limit itself is enforced when a task starts, in pg_devart/src/tasks/concurrency_keys.rs.

-- Created here, in one transaction with the functions: the extension takes this index as the sign
-- that the database has concurrency keys.
create index if not exists key_queue_order_idx
    on devart_private.key_queue (is_parked, key_id, lane_id, priority, ready_at, task_id)
    where not is_passed;

create or replace function devart_private.concurrency_key_id(p_project_id uuid, p_key text)
returns uuid language plpgsql stable strict
set search_path = pg_catalog, pg_temp as $$
begin
    return encode(
        substr(sha256(uuid_send(p_project_id) || convert_to(p_key, 'UTF8')), 1, 16), 'hex')::uuid;
end
$$;

-- Hides a queued task from claims, or offers it to them. Returns false if it is locked, or if
-- another transaction has already moved it.
create or replace function devart_private.set_parked(p_task_id uuid, p_is_parked boolean)
returns boolean language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_can_move boolean;
begin
    select t.status = 'TODO' and (t.lane_id < 0) <> p_is_parked into v_can_move
    from devart.tasks t where t.id = p_task_id for no key update skip locked;
    if v_can_move is not true then
        return false;
    end if;
    update devart_private.key_queue q set is_parked = p_is_parked
    where q.task_id = p_task_id and q.lane_id <> 0;
    if not found then
        return false;
    end if;
    -- A new ready_at puts it ahead of the claims' cursors.
    update devart.tasks t set lane_id = -t.lane_id, ready_at = clock_timestamp()
    where t.id = p_task_id;
    return true;
end
$$;

-- Reorders tasks of several lanes. Those that an online agent can run form one queue, with the
-- lane_id -1. Each other lane is a separate queue, so that it blocks no runnable task.
create or replace function devart_private.merge_served_lanes(p_tasks devart_private.key_queue[])
returns devart_private.key_queue[] language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_served int[] := array(
        select l.id from devart_private.lanes l
        where l.id = any (array(select q.lane_id from unnest(p_tasks) q)) and exists (
            select from devart.agents a
            where a.status in ('IDLE', 'BUSY') and a.project_id = l.project_id
              and a.capabilities @> l.required_capabilities
              and (a.takes_general_tasks or l.required_capabilities <> '{}')
              and not exists (
                  select from devart.stops s where s.scope = 'agent' and s.scope_id = a.id)));
begin
    for v_index in 1..cardinality(p_tasks) loop
        if p_tasks[v_index].lane_id = any (v_served) then
            p_tasks[v_index].lane_id := -1;
        end if;
    end loop;
    return array(
        select q from unnest(p_tasks) q order by q.lane_id, q.priority, q.ready_at, q.task_id);
end
$$;

-- Whether the first parked task of a key, or its first offered one, is about to leave the queue:
-- the current statement has changed its status, but its trigger has yet to run.
create or replace function devart_private.key_head_is_leaving(p_key_id uuid)
returns boolean language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return exists (
        select from (values (true), (false)) p (is_parked), lateral (
            select q.task_id from devart_private.key_queue q
            where q.is_parked = p.is_parked and q.key_id = p_key_id and q.lane_id > 0
              and not q.is_passed
            order by q.lane_id, q.priority, q.ready_at, q.task_id limit 1) h
        where (select t.status from devart.tasks t where t.id = h.task_id)
            not in ('TODO', 'IN_PROGRESS'));
end
$$;

-- Offers the first tasks of a key, as many as it has free slots, and parks the others. Returns how
-- many it moved. Never waits for a lock.
create or replace function devart_private.offer_slots(p_key_id uuid)
returns int language plpgsql
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_generic_plan
set enable_seqscan = off set enable_bitmapscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_tasks devart_private.key_queue[];
    v_task devart_private.key_queue;
    v_running int := 0;
    v_lane_id int := 0;
    v_taken int;
    v_is_full boolean;
    v_moved int := 0;
    v_next record;
    v_turn uuid := devart_private.current_turn(p_key_id);
begin
    if v_turn is not null then
        return devart_private.offer_turn(p_key_id, v_turn);
    end if;
    -- A shortcut for the most common case: an idle key with one slot and one lane.
    select q.task_id, q.concurrency_limit, q.concurrency_limit = 1 and not exists (
            select from devart_private.key_queue o
            where not o.is_parked and o.key_id = p_key_id and not o.is_passed
        ) and not exists (
            select from devart_private.key_queue o
            where o.is_parked and o.key_id = p_key_id and o.lane_id > q.lane_id and not o.is_passed
        ) as is_alone
    into v_next
    from devart_private.key_queue q
    where q.is_parked and q.key_id = p_key_id and not q.is_passed
    order by q.lane_id, q.priority, q.ready_at, q.task_id limit 1;
    if v_next.is_alone then
        return devart_private.set_parked(v_next.task_id, false)::int;
    end if;
    -- The work below grows with the limit, so a bulk cancellation leaves it to its last task.
    if v_next.concurrency_limit > 10 and devart_private.key_head_is_leaving(p_key_id) then
        return 0;
    end if;
    -- The running and the offered tasks, and the first parked tasks of each lane.
    v_tasks := array(
        with recursive heads (lane_id, concurrency_limit) as (
            select 0, 0
            union all
            select n.* from heads h, lateral (
                select q.lane_id, q.concurrency_limit from devart_private.key_queue q
                where q.is_parked and q.key_id = p_key_id and q.lane_id > h.lane_id
                  and not q.is_passed
                order by q.lane_id, q.priority, q.ready_at, q.task_id limit 1) n
        )
        select c.q from (
            select q from devart_private.key_queue q
            where not q.is_parked and q.key_id = p_key_id and not q.is_passed
            union all
            select p.q from heads h, lateral (
                select q from devart_private.key_queue q
                where q.is_parked and q.key_id = p_key_id and q.lane_id = h.lane_id
                  and not q.is_passed
                order by q.priority, q.ready_at, q.task_id limit h.concurrency_limit) p
        ) c
        order by (c.q).lane_id, (c.q).priority, (c.q).ready_at, (c.q).task_id);
    while v_tasks[v_running + 1].lane_id = 0 loop
        v_running := v_running + 1;
    end loop;
    v_tasks := v_tasks[v_running + 1:];
    if v_tasks[1].lane_id <> v_tasks[cardinality(v_tasks)].lane_id then
        v_tasks := devart_private.merge_served_lanes(v_tasks);
    end if;
    foreach v_task in array v_tasks loop
        if v_task.lane_id <> v_lane_id then
            v_lane_id := v_task.lane_id;
            v_taken := v_running;
            v_is_full := false;
        end if;
        v_is_full := v_is_full or v_taken >= v_task.concurrency_limit;
        if v_task.is_parked <> v_is_full then
            -- A concurrent completion may be offering this task for the slot that it frees.
            continue when not devart_private.set_parked(v_task.task_id, v_is_full);
            v_moved := v_moved + 1;
        end if;
        v_taken := v_taken + 1;
    end loop;
    return v_moved;
end
$$;

-- Records new or changed tasks, which the caller has locked, in the queues of their keys.
create or replace function devart_private.enter_key_queue(p_task_ids uuid[])
returns void language plpgsql
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_generic_plan
set enable_seqscan = off set enable_bitmapscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_key_id uuid;
begin
    for v_key_id in
        with entered as (
            insert into devart_private.key_queue as q (
                task_id, key_id, ready_at, priority, concurrency_limit, lane_id, is_parked)
            select t.id, devart_private.concurrency_key_id(t.project_id, t.concurrency_key),
                t.ready_at, t.priority, coalesce(t.concurrency_limit, 1),
                case t.status when 'TODO' then abs(t.lane_id) else 0 end,
                t.status = 'TODO' and t.lane_id < 0
            from (select * from devart.tasks k where k.id = any (p_task_ids) offset 0) t
            where t.status in ('TODO', 'IN_PROGRESS')
            on conflict (task_id) do update
            set ready_at = case q.lane_id when 0 then excluded.ready_at else q.ready_at end,
                priority = excluded.priority, concurrency_limit = excluded.concurrency_limit,
                lane_id = excluded.lane_id, is_parked = excluded.is_parked, is_passed = false,
                stop_id = null
            returning q.key_id
        )
        select distinct e.key_id from entered e
    loop
        perform devart_private.offer_slots(v_key_id);
    end loop;
end
$$;

-- Undoes a claim's attempt to take a slot. The task keeps its place. p_reason: full, if the key had
-- no free slot; refused, if this agent cannot pay for the task; or busy.
create or replace function devart_private.return_slot(p_task_id uuid, p_reason text)
returns void language plpgsql
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_generic_plan
set enable_seqscan = off set enable_bitmapscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_key_id uuid;
begin
    update devart_private.key_queue q
    set lane_id = (select abs(t.lane_id) from devart.tasks t where t.id = p_task_id),
        is_passed = p_reason = 'refused'
    where q.task_id = p_task_id
    returning q.key_id into v_key_id;
    if p_reason = 'full' then
        perform devart_private.set_parked(p_task_id, true);
    elsif p_reason = 'refused' then
        perform devart_private.offer_slots(v_key_id);
    end if;
end
$$;

create or replace function devart_private.free_slots_of_deleted_tasks()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_generic_plan
set enable_seqscan = off set enable_bitmapscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_key_id uuid;
begin
    if tg_op = 'TRUNCATE' then
        truncate devart_private.key_queue;
        return null;
    end if;
    for v_key_id in
        with gone as (
            delete from devart_private.key_queue q
            where q.task_id = any (array(
                select t.id from old_tasks t where t.concurrency_key is not null))
            returning q.key_id
        )
        select distinct g.key_id from gone g
    loop
        perform devart_private.offer_slots(v_key_id);
    end loop;
    return null;
end
$$;
create or replace trigger tasks_free_slots after delete on devart.tasks
    referencing old table as old_tasks
    for each statement execute function devart_private.free_slots_of_deleted_tasks();
create or replace trigger tasks_free_all_slots after truncate on devart.tasks
    for each statement execute function devart_private.free_slots_of_deleted_tasks();
