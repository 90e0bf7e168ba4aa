-- A campaign as users see it: one row for each assignment.

-- The last proposal of a conversation. Null if it has no diff, or a later turn has taken it over.
create or replace function devart_private.shown_proposal(p_issue_id uuid)
returns uuid language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return (
        select case when p.diff is not null and p.state not in ('returned', 'outdated', 'withdrawn')
            then p.id end
        from devart_private.coding_turns u join devart_private.proposals p on p.task_id = u.task_id
        where u.issue_id = p_issue_id and u.subject is not null
        order by p.created_at desc limit 1);
end
$$;

-- The columns for shown_proposal.
create or replace function devart_private.proposal_in_campaign(p_issue_id uuid)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_id constant uuid := devart_private.shown_proposal(p_issue_id);
begin
    if v_id is null then
        return null;
    end if;
    return (
        select jsonb_strip_nulls(jsonb_build_object(
            'proposal_id', p.id, 'verification', v -> 'status', 'goal', v #> '{goal,status}',
            'is_verified', v -> 'is_verified', 'has_no_new_failures', v -> 'has_no_new_failures',
            'tests', v -> 'tests', 'is_flaky', v -> 'is_flaky', 'made_by', p.made_by,
            'verdict', v -> 'verdict', 'edited_tests', jsonb_array_length(v -> 'edited_tests'),
            'changes_workflows', devart_private.changes_workflows(p.id),
            'files', jsonb_array_length(p.diff), 'additions', p.arguments -> 'added_lines',
            'deletions', p.arguments -> 'deleted_lines', 'has_waiting_diff', p.state = 'pending',
            'has_preview', p.state = 'previewed',
            'approval_id', case when p.state = 'pending' then p.approval_id end,
            'turn_id', case when p.state = 'pending' then p.task_id end,
            'same_change', case when p.state in ('pending', 'previewed')
                then devart_private.digest_of_change(p, v) end))
        from devart_private.proposals p, devart_private.verdict_of_proposal(p.id) v
        where p.id = v_id);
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

-- The functions that it calls are in PL/pgSQL, since Postgres plans an SQL function at each call.
-- Their plans must use indexes, because a session keeps those that it made for small tables.
create or replace function devart_private.row_of_campaign(p_task devart.tasks)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_generic_plan
set enable_seqscan = off set enable_hashjoin = off set enable_mergejoin = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_issue devart_private.coding_conversations;
    v_turn record;
    v_step jsonb;
    v_state text;
