-- Starts and cancels reviews. A review is a workflow run or a task, tied to its pull request by a
-- link. A head has one review at a time. A new head, or closing the pull request, cancels it.

-- Returns the trust level of a pull request's work: that of its rule for a branch of the
-- repository, and always external for a fork or an agent's branch.
create or replace function devart_private.trust_of_pull_request(
    p_rule devart.github_rules, p_about jsonb
)
returns devart.task_trust language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select case
        when devart_private.is_from_fork(p_about)
            or devart_private.is_agents_branch(p_about ->> 'head_ref') then 'external'
        else coalesce(p_rule.trust, 'external') end
$$;

-- Creates the task for an event. p_about is its payload.
create or replace function devart_private.create_github_task(
    p_rule devart.github_rules, p_title text, p_about jsonb, p_trust devart.task_trust
)
returns uuid language sql
set search_path = pg_catalog, pg_temp as $$
    insert into devart.tasks (
        title, description, priority, required_capabilities, payload, trust, repository, project_id
    )
    values (
        left(p_title, 500), p_about ->> 'url', coalesce(p_rule.priority, 'CRITICAL'),
        coalesce(p_rule.required_capabilities, '{code-review}'), p_about, p_trust,
        case p_trust when 'external' then devart_private.github_name(p_about ->> 'repository') end,
        coalesce(p_rule.project_id, devart.default_project()))
    returning id
$$;

-- Starts the rule's workflow with p_about as the variable p_name. On failure, why_not has the
-- reason.
create or replace function devart_private.start_github_run(
    p_rule devart.github_rules, p_name text, p_about jsonb, p_trust devart.task_trust,
    out run_id uuid, out why_not text
)
language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_run devart.workflow_runs;
    v_workflow_id uuid := devart_private.newest_workflow(p_rule.workflow, p_rule.project_id);
begin
    if v_workflow_id is null then
        why_not := format('no version of the workflow %s can be started', p_rule.workflow);
        return;
    end if;
    select (s.run).* into v_run
    from devart_private.start_run(
        v_workflow_id, jsonb_build_object(p_name, p_about), null, null,
        jsonb_build_object(
            'trust', p_trust, 'priority', p_rule.priority, 'repository', case p_trust
                when 'external' then devart_private.github_name(p_about ->> 'repository') end)) s;
    perform devart_private.begin_run(v_run);
    run_id := v_run.id;
exception when others then
    if devart_private.is_transient_error(sqlstate) then
        raise;
    end if;
    why_not := format('the workflow could not be started: %s',
        devart_private.refusal_in_words(sqlstate, sqlerrm));
end
$$;

-- Returns the first task of a run, which represents the run in a delivery's outcome.
create or replace function devart_private.first_task_of_run(p_run_id uuid)
returns uuid language sql stable
set search_path = pg_catalog, pg_temp as $$
    select t.id from devart.tasks t where t.workflow_run_id = p_run_id order by t.id limit 1
$$;

-- Returns the link's task, or the first task of its run.
create or replace function devart_private.task_of_link(p_link devart_private.github_links)
returns uuid language sql stable
set search_path = pg_catalog, pg_temp as $$
    select coalesce(p_link.task_id, devart_private.first_task_of_run(p_link.run_id))
$$;

-- Returns the link of a task or its run, or null if it has no pull request.
create or replace function devart_private.link_of_task(p_task_id uuid)
returns devart_private.github_links language sql stable
set search_path = pg_catalog, pg_temp as $$
    select l.* from devart_private.github_links l where l.task_id = p_task_id
    union all
    select l.*
    from devart.tasks t join devart_private.github_links l on l.run_id = t.workflow_run_id
    where t.id = p_task_id
    limit 1
$$;

-- Returns the unfinished review of the pull request's head, or null. Reviews of other heads have
-- been cancelled.
create or replace function devart_private.open_review(
    p_pull_request devart_private.pull_requests
)
returns devart_private.github_links language sql stable
set search_path = pg_catalog, pg_temp as $$
    select l.*
    from devart_private.github_links l
    left join devart.tasks t on t.id = l.task_id
    left join devart.workflow_runs r on r.id = l.run_id
    where l.pull_request_id = p_pull_request.id and l.head_sha = p_pull_request.head_sha
      and (t.status <> all (devart_private.finished_statuses())
           or r.status in ('RUNNING', 'PAUSED'))
    order by l.id desc limit 1
$$;

-- Returns a duplicate outcome if a delivery with this subject was accepted under any id, else null.
create or replace function devart_private.answer_to_replay(p_subject text)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    select devart_private.github_answer('duplicate', 'delivered before', d.task_id)
    from devart_private.webhook_deliveries d
    where d.source = 'github' and d.subject = p_subject and d.status = 'accepted'
$$;

-- Starts a review of the pull request's head, unless the request is a duplicate or a review is
-- running. The caller has locked the pull request. Returns an outcome like receive_github_delivery.
-- If the rule's workflow cannot be started, it creates a single task and returns the reason.
create or replace function devart_private.ask_for_review(
    p_pull_request devart_private.pull_requests, p_about jsonb, p_subject text
)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_answer jsonb := devart_private.answer_to_replay(p_subject);
    v_rule devart.github_rules;
    v_trust devart.task_trust;
    v_begun record;
    v_link devart_private.github_links;
