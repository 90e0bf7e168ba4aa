-- The bridge's calls while it inspects and publishes a proposal. Each can be repeated.

-- Locks the proposal's task, and returns the proposal's state.
create or replace function devart_private.lock_proposal(p_id uuid)
returns text language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.lock_task_trees(
        array(select p.task_id from devart_private.proposals p where p.id = p_id));
    return (select p.state from devart_private.proposals p where p.id = p_id);
end
$$;

-- What a pull request may say about a verification: the names of its commands, but no output.
-- Null if its commands did not run.
create or replace function devart_private.public_verification(p_id uuid)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    select jsonb_build_object(
        'verdict', v -> 'verdict', 'reason', v -> 'reason', 'summary', v -> 'summary',
        'commands_from', v -> 'commands_from', 'edited_tests', v -> 'edited_tests',
        'also_fails_without_change', v -> 'also_fails_without_change',
        'passed', jsonb_path_query_array(v, '$.commands[*] ? (@.stage == "verify"
            && @.exit_code == 0 && @.problem == null && !(@.tests.failed > 0)).name'),
        'failed', jsonb_path_query_array(v, '$.commands[*] ? (!(@.exit_code == 0)
            || @.problem != null || @.tests.failed > 0).name'))
    from devart_private.verification_of(p_id) v where v ->> 'verdict' <> 'not_run'
$$;

-- Returns no row if there is nothing to do. A withdrawn proposal with a commit may be on GitHub.
-- Errors: 55000 the work is stopped.
create or replace function devart_private.proposal_for_bridge(id uuid)
returns table (proposal jsonb, blobs bytea) language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
#variable_conflict use_variable
begin
    perform devart_private.begin_action(p.agent_id, p.task_id) from devart_private.proposals p
    where p.id = id and p.state = 'publishing';
    return query
    select jsonb_build_object(
            'state', p.state, 'parent', p.parent, 'tree', p.tree, 'files', p.files,
            'made_at', floor(extract(epoch from p.created_at))::bigint,
            'title', p.title, 'body', p.body, 'branch', i.branch, 'base_ref', u.base_ref,
            'is_on_branch', u.is_on_branch, 'pull_number', i.pull_number,
            'issue_number', i.number, 'commit', p.commit_id, 'commit_message', p.commit_message,
            'pull_request_title', p.pull_request_title, 'merge_commit', p.merge_commit,
            'verification', devart_private.public_verification(p.id),
            'goal', v #> '{goal,status}', 'rival_branches', array(
                select distinct r.branch
                from devart.tasks t, devart_private.rival_proposals(t.parent_task_id) r
                where t.id = p.task_id and not i.is_published),
            'is_ready', (devart_private.rule_of_issue(i)).ready is true
                and not devart_private.misses_goal(v) and v -> 'is_flaky' = 'false'
                and not v @> '{"is_required": true, "is_verified": false}',
            'triage', coalesce(p.triage, '{}'), 'replaces_text', u.kind = 'redo',
            'may_change_workflows', devart_private.may_change_workflows(i),
            'reviewer', (
                select f.sender from devart_private.coding_turns f
                where f.issue_id = i.id and f.is_on_issue and f.subject is not null
                order by f.created_at limit 1)),
        coalesce(p.blobs, '')
    from devart_private.proposals p
    join devart_private.coding_turns u on u.task_id = p.task_id
    join devart_private.coding_conversations i on i.id = u.issue_id
    cross join devart_private.verdict_of_proposal(p.id) v
    where p.id = id and (p.state in ('inspecting', 'publishing')
        or p.state = 'withdrawn' and p.commit_id is not null);
end
$$;

