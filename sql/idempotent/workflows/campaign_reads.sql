-- A campaign as users see it: one row for each assignment.

-- The columns for the proposal that a row shows.
create or replace function devart_private.columns_of_proposal(p_it devart_private.proposals)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v constant jsonb := p_it.judgment;
begin
    return jsonb_strip_nulls(jsonb_build_object(
        'proposal_id', p_it.id, 'verification', v -> 'status', 'goal', v #> '{goal,status}',
        'is_verified', v -> 'is_verified', 'has_no_new_failures', v -> 'has_no_new_failures',
        'tests', v -> 'tests', 'is_flaky', v -> 'is_flaky', 'made_by', p_it.made_by,
        'edited_tests', jsonb_array_length(v -> 'edited_tests'),
        'changes_workflows', devart_private.changes_workflows(p_it.id),
        'has_waiting_diff', p_it.state = 'pending', 'has_preview', p_it.state = 'previewed',
        'same_change', case when p_it.state in ('pending', 'previewed')
            then devart_private.digest_of_change(p_it, v) end));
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
        select coalesce(jsonb_agg(v.summary || jsonb_build_object(
            'run_id', t.workflow_run_id, 'key', k.key,
            'cost_usd', coalesce(v_costs -> t.id::text, '0'), 'turn_id', v.turn_id,
            'error', case when t.status in ('FAILED', 'CANCELLED', 'SKIPPED')
                    then devart_private.error_in_campaign(t.last_error, coalesce(v.turn_id, (
                        select a.screening_id from devart_private.assignments a
                        where a.task_id = t.id)))
                when v.summary @> '{"state": "failed", "shown_state": "needs_attention"}'
                    then devart_private.error_in_campaign(
                        (select o.last_error from devart.tasks o where o.id = v.turn_id), v.turn_id)
                end,
            'goal', case when not v.has_goal then null
                when v.summary ->> 'state' = 'needed' then 'failed'
                when v.summary ->> 'state' <> 'not_needed' then coalesce((
                    select u.goal_on_base from devart_private.coding_turns u
                    where u.task_id = v.turn_id), 'not_run')
                -- Retention can delete the turn of a finished assignment.
                when not exists (
                    select from devart_private.coding_turns u
                    where u.issue_id = v.issue_id and u.ruled_out_by = 'only_if') then 'met'
                else 'not_run' end,
            'verification', null, 'is_flaky', false, 'edited_tests', 0, 'is_verified', false,
            'has_no_new_failures', false, 'tests', null, 'made_by', null,
            'changes_workflows', false, 'has_preview', false, 'proposal_id', null,
            'has_waiting_diff', false, 'same_change', null, 'approval_id', v.approval_id,
            'waits_for_budget', v.summary ->> 'shown_state' = 'needs_budget',
            'has_voted', v.approval_id is not null and exists (
                select from devart.approval_votes o
                where o.approval_id = v.approval_id and o.voter = (select devart.my_user_id()))
        ) || coalesce((
            select devart_private.columns_of_proposal(p) from devart_private.proposals p
            where p.id = v.proposal_id), '{}')
        order by k.position, case when k.assign ->> 'repositories' is not null
            then lower(v.summary ->> 'repository') end collate "C", t.id), '[]')
        from devart_private.views_of_assignments(p_task_ids) v join devart.tasks t on t.id = v.id
        join devart.task_templates k on k.id = t.template_id);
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
