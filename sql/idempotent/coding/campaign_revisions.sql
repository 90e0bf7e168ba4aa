-- Corrects a campaign: revises its instructions, sends work back, and merges the base into it.

-- The workflow's only template with assign. Errors: 55000.
create or replace function devart_private.revisable_template(p_workflow devart.workflows)
returns devart.task_templates language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.refuse_argument('name', format('The workflow %s must have exactly one '
        'template with assign to be revised. Change its file instead.', p_workflow.name), '55000')
    from devart.task_templates k where k.workflow_id = p_workflow.id and k.assign is not null
    having count(*) <> 1;
    perform devart_private.refuse_argument('name', 'The assignments of this campaign need approval '
        'to start, and that does not cover a revision. Close it, and start a new run.', '55000')
    from devart.workflows w join devart.workflow_runs r on r.workflow_id = w.id
    where (w.project_id, w.name) = (p_workflow.project_id, p_workflow.name)
      and r.status in ('RUNNING', 'PAUSED') and exists (
          select from devart.tasks t
          where t.workflow_run_id = r.id and t.kind = 'assignment' and t.needs_approval);
    return (
        select k from devart.task_templates k
        where k.workflow_id = p_workflow.id and k.assign is not null);
end
$$;

-- A template of a workflow's definition with these changes.
create or replace function devart_private.revised_template(p_template jsonb, p_changes jsonb)
returns jsonb language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select p_template || jsonb_strip_nulls(jsonb_build_object(
        'max_parallel', p_changes -> 'max_open',
        'assign', (p_template -> 'assign') || (p_changes - 'note' - 'max_open')
            || jsonb_strip_nulls(jsonb_build_object(
                -- A revision's prompt has no placeholders.
                'prompt', replace(replace(
                    p_changes ->> 'prompt', '{{', '{{ ''{{'' }}'), '{%', '{{ ''{%'' }}'),
                'notes', coalesce(p_template #> '{assign,notes}', '[]') || (p_changes -> 'note')))))
$$;

-- changes has any of prompt, goal, only_if, script, environment, pr_title, pr_body, labels,
-- reviewers, max_open and note. An empty text removes its member. It also ends the campaign's hold
-- after failures. Errors: P0002, 22023, 23505 a concurrent change, 55000, 42501.
create or replace function devart.revise_campaign(name text, changes jsonb)
returns jsonb language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
#variable_conflict use_variable
declare
    v_old devart.workflows;
    v_new devart.workflows;
    v_template devart.task_templates;
begin
    perform devart_private.require_supervisor('tasks');
    perform devart_private.check_proposed_json('changes', coalesce(changes, 'null'), '{
        "type": "object", "additionalProperties": false, "properties": {
            "prompt": {"type": "string", "minLength": 1}, "goal": {}, "only_if": {}, "script": {},
            "environment": {}, "pr_title": {}, "pr_body": {}, "labels": {}, "reviewers": {},
            "max_open": {"type": "integer", "minimum": 1, "maximum": 10000},
            "note": {"type": "string", "minLength": 1, "maxLength": 10000}}}');
    select w.* into v_old from devart.workflows w
    where w.project_id = (select devart.current_project()) and w.name = name
    order by w.version desc limit 1;
    if not found then
        perform devart_private.refuse_argument(
            'name', format('No campaign has the name %s.', left(name, 100)), 'P0002');
    end if;
    v_template := devart_private.revisable_template(v_old);
    if changes ? 'prompt' and v_template.assign -> 'has_variable_prompt' = 'true' then
        perform devart_private.refuse_argument('prompt', 'The campaign''s prompt has placeholders, '
            'so it is part of each assignment''s key. Add a note instead.', '55000');
    elsif changes ? 'max_open' and v_template.max_parallel is null then
        perform devart_private.refuse_argument(
            'max_open', 'The campaign has no limit, so all of its assignments have begun.',
            '55000');
    elsif changes ? 'note'
        and coalesce(changes ->> 'prompt', v_template.assign ->> 'prompt') is null
    then
        perform devart_private.refuse_argument('note', 'needs a prompt', '55000');
    end if;
    select coalesce(jsonb_object_agg(e.key, nullif(e.value, '""')), '{}') into changes
    from jsonb_each(changes) e;
    v_new := devart.create_workflow(jsonb_set(v_old.definition - 'version', '{templates}', (
        select jsonb_agg(case when t.value ->> 'assign' is null then t.value
            else devart_private.revised_template(t.value, changes) end order by t.ordinality)
        from jsonb_array_elements(v_old.definition -> 'templates') with ordinality t
    )), false, v_old.id);
    -- The stored template has the environment in its normal form.
    insert into devart_private.campaign_revisions
    select v_new.id, changes || case when changes ->> 'environment' is null then '{}'
        else jsonb_build_object('environment', jsonb_strip_nulls(k.assign -> 'environment')) end
    from devart.task_templates k
    where k.workflow_id = v_new.id and k.assign is not null and changes <> '{}'
    on conflict (workflow_id) do update
        set changes = campaign_revisions.changes || (excluded.changes - 'note');
    delete from devart_private.campaign_failures f
    where f.project_id = v_new.project_id and f.name = name;
    insert into devart_private.due_runs (run_id)
    select r.id from devart.workflows w join devart.workflow_runs r on r.workflow_id = w.id
    where w.project_id = v_new.project_id and w.name = name and r.status in ('RUNNING', 'PAUSED');
    return jsonb_build_object('revision', v_new.version, 'message', case
        when v_new.id = v_old.id then 'The instructions are unchanged, and the campaign continues.'
        else format('Work that has not begun follows the revision. It is also stored as version %s '
            'of the workflow %s, which later runs and schedules use.', v_new.version, name) end);
end
$$;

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
