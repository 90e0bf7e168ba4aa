-- The descendants of a turn. They are cancelled with it, and their effects count as its own.

-- Returns these tasks and all their descendants.
create or replace function devart_private.task_trees(p_task_ids uuid[])
returns uuid[] language plpgsql stable
set search_path = pg_catalog, pg_temp set enable_seqscan = off
set enable_hashjoin = off set enable_mergejoin = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
begin
    return array(
        with recursive tree (id) as (
            select unnest(p_task_ids)
            union
            select t.id from tree p join devart.tasks t on t.parent_task_id = p.id
        )
        select t.id from tree t);
end
$$;

-- The turn that a task is, or descends from. Null if there is none.
create or replace function devart_private.turn_of_task(p_task_id uuid)
returns devart_private.conversation_turns language plpgsql stable
set search_path = pg_catalog, pg_temp set enable_seqscan = off
set enable_hashjoin = off set enable_mergejoin = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
begin
    return (
        with recursive line (id) as (
            select p_task_id
            union
            select t.parent_task_id from line l join devart.tasks t on t.id = l.id
        )
        select c from line l join devart_private.conversation_turns c on c.task_id = l.id limit 1);
end
$$;

-- Locks and returns task_trees, with the children that were created while it waited for a lock.
create or replace function devart_private.lock_task_trees(p_task_ids uuid[])
returns uuid[] language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_locked uuid[];
    v_found uuid[] := devart_private.task_trees(p_task_ids);
begin
    loop
        v_locked := v_found;
        perform devart_private.lock_with_dependents(v_locked, false);
        v_found := devart_private.task_trees(p_task_ids);
        exit when not exists (select unnest(v_found) except select unnest(v_locked));
    end loop;
    return v_found;
end
$$;

-- Cancels those of these tasks that are unfinished. The caller has locked them.
create or replace function devart_private.cancel_unfinished(p_task_ids uuid[], p_reason text)
returns void language plpgsql
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
begin
    update devart.tasks t
    set status = 'CANCELLED', finished_at = now(), lease_token = null, lease_expires_at = null,
        last_error = p_reason
    where t.id = any (p_task_ids) and t.status <> all (devart_private.finished_statuses());
end
$$;
