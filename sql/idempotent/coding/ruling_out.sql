-- Why an assignment is not needed, and its screening while it waits for a place in its campaign.

-- The core's Screening, or null.
create or replace function devart_private.screening_of(
    p_task devart.tasks, p_assignment devart_private.assignments
)
returns text language sql stable
set search_path = pg_catalog, pg_temp as $$
    select case when p_assignment.is_screened then (
            select case when t.status = 'FAILED' then 'failed'
                when t.status = 'DONE' and u.goal_on_base = 'met' then 'ruled_out' end
            from devart.tasks t join devart_private.coding_turns u on u.task_id = t.id
            where t.id = p_assignment.screening_id)
        when p_assignment.key is not null then 'due' end
    where p_task.status = 'BLOCKED' and p_task.payload ? 'screening' and not p_task.needs_approval
$$;

-- The turn has no subject, so it is no part of the conversation.
create or replace function devart_private.start_screening(p_task_id uuid, p_issue_id uuid)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_turn_id constant uuid := devart_private.add_issue_turn(jsonb_build_object(
        'issue_id', p_issue_id, 'kind', 'screening', 'is_afresh', true,
        'message', 'Check whether the repository needs the change.'));
begin
    update devart_private.assignments a set is_screened = true, screening_id = v_turn_id
    where a.task_id = p_task_id;
end
$$;

create or replace function devart_private.why_ruled_out(p_ruled_out_by text)
returns text language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select case p_ruled_out_by when 'only_if' then 'The condition is not met'
        when 'script' then 'The script changed nothing'
        when 'base' then 'The base branch already has the change'
        else 'The goal is already met' end || ', so no change is needed.'
$$;

create or replace function devart_private.why_not_needed(p_issue_id uuid)
returns text language sql stable
set search_path = pg_catalog, pg_temp as $$
    select devart_private.why_ruled_out(u.ruled_out_by) from devart_private.coding_turns u
    where u.issue_id = p_issue_id and u.goal_on_base = 'met' order by u.created_at desc limit 1
$$;

create or replace function devart_private.is_known_needed(p_issue_id uuid)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    select coalesce((
        select u.goal_on_base = 'failed' from devart_private.coding_turns u
        where u.issue_id = p_issue_id and u.goal_on_base is not null
        order by u.created_at desc limit 1), false)
$$;

create or replace function devart_private.advice_on_conditions(p_run_id uuid)
returns text language sql stable
set search_path = pg_catalog, pg_temp as $$
    select 'The condition has ruled out every repository. If you expected changes, check that it '
        'passes in a clone that needs one.'
    from devart.tasks t join devart_private.assignments a on a.task_id = t.id
    where t.workflow_run_id = p_run_id and t.payload ? 'only_if' and t.status <> 'FAILED'
    having bool_and(exists (
        select from devart_private.coding_turns u
        where u.issue_id = a.issue_id and u.ruled_out_by = 'only_if'))
$$;

-- Ends a locked turn whose change the base branch has received in another way.
create or replace function devart_private.end_as_not_needed(p_proposal_id uuid)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_task_id constant uuid :=
        (select p.task_id from devart_private.proposals p where p.id = p_proposal_id);
begin
    perform devart_private.close_proposal(
        p_proposal_id, 'withdrawn', devart_private.why_ruled_out('base'), false);
    update devart_private.coding_turns u set goal_on_base = 'met', ruled_out_by = 'base'
    where u.task_id = v_task_id;
    update devart.tasks t set status = 'DONE', finished_at = now() where t.id = v_task_id;
end
$$;
