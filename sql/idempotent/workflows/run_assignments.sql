-- Campaigns: the nodes of a run whose tasks are assignments (coding/assignments.sql). Such a node
-- ends only after all of its assignments, and a run does not fail while one is open.

create or replace function devart_private.is_campaign(p_workflow_id uuid)
returns boolean language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return exists (
        select from devart.task_templates k
        where k.workflow_id = p_workflow_id and k.assign is not null);
end
$$;

-- The rows of plan_tasks, with one for each repository that the template selects.
-- Errors: 22023, 55000, 54000.
create or replace function devart_private.plan_assignments(
    p_run devart.workflow_runs, p_template devart.task_templates, p_context jsonb
)
returns table (
    outcome text, reason text, item_index int, title text, description text, payload jsonb
)
language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_selection constant jsonb := nullif(p_template.assign -> 'repositories', 'null');
    v_plan record;
    v_names text[];
begin
    for v_plan in select * from devart_private.plan_tasks(to_jsonb(p_template), p_context) loop
        select v_plan.outcome, regexp_replace(regexp_replace(v_plan.reason,
                '^description_template ', 'assign.prompt '), '^payload_template ', 'assign '),
            v_plan.item_index, v_plan.title, v_plan.description, v_plan.payload
        into outcome, reason, item_index, title, description, payload;
        if v_selection is null or outcome <> 'task' then
            return next;
            continue;
        end if;
        perform devart_private.require_known_exceptions('repositories', v_selection, null);
        v_names := array(
            select s.name from devart_private.selected_repositories(p_run.project_id, v_selection, (
                select min(v.created_at) from devart.workflows w
                join devart.workflows v on (v.project_id, v.name) = (w.project_id, w.name)
                where w.id = p_run.workflow_id)) s
            where s.left_out is null order by lower(s.name) collate "C");
        if v_names = '{}' then
            perform devart_private.refuse_argument('repositories', concat_ws(' ',
                'No repository matches that the GitHub bridge lists, and that a work rule of this '
                'project allows assignments in. Patterns leave out forks, and repositories that '
                'are archived or read-only.',
                devart_private.sso_problem(p_run.project_id, v_selection)));
        elsif cardinality(v_names) > coalesce(p_template.max_items, 10000) then
            raise exception '% repositories match, but max_items is %',
                cardinality(v_names), coalesce(p_template.max_items, 10000) using errcode = '54000';
        end if;
        return query
        select 'task', null, n.place::int - 1, v_plan.title, v_plan.description,
            v_plan.payload || jsonb_build_object('repository', n.name)
        from unnest(v_names) with ordinality n (name, place);
    end loop;
end
$$;

-- The part of the payload that all assignments of a template share.
create or replace function devart_private.shared_payload(
    p_run devart.workflow_runs, p_assign jsonb
)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    select jsonb_strip_nulls(jsonb_build_object(
            'environment', p_assign -> 'environment', 'goal', p_assign -> 'goal',
            'dry_run', nullif(p_assign -> 'dry_run', 'false'), 'only_if', p_assign -> 'only_if',
            'script', p_assign -> 'script', 'screening', p_assign -> 'screening',
            'notes', nullif(p_assign -> 'notes', '[]'), 'pr_title', p_assign -> 'pr_title',
            'pr_body', p_assign -> 'pr_body', 'labels', p_assign -> 'labels',
            'reviewers', p_assign -> 'reviewers'))
        || case when coalesce(p_assign ->> 'goal', p_assign ->> 'only_if', p_assign ->> 'script')
                is null or p_run.variables = '{}' then '{}'
            else jsonb_build_object('variables', p_run.variables) end
$$;

-- The part of make_tasks for a template with assign. The first p_turns assignments get a place.
-- A name or a base that cannot work fails only its own assignment, when that starts.
create or replace function devart_private.make_assignments(
    p_run devart.workflow_runs, p_template devart.task_templates, p_turns int,
    out outcome text, out reason text, out made uuid[]
)
language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_shared constant jsonb := devart_private.shared_payload(p_run, p_template.assign);
    v_files constant jsonb := coalesce(p_template.assign -> 'files', '[]');
    v_from record;
    v_plan record;
    v_rule devart.github_rules;
    v_name text;
    v_base text;
    v_id uuid;
    v_bytes bigint := 0;
