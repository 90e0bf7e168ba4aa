-- Starts and ends assignments. Triggers only note that one has changed, and maintenance applies
-- the core's decision (pg_devart/core/src/coding/assignment.rs). A turn's own transaction cannot do
-- that: it would lock the assignment after the turn, and see the gap between two turns.

create or replace function devart_private.issue_of_assignment(p_task_id uuid)
returns devart_private.coding_conversations language sql stable
set search_path = pg_catalog, pg_temp as $$
    select i.* from devart_private.assignments a
    join devart_private.coding_conversations i on i.id = a.issue_id
    where a.task_id = p_task_id
$$;

create or replace function devart_private.begin_conversation(
    p_project_id uuid, p_repository text, p_title text, p_base text
)
returns uuid language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_id uuid;
begin
    insert into devart_private.coding_conversations (
        project_id, repository, name, title, base, host, conversation, branch)
    select p_project_id, coalesce(g.id::text, lower(p_repository)), coalesce(g.name, p_repository),
        p_title, coalesce(p_base, g.base), case when g.id is null then 'github' else 'git' end,
        format('github:%s@task-%s', left(p_repository, 170), h),
        concat((devart_private.rule_of_repository(p_repository, 'work')).branch_prefix,
            'devart/task-', h)
    from left(gen_random_uuid()::text, 8) h
    left join devart_private.git_repositories g on lower(g.name) = lower(p_repository)
    returning id into v_id;
    return v_id;
end
$$;

-- The turn that finished last.
create or replace function devart_private.last_finished_turn(p_issue_id uuid)
returns devart.tasks language sql stable
set search_path = pg_catalog, pg_temp as $$
    select t.* from devart_private.coding_turns u join devart.tasks t on t.id = u.task_id
    where u.issue_id = p_issue_id and u.subject is not null
      and t.status = any (devart_private.finished_statuses())
    order by t.finished_at desc, u.created_at desc limit 1
$$;

-- The core's assignment::Facts.
create or replace function devart_private.progress_of_assignment(p_task devart.tasks)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    select jsonb_build_object(
        'stage', case
            when p_task.status = 'WAITING' then case when a.is_started then 'started'
                when exists (
                    select from devart.tasks c
                    join devart_private.coding_turns u on u.task_id = c.id
                    where c.parent_task_id = p_task.id and u.kind <> 'screening') then 'retried'
                else 'new' end
            -- A reopened pull request starts no turns in a run that a user has cancelled.
            when p_task.result ->> 'outcome' = 'declined' then case
                when i.pull_state = 'open' and exists (
                    select from devart.workflow_runs r
                    where r.id = p_task.workflow_run_id and r.status = 'CANCELLED') then 'done'
                else 'declined' end
            when p_task.status in ('DONE', 'FAILED', 'CANCELLED') then lower(p_task.status::text)
            when p_task.status = 'SKIPPED' then 'done' else 'held' end,
        'goal', case when p_task.payload ? 'dry_run' then 'dry_run'
            when devart_private.instructions_of(
                i.id, devart_private.revision_of_work(i.id)) ? 'goal'
                then 'required' end,
        'screening', devart_private.screening_of(p_task, a),
        'taken_key', case when a.key is not null then (devart_private.taken_key(a)).kind end,
        'pull_request', case when i.pull_state = 'open' and i.is_archived then 'archived'
            when i.pull_state = 'open' and i.is_pull_missing then 'missing'
            else i.pull_state end,
        'has_open_turn', exists (select from devart_private.open_turns(i.id)),
        'last_turn', (
            select jsonb_build_object(
                'end', case when p.state = 'rejected' then 'rejected'
                    when t.status = 'SKIPPED' then 'cancelled' else lower(t.status::text) end,
                'is_for_checks', u.kind = 'checks', 'is_pushed', p.commit_id is not null,
                'goal_on_base', u.goal_on_base,
                'leaves_change', p.id is null and (
                    u.continues is not null and devart_private.has_only_replied(t)
                    or u.is_on_branch and not i.is_published) is true)
            from devart_private.last_finished_turn(i.id) t
            join devart_private.coding_turns u on u.task_id = t.id
            left join devart_private.proposals p
                on p.id = (devart_private.last_proposal(t.id)).id))
    from devart_private.assignments a
    join devart_private.coding_conversations i on i.id = a.issue_id
    where a.task_id = p_task.id
$$;

