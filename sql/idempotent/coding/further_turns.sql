-- Sends an assignment's work back, and merges the base into its pull request.

-- Starts the turn that merges the base into a pull request. The caller has locked the assignment.
create or replace function devart_private.add_update_turn(p_issue_id uuid)
returns uuid language sql
set search_path = pg_catalog, pg_temp as $$
    select devart_private.add_issue_turn(jsonb_build_object(
        'issue_id', p_issue_id, 'kind', 'update', 'subject', gen_random_uuid(), 'message',
        'devart has merged the base branch into the pull request. Resolve any conflict, fix any '
        'failure that the merge has caused, and change nothing else.'))
$$;

-- Work that was rejected or closed is sent back only with declined. Errors: P0002, 42501.
create or replace function devart.redo_assignment(
    id uuid, declined boolean default false, dry_run boolean default false
)
returns jsonb language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
#variable_conflict use_variable
declare
    v_task devart.tasks;
    v_issue devart_private.coding_conversations;
    v_is_retry boolean;
    v_problem text;
begin
    perform devart_private.require_supervisor('tasks');
    select t.* into v_task from devart.tasks t
    where t.id = id and t.kind = 'assignment' and devart_private.in_project(t.project_id)
    for no key update;
    if not found then
        perform devart_private.refuse_argument(
            'id', format('No assignment has the id %s.', id), 'P0002');
    end if;
    perform devart_private.require_active_project(v_task.project_id);
    v_issue := devart_private.issue_of_assignment(id);
    v_is_retry := v_task.status = 'FAILED' or v_task.result ->> 'outcome' = 'declined';
    v_problem := devart_private.refusal_of(id, 'redo', null, declined is true);
    if v_problem is null and dry_run is not true and v_is_retry then
        begin
            perform devart.retry_task(id);
        exception when object_not_in_prerequisite_state then
            v_problem := sqlerrm;
        end;
    elsif v_problem is null and dry_run is not true then
        perform devart_private.make_way_for_turn(v_issue.id, true);
        perform devart_private.cancel_turns(
            array(select u.task_id from devart_private.open_turns(v_issue.id) u),
            'The instructions were revised.');
        perform devart_private.add_issue_turn(jsonb_build_object(
            'issue_id', v_issue.id, 'kind', 'redo', 'subject', gen_random_uuid(), 'is_afresh', true,
            'message', 'Do the work again with the revised instructions.'));
    end if;
    return jsonb_build_object('accepted', v_problem is null,
        'message', coalesce(v_problem, 'It starts again with the revised instructions.'));
end
$$;
