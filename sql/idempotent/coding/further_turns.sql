-- Sends an assignment's work back, and merges the base into its pull request.

-- Why a conversation cannot get a turn within its assignment's run and budget, or null.
create or replace function devart_private.why_no_further_turn(
    p_issue devart_private.coding_conversations
)
returns text language sql stable
set search_path = pg_catalog, pg_temp as $$
    select case
        when p_issue.pull_state = 'merged' then 'Its pull request was merged.'
        when t.status = 'DONE' then 'It has ended. To look at it again, repeat devart assign.'
        when t.status is distinct from 'WAITING'
            then format('The assignment is not open. To resume it: devart task retry %s', t.id)
        when (devart_private.rule_of_issue(p_issue)).assignable is not true
            then format('No work rule of this project allows assignments in %s.', p_issue.name) end
    from devart_private.assignment_of_issue(p_issue.id) t
$$;

-- Starts the turn that merges the base into a pull request. Returns why it cannot, or null. The
-- caller has locked the assignment.
create or replace function devart_private.start_update(p_issue_id uuid)
returns text language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_problem constant text := (
        select case when i.pull_state is distinct from 'open' then 'It has no open pull request.'
            when exists (select from devart_private.open_turns(i.id)) then 'It has an open turn.'
            else devart_private.why_no_further_turn(i) end
        from devart_private.coding_conversations i where i.id = p_issue_id);
begin
    perform devart_private.add_issue_turn(jsonb_build_object(
        'issue_id', p_issue_id, 'kind', 'update', 'subject', gen_random_uuid(), 'message',
        'devart has merged the base branch into the pull request. Resolve any conflict, fix any '
        'failure that the merge has caused, and change nothing else.'))
    where v_problem is null;
    return v_problem;
end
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
    v_problem := case
        when not devart_private.has_earlier_instructions(v_issue.id)
            then 'It has no work with earlier instructions.'
        when v_task.needs_approval then 'Its approval to start does not cover a revision.'
        when v_task.result ->> 'outcome' = 'declined' and declined is not true
            then 'It was declined. To propose it again, name its repository with --repo.'
        when v_is_retry and exists (
            select from devart.workflow_runs r
            where r.id = v_task.workflow_run_id and r.status = 'FAILED')
                and v_task.status = 'FAILED'
            then format('Its run has failed. To redo all of its failures: devart workflow retry %s',
                v_task.workflow_run_id)
        when v_is_retry then null
        -- A condition is about the base, and a turn on an open pull request has its branch.
        when v_issue.pull_state = 'open' and nullif(
            devart_private.instructions_of(v_issue.id, null) ->> 'only_if',
            devart_private.instructions_of(
                v_issue.id, devart_private.revision_of_work(v_issue.id)) ->> 'only_if') is not null
            then format('A revised condition cannot run on an open pull request. To start again: '
                'devart campaign close %1$s, and then devart task retry %1$s', id)
        when exists (
            select from devart_private.open_turns(v_issue.id) u
            where u.is_afresh and u.commit_id is null) then 'It has already been sent back.'
        when devart_private.pull_status(v_issue) ->> 'state' = 'changed_by_user'
            then 'A user has changed its branch.'
        when exists (
            select from devart_private.open_turns(v_issue.id) u
            where (devart_private.last_proposal(u.task_id)).state = 'publishing')
            then 'Its change is being published. Try again afterwards.'
        else devart_private.why_no_further_turn(v_issue) end;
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
