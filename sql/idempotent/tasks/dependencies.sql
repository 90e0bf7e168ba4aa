-- A task is BLOCKED until all of its dependencies are DONE or SKIPPED. tasks.open_dependencies
-- counts the others. The dependents of a cancelled or deleted task can never run and are cancelled
-- too. The dependents of a FAILED task keep waiting, because it may be retried.
--
-- Lock order: by id. Completing a single task locks it and then its dependents. If any dependent is
-- older, it first locks all of them together in id order (pg_devart/src/tasks/complete.rs).
--
-- The planner settings force index lookups. Sessions cache plans, including those made when the
-- tables were small, and a chain of ten thousand tasks would then take ten thousand scans.

-- Returns a task's direct dependents. The range condition and ORDER BY, with sorting disabled,
-- force the index on depends_on. After a vacuum of a nearly empty table, the planner treats it as
-- empty however much it grows, and could pick another index and scan all of it for each task.
create or replace function devart_private.dependents(p_task_id uuid)
returns setof uuid language plpgsql stable rows 10
set search_path = pg_catalog, pg_temp set enable_seqscan = off set enable_sort = off
set jit = off set max_parallel_workers_per_gather = 0 as $$
begin
    return query
    select d.task_id from devart.task_dependencies d
    where d.depends_on between p_task_id and p_task_id order by d.depends_on;
end
$$;

-- Validates a new dependency. The share lock ensures that a concurrent completion is either seen
-- here as DONE, or waits and then sees the new row in unblock_dependents.
-- Errors: 23503 no such task, or the agent cannot see it, 22023 a cycle, or the dependency is
-- FAILED or CANCELLED, 42501 the caller cannot see any task.
create or replace function devart_private.task_dependencies_before_insert()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp set enable_seqscan = off
set enable_hashjoin = off set enable_mergejoin = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_status devart.task_status;
    v_sees_all boolean := devart_private.sees_project(devart.current_project());
    v_project_id uuid := (select t.project_id from devart.tasks t where t.id = new.task_id);
begin
    -- Policies are checked after this trigger, and the errors below would reveal facts about the
    -- task.
    if not v_sees_all and coalesce(devart.my_agent_id(), devart.my_task_id()) is null then
        raise exception 'you cannot depend on a task that you do not have access to'
            using errcode = '42501';
    end if;
    if v_project_id is null or not devart_private.in_project(v_project_id) then
        if not v_sees_all then
            raise exception 'you do not have access to this task' using errcode = '42501';
        end if;
        perform devart_private.refuse_argument(
            'task_id', format('No task has the id %s.', new.task_id), '23503');
    end if;
    -- Lock in id order. A task is usually newer than its dependencies.
    if new.task_id < new.depends_on then
        perform from devart.tasks t where t.id = new.task_id for no key update;
    end if;
    -- A task that an agent cannot see must look like one that does not exist.
    if v_sees_all or devart.is_my_task(new.depends_on) then
        select t.status into v_status from devart.tasks t
        where t.id = new.depends_on and t.project_id is not distinct from v_project_id
        for share;
    end if;
    if v_status is null then
        perform devart_private.refuse_argument(
            'depends_on', format('No task has the id %s.', new.depends_on), '23503');
    end if;
    perform from devart.tasks t where t.id = new.task_id for no key update;
    perform devart_private.refuse_circle(new.task_id, new.depends_on);
    if v_status in ('FAILED', 'CANCELLED') then
        perform devart_private.refuse_argument(
            'depends_on', format('A task cannot depend on a task that is %s.', v_status));
    end if;
    return new;
end
$$;

-- Returns whether p_later is p_earlier or depends on it, directly or indirectly. Searches from both
-- ends alternately, with a growing limit, until one side is exhausted. The cost is therefore
-- proportional to the smaller side.
create or replace function devart_private.comes_after(p_later uuid, p_earlier uuid)
returns boolean language plpgsql stable
set search_path = pg_catalog, pg_temp set enable_seqscan = off
set enable_hashjoin = off set enable_mergejoin = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_most bigint := 4;
    v_seen uuid[];
begin
    loop
        v_seen := array(
            with recursive upstream (id) as (
                select p_later
                union
                -- offset 0 forces one lookup per task, whatever the statistics say.
                select d.depends_on from upstream u cross join lateral (
                    select d.depends_on from devart.task_dependencies d
                    where d.task_id = u.id offset 0) d
            ) select u.id from upstream u limit v_most);
        if p_earlier = any (v_seen) or cardinality(v_seen) < v_most then
            return p_earlier = any (v_seen);
        end if;
        v_seen := array(
            with recursive downstream (id) as (
                select p_earlier
                union
                select d from downstream w cross join lateral devart_private.dependents(w.id) d
            ) select w.id from downstream w limit v_most);
        if p_later = any (v_seen) or cardinality(v_seen) < v_most then
            return p_later = any (v_seen);
        end if;
        v_most := v_most * 4;
    end loop;
