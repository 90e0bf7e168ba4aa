-- A task waits (BLOCKED) until everything it depends on is DONE or SKIPPED:
-- tasks.open_dependencies counts what is not. What depends on a cancelled or deleted task can never
-- run and is cancelled too; what depends on a FAILED one waits, since that may be retried.
-- Lock order: by id. Who completes a single task has that one locked, and then what waits for it;
-- where any of that is older, all of it comes first (pg_devart/src/tasks/complete.rs).
--
-- Planned for single look-ups: sessions keep plans, also those made when the tables were small, and
-- a chain of ten thousand would then be walked by ten thousand scans.

-- What depends on a task. By range and in order, with sorting off: only the index of depends_on
-- gives that. After a vacuum that found next to nothing, a table counts as empty however much it
-- gets, and an index as good as any other: each task of a chain would read the whole of another.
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

-- Refuses what may not be depended on. The share lock makes a dependency that is just being
-- completed either visible as DONE here, or wait and see the new row in unblock_dependents.
-- Errors: 23503 no such task, or not for this agent's eyes, 22023 a circle, or FAILED or CANCELLED,
-- 42501 a caller who may see no task.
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
    -- Policies are asked only after this, and what is refused here would tell of the task.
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
    -- By id, as all who lock several. (What depends on others is younger, as a rule.)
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

-- Whether p_later is p_earlier or depends on it, directly or not. Walked from both ends by turns,
-- each time further, until one end has nothing left: so it costs what the shorter side does.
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
                -- (offset: for each by itself, whatever the statistics say.)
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

-- Refuses a dependency that closes a circle. A task on which nothing depends closes none: so making
-- a chain costs each task the same. The caller has the task locked, so that nothing begins to
-- depend on it. The others come here one by one: opposite halves of a circle, made at once, would
-- not see each other. A transaction that sees the past does not know what has begun to depend on a
-- task since: it comes here, too, unless it has made the task, and then fails if anybody was here,
-- or gave the other task something to wait for. Errors: 22023, 40001.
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

-- Counts what is still open, and blocks or lets go accordingly (pg_devart/src/tasks/runnable.rs).
-- What depends on work from outside is such itself.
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
            -- Written all the same, for who sees the past (refuse_circle).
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
        -- Each locks the task, and what depends on it.
        order by d.task_id, p.repository
    ) o;
    return null;
end
$$;

-- Lets the tasks go that waited for this one and for nothing else any more.
-- Each of them is written, also when it waits on: of two dependencies finishing at once the later
-- one sees the earlier one done, or fails with 40001. Two statements: the first locks in order.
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

-- Locks these tasks under their leases and all that waits for any of them, together by id: tasks
-- that are completed together lock in the same order as others that are, and as whoever makes one
-- that depends on several. One by one, as unblock_dependents does it for each, two batches would
-- wait for each other. So it is with what they change of runs.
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
    -- What was made to depend on them meanwhile is younger, as a rule.
    perform t.id from devart.tasks t
    where t.id = any (array(
        select d.id from unnest(v_task_ids) t cross join devart_private.dependents(t) d (id)
        where d.id <> all (v_waiting)))
    order by t.id
    for no key update;
    perform devart_private.lock_runs_to_complete(v_task_ids);
end
$$;

-- What depends on a task that is DONE no more waits for it again: unblock_dependents will count it
-- down once more. One that somebody works on goes on.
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

drop function if exists devart_private.has_open_dependencies(uuid);
drop function if exists devart_private.ready_status(uuid);

-- Whether the task waits for others or for people. A function, lest a plan begins with all that do.
create or replace function devart_private.waits(p_task_id uuid)
returns boolean language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return (select t.status in ('BLOCKED', 'AWAITING_APPROVAL') from devart.tasks t
            where t.id = p_task_id);
end
$$;

-- All that is cancelled along with these tasks: what waits for any of them, directly or not. And
-- what depends on those whatever its state, which is to be locked with them: it may be about to
-- wait (cancel_if_hopeless).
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

-- Locks these tasks and what depends on them, together by id: for who ends several one after the
-- other, and would lock the second after what the first has changed. p_deletes: they are about to
-- be deleted.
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

-- Locks what depends on a task, for who has locked more than tasks already, and may not wait:
-- whether all of it was free.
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

-- Cancels what waits for this task, directly or not. All at once: those that are cancelled look for
-- what waits for them, too, and find nothing, however long the chain.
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

-- The task of those that this one depends on that is CANCELLED, so that this one can never run.
create or replace function devart_private.cancelled_dependency(p_task_id uuid)
returns uuid language sql stable
set search_path = pg_catalog, pg_temp set enable_seqscan = off
set enable_hashjoin = off set enable_mergejoin = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
    select d.depends_on
    from devart.task_dependencies d
    where d.task_id = p_task_id
      and (select p.status from devart.tasks p where p.id = d.depends_on) = 'CANCELLED'
    limit 1
$$;

-- A task begins to wait, after a retry or when its worker gave it back, and what it waits for may
-- have been cancelled meanwhile. The caller has the task locked: whoever cancels a dependency at
-- this moment, and has that one locked, comes to the task afterwards. Waiting for them would be
-- against the order. (Under REPEATABLE READ the locks tell of changes that are not seen: 40001.)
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

-- Counts again what is open. A dependency that was deleted before it was DONE counts as failed for
-- good: what waited for it is cancelled. One that was merely taken away is waited for no more.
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
