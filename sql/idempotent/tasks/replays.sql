-- Running a task again as a new task.

-- Creates a copy of a task in any status, and records the original in replay_of. payload, if not
-- null, replaces the original's. The copy has no run or parent, because those already have their
-- result. It inherits the original's trust and needs_approval, and users who were involved in the
-- original count as involved in the copy. idempotency_key works as in create_task.
-- Errors: P0002 no such task, 22023 payload, 23505 the key was used for another request, 55000 it
-- is an assignment, 42501.
create or replace function devart.replay_task(
    task_id uuid, payload jsonb default null, idempotency_key text default null
)
returns devart.tasks language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.require_supervisor('tasks');
    return devart_private.copy_task(
        replay_task.task_id, replay_task.payload, null, replay_task.idempotency_key);
end
$$;

-- Creates the new task for replay_task and fork_task. A null p_payload or p_capabilities keeps the
-- original's.
create or replace function devart_private.copy_task(
    p_task_id uuid, p_payload jsonb, p_capabilities text[], p_key text
)
returns devart.tasks language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_digest bytea;
    v_task devart.tasks;
    v_old devart.approvals;
begin
    if exists (
        select from devart.tasks t
        where t.id = p_task_id and t.kind = 'assignment' and devart_private.in_project(t.project_id)
    ) then
        perform devart_private.refuse_argument('task_id',
            'An assignment cannot be copied. Retry it, continue it, or make a new one.', '55000');
    elsif p_key is not null then
        v_digest := sha256(convert_to(concat(
            'replay ', p_task_id, p_payload::devart.task_payload), 'UTF8'));
    end if;
    insert into devart.tasks as t (
        title, description, priority, payload, service_id, required_capabilities, max_retries,
        estimated_cost_usd, timeout_seconds, needs_approval, trust, repository, replay_of,
        idempotency_key, request_digest, project_id, concurrency_key, concurrency_limit, customer,
        kind
    )
    select
        o.title, o.description, o.priority, coalesce(p_payload, o.payload), o.service_id,
        coalesce(p_capabilities, o.required_capabilities), o.max_retries,
        o.estimated_cost_usd, o.timeout_seconds,
        o.needs_approval, o.trust, o.repository, o.id, p_key, v_digest,
        o.project_id, case when o.conversation is null then o.concurrency_key end,
        case when o.conversation is null then o.concurrency_limit end, o.customer, o.kind
    from devart.tasks o where o.id = p_task_id and devart_private.in_project(o.project_id)
    on conflict (
        coalesce(created_by, '00000000-0000-0000-0000-000000000000'), idempotency_key, project_id
    ) where idempotency_key is not null do nothing
    returning t.* into v_task;
    if not found then
        return devart_private.earlier_replay(
            p_task_id, p_key, v_digest);
    end if;
    perform devart_private.copy_task_content(p_task_id, v_task.id);
    insert into devart_private.task_copies (original_id, id) values (p_task_id, v_task.id);
    v_old.subject_id := p_task_id;
    insert into devart_private.task_editors (task_id, editor, edited_at)
    select v_task.id, i.id, max(i.acted_at)
    from devart_private.involved_in_task(v_old) i
    group by i.id;
    perform devart_private.link_as(p_task_id, v_task.id, null);
    return v_task;
end
$$;

-- Returns the task that the caller created earlier with this key, when copy_task inserted nothing.
-- Errors: as in replay_task.
create or replace function devart_private.earlier_replay(p_task_id uuid, p_key text, p_digest bytea)
returns devart.tasks language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_task devart.tasks;
begin
    select t.* into v_task from devart.tasks t
    where t.idempotency_key = p_key
      and t.project_id = coalesce(
          (select o.project_id from devart.tasks o
           where o.id = p_task_id and devart_private.in_project(o.project_id)),
          (select devart.current_project()))
      and coalesce(t.created_by, '00000000-0000-0000-0000-000000000000')
          = coalesce(devart.my_id(), '00000000-0000-0000-0000-000000000000');
    if not found then
        perform devart_private.refuse_argument(
            'task_id', format('No task has the id %s.', p_task_id), 'P0002');
    elsif v_task.request_digest is distinct from p_digest then
        perform devart_private.refuse_argument(
            'idempotency_key', 'was used for another task', '23505');
    end if;
    return v_task;
end
$$;