-- files is the diff against GitHub's parent or the merged commit, as devart.proposal returns it.
create or replace function devart_private.store_proposal_diff(
    id uuid, files jsonb, dropped_paths text[] default '{}', lacks_signature boolean default false
)
returns void language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
#variable_conflict use_variable
begin
    if devart_private.lock_proposal(id) is distinct from 'inspecting' then
        return;
    end if;
    update devart_private.proposals p
    set diff = files, dropped_paths = dropped_paths, lacks_signature = lacks_signature,
        arguments = (
        select jsonb_build_object(
            'repository', i.name, 'branch', i.branch,
            'paths', jsonb_path_query_array(p.files, '$[*].path'),
            'added_lines', coalesce(l.added, 0), 'deleted_lines', coalesce(l.deleted, 0),
            'opens_pull_request', p.opens_pull_request, 'digest', p.digest,
            'commands_from', coalesce(devart_private.commands_from(p.task_id), 'none'))
        from devart_private.issue_of_task(p.task_id) i, (
            select sum((f ->> 'additions')::int) as added, sum((f ->> 'deletions')::int) as deleted
            from jsonb_array_elements(files) f) l)
    where p.id = id;
    update devart_private.proposals p set judgment = devart_private.judge_proposal(id)
    where p.id = id;
    if exists (
        select from devart_private.proposals p
        join devart_private.coding_turns u on u.task_id = p.task_id
        where p.id = id and devart_private.instructions_of_turn(u) ? 'dry_run'
    ) then
        perform devart_private.end_as_preview(id);
    elsif exists (
        select from devart_private.proposals p
        join devart_private.coding_turns u on u.task_id = p.task_id
        where p.id = id and (u.kind = 'trial' or p.files = '[]' and p.merge_commit is null
            and u.kind = 'redo'
            -- A branch has no title.
            and (p.pull_request_title <> u.pull_request_title) is not true)
    ) then
        perform devart_private.end_as_checked(id);
    else
        perform devart_private.decide_proposal(id, null);
    end if;
end
$$;

-- Takes the id and the current name of the repository that the bridge has reached. Returns why the
-- proposal must not go there, or null. One that is withdrawn only reads, and needs no rule.
create or replace function devart_private.confirm_repository(
    id uuid, repository_id bigint, repository_name text
)
returns text language sql security definer
set search_path = pg_catalog, pg_temp as $$
    select devart_private.identify_repository(
        u, confirm_repository.repository_id, confirm_repository.repository_name,
        p.state <> 'withdrawn')
    from devart_private.proposals p join devart_private.coding_turns u on u.task_id = p.task_id
    where p.id = confirm_repository.id
$$;

-- The bridge has found this pull request from the proposal's branch, or from a rival's.
create or replace function devart_private.record_pull(
    id uuid, branch text, pull_number int, pull_url text, state text
)
returns void language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
#variable_conflict use_variable
declare
    v_issue devart_private.coding_conversations;
begin
    select i.* into v_issue
    from devart_private.proposals p, devart_private.issue_of_task(p.task_id) own
    join devart_private.coding_conversations i on i.repository = own.repository
        and i.project_id = own.project_id
    where p.id = id and i.branch = branch and state in ('open', 'closed', 'merged');
    perform devart_private.lock_task_trees(
        array(select u.task_id from devart_private.open_turns(v_issue.id) u));
    update devart_private.coding_conversations i set pull_number = pull_number, pull_url = pull_url
    where i.id = v_issue.id and coalesce(i.pull_number, pull_number) = pull_number
    returning i.* into v_issue;
    if found and (v_issue.pull_state is null or state <> 'open' and v_issue.pull_state <> 'merged')
    then
        perform devart_private.set_pull_state(v_issue.id, state, null);
    end if;
end
$$;

-- Called right before the ref is moved. Returns the first commit that was made for the proposal, or
-- null if the ref must not be moved. Errors: 55000 the work is stopped.
create or replace function devart_private.keep_proposal_commit(id uuid, commit_id text)
returns text language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
#variable_conflict use_variable
declare
    v_kept record;
    v_why_taken text;
begin
    if devart_private.lock_proposal(id) is distinct from 'publishing' then
        return null;
    end if;
    select devart_private.why_key_was_taken(p.task_id) into v_why_taken
    from devart_private.proposals p where p.id = id;
    if v_why_taken is not null then
        perform devart_private.end_proposal(id, 'withdrawn', v_why_taken, null);
        return null;
    end if;
    update devart_private.proposals p set commit_id = coalesce(p.commit_id, commit_id)
    where p.id = id returning p.agent_id, p.task_id, p.commit_id into v_kept;
    perform devart_private.begin_action(v_kept.agent_id, v_kept.task_id);
    return v_kept.commit_id;
