-- Cancels the descendants of a cancelled task, and restores them when it is retried. The trigger on
-- tasks calls both (pg_devart/src/tasks/descendants.rs). Descendants that were cancelled with a
-- task have its finished_at.

-- The descendants of a task. An assignment cancels and starts its own turns, so they are left out.
create or replace function devart_private.descendants_of(p_task_id uuid)
returns uuid[] language plpgsql stable
set search_path = pg_catalog, pg_temp set enable_seqscan = off
set enable_hashjoin = off set enable_mergejoin = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
begin
    return array(
        with recursive tree (id, kind) as (
            select t.id, t.kind from devart.tasks t where t.id = p_task_id
            union
            select t.id, t.kind
            from tree p join devart.tasks t on t.parent_task_id = p.id
            where p.kind <> 'assignment'
        )
        select t.id from tree t where t.id <> p_task_id);
end
$$;

-- The caller has locked the task, and may hold later locks, so locked descendants are left to
-- maintain(). Returns how many were cancelled.
create or replace function devart_private.cancel_descendants(p_task_id uuid)
returns int language plpgsql
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_task devart.tasks;
    v_open uuid[];
    v_cancelled uuid[];
begin
    select t.* into v_task from devart.tasks t where t.id = p_task_id and t.status = 'CANCELLED';
    if not found or current_setting('devart.keeps_descendants_of', true) = p_task_id::text
        -- A run that has failed or was cancelled does this itself, in batches.
        or devart_private.is_over(v_task.workflow_run_id, v_task.template_id) and exists (
            select from devart.workflow_runs r
            where r.id = v_task.workflow_run_id and r.reason is not null) then
        return 0;
    end if;
    v_open := array(
        select t.id from unnest(devart_private.descendants_of(p_task_id)) d (id)
        join devart.tasks t on t.id = d.id
        where t.status <> all (devart_private.finished_statuses()));
    if v_open = '{}' then
        return 0;
    end if;
    v_cancelled := devart_private.cancel_locked(array(
            select t.id from devart.tasks t
            where t.id = any (v_open) and t.status <> all (devart_private.finished_statuses())
            order by t.id for no key update skip locked),
        format('descends from task %s, which was cancelled', p_task_id));
    update devart.tasks t set finished_at = coalesce(v_task.finished_at, now())
    where t.id = any (v_cancelled || p_task_id)
      and t.finished_at is distinct from coalesce(v_task.finished_at, now());
    if cardinality(v_cancelled) < cardinality(v_open) then
        insert into devart_private.cancelled_ancestors values (p_task_id) on conflict do nothing;
    end if;
    return cardinality(v_cancelled);
end
$$;

-- Cancels the descendants that were locked when these tasks were cancelled. Returns how many.
create or replace function devart_private.cancel_these_descendants(p_ids uuid[])
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_id uuid;
    v_count int := 0;
begin
    foreach v_id in array p_ids loop
        perform from devart.tasks t where t.id = v_id for no key update skip locked;
        continue when not found and exists (select from devart.tasks t where t.id = v_id);
        delete from devart_private.cancelled_ancestors a where a.task_id = v_id;
        v_count := v_count + devart_private.cancel_descendants(v_id);
    end loop;
    return v_count;
end
$$;

create or replace function devart_private.cancel_late_descendants(p_limit int)
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    return devart_private.do_rows('cancel_these_descendants', array(
        select a.task_id from devart_private.cancelled_ancestors a
        where a.task_id <> all (
            (select devart_private.put_off('cancel_these_descendants'))::uuid[])
        order by a.task_id limit p_limit));
end
$$;

-- Requeues the descendants that were cancelled with a task at p_cancelled_at. One that was
-- scheduled keeps its time. Locked ones are skipped, since they are being retried or deleted.
create or replace function devart_private.restore_descendants(
    p_task_id uuid, p_cancelled_at timestamptz
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_descendants constant uuid[] := devart_private.descendants_of(p_task_id);
begin
    update devart.tasks t
    set status = 'TODO', retry_count = 0, rescue_count = 0, finished_at = null, agent_id = null,
        lease_token = null
    where t.id = any (array(
        select d.id from devart.tasks d
        where d.id = any (v_descendants) and d.status = 'CANCELLED'
          and d.finished_at = p_cancelled_at
        order by d.id for no key update skip locked));
end
$$;
