-- A campaign as users see it: one row for each assignment.

-- Equal for two diffs with the same paths, modes and changed lines, whatever is around them.
create or replace function devart_private.digest_of_changed_lines(p_diff jsonb)
returns text language sql immutable
set search_path = pg_catalog, pg_temp set standard_conforming_strings = on as $$
    select encode(sha256(convert_to(jsonb_agg(jsonb_build_array(
        f -> 'path', f -> 'previous_path', f -> 'status', f -> 'old_mode', f -> 'mode', array(
            select l.line
            from string_to_table(f ->> 'patch', e'\n') with ordinality l (line, place)
            where left(l.line, 1) in ('+', '-', '\') order by l.place),
        -- The patch does not show these exactly.
        case when f ->> 'patch' is null or 'true' in (f -> 'is_not_utf8', f -> 'was_binary')
            then f -> 'blob' end
    ) order by f ->> 'path')::text, 'UTF8')), 'hex')
    from jsonb_array_elements(p_diff) f
$$;

-- The columns for the last proposal of a conversation. Null if a later turn has taken it over.
create or replace function devart_private.proposal_in_campaign(p_issue_id uuid)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_id constant uuid := (
        select p.id from devart_private.issue_turns u
        join devart_private.proposals p on p.task_id = u.task_id
        where u.issue_id = p_issue_id and u.subject is not null
        order by p.created_at desc limit 1);
begin
    if v_id is null then
        return null;
    end if;
    return (
        select jsonb_strip_nulls(jsonb_build_object(
            'proposal_id', p.id, 'verification', v -> 'status', 'goal', v #> '{goal,status}',
            'is_flaky', v -> 'is_flaky', 'edited_tests', jsonb_array_length(v -> 'edited_tests'),
            'files', jsonb_array_length(p.diff), 'additions', p.arguments -> 'added_lines',
            'deletions', p.arguments -> 'deleted_lines', 'has_waiting_diff', p.state = 'pending',
            'approval_id', case when p.state = 'pending' then p.approval_id end,
            'turn_id', case when p.state = 'pending' then p.task_id end,
            'same_change', case when p.state = 'pending'
                and v @> '{"status": "passed", "is_flaky": false}'
                and p.merge_commit is null then devart_private.digest_of_changed_lines(p.diff) end))
        from devart_private.proposals p, devart_private.verification_of(p.id) v
        where p.id = v_id and p.diff is not null
          and p.state not in ('returned', 'outdated', 'withdrawn'));
end
$$;

-- Why an assignment ended: the cause, and the end of its turn's output if the caller may read it.
create or replace function devart_private.error_in_campaign(p_error text, p_turn_id uuid)
returns text language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_error constant text := coalesce((
        select (devart_private.whole_turn(t)).last_error from devart.tasks t
        where t.id = p_turn_id and strpos(p_error, devart_private.withheld_mark()) > 0
          and not devart.is_withheld(t.id)), p_error);
begin
    return case when char_length(v_error) > 1000
        then concat(left(split_part(v_error, e'\n', 1), 300), e'\n...', right(v_error, 690))
        else v_error end;
end
$$;

create or replace function devart_private.row_of_campaign(p_task devart.tasks)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_issue devart_private.issues;
    v_turn record;
    v_step jsonb;
begin
    select i.* into v_issue from devart_private.assignments a
    join devart_private.issues i on i.id = a.issue_id where a.task_id = p_task.id;
    select c.id, c.status, u.goal_on_base, (devart_private.last_proposal(c.id)).state into v_turn
    from devart_private.current_turn_of_issue(v_issue.id) c
    join devart_private.issue_turns u on u.task_id = c.id;
    if p_task.status = 'WAITING' and v_turn.status = any (devart_private.finished_statuses()) then
        v_step := devart_private.step_of_assignment(p_task);
    end if;
    return jsonb_build_object(
        'id', p_task.id, 'repository', v_issue.name, 'status', p_task.status,
        'state', devart_private.state_of_issue(
            v_issue.pull_state, v_turn.status, v_turn.state, p_task),
        'outcome', p_task.result -> 'outcome',
        'error', case when p_task.status in ('FAILED', 'CANCELLED', 'SKIPPED')
            then devart_private.error_in_campaign(p_task.last_error, v_turn.id) end,
        'needs_attention', case when v_step ->> 'step' = 'needs_attention'
            then v_step -> 'detail' end,
        -- Retention can delete the turn of a finished assignment.
        'goal', case p_task.result ->> 'outcome' when 'not_needed' then 'met'
            when 'needed' then 'failed'
            else case when p_task.payload ? 'goal' then coalesce(v_turn.goal_on_base, 'not_run') end
            end,
        'verification', null, 'is_flaky', false, 'edited_tests', 0,
        'files', null, 'additions', null, 'deletions', null,
        'pull_request', devart_private.pull_request_json(v_issue), 'turn_id', v_turn.id,
        'proposal_id', null, 'has_waiting_diff', false, 'same_change', null,
        'approval_id', case when 'AWAITING_APPROVAL' in (p_task.status, v_turn.status) then (
            select a.id from devart.approvals a
            where a.subject_id in (p_task.id, v_turn.id) and a.status = 'PENDING'
            order by a.created_at desc limit 1) end
    ) || coalesce(devart_private.proposal_in_campaign(v_issue.id), '{}');
end
$$;

-- Null if the run's workflow has no assign. Errors: P0002.
create or replace function devart.campaign(run_id uuid)
returns jsonb language plpgsql stable security definer
set search_path = pg_catalog, pg_temp set jit = off as $$
declare
    v_run constant devart.workflow_runs := (
        select r from devart.workflow_runs r
        where r.id = campaign.run_id and devart_private.sees_project(r.project_id));
    v_name constant text := (select w.name from devart.workflows w where w.id = v_run.workflow_id);
    v_costs jsonb;
    v_rows jsonb;
    v_is_nothing_needed boolean;
begin
    if v_run.id is null then
        perform devart_private.refuse_argument(
            'run_id', format('No run has the id %s.', campaign.run_id), 'P0002');
    elsif not devart_private.is_campaign(v_run.workflow_id) then
        return null;
    end if;
    select jsonb_object_agg(c.task_id, c.total_usd) into v_costs
    from devart.run_costs(v_run.id) c where c.parent_task_id is null and c.total_usd <> 0;
    select jsonb_agg(r || jsonb_build_object(
            'key', k.key, 'cost_usd', coalesce(v_costs -> t.id::text, '0'),
            'waits_for_budget', a.subject is not distinct from 'budget',
            'has_voted', exists (
                select from devart.approval_votes v
                where v.approval_id = a.id and v.voter = (select devart.my_user_id()))
        ) order by k.position, t.id)
    into v_rows
    from devart.tasks t join devart.task_templates k on k.id = t.template_id
    cross join lateral devart_private.row_of_campaign(t) r
    left join devart.approvals a on a.id = (r ->> 'approval_id')::uuid
    where t.workflow_run_id = v_run.id and k.assign is not null
      and t.kind = 'assignment';
    -- An assignment that failed before its goal ran, as in an empty repository, says nothing.
    select bool_and(r ->> 'outcome' is not distinct from 'not_needed') into v_is_nothing_needed
    from jsonb_array_elements(v_rows) r where not r @> '{"status": "FAILED", "goal": "not_run"}';
    return jsonb_build_object(
        'run_id', v_run.id, 'workflow', v_name, 'status', v_run.status,
        'budget_usd', (
            select b.budget_usd from devart.budgets b
            where b.scope = 'run' and b.scope_id = v_run.id),
        'cost_usd', devart_private.cost_of_run(v_run),
        'advice', nullif(concat_ws(' ', devart_private.advice_on_late_merge(v_run), (
            select min(devart_private.sso_problem(v_run.project_id, k.assign -> 'repositories'))
            from devart.task_templates k
            where k.workflow_id = v_run.workflow_id and k.assign is not null
        ), case when v_is_nothing_needed and not exists (
            select from devart.workflows w join devart.workflow_runs r on r.workflow_id = w.id
            where w.project_id = v_run.project_id and w.name = v_name and r.id < v_run.id
              and jsonb_path_query_array(w.definition, '$.templates[*].assign.goal') = (
                  select jsonb_path_query_array(o.definition, '$.templates[*].assign.goal')
                  from devart.workflows o where o.id = v_run.workflow_id))
            then 'The goal already passes in every repository where it ran. If you expected '
                'changes, check that it fails in a clone that needs one.' end), ''),
        'budget_requests', (
            select count(*) from jsonb_array_elements(v_rows) r
            join devart.approvals a on a.id = (r ->> 'approval_id')::uuid
            where a.subject = 'budget' and a.detail ->> 'scope' = 'run'),
        'can_retry', v_run.status in ('FAILED', 'CANCELLED') or v_run.status <> 'COMPLETED'
            and exists (select from devart_private.campaign_nodes_to_retry(v_run.id)),
        'assignments', coalesce(v_rows, '[]'));
end
$$;