end
$$;

-- GitHub has the commit. A task that was cancelled meanwhile stays cancelled.
create or replace function devart_private.finish_proposal(
    id uuid, commit_id text, pull_number int, pull_url text
)
returns void language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
#variable_conflict use_variable
declare
    v_state constant text := devart_private.lock_proposal(id);
    v_proposal record;
    v_result jsonb;
begin
    update devart_private.proposals p set commit_id = commit_id
    where p.id = id and v_state in ('publishing', 'withdrawn') and p.call_id is not null
    returning p.task_id, p.call_id, p.body into v_proposal;
    if not found then
        return;
    end if;
    update devart_private.coding_conversations i
    set pull_number = coalesce(pull_number, i.pull_number),
        pull_url = coalesce(pull_url, i.pull_url),
        pull_state = coalesce(
            i.pull_state, case when pull_number is not null or i.host = 'git' then 'open' end),
        pull_checked_at = case when i.host <> 'git' then i.pull_checked_at end
    where i.id = (devart_private.issue_of_task(v_proposal.task_id)).id
    returning jsonb_build_object('commit', commit_id, 'branch', i.branch,
        'pull_number', i.pull_number, 'pull_url', i.pull_url) into v_result;
    perform devart_private.close_proposal(id, 'published', null, true);
    update devart.tool_calls c set result = v_result::text where c.id = v_proposal.call_id;
    update devart.tasks t
    set status = 'DONE', finished_at = now(),
        result = v_result || jsonb_build_object('summary', v_proposal.body)
    where t.id = v_proposal.task_id and v_state = 'publishing';
    perform devart_private.report_turn(t) from devart.tasks t where t.id = v_proposal.task_id;
end
$$;

-- outcome is refused, outdated (the branch is no longer at the parent, or the base has changed one
-- of its files), not_needed (the base has the change) or closed.
create or replace function devart_private.abandon_proposal(
    id uuid, outcome text, problem text, is_pushed boolean
)
returns void language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
#variable_conflict use_variable
declare
    v_state constant text := devart_private.lock_proposal(id);
begin
    if v_state = 'withdrawn' then
        perform devart_private.close_proposal(id, v_state, p.error, is_pushed)
        from devart_private.proposals p where p.id = id;
    elsif coalesce(v_state, '') not in ('inspecting', 'publishing') then
        return;
    elsif outcome = 'closed' then
        perform devart_private.end_proposal(
            id, 'withdrawn', 'The issue or its pull request is closed.', is_pushed);
    elsif outcome = 'not_needed' then
        perform devart_private.end_as_not_needed(id);
    elsif outcome is distinct from 'outdated' then
        perform devart_private.end_proposal(id, 'refused', concat(case
            when is_pushed is not true then 'The change was refused: '
            when p.opens_pull_request then
                'The commit was pushed, but it has no pull request. Retry the task to open one: '
            else 'The commit was pushed, but its pull request was not updated: ' end, problem),
            is_pushed)
        from devart_private.proposals p where p.id = id;
    elsif exists (
        select from devart_private.proposals p
        join devart_private.coding_turns u on u.task_id = p.task_id
        where p.id = id
          and (u.kind in ('checks', 'trial') or u.kind in ('update', 'redo') and u.is_on_branch)
    ) then
        perform devart_private.end_proposal(
            id, 'withdrawn', case u.kind
                when 'checks' then 'The commit whose checks failed is no longer the head.'
                else 'A user has changed the branch.' end)
        from devart_private.proposals p join devart_private.coding_turns u on u.task_id = p.task_id
        where p.id = id;
    else
        perform devart_private.return_to_new_turn(id, 'outdated', 'The branch has changed.',
            'The branch changed before your change was published. Adapt your change to its new '
            'head, and keep the work of others.');
    end if;
end
$$;
