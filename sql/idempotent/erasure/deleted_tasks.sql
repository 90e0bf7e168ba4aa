-- What remains of a deleted task: its history, an audit entry, and its approvals without text.

-- Strips the content that a customer or an agent wrote from a row in an audit entry.
create or replace function devart_private.audited_without_content(p_table text, p_row jsonb)
returns jsonb language sql stable strict
set search_path = pg_catalog, pg_temp as $$
    select jsonb_object_agg(m.key, m.value) from jsonb_each(p_row) m
    where case p_table
        when 'tasks' then m.key in ('id', 'status', 'trust', 'created_at', 'created_by')
        when 'agent_sandboxes' then m.key in ('agent_id', 'task_id', 'image')
        else m.key not in ('customer', 'reason') end
$$;

-- Whether retention or an erasure is deleting, rather than a user.
create or replace function devart_private.is_forgetting_tasks()
returns boolean language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    return exists (
        select from devart_private.retention_rounds r
        where r.table_name = 'tasks' and r.deletes_in = pg_current_xact_id());
end
$$;

-- Records a task's children, next conversation turn and events before it is deleted, so that a
-- later erasure of the task can still find them.
create or replace function devart_private.remember_task_copies()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
begin
    if not devart_private.is_forgetting_tasks() then
        insert into devart_private.task_copies (original_id, id, kind)
        select old.id, t.id, 'tasks' from devart.tasks t where t.parent_task_id = old.id
        union all (
            select old.id, later.task_id, 'tasks' from devart_private.conversation_turns c
            join devart_private.conversation_turns later
                on later.key_id = c.key_id and later.turn > c.turn and not later.is_copy
            where c.task_id = old.id and not c.is_copy order by later.turn limit 1)
        union all
        select old.id, e, 'events' from unnest(devart_private.events_of_tasks(array[old.id])) e
        on conflict do nothing;
    end if;
    return old;
end
$$;
create or replace trigger tasks_remember_copies before delete on devart.tasks
    for each row execute function devart_private.remember_task_copies();

-- Writes an audit entry for each task that a user deletes, clears the text of its approvals, and
-- deletes its alerts. customer_scope_id lets an erasure of the customer find the task's history.
create or replace function devart_private.audit_deleted_tasks()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_ids uuid[];
begin
    if devart_private.is_forgetting_tasks() then
        return null;
    end if;
    insert into devart.audit_log (actor, action, table_name, row_id, before, project_id)
    select devart_private.actor(), 'delete', 'tasks', o.id::text, jsonb_strip_nulls(
        jsonb_build_object(
            'id', o.id, 'status', o.status, 'created_at', o.created_at, 'created_by', o.created_by,
            'customer_scope_id', devart_private.customer_scope_id(o.project_id, o.customer))),
        o.project_id
    from old_tasks o;
    v_ids := array(select o.id from old_tasks o);
    with emptied as (
        update devart.approvals a
        set action = null, key = null, summary = null, note = null, preconditions = '{}',
            detail = case when a.subject = 'budget' then a.detail end
        where a.subject_id = any (v_ids)
        returning a.id
    ), delegations as (
        update devart.approval_delegations d set comment = null
        from emptied e where d.approval_id = e.id
    )
    update devart.approval_votes v set comment = null from emptied e where v.approval_id = e.id;
    delete from devart.alerts a where coalesce(
        a.payload ->> 'task_id', a.payload ->> 'subject_id', a.payload ->> 'scope_id'
    ) = any (v_ids::text[]);
    return null;
end
$$;
create or replace trigger tasks_audit after delete on devart.tasks
    referencing old table as old_tasks
    for each statement execute function devart_private.audit_deleted_tasks();