begin
    made := '{}';
    -- If the bridge is down, the last list must do.
    if clock_timestamp() < p_run.began_at + interval '1 minute'
       and devart_private.awaits_repositories(p_run.began_at) then
        outcome := 'later';
        return;
    end if;
    select * into v_from from devart_private.context_of_template(p_run, p_template);
    -- An agent wrote the result of any other template.
    if exists (
        select from devart.task_templates k
        where k.workflow_id = p_run.workflow_id and k.position = any (p_template.reads)
          and k.assign is null
    ) then
        v_from.trust := 'external';
    end if;
    for v_plan in
        select * from devart_private.plan_assignments(p_run, p_template, v_from.context)
    loop
        if v_plan.outcome <> 'task' then
            select v_plan.outcome, v_plan.reason into outcome, reason;
            return;
        end if;
        v_bytes := v_bytes + coalesce(octet_length(v_plan.description), 0)
            + pg_column_size(v_shared) + pg_column_size(v_files);
        if v_bytes > 64 << 20 then
            raise exception 'its assignments take more than 64 MiB' using errcode = '54000';
        end if;
        v_id := devart.uuid_v7();
        v_name := left(coalesce(v_plan.payload ->> 'repository', 'null'), 201);
        v_rule := (
            select r from devart_private.rule_of_repository(v_name, 'work') r
            where r.project_id = p_run.project_id);
        v_base := coalesce(left(v_plan.payload ->> 'base', 201), v_rule.base);
        v_plan.title := devart_private.title_of_prompt(v_plan.title);
        insert into devart_private.assignments (task_id, issue_id, work)
        values (
            v_id, devart_private.begin_conversation(p_run.project_id, v_name, v_plan.title, v_base),
            case when not v_shared ? 'dry_run'
                then devart_private.work_of_template(p_template, v_plan.description) end);
        insert into devart.tasks (
            id, title, description, payload, item_index, status, open_dependencies, priority,
            required_capabilities, max_retries, needs_approval, workflow_run_id, template_id,
            created_by, trust, repository, project_id, kind)
        values (
            v_id, v_name || ': ' || v_plan.title, v_plan.description,
            jsonb_strip_nulls(jsonb_build_object('repository', v_name, 'base', v_base)) || v_shared,
            v_plan.item_index, 'BLOCKED', coalesce((v_plan.item_index >= p_turns)::int, 0),
            coalesce(p_template.priority, p_run.priority, v_rule.priority), '{devart:assignment}',
            0, p_template.needs_approval or p_run.trust = 'external', p_run.id, p_template.id,
            coalesce(p_run.started_by, p_run.id), v_from.trust, v_from.repository,
            p_run.project_id, 'assignment');
        made := made || v_id;
    end loop;
    perform devart_private.identify_assignments(made);
    perform devart_private.attach_input(t, f)
    from devart.tasks t, jsonb_array_elements(v_files) f where t.id = any (made);
    insert into devart.budgets (
        project_id, scope, scope_id, budget_usd, with_task, alert_thresholds)
    select p_run.project_id, 'task', m, devart.round_up_usd(b::numeric), true, '{}'
    from unnest(made) m, coalesce(p_template.assign ->> 'budget_usd') b where b is not null;
    update devart.tasks t set status = 'TODO'
    where t.id = any (made) and t.status = 'BLOCKED' and t.open_dependencies = 0;
    -- The others can be ruled out while they wait for a place.
    insert into devart_private.changed_assignments
    select t.id from devart.tasks t
    where t.id = any (made) and t.status = 'BLOCKED' and v_shared ? 'screening';
end
$$;

-- The outcome for end_node, after the last assignment has ended. A cancelled or declined one is no
-- failure, but is not merged either.
create or replace function devart_private.outcome_of_assignments(
    p_node devart.run_nodes, p_template devart.task_templates, out outcome text, out reason text
)
language sql stable
set search_path = pg_catalog, pg_temp as $$
    select case 'failed'
            when devart_private.judge_node_tasks(
                p_node.items, p_template.min_success, c.failed, false) then 'failed'
            when devart_private.judge_node_tasks(
                p_node.items, p_template.min_success, coalesce(p_node.items, 1) - c.merged, false)
                then 'unmerged'
            else 'done' end,
        case when c.failed = 0 then null when p_node.items is null then c.error
            else format('%s of %s assignments failed', c.failed, p_node.items) end
    from (
        select count(*) filter (where t.status = 'FAILED')::int as failed,
            count(*) filter (
                where t.result ->> 'outcome' in ('merged', 'already_merged', 'not_needed')
            )::int as merged,
            min(t.last_error) as error
        from devart_private.tasks_of_node(p_node) t) c
$$;