end
$$;

-- Rejects a dependency that closes a cycle. A task without dependents cannot close one, so building
-- a chain has constant cost per task. The caller has locked the task, so it cannot gain dependents.
-- All other cases serialize on dependency_order, because two halves of a cycle that are created
-- concurrently would not see each other.
--
-- Above read committed, a transaction can miss dependents that are newer than its snapshot. Unless
-- it created the task, it also updates dependency_order. It then fails if another transaction has
-- since done so, or has added a dependency to the other task. Errors: 22023, 40001.
create or replace function devart_private.refuse_circle(p_task_id uuid, p_depends_on uuid)
returns void language plpgsql
set search_path = pg_catalog, pg_temp set enable_seqscan = off
set enable_hashjoin = off set enable_mergejoin = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_may_close boolean := p_task_id = p_depends_on
        or exists (select from devart.task_dependencies d where d.depends_on = p_task_id);
    v_sees_dependents boolean := current_setting('transaction_isolation') = 'read committed'
        or exists (select from devart.tasks t where t.id = p_task_id and t.created_at = now());
begin
    if v_sees_dependents and not v_may_close then
        return;
    end if;
    update devart_private.dependency_order o set changed_by = pg_current_xact_id()
    where o.only_row and o.changed_by is distinct from pg_current_xact_id();
    if not v_may_close then
        return;
    end if;
    if devart_private.comes_after(p_depends_on, p_task_id) then
        perform devart_private.refuse_argument('depends_on', 'must not form a cycle');
    end if;
end
$$;

-- Updates open_dependencies and blocks or unblocks the task (pg_devart/src/tasks/runnable.rs). A
-- task that depends on an external task becomes external.
create or replace function devart_private.task_dependencies_after_insert()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp set enable_seqscan = off
set enable_hashjoin = off set enable_mergejoin = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_task record;
begin
    for v_task in
        select d.task_id, count(*) filter (where (
                select p.status from devart.tasks p where p.id = d.depends_on
            ) not in ('DONE', 'SKIPPED'))::int as open
        from new_dependencies d
        group by d.task_id
    loop
        update devart.tasks t
        set open_dependencies = t.open_dependencies + v_task.open,
            status = case when t.status = 'BLOCKED' and t.open_dependencies + v_task.open = 0
                              then 'TODO'
                          when t.status in ('TODO', 'SCHEDULED') and v_task.open > 0 then 'BLOCKED'
                          else t.status end::devart.task_status
        where t.id = v_task.task_id and (v_task.open > 0 or t.status = 'BLOCKED');
        if not found then
            -- Write the row anyway, so that a transaction with an older snapshot fails
            -- (refuse_circle).
            update devart.tasks t set open_dependencies = t.open_dependencies
            where t.id = v_task.task_id;
        end if;
    end loop;
    perform devart_private.mark_external(array[o.task_id], o.repository)
    from (
        select distinct d.task_id, p.repository
        from new_dependencies d cross join lateral (
            select p.repository from devart.tasks p
            where p.id = d.depends_on and p.trust = 'external' offset 0) p
        -- Each call locks the task and its dependents, so go in id order.
        order by d.task_id, p.repository
    ) o;
    return null;
end
$$;

-- Decrements open_dependencies of this task's dependents, and unblocks those that reach zero. Every
-- dependent is written even if it stays blocked, so when two dependencies finish concurrently, the
-- second sees the first as done or fails with 40001. The first statement locks in id order.
create or replace function devart_private.unblock_dependents(p_task_id uuid)
returns void language plpgsql
set search_path = pg_catalog, pg_temp set enable_seqscan = off
set enable_hashjoin = off set enable_mergejoin = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
begin
    perform t.id from devart.tasks t
    where t.id = any (array(select devart_private.dependents(p_task_id)))
    order by t.id
    for no key update;
    update devart.tasks t
    set open_dependencies = greatest(t.open_dependencies - 1, 0),
        status = case when t.status = 'BLOCKED' and t.open_dependencies <= 1 then 'TODO'
                      else t.status end::devart.task_status
    where t.id = any (array(select devart_private.dependents(p_task_id)));
end
$$;

