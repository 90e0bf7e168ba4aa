-- The part of devart.why that explains a task's concurrency key.

-- Returns up to ten running, or offered, tasks of a key that the caller can see.
create or replace function devart_private.tasks_of_key(p_key_id uuid, p_are_running boolean)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    select coalesce(jsonb_agg(
        jsonb_build_object('id', t.id, 'name', t.title, 'status', t.status) order by t.id), '[]')
    from devart.tasks t
    where t.id = any (array(
        select coalesce(q.stopping_task_id, q.task_id) from devart_private.key_queue q
        where not q.is_parked and q.key_id = p_key_id and not q.is_passed
          and (q.lane_id = 0) = p_are_running
          and devart_private.may_see_task(coalesce(q.stopping_task_id, q.task_id))
        limit 10))
$$;

-- Returns the field `concurrency` of devart.why, and the reason if the task is waiting for a slot.
create or replace function devart_private.why_concurrency(p_task devart.tasks)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_key_id uuid := devart_private.concurrency_key_id(p_task.project_id, p_task.concurrency_key);
    v_limit int := coalesce(p_task.concurrency_limit, 1);
    v_holders jsonb := devart_private.tasks_of_key(v_key_id, true);
    v_running int := (
        select count(*) from devart_private.key_queue q
        where not q.is_parked and q.key_id = v_key_id and q.lane_id = 0 and not q.is_passed);
    v_entry devart_private.key_queue := (
        select q from devart_private.key_queue q where q.task_id = p_task.id);
    v_waits boolean := p_task.status = 'TODO'
        and (v_running >= v_limit or v_entry.is_parked and not v_entry.is_passed);
    v_why jsonb := jsonb_build_object('concurrency', jsonb_build_object(
        'key', p_task.concurrency_key, 'limit', v_limit, 'running', v_running,
        'waiting', v_waits is true, 'holders', v_holders));
begin
    if v_waits is not true then
        return v_why;
    end if;
    return v_why || jsonb_build_object(
        'since', v_entry.ready_at, 'until', null,
        'movers', devart_private.movers('task', case
            when v_running > 0 then v_holders
            else devart_private.tasks_of_key(v_key_id, false) end),
        'why', format(
            'Waiting for a slot of the concurrency key %s: %s running, limit %s.%s',
            to_json(p_task.concurrency_key), v_running, v_limit,
            case when v_running < v_limit then ' Other tasks are ahead of it.' end));
end
$$;

-- Returns the explanation of devart.why for a queued task if all slots of its key that are taken
-- are kept for agents that have yet to stop. Otherwise null.
create or replace function devart_private.why_kept_slot(p_task devart.tasks)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_key_id uuid := devart_private.concurrency_key_id(p_task.project_id, p_task.concurrency_key);
begin
    return (
        select jsonb_build_object(
            'why', 'Waiting for an agent to stop an attempt that was cancelled or taken from it.',
            'until', min(q.kept_until), 'starved_since', null,
            'movers', devart_private.movers('task', devart_private.tasks_of_key(v_key_id, true)))
        from devart_private.key_queue q
        where p_task.status = 'TODO'
          and not q.is_parked and q.key_id = v_key_id and q.lane_id = 0 and not q.is_passed
        having bool_and(q.kept_until is not null)
           and count(*) >= coalesce(p_task.concurrency_limit, 1));
end
$$;