-- The templates that were skipped for lack of a merge which has since happened.
create or replace function devart_private.advice_on_late_merge(p_run devart.workflow_runs)
returns text language sql stable
set search_path = pg_catalog, pg_temp as $$
    select string_agg(format('The template %s did not start, because the merge that it needs came '
        'after it was skipped. To start it: devart workflow fork %s --from %s', k.key, p_run.id,
        k.key), ' ' order by k.position)
    from devart.run_nodes n join devart.task_templates k on k.id = n.template_id
    where n.run_id = p_run.id and n.status = 'SKIPPED' and n.is_cascaded and not exists (
        select from devart.task_templates b
        join devart.run_nodes p on p.run_id = n.run_id and p.position = b.position
        where b.workflow_id = k.workflow_id and n.position = any (b.successors) and p.cascades)
$$;

-- A declined assignment can still be merged after its node has ended. Dependents that still wait
-- for others then start. Those that were skipped stay so, and the run says how to start them.
create or replace function devart_private.note_late_merge(p_run_id uuid, p_template_id uuid)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_template devart.task_templates;
begin
    select k.* into v_template
    from devart.task_templates k
    join devart.run_nodes n on n.run_id = p_run_id and n.position = k.position
    where k.id = p_template_id and k.assign is not null and n.status = 'DONE' and n.cascades
    for no key update of n;
    if not found then
        return;
    end if;
    update devart.run_nodes n set cascades = false
    where n.run_id = p_run_id and n.position = v_template.position
      and (devart_private.outcome_of_assignments(n, v_template)).outcome = 'done';
    if not found then
        return;
    end if;
    perform from devart.run_nodes n
    where n.run_id = p_run_id and n.position = any (v_template.successors)
    order by n.position for no key update;
    update devart.run_nodes n set is_cascaded = exists (
        select from devart.task_templates b
        join devart.run_nodes p on p.run_id = n.run_id and p.position = b.position
        where b.workflow_id = v_template.workflow_id and n.position = any (b.successors)
          and p.cascades)
    where n.run_id = p_run_id and n.position = any (v_template.successors) and n.status = 'BLOCKED';
    perform devart_private.alert('campaign_merged_late', 'run ' || r.id, jsonb_build_object(
        'run_id', r.id, 'workflow', w.name,
        'message', format('Campaign %s: %s', w.name, left(a, 1000))), r.project_id)
    from devart.workflow_runs r join devart.workflows w on w.id = r.workflow_id,
        devart_private.advice_on_late_merge(r) a
    where r.id = p_run_id and a is not null;
end
$$;

create or replace function devart_private.has_open_assignments(p_run_id uuid)
returns boolean language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return exists (
        select from devart.run_nodes n join devart.task_templates k on k.id = n.template_id
        where n.run_id = p_run_id and n.status = 'IN_PROGRESS' and k.assign is not null);
end
$$;

create or replace function devart_private.has_campaign_alert(p_run devart.workflow_runs)
returns boolean language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return exists (
        select from devart.alerts a
        where a.id >= devart_private.first_id_at(p_run.began_at) and a.key = 'run ' || p_run.id
          and a.kind = 'campaign_failing');
end
$$;

-- Sends the one alert about a campaign's failures. Its end may be days away.
create or replace function devart_private.alert_campaign(p_run devart.workflow_runs, p_reason text)
returns void language sql
set search_path = pg_catalog, pg_temp as $$
    select devart_private.alert('campaign_failing', 'run ' || p_run.id, jsonb_build_object(
        'run_id', p_run.id, 'workflow', w.name, 'reason', r, 'message', format(
            'A part of the campaign %s has failed: %s The rest continues, without further '
            'alerts. To see all failures: devart workflow status %s',
            w.name, rtrim(r, '.') || '.', p_run.id)), p_run.project_id)
    from devart.workflows w, left(split_part(p_reason, e'\n', 1), 500) r
    where w.id = p_run.workflow_id and not devart_private.has_campaign_alert(p_run)
$$;

-- Fails a run whose failure has waited for its assignments (end_node).
create or replace function devart_private.fail_ended_campaign(p_run devart.workflow_runs)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    if p_run.reason is not null or not devart_private.is_campaign(p_run.workflow_id)
       or devart_private.has_open_assignments(p_run.id)
       or devart_private.has_due_failure(p_run.id) then
        return;
    end if;
    -- It waits for a retry, which locks all nodes, and then sees that retry's changes.
    perform from devart.run_nodes n where n.run_id = p_run.id and n.status = 'FAILED'
    order by n.position for no key update;
    perform devart_private.fail_run(p_run.id,
        string_agg(format('%s failed: %s', k.key, n.reason), '; ' order by n.position))
    from devart.run_nodes n join devart.task_templates k on k.id = n.template_id
    where n.run_id = p_run.id and n.status = 'FAILED'
    having count(*) > 0 and not devart_private.has_open_assignments(p_run.id);
end
$$;