begin
    if devart_private.name_of_pull_request(p_pull_request) is null then
        return devart_private.github_answer(
            'ignored', 'its repository or pull request number is invalid');
    elsif v_answer is not null then
        return v_answer;
    end if;
    v_link := devart_private.open_review(p_pull_request);
    if v_link.id is not null then
        return devart_private.github_answer(
            'ignored', 'a review of this head is under way', devart_private.task_of_link(v_link));
    end if;
    v_rule := devart_private.rule_of_repository(p_pull_request.name, 'pull_request');
    if devart_private.is_archived(v_rule.project_id) then
        return devart_private.github_answer('ignored', 'the project of its rule is archived');
    elsif v_rule.id is null and exists (
        select from devart_private.coding_conversations i
        where i.repository = p_pull_request.repository and i.branch = p_about ->> 'head_ref'
          and i.number is null
    ) and not exists (
        select from devart.agents a
        where a.project_id = devart.default_project() and a.status in ('IDLE', 'BUSY')
          and a.capabilities @> '{code-review}'
    ) then
        return devart_private.github_answer(
            'ignored', 'it belongs to an assignment, and no rule or online agent reviews it');
    end if;
    if not devart_private.is_from_fork(p_about) then
        perform devart_private.take_name_from_forks(p_pull_request);
    end if;
    v_trust := devart_private.trust_of_pull_request(v_rule, p_about);
    select null::uuid as run_id, null::text as why_not into v_begun;
    if v_rule.workflow is not null then
        select * into v_begun
        from devart_private.start_github_run(v_rule, 'pull_request', p_about, v_trust);
    end if;
    insert into devart_private.github_links as l (pull_request_id, task_id, run_id, head_sha, kind)
    values (
        p_pull_request.id,
        case when v_begun.run_id is null
            then devart_private.create_github_task(v_rule, format('Code Review: %s#%s %s',
                p_about ->> 'repository', p_about ->> 'pull_number', p_about ->> 'title'),
                p_about, v_trust) end,
        v_begun.run_id, p_pull_request.head_sha,
        devart_private.name_of_check(p_pull_request, p_about))
    returning l.* into v_link;
    perform devart_private.ask_for_files(p_pull_request, p_pull_request.head_sha);
    perform devart_private.tell_check(v_link);
    return devart_private.github_answer(
        'accepted', v_begun.why_not, devart_private.task_of_link(v_link));
end
$$;

-- Cancels the unfinished reviews of these pull requests, including their child tasks. Returns
-- whether anything was cancelled.
create or replace function devart_private.cancel_reviews(
    p_pull_request_ids bigint[], p_reason text
)
returns boolean language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_open uuid[] := array(
        with recursive work (id, status) as (
            select t.id, t.status
            from devart_private.github_links l join devart.tasks t on t.id = l.task_id
            where l.pull_request_id = any (p_pull_request_ids)
              and t.status <> all (devart_private.finished_statuses())
            union
            select c.id, c.status from work w cross join lateral (
                select c.id, c.status from devart.tasks c where c.parent_task_id = w.id offset 0) c
        )
        select w.id from work w where w.status <> all (devart_private.finished_statuses()));
    v_has_cancelled boolean;
    v_has_ended_runs boolean;
begin
    perform devart_private.lock_with_dependents(v_open, false);
    perform devart_private.lock_runs_to_complete(v_open);
    update devart.tasks t
    set status = 'CANCELLED', finished_at = now(), lease_token = null, lease_expires_at = null,
        last_error = p_reason
    where t.id = any (v_open) and t.status <> all (devart_private.finished_statuses());
    v_has_cancelled := found;
    -- End the runs that are due to end first, so that they are not cancelled.
    perform devart_private.end_if_due(l.run_id) from devart_private.github_links l
    where l.pull_request_id = any (p_pull_request_ids) and l.run_id is not null;
    select coalesce(bool_or(devart_private.end_run(r.id, 'CANCELLED', p_reason)), false)
    into v_has_ended_runs
    from (
        select l.run_id as id from devart_private.github_links l
        where l.pull_request_id = any (p_pull_request_ids) and l.run_id is not null
        order by l.run_id
    ) r;
    return v_has_cancelled or v_has_ended_runs;
end
$$;

-- Links a replayed task or forked run (tasks/replays.sql, workflows/run_forks.sql) to the pull
-- request or the issue of its original.
create or replace function devart_private.link_as(p_before uuid, p_task_id uuid, p_run_id uuid)
returns void language sql
set search_path = pg_catalog, pg_temp as $$
    insert into devart_private.github_links (pull_request_id, task_id, run_id, head_sha, kind)
    select l.pull_request_id, p_task_id, p_run_id, l.head_sha, l.kind
    from devart_private.github_links l
    where p_task_id is not null and l.task_id = p_before
       or p_run_id is not null and l.run_id = p_before;
    insert into devart_private.coding_turns (
        task_id, issue_id, created_at, kind, event_at, is_on_issue, commit_id, continues, base_ref,
        base_commit, environment, submodules, merge_commit, merge_problem, pull_request_title,
        withheld_message, has_given_environment, pull_base_ref, pull_base_commit, not_covered,
        is_afresh, revision, runs_script)
    select p_task_id, u.issue_id, u.created_at, u.kind, u.event_at, u.is_on_issue, u.commit_id,
        u.continues, u.base_ref, u.base_commit, u.environment, u.submodules, u.merge_commit,
        u.merge_problem, u.pull_request_title, u.withheld_message, u.has_given_environment,
        u.pull_base_ref, u.pull_base_commit, u.not_covered, u.is_afresh, u.revision, u.runs_script
    from devart_private.coding_turns u where u.task_id = p_before and p_task_id is not null;
$$;