-- Locks the tasks whose leases match, and all of their dependents, together in id order, and then
-- their runs. That matches the order of other batches and of inserts with several dependencies.
-- Locking task by task, as unblock_dependents does, could deadlock two batches.
create or replace function devart_private.lock_to_complete(
    p_task_ids uuid[], p_lease_tokens uuid[], p_agent_id uuid
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp set enable_seqscan = off
set enable_hashjoin = off set enable_mergejoin = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_task_ids uuid[] := array(
        select t.id
        from unnest(p_task_ids, p_lease_tokens) as f (task_id, lease_token)
        join devart.tasks t
            on t.id = f.task_id and t.lease_token = devart_private.seal_lease_token(f.lease_token)
        where t.status = 'IN_PROGRESS' and (p_agent_id is null or t.agent_id = p_agent_id));
    v_waiting uuid[] := array(
        select d.id from unnest(v_task_ids) t cross join devart_private.dependents(t) d (id));
begin
    perform t.id from devart.tasks t
    where t.id = any (v_task_ids || v_waiting)
    order by t.id
    for no key update;
    -- Lock the dependents that were added in the meantime, which usually have higher ids.
    perform t.id from devart.tasks t
    where t.id = any (array(
        select d.id from unnest(v_task_ids) t cross join devart_private.dependents(t) d (id)
        where d.id <> all (v_waiting)))
    order by t.id
    for no key update;
    perform devart_private.lock_runs_to_complete(v_task_ids);
end
$$;

-- Blocks the dependents of a task that is no longer DONE. unblock_dependents will decrement their
-- counts again. A dependent that is already running continues.
create or replace function devart_private.block_dependents(p_task_id uuid)
returns void language plpgsql
set search_path = pg_catalog, pg_temp set enable_seqscan = off
set enable_hashjoin = off set enable_mergejoin = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
begin
    perform t.id from devart.tasks t
    where t.id = any (array(select devart_private.dependents(p_task_id)))
    order by t.id
    for no key update;
    update devart.tasks t
    set open_dependencies = least(t.open_dependencies, 999999999) + 1,
        status = case when t.status in ('TODO', 'SCHEDULED') then 'BLOCKED'
                      else t.status end::devart.task_status
    where t.id = any (array(select devart_private.dependents(p_task_id)));
end
$$;

-- Returns whether the task is BLOCKED or AWAITING_APPROVAL. It is a separate function so that the
-- planner cannot start by scanning all such tasks.
create or replace function devart_private.waits(p_task_id uuid)
returns boolean language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return (select t.status in ('BLOCKED', 'AWAITING_APPROVAL') from devart.tasks t
            where t.id = p_task_id);
end
$$;

-- Returns the tasks that would be cancelled with these tasks: their waiting dependents, direct or
-- indirect. Also returns the direct dependents of all of them in any state. Those must be locked
-- too, because they may be about to wait (cancel_if_hopeless).
create or replace function devart_private.dependents_of(p_task_ids uuid[])
returns uuid[] language plpgsql stable
set search_path = pg_catalog, pg_temp set enable_seqscan = off
set enable_hashjoin = off set enable_mergejoin = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
begin
    return array(
        with recursive waiting (id) as (
            select d.id from unnest(p_task_ids) t cross join devart_private.dependents(t) d (id)
            union
            select d.id from waiting w cross join devart_private.dependents(w.id) d (id)
            where devart_private.waits(w.id)
        )
        select w.id from waiting w);
end
$$;

-- Locks these tasks and their dependents together, in id order. A caller that ends several tasks in
-- turn would otherwise lock the second task after the first one's dependents. p_deletes means that
-- the tasks are about to be deleted.
create or replace function devart_private.lock_with_dependents(
    p_task_ids uuid[], p_deletes boolean
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp set enable_seqscan = off
set enable_hashjoin = off set enable_mergejoin = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_all uuid[] := p_task_ids || devart_private.dependents_of(p_task_ids);
begin
    if p_deletes then
        perform t.id from devart.tasks t where t.id = any (v_all) order by t.id for update;
    else
        perform t.id from devart.tasks t where t.id = any (v_all) order by t.id for no key update;
    end if;
end
$$;

-- Tries to lock a task's dependents without waiting, for a caller that already holds locks later in
-- the lock order. Returns whether it locked all of them.
create or replace function devart_private.try_lock_dependents(p_task_id uuid)
returns boolean language plpgsql
set search_path = pg_catalog, pg_temp set enable_seqscan = off
set enable_hashjoin = off set enable_mergejoin = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_all uuid[] := devart_private.dependents_of(array[p_task_id]);
begin
    return cardinality(v_all) = cardinality(array(
        select t.id from devart.tasks t
        where t.id = any (v_all) order by t.id for no key update skip locked));
end
$$;

-- Cancels this task's waiting dependents, direct or indirect, in one statement. Their own triggers
-- then find nothing left to cancel, so a long chain does not cause deep recursion.
create or replace function devart_private.cancel_dependents(p_task_id uuid)
returns void language plpgsql
set search_path = pg_catalog, pg_temp set enable_seqscan = off
set enable_hashjoin = off set enable_mergejoin = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_waiting uuid[] := devart_private.dependents_of(array[p_task_id]);
begin
    if v_waiting = '{}' then
        return;
    end if;
    perform t.id from devart.tasks t where t.id = any (v_waiting) order by t.id for no key update;
    update devart.tasks t
    set status = 'CANCELLED', finished_at = now(),
        last_error = format('depends on task %s, which was cancelled', p_task_id)
    where t.id = any (v_waiting) and t.status in ('BLOCKED', 'AWAITING_APPROVAL');
end
$$;

-- Returns a dependency because of which this task can never run, or null: one that is CANCELLED, or
-- an assignment that has ended without a merge.
create or replace function devart_private.cancelled_dependency(p_task_id uuid)
returns uuid language sql stable
set search_path = pg_catalog, pg_temp set enable_seqscan = off
set enable_hashjoin = off set enable_mergejoin = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
    select d.depends_on
    from devart.task_dependencies d
    where d.task_id = p_task_id
      and (select p.status = 'CANCELLED'
               or p.kind = 'assignment'
                   and p.result ->> 'outcome' not in ('merged', 'already_merged', 'not_needed')
           from devart.tasks p where p.id = d.depends_on)
    limit 1
$$;

-- Cancels a task that becomes BLOCKED again, after a retry or a requeue, if a dependency was
-- cancelled in the meantime. The caller has locked the task, so a concurrent cancellation of a
-- dependency reaches the task afterwards. Waiting for that dependency would violate the lock order.
-- Under REPEATABLE READ, the locks raise 40001 for changes that the snapshot does not see.
create or replace function devart_private.cancel_if_hopeless(p_task_id uuid)
returns void language plpgsql
set search_path = pg_catalog, pg_temp set enable_seqscan = off
set enable_hashjoin = off set enable_mergejoin = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_cancelled uuid;
begin
    perform p.id from devart.tasks p
    where p.id = any (array(
            select d.depends_on from devart.task_dependencies d where d.task_id = p_task_id))
      and p.status not in ('DONE', 'SKIPPED')
    order by p.id for share skip locked;
    v_cancelled := devart_private.cancelled_dependency(p_task_id);
    if v_cancelled is not null then
        update devart.tasks t
        set status = 'CANCELLED', finished_at = now(),
            last_error = format('depends on task %s, which was cancelled', v_cancelled)
        where t.id = p_task_id and t.status = 'BLOCKED';
    end if;
end
$$;

-- Recounts open_dependencies. If an unfinished dependency's task was deleted, its waiting
-- dependents are cancelled. If only the dependency row was removed, they stop waiting for it.
create or replace function devart_private.task_dependencies_after_delete()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp set enable_seqscan = off
set enable_hashjoin = off set enable_mergejoin = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_task record;
begin
    if not exists (select from old_dependencies) then
        return null;
    end if;
    perform t.id from devart.tasks t
    where t.id = any (array(select o.task_id from old_dependencies o))
    order by t.id for no key update;
    for v_task in
        select o.task_id,
            bool_or(not exists (select from devart.tasks p where p.id = o.depends_on)) as is_lost,
            (select count(*)::int from devart.task_dependencies d
             where d.task_id = o.task_id and (
                 select p.status from devart.tasks p where p.id = d.depends_on
             ) not in ('DONE', 'SKIPPED'))
            + devart_private.turns_lacked(o.task_id, array_agg(o.depends_on)) as open
        from old_dependencies o
        group by o.task_id
    loop
        update devart.tasks t
        set open_dependencies = v_task.open,
            status = case when t.status not in ('BLOCKED', 'AWAITING_APPROVAL') then t.status
                          when v_task.is_lost and t.open_dependencies > v_task.open
                              then 'CANCELLED'
                          when t.status = 'BLOCKED' and v_task.open = 0 then 'TODO'
                          else t.status end::devart.task_status,
            finished_at = case when v_task.is_lost and t.open_dependencies > v_task.open
                                    and t.status in ('BLOCKED', 'AWAITING_APPROVAL') then now()
                               else t.finished_at end,
            last_error = case when v_task.is_lost and t.open_dependencies > v_task.open
                                   and t.status in ('BLOCKED', 'AWAITING_APPROVAL')
                                  then 'depends on a task that was deleted'
                              else t.last_error end
        where t.id = v_task.task_id and t.open_dependencies <> v_task.open;
    end loop;
    return null;
end
$$;

create or replace trigger task_dependencies_before_insert before insert on devart.task_dependencies
    for each row execute function devart_private.task_dependencies_before_insert();

create or replace trigger task_dependencies_after_insert after insert on devart.task_dependencies
    referencing new table as new_dependencies
    for each statement execute function devart_private.task_dependencies_after_insert();

create or replace trigger task_dependencies_after_delete after delete on devart.task_dependencies
    referencing old table as old_dependencies
    for each statement execute function devart_private.task_dependencies_after_delete();
