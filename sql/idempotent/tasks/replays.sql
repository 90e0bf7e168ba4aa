-- Doing a task once more, as a new one.

-- Its form without idempotency_key, beside which calls would be ambiguous.
drop function if exists devart.replay_task(uuid, jsonb);

-- Makes a task like this one, whatever became of it, and names it in replay_of. payload: another
-- one, if not null. It belongs to no run and no parent, which have their result. It is trusted no
-- more than the old one, and asks people again if that had to: others than those whose matter the
-- old one is, too. idempotency_key: as of create_task.
-- Errors: P0002 no such task, 22023 payload, 23505 the key was used for something else, 42501.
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

-- The new task of replay_task and fork_task. A null payload or list keeps the original's.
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
    if p_key is not null then
        v_digest := sha256(convert_to(concat(
            'replay ', p_task_id, p_payload::devart.task_payload), 'UTF8'));
    end if;
    insert into devart.tasks as t (
        title, description, priority, payload, service_id, required_capabilities, max_retries,
        estimated_cost_usd, timeout_seconds, needs_approval, trust, repository, replay_of,
        idempotency_key, request_digest, project_id, concurrency_key, concurrency_limit, customer
    )
    select
        o.title, o.description, o.priority, coalesce(p_payload, o.payload), o.service_id,
        coalesce(p_capabilities, o.required_capabilities), o.max_retries,
        o.estimated_cost_usd, o.timeout_seconds,
        o.needs_approval, o.trust, o.repository, o.id, p_key, v_digest,
        o.project_id, case when o.conversation is null then o.concurrency_key end,
        case when o.conversation is null then o.concurrency_limit end, o.customer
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

-- What the caller has made under this key before, where replay_task has made nothing.
-- Errors: as replay_task.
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
