-- Bulk actions on tasks. Each task is handled separately, so one failure does not affect the
-- others.

-- Applies the action to one task. Returns its new status, or null if it no longer exists.
create or replace function devart_private.change_task(p_task_id uuid, p_action text, p_reason text)
returns devart.task_status language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    case p_action
        when 'cancel' then perform devart.cancel_task(p_task_id, p_reason);
        when 'retry' then perform devart.retry_task(p_task_id);
        when 'delete' then perform devart.delete_task(p_task_id);
        when 'pause' then perform devart.pause('task', p_task_id, p_reason);
        when 'resume' then perform devart.resume('task', p_task_id);
    end case;
    return (
        select t.status from devart.tasks t
        where t.id = p_task_id and devart_private.in_project(t.project_id));
end
$$;

-- Cancels, retries, deletes, pauses or resumes up to 200 tasks. Returns each task with its new
-- status (null if it no longer exists), or with the problem that left it unchanged. reason applies
-- to cancel and pause.
-- Errors: 22023, 42501, and transient ones (devart_private.is_transient_error).
create or replace function devart.change_tasks(
    task_ids uuid[], action text, reason text default null
)
returns table (task_id uuid, status devart.task_status, problem text)
language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_ids uuid[];
begin
    if not coalesce(
        change_tasks.action in ('cancel', 'retry', 'delete', 'pause', 'resume'), false) then
        perform devart_private.refuse_argument(
            'action', 'must be cancel, retry, delete, pause or resume');
    elsif not coalesce(cardinality(change_tasks.task_ids) between 1 and 200, false)
       or array_position(array(select unnest(change_tasks.task_ids)), null) is not null then
        perform devart_private.refuse_argument('task_ids', 'must contain 1 to 200 ids');
    end if;
    perform devart_private.check_length('reason', change_tasks.reason, 1000);
    perform devart_private.require_supervisor(
        case when change_tasks.action in ('pause', 'resume') then 'stops' else 'tasks' end
            ::devart.area);
    v_ids := devart_private.tasks_in_project(change_tasks.task_ids);
    -- Lock everything first, in the global order (ARCHITECTURE.md), because locks last until
    -- commit.
    if change_tasks.action in ('cancel', 'retry', 'delete') then
        perform devart_private.lock_with_dependents(v_ids, change_tasks.action = 'delete');
        perform devart_private.lock_runs_to_complete(v_ids);
    end if;
    if change_tasks.action = 'delete' then
        perform devart_private.keep_runs_ended(v_ids);
    end if;
    for task_id in select distinct u from unnest(change_tasks.task_ids) u order by u loop
        begin
            problem := null;
            status := devart_private.change_task(task_id, change_tasks.action, change_tasks.reason);
        exception when others then
            if devart_private.is_transient_error(sqlstate) then
                raise;
            end if;
            problem := devart_private.refusal_in_words(sqlstate, sqlerrm);
            status := (
                select t.status from devart.tasks t
                where t.id = change_tasks.task_id and t.id = any (v_ids));
        end;
        return next;
    end loop;
end
$$;