begin
    select i.* into v_issue from devart_private.assignments a
    join devart_private.coding_conversations i on i.id = a.issue_id where a.task_id = p_task.id;
    select c.id, c.status, t.last_error, u.goal_on_base,
        (devart_private.last_proposal(c.id)).state into v_turn
    from devart_private.current_turn_of_issue(v_issue.id) c
    join devart_private.coding_turns u on u.task_id = c.id join devart.tasks t on t.id = c.id;
    if p_task.status = 'WAITING' and v_turn.status = any (devart_private.finished_statuses()) then
        v_step := devart_private.step_of_assignment(p_task);
    end if;
    v_state :=
        devart_private.state_of_issue(v_issue.pull_state, v_turn.status, v_turn.state, p_task);
    return jsonb_build_object(
        'id', p_task.id, 'run_id', p_task.workflow_run_id, 'repository', v_issue.name,
        'status', p_task.status, 'state', v_state,
        'waiting', devart_private.wait_of_assignment(p_task, v_issue, v_turn.id, v_state),
        'why_not_needed', case when v_state = 'not_needed'
            then devart_private.why_not_needed(v_issue.id) end,
        'has_earlier_instructions', devart_private.has_earlier_instructions(v_issue.id),
        'outcome', p_task.result -> 'outcome',
        'error', case when p_task.status in ('FAILED', 'CANCELLED', 'SKIPPED')
            then devart_private.error_in_campaign(p_task.last_error, coalesce(v_turn.id, (
                select a.screening_id from devart_private.assignments a
                where a.task_id = p_task.id)))
            when v_state = 'failed' and v_step ->> 'step' = 'needs_attention'
                then devart_private.error_in_campaign(v_turn.last_error, v_turn.id) end,
        'needs_attention', case when v_step ->> 'step' = 'needs_attention'
            then v_step -> 'detail' end,
        'goal', case when not devart_private.instructions_of(v_issue.id, null) ? 'goal' then null
            when v_state = 'needed' then 'failed'
            when v_state <> 'not_needed' then coalesce(v_turn.goal_on_base, 'not_run')
            -- Retention can delete the turn of a finished assignment.
            when not exists (
                select from devart_private.coding_turns u
                where u.issue_id = v_issue.id and u.ruled_out_by = 'only_if') then 'met'
            else 'not_run' end,
        'verification', null, 'is_flaky', false, 'edited_tests', 0, 'is_verified', false,
        'has_no_new_failures', false, 'tests', null, 'made_by', null, 'changes_workflows', false,
        'has_preview', false, 'verdict', null,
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

-- The rows of these assignments, in the order of the task templates and then of the repositories.
create or replace function devart_private.rows_of_campaign(p_task_ids uuid[])
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp set jit = off as $$
declare
    v_costs jsonb;
begin
    select jsonb_object_agg(c.task_id, c.total_usd) into v_costs
    from (select distinct t.workflow_run_id from devart.tasks t where t.id = any (p_task_ids)) r,
        devart.run_costs(r.workflow_run_id) c
    where c.parent_task_id is null and c.total_usd <> 0;
    return (
        select coalesce(jsonb_agg(r || jsonb_build_object(
            'key', k.key, 'cost_usd', coalesce(v_costs -> t.id::text, '0'),
            'waits_for_budget', a.subject is not distinct from 'budget',
            'has_voted', exists (
                select from devart.approval_votes v
                where v.approval_id = a.id and v.voter = (select devart.my_user_id()))
        ) order by k.position, case when k.assign ->> 'repositories' is not null
            then lower(r ->> 'repository') end collate "C", t.id), '[]')
        from unnest(p_task_ids) g (id) join devart.tasks t on t.id = g.id
        join devart.task_templates k on k.id = t.template_id
        cross join lateral devart_private.row_of_campaign(t) r
        left join devart.approvals a on a.id = (r ->> 'approval_id')::uuid);
end
$$;

-- p_rows are those of rows_of_campaign, and may include other runs'.
create or replace function devart_private.advice_on_run(p_run devart.workflow_runs, p_rows jsonb)
returns text language sql stable
set search_path = pg_catalog, pg_temp as $$
    select nullif(concat_ws(' ', devart_private.why_campaign_holds(o.project_id, o.name),
        devart_private.advice_on_late_merge(p_run), (
            select min(devart_private.sso_problem(p_run.project_id, k.assign -> 'repositories'))
            from devart.task_templates k where k.workflow_id = o.id and k.assign is not null
        ), coalesce(devart_private.advice_on_conditions(p_run.id), case when (
            -- One that failed before its goal ran, as in an empty repository, says nothing.
            select bool_and(r @> '{"outcome": "not_needed", "goal": "met"}')
            from jsonb_array_elements(p_rows) r
            where not r @> '{"status": "FAILED", "goal": "not_run"}'
        ) and not exists (
            select from devart.workflows w join devart.workflow_runs r on r.workflow_id = w.id
            where w.project_id = o.project_id and w.name = o.name and r.id < p_run.id
              and jsonb_path_query_array(w.definition, '$.templates[*].assign.goal')
                  = jsonb_path_query_array(o.definition, '$.templates[*].assign.goal'))
            then 'The goal already passes in every repository where it ran. If you expected '
                'changes, check that it fails in a clone that needs one.' end)), '')
    from devart.workflows o where o.id = p_run.workflow_id
$$;

-- The table of these assignments, with the totals of these runs. p_run is the one that stands for
-- them. Of the others, only those with a row are listed.
create or replace function devart_private.campaign_json(
    p_run devart.workflow_runs, p_run_ids uuid[], p_task_ids uuid[]
)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp set jit = off as $$
declare
    v_name constant text := (select w.name from devart.workflows w where w.id = p_run.workflow_id);
    v_rows constant jsonb := devart_private.rows_of_campaign(p_task_ids);
begin
    return (
        with shown as (
            select (r ->> 'run_id')::uuid as run_id, count(*) filter (
                where a.subject = 'budget' and a.detail ->> 'scope' = 'run') as budget_requests
            from jsonb_array_elements(v_rows) r
            left join devart.approvals a on a.id = (r ->> 'approval_id')::uuid group by 1
        ), runs as (
            select r.id, r.status, r.started_at, b.budget_usd,
                devart_private.cost_of_run(r) as cost_usd,
                coalesce(s.budget_requests, 0) as budget_requests,
                r.status in ('FAILED', 'CANCELLED') or r.status <> 'COMPLETED'
                    and exists (select from devart_private.campaign_nodes_to_retry(r.id))
                    as can_retry,
                s.run_id is not null or r.id = p_run.id as is_listed
            from devart.workflow_runs r left join shown s on s.run_id = r.id
            left join devart.budgets b on b.scope = 'run' and b.scope_id = r.id
            where r.id = any (p_run_ids)
        )
        select jsonb_build_object(
            'run_id', p_run.id, 'workflow', v_name, 'status', p_run.status,
            'budget_usd', case when count(r.budget_usd) = count(*) then sum(r.budget_usd) end,
            'cost_usd', sum(r.cost_usd), 'budget_requests', sum(r.budget_requests),
            'can_retry', bool_or(r.can_retry and r.id = p_run.id),
            'advice', devart_private.advice_on_run(p_run, v_rows),
            'merge_order', devart_private.merge_order_of(p_run.project_id, v_name),
            'runs', jsonb_agg(to_jsonb(r) - 'is_listed' order by r.id) filter (where r.is_listed),
            'assignments', v_rows)
        from runs r);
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
begin
    if v_run.id is null then
        perform devart_private.refuse_argument(
            'run_id', format('No run has the id %s.', campaign.run_id), 'P0002');
    elsif not devart_private.is_campaign(v_run.workflow_id) then
        return null;
    end if;
    return devart_private.campaign_json(v_run, array[v_run.id], array(
        select t.id from devart.tasks t
        where t.workflow_run_id = v_run.id and t.kind = 'assignment'
          and t.template_id is not null));
end
$$;
