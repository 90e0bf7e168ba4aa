-- What remains of a deleted task: its history, an audit entry, and its approvals without text.

-- A row of an audit entry, with nothing that a customer or an agent wrote.
create or replace function devart_private.audited_without_content(p_table text, p_row jsonb)
returns jsonb language sql stable strict
set search_path = pg_catalog, pg_temp as $$
    select jsonb_object_agg(m.key, m.value) from jsonb_each(p_row) m
    where case p_table
        when 'tasks' then m.key in ('id', 'status', 'created_at', 'created_by', 'project_id')
        else m.key not in ('customer', 'reason') end
$$;

-- customer_scope_id lets a later erasure find the task's history. Retention and erasure, which
-- delete through forget_tasks, write no entry for each task.
create or replace function devart_private.audit_deleted_tasks()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_ids uuid[];
begin
    if exists (
        select from devart_private.retention_rounds r
        where r.table_name = 'tasks' and r.deletes_in = pg_current_xact_id()
    ) then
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