-- Makes an assignment wait again, if it has failed, without starting a turn. The caller has locked
-- it.
create or replace function devart_private.reopen_assignment(p_task_id uuid)
returns void language sql
set search_path = pg_catalog, pg_temp as $$
    update devart.tasks t set status = 'TODO', finished_at = null
    where t.id = p_task_id and t.status = 'FAILED';
    update devart_private.assignments a set is_started = true where a.task_id = p_task_id;
$$;

-- Ends an assignment with an outcome, or without one as failed.
create or replace function devart_private.end_assignment(
    p_task devart.tasks, p_outcome text, p_error text
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.count_campaign_failure(p_task, p_outcome);
    -- DONE and SKIPPED would start them.
    perform devart_private.cancel_unfinished(
        array(select d from devart_private.dependents(p_task.id) d where devart_private.waits(d)),
        devart_private.why_dependent_ends(p_task.id))
    where p_outcome not in ('merged', 'already_merged', 'not_needed');
    update devart.tasks t
    set status = case when p_outcome is null then 'FAILED'
            when p_outcome = 'declined' and t.template_id is null then 'CANCELLED'
            when p_outcome in ('declined', 'already_open', 'already_merged') then 'SKIPPED'
            else 'DONE' end::devart.task_status,
        finished_at = now(), last_error = p_error,
        result = jsonb_build_object('outcome', p_outcome)
    where t.id = p_task.id;
end
$$;

-- Why an assignment cannot have a turn, or null. Those of a run are first checked here.
create or replace function devart_private.why_not_started(
    p_task devart.tasks, p_issue devart_private.coding_conversations
)
returns text language sql stable
set search_path = pg_catalog, pg_temp as $$
    select case
        when devart_private.github_full_name(p_issue.name) is null
            then format('%s is not a repository''s name, such as acme/shop.', p_issue.name)
        when (devart_private.rule_of_issue(p_issue)).assignable is not true
            then format('No work rule of this project allows assignments in %s.', p_issue.name)
        when a.work is not null and a.key is null then format(
            'The GitHub bridge does not list %s. Check its current name, and the access of the App '
            'or the token. A new repository is listed within a few minutes. For a folder or '
            'another host: devart repo add', p_issue.name)
        when not devart_private.is_branch_name(p_issue.base)
            or devart_private.is_agents_branch(p_issue.base)
            then format('The branch %s cannot be a base.', to_jsonb(p_issue.base))
        when p_task.description !~ '[^[:space:]]' then 'Its prompt is empty.' end
    from devart_private.assignments a where a.task_id = p_task.id
$$;

-- Starts the first turn since the assignment was created or retried.
create or replace function devart_private.start_assignment(
    p_task devart.tasks, p_issue devart_private.coding_conversations, p_message text
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_problem constant text := devart_private.why_not_started(p_task, p_issue);
begin
    if v_problem is null then
        perform devart_private.add_issue_turn(jsonb_build_object(
            'issue_id', p_issue.id, 'kind', 'prompt', 'subject', gen_random_uuid(),
            'is_afresh', true, 'message', coalesce(p_message, p_task.description, p_task.title)));
    else
        perform devart_private.end_assignment(p_task, null, v_problem);
    end if;
end
$$;

-- Moves a conversation's assignments, and so their files, to one with a new branch. Its first turn
-- gets all of the users' prompts, with the replies that they may refer to.
create or replace function devart_private.restart_assignment(
    p_task devart.tasks, p_old devart_private.coding_conversations
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_new_id constant uuid :=
        devart_private.begin_conversation(p_old.project_id, p_old.name, p_old.title, p_old.base);
    v_prompts constant text := (
        select string_agg(concat(w.description, e'\n\nYour reply was: ' || left(
                case when (devart_private.last_proposal(t.id)).id is null
                    then devart_private.reply_of_turn(w) end, 4000)),
            e'\n\n---\n\n' order by u.created_at)
        from devart_private.coding_turns u join devart.tasks t on t.id = u.task_id,
            devart_private.whole_turn(t) w
        where u.issue_id = p_old.id and u.kind = 'prompt' and u.subject is not null);
begin
    update devart_private.assignments a set issue_id = v_new_id where a.issue_id = p_old.id;
    if octet_length(v_prompts) > 900000 then
        perform devart_private.end_assignment(
            p_task, null, 'Its messages are too long for one turn. Make a new assignment.');
        return;
    end if;
    perform devart_private.start_assignment(
        p_task, devart_private.issue_of_assignment(p_task.id),
        case when strpos(v_prompts, p_task.description) > 0 then v_prompts
            else concat_ws(e'\n\n---\n\n', v_prompts, p_task.description) end);
end
$$;

-- The caller has locked the assignment, its dependents and its turns.
create or replace function devart_private.advance_assignment(p_task devart.tasks)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_issue constant devart_private.coding_conversations :=
        devart_private.issue_of_assignment(p_task.id);
    v_step constant jsonb :=
        devart_private.judge_assignment(devart_private.progress_of_assignment(p_task));
    v_turn constant devart.tasks := coalesce((
        select t from devart_private.assignments a join devart.tasks t on t.id = a.screening_id
        where a.task_id = p_task.id and p_task.status = 'BLOCKED'
    ), devart_private.last_finished_turn(v_issue.id));
    v_why_taken constant text := (
        select (devart_private.taken_key(a)).reason from devart_private.assignments a
        where a.task_id = p_task.id and not a.is_started and a.key is not null);
begin
    update devart_private.assignments a set is_started = true
    where a.task_id = p_task.id and p_task.status = 'WAITING' and not a.is_started;
    update devart_private.assignments a set screening_id = null
    where a.task_id = p_task.id and a.screening_id is not null and v_step ->> 'step' <> 'wait';
    case v_step ->> 'step'
    when 'start_screening' then
        perform devart_private.start_screening(p_task.id, v_issue.id)
        where devart_private.why_not_started(p_task, v_issue) is null;
    when 'wait', 'needs_attention' then null;
    when 'start_turn' then perform devart_private.start_assignment(p_task, v_issue, null);
    when 'start_conversation' then perform devart_private.restart_assignment(p_task, v_issue);
    when 'retry_turn' then
        perform devart_private.as_devart(
            'select to_jsonb((devart.retry_task(($1 ->> 0)::uuid)).id)',
            jsonb_build_array(v_turn.id));
    when 'reopen' then perform devart_private.reopen_assignment(p_task.id);
    when 'resume' then
        update devart.tasks t set status = 'TODO', finished_at = null, last_error = null
        where t.id = p_task.id returning t.* into p_task;
        perform devart_private.resume_dependents(p_task.id);
        perform devart_private.advance_assignment(p_task);
    when 'follow', 'announce_cancellation' then
        perform devart_private.report_assignment(v_issue, p_task.status = 'CANCELLED');
    when 'end' then
        perform devart_private.end_assignment(p_task, v_step ->> 'detail', case
            when v_step ->> 'detail' not in ('declined', 'already_open', 'already_merged') then null
            when v_why_taken is not null then v_why_taken
            when v_issue.is_branch_gone then format('Its branch was deleted or reset, and devart '
                'has not found its change on the base. If it was merged with edits: devart '
                'campaign settle %s merged', p_task.id)
            when v_issue.host = 'git'
                and v_issue.pull_state = 'closed' then 'A user has declined it.'
            when v_issue.pull_state = 'closed' then 'The pull request was closed.'
            when v_issue.is_archived then 'The repository was archived.'
            else v_turn.last_error end);
    when 'miss_goal' then
        perform devart_private.end_assignment(
            p_task, null, 'The agent made no change, and the goal is not met.');
    when 'fail' then
        perform devart_private.end_assignment(p_task, null, case
            when v_turn.id is null then 'Its turn was deleted.'
            when v_turn.status = 'FAILED' then v_turn.last_error
            when devart_private.was_cut_short(v_turn)
                then 'Its turn needed more budget, and that request was not approved.'
            else concat('Its turn was cancelled', coalesce(': ' || v_turn.last_error, '.')) end);
        -- The inbox lists the assignment instead.
        insert into devart_private.acknowledged_failures (id, failed_at)
        select v_turn.id, v_turn.finished_at where v_turn.status = 'FAILED'
        on conflict (id) do update set failed_at = excluded.failed_at;
    end case;
end
$$;

-- Advances those of these assignments that can be locked at once. Returns how many.
create or replace function devart_private.advance_assignments(p_ids uuid[])
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_id uuid;
    v_all uuid[];
    v_count int := 0;
begin
    foreach v_id in array p_ids loop
        v_all := array(select t.id from devart.tasks t where t.id = any (
            devart_private.task_trees(array[v_id]) || devart_private.dependents_of(array[v_id])
                || devart_private.dependents_ended_with(v_id)));
        continue when cardinality(v_all) > cardinality(array(
            select t.id from devart.tasks t where t.id = any (v_all)
            order by t.id for no key update skip locked));
        continue when not devart_private.try_lock_key(v_id);
        perform devart_private.identify_assignments(array[v_id]) from devart_private.assignments a
        where a.task_id = v_id and a.work is not null and a.key is null;
        continue when devart_private.is_key_in_doubt(v_id);
        -- A change that commits after this statement leaves its row for the next round.
        delete from devart_private.changed_assignments c where c.task_id = v_id;
        perform devart_private.advance_assignment(t) from devart.tasks t where t.id = v_id;
        perform devart_private.advance_requests(v_id);
        v_count := v_count + 1;
    end loop;
    return v_count;
end
$$;

create or replace function devart_private.advance_changed_assignments(p_limit int)
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_until constant timestamptz := clock_timestamp() + interval '1 second';
    v_count int := 0;
    v_more int;
begin
    -- The end of one assignment can give its place to the next, which then starts in this round.
    loop
        v_more := devart_private.do_rows('advance_assignments', array(
            select distinct c.task_id from devart_private.changed_assignments c
            where c.task_id <> all ((select devart_private.put_off('advance_assignments'))::uuid[])
            order by c.task_id limit p_limit - v_count));
        v_count := v_count + v_more;
        exit when v_more = 0 or clock_timestamp() > v_until;
    end loop;
    return v_count;
end
$$;

-- Notes a change of an assignment's status. When it ends, its result names its repository and pull
-- request. Errors: 55000 an edit of those.
create or replace function devart_private.follow_assignment()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_issue constant devart_private.coding_conversations :=
        devart_private.issue_of_assignment(new.id);
begin
    if (new.payload, new.required_capabilities, new.service_id)
       is distinct from (old.payload, old.required_capabilities, old.service_id) then
        perform devart_private.refuse_argument('task_id', 'The payload, capabilities and service '
            'of an assignment cannot be changed. Make a new assignment instead.', '55000');
    elsif new.status = old.status then
        return new;
    elsif new.status = any (devart_private.finished_statuses()) then
        new.result := jsonb_build_object(
            'outcome', new.result -> 'outcome', 'repository', v_issue.name,
            'pull_request', devart_private.pull_request_json(v_issue));
        update devart_private.assignments a set is_cancelled_with_run = true
        from devart.workflow_runs r
        where new.status = 'CANCELLED' and a.task_id = new.id and r.id = new.workflow_run_id
          and r.reason is not null;
    elsif old.result ->> 'outcome' = 'declined' and v_issue.pull_state in ('open', 'merged') then
        -- Its pull request exists again, which needs no approval and no place in a run.
        new.result := null;
        new.status := 'TODO';
    elsif old.status = any (devart_private.finished_statuses()) then
        new.result := null;
        update devart_private.assignments a
        set is_started = false, is_cancelled_with_run = false,
            is_forced = a.is_forced or old.result @> '{"outcome": "already_merged"}' is true
        where a.task_id = new.id;
        delete from devart_private.declined_keys d using devart_private.assignments a
        where old.result ->> 'outcome' = 'declined' and a.task_id = new.id and d.key = a.key;
    end if;
    insert into devart_private.changed_assignments values (new.id);
    return new;
end
$$;

create or replace function devart_private.cancel_turns_of_assignment()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.cancel_turns(array(
        select u.task_id from devart_private.issue_of_assignment(new.id) i,
            devart_private.open_turns(i.id) u), 'Its assignment was cancelled.');
    return null;
end
$$;

-- It runs after task_dependencies_before_insert, which has locked the dependency. Errors: 22023.
create or replace function devart_private.require_merged_dependency()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
begin
    perform devart_private.refuse_argument('depends_on',
        'A task cannot depend on an assignment that has ended without a merge.')
    from devart.tasks t
    where t.id = new.depends_on and t.status <> 'CANCELLED'
      and case when t.kind = 'assignment' then t.result ->> 'outcome' end
          not in ('merged', 'already_merged', 'not_needed');
    return new;
end
$$;
create or replace trigger task_dependencies_on_assignment before insert on devart.task_dependencies
    for each row execute function devart_private.require_merged_dependency();
