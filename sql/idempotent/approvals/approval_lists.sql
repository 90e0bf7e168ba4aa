-- Lists approvals by status through an index (tasks/task_lists.sql explains why it is a function).

-- Returns the ids of the current project's approvals with this status, newest first, if the caller
-- may see them. It returns at most max_rows (1 to 1000), starting after the id `before`.
-- Errors: 22023 max_rows out of range.
create or replace function devart.find_approvals(
    status devart.approval_status, before uuid default null, max_rows int default 50
)
returns setof uuid language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_project_id uuid := devart.current_project();
    v_before bytea := devart_private.place_before(find_approvals.before);
begin
    perform devart_private.check_max_rows(find_approvals.max_rows);
    if not devart_private.sees_project(v_project_id) then
        return;
    end if;
    return query
    select a.id from devart.approvals a
    where a.status = find_approvals.status and uuid_send(a.id) < v_before
      and a.project_id = v_project_id
      -- Users cannot decide a customer's confirmation.
      and (a.status <> 'PENDING' or a.detail -> 'approver' is null)
    order by uuid_send(a.id) desc limit find_approvals.max_rows;
end
$$;

-- Whether the request may contain untrusted input: its task is external, or its agent had read
-- external content before it asked. The task is read with the caller's privileges.
create or replace function devart.approval_trust(approval devart.approvals)
returns devart.task_trust language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return greatest(
        approval.trust, (select t.trust from devart.tasks t where t.id = approval.subject_id));
end
$$;
