-- The checkout of a turn or a review: its commit, its prompt, and its access to the git proxy.

create or replace function devart_private.proposal_limits()
returns jsonb language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select jsonb_build_object('max_files', 500, 'max_bytes', 20 << 20)
$$;

create or replace function devart_private.patch_of_turn(p_task_id uuid)
returns uuid language sql stable
set search_path = pg_catalog, pg_temp as $$
    select f.id from devart_private.files f
    where f.task_id = p_task_id and f.kind = 'output' and f.is_complete
      and f.name = 'proposal.patch'
$$;

-- The repository of a task's checkout, or null.
create or replace function devart_private.repository_of_task(p_task devart.tasks)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    select jsonb_build_object('repository', i.name, 'installation_id', i.installation_id)
    from devart_private.issue_of_task(p_task.id) i where i.id is not null
    union all
    select jsonb_build_object('repository', p.name, 'installation_id', p.installation_id)
    from devart_private.link_of_task(p_task.id) l
    join devart_private.pull_requests p on p.id = l.pull_request_id,
        devart_private.rule_of_repository(p.name, 'pull_request') r
    where r.checkout and r.project_id = p_task.project_id
$$;

-- How an earlier turn ended, for the agent.
create or replace function devart_private.outcome_of_turn(p_task devart.tasks)
returns text language sql stable
set search_path = pg_catalog, pg_temp as $$
    select concat_ws(e'\n\n', case
            when p.state = 'published' and p.commit_id = p.parent then 'Your title was published.'
            when p.state = 'published' then 'Your change was published as ' || p.commit_id || '.'
            when p_task.status = 'DONE' then 'You made no change.'
            when p.id is not null then concat('Your change was not published. ', p.error)
            else concat('The turn did not finish. ', left(p_task.last_error, 500)) end,
        'Your reply was: ' || left(
            nullif(coalesce(p.reply, p.body, p_task.result #>> '{}'), ''), 4000))
    from devart_private.last_proposal(p_task.id) l
    left join devart_private.proposals p on p.id = l.id
$$;

-- For the prompt and the comment on the issue. Null unless the turn leaves a conflict.
create or replace function devart_private.why_not_merged(p_task_id uuid)
returns text language sql stable
set search_path = pg_catalog, pg_temp as $$
    select 'A user must resolve the conflicts with the base branch, because '
        || u.merge_problem || '.'
    from devart_private.coding_turns u where u.task_id = p_task_id
$$;

-- The proposal that a turn revises. Turns between them may have failed before they proposed.
create or replace function devart_private.revised_proposal(p_task_id uuid)
returns uuid language sql stable
set search_path = pg_catalog, pg_temp as $$
    with recursive earlier (task_id, proposal_id) as (
        select p_task_id, null::uuid
        union
        select u.continues, (devart_private.last_proposal(u.continues)).id
        from earlier e join devart_private.coding_turns u on u.task_id = e.task_id
        where e.proposal_id is null
    )
    select e.proposal_id from earlier e where e.proposal_id is not null
$$;

-- The texts of the proposal that a turn continues, which an approver may have edited.
create or replace function devart_private.continued_texts(p_turn devart_private.coding_turns)
returns text language sql stable
set search_path = pg_catalog, pg_temp as $$
    select concat_ws(e'\n\n', '## The unpublished change that you continue',
        'Its title is: ' || coalesce(p.pull_request_title, p.title),
        e'Its commit message is:\n\n' || p.commit_message,
        e'Its text is:\n\n' || nullif(p.body, ''),
        'These files were left out of it, and the checkout does not have them. Make those that it '
            || 'needs again, without a .git of their own, and use `git add --force`: '
            || nullif(left(array_to_string(p.left_out, ', '), 5000), ''))
    from devart_private.proposals p
    where p.id = (select devart_private.revised_proposal(p_turn.task_id))
$$;

-- The first turn has the issue, so it stays when a long conversation is shortened.
create or replace function devart_private.prompt_of_turn(
    p_task devart.tasks, p_turn devart_private.coding_turns, p_has_patch boolean
)
returns text language sql stable
set search_path = pg_catalog, pg_temp as $$
    with earlier as (
        select row_number() over (order by u.created_at) as place,
            concat_ws(e'\n\n', t.description, '### Outcome', devart_private.outcome_of_turn(t))
                as text
        from devart_private.coding_turns u join devart.tasks s on s.id = u.task_id,
            devart_private.whole_turn(s) t
        where u.issue_id = p_turn.issue_id and u.created_at < p_turn.created_at
          and u.subject is not null
    ), sized as (
        select e.*, sum(octet_length(e.text)) over (order by e.place desc) as bytes from earlier e
    )
    select concat_ws(e'\n\n', '# ' || p_task.title,
        string_agg(format(e'## Earlier turn %s\n\n%s', s.place,
            case when s.place = 1 or s.bytes <= 120000 then s.text else '(Omitted.)' end),
            e'\n\n' order by s.place)
            || case when p_has_patch then ''
                else e'\n\nThe checkout has only the changes that were published.' end
            || coalesce(e'\n\n' || devart_private.continued_texts(p_turn), '')
            || e'\n\n## This turn',
        p_task.description, devart_private.why_not_merged(p_turn.task_id))
    from sized s
$$;

-- Whether a turn has failed, or was cancelled because its request for more budget was not granted.
create or replace function devart_private.was_cut_short(p_task devart.tasks)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    select p_task.status = 'FAILED' or p_task.status = 'CANCELLED' and exists (
        select from devart.approvals a
        where a.subject = 'budget' and a.subject_id = p_task.id
          and a.decision in ('reject', 'expire') and a.decided_at >= p_task.finished_at)
$$;

-- Whether a turn that is DONE without a proposal has left an earlier turn's change to the next one.
-- After a merge, any edit is proposed, so the agent has only left the conflicts alone.
create or replace function devart_private.has_only_replied(p_task devart.tasks)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    select devart_private.reply_in(p_task.result) is not null or u.merge_commit is not null
    from devart_private.coding_turns u where u.task_id = p_task.id
$$;

-- The turn whose patch this one starts with: the last that made a change, if that change was sent
-- back or cut short. A turn that only replied leaves it to the next one.
create or replace function devart_private.turn_to_continue(p_turn devart_private.coding_turns)
returns uuid language sql stable
set search_path = pg_catalog, pg_temp as $$
    select case when p.state in ('returned', 'outdated')
        or devart_private.was_cut_short(t) and p_turn.kind not in ('checks', 'update') then t.id end
    from devart_private.coding_turns u join devart.tasks t on t.id = u.task_id,
        devart_private.last_proposal(u.task_id) p
    where u.issue_id = p_turn.issue_id and u.created_at < p_turn.created_at
      and p_turn.kind <> 'trial' and u.subject is not null and (p.state <> 'withdrawn'
          or t.status = 'DONE'
              and (not devart_private.has_only_replied(t) or p_turn.kind = 'checks')
          or devart_private.was_cut_short(t) and devart_private.patch_of_turn(t.id) is not null)
    order by u.created_at desc limit 1
$$;

-- The commit that a turn's patch has merged, or null. An agent may ignore its checkout's merge.
create or replace function devart_private.merge_in_patch(p_task_id uuid)
returns text language sql stable
set search_path = pg_catalog, pg_temp as $$
    select case when p.id is null then u.merge_commit else p.merge_commit end
    from devart_private.coding_turns u
    left join devart_private.proposals p on p.id = (devart_private.last_proposal(p_task_id)).id
    where u.task_id = p_task_id
$$;

-- features has `scripts` for a runner that runs scripts and conditions, and `no_agent` for one
-- without a coding agent. A turn that needs more than is announced is declined, and the result has
-- only the reason, as `declined`. inferred fixes the commands of a turn that has may_infer.
-- Errors: those of lock_lease and store_inferred_commands.
create or replace function devart.task_checkout(
    task_id uuid, lease_token uuid, runs_goals boolean default false, features text[] default '{}',
    inferred jsonb default null
)
returns jsonb language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
#variable_conflict use_variable
declare
    v_task devart.tasks;
    v_checkout jsonb;
    v_turn devart_private.coding_turns;
    v_issue devart_private.coding_conversations;
    v_patch jsonb;
    v_declined text;
    v_awaits_bridge boolean;
begin
    perform devart_private.lock_lease(task_id, lease_token);
    select t.* into v_task from devart.tasks t where t.id = task_id;
    select u.* into v_turn from devart_private.coding_turns u where u.task_id = task_id;
    v_checkout := (devart_private.repository_of_task(v_task) - 'installation_id')
        || devart_private.proposal_limits() || jsonb_build_object(
            'is_turn', v_turn.task_id is not null,
            'can_propose', devart_private.may_propose(v_turn));
    if v_turn.task_id is null then
        return v_checkout
            || jsonb_build_object('commit', (devart_private.link_of_task(task_id)).head_sha);
    end if;
    v_issue := devart_private.issue_of_task(task_id);
    v_checkout := v_checkout || jsonb_build_object(
        'commit', null, 'branch', v_issue.branch, 'issue_number', v_issue.number);
    v_awaits_bridge := devart_private.awaits_base(v_turn);
    -- The caller repeats its request until the bridge has responded, so that case is kept cheap.
    if v_awaits_bridge and exists (
        select from devart_private.outbox o
        where o.topic in ('github.checkout', 'git.checkout')
          and o.key = v_issue.name || '#' || devart_private.place_of_issue(v_issue)
          and o.buried_at is null and o.payload ->> 'id' = task_id::text
    ) then
        return v_checkout;
    end if;
    v_turn :=
        devart_private.note_features(v_turn, v_task.agent_id, lease_token, runs_goals, features);
    v_declined := devart_private.decline_unless_goal_runs(task_id, lease_token);
    if v_declined is not null then
        return jsonb_build_object('declined', v_declined);
    elsif inferred is not null then
        v_turn := devart_private.store_inferred_commands(v_turn, inferred);
    end if;
    if v_awaits_bridge then
        if not devart_private.message_about_issue(
            'github.checkout', v_issue, jsonb_build_object(
                'id', task_id, 'base', v_issue.base, 'kind', v_turn.kind,
                'may_change_workflows', devart_private.may_change_workflows(v_issue),
                'inherited_merge',
                devart_private.merge_in_patch(devart_private.turn_to_continue(v_turn)))
        ) then
            perform devart_private.fail_turn(
                task_id, devart_private.why_bridge_is_unavailable(v_issue.host));
        end if;
        return v_checkout;
    end if;
    select jsonb_build_object('task_id', u.task_id, 'file_id', f, 'parent', u.commit_id,
        'merge_commit', devart_private.merge_in_patch(u.task_id))
    into v_patch from devart_private.coding_turns u, devart_private.patch_of_turn(u.task_id) f
    where u.task_id = v_turn.continues and num_nulls(f, u.commit_id) = 0;
    return v_checkout || devart_private.plan_of_turn(v_task, v_turn, v_issue) || jsonb_build_object(
        'commit', v_turn.commit_id,
        'patch', v_patch, 'base_ref', v_turn.base_ref, 'base_commit', v_turn.base_commit,
        'merge_commit', v_turn.merge_commit, 'pull_request_title', v_turn.pull_request_title,
        'pull_base_ref', v_turn.pull_base_ref, 'pull_base_commit', v_turn.pull_base_commit,
        'has_given_environment', v_turn.has_given_environment is true,
        'goal', devart_private.goal_of_turn(v_turn),
        'environment', v_turn.environment, 'submodules', array(
            select jsonb_build_object('path', s.path, 'url', s.url, 'problem', s.problem)
            from devart_private.submodules_of_turn(task_id) s order by s.number),
        'prompt', devart_private.prompt_of_turn(
            devart_private.whole_turn(v_task), v_turn, v_patch is not null));
end
$$;

-- Stores the id and the current name that GitHub has for a turn's repository, since a name can
-- redirect or be reused. Returns why the turn must not use that repository, or null.
create or replace function devart_private.identify_repository(
    p_turn devart_private.coding_turns, p_id bigint, p_name text, p_needs_rule boolean default true
)
returns text language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_issue devart_private.coding_conversations := devart_private.issue_of_task(p_turn.task_id);
    v_old_name constant text := v_issue.name;
    v_rule devart.github_rules;
begin
    v_issue.name := devart_private.github_full_name(p_name);
    v_rule := devart_private.rule_of_issue(v_issue);
    if p_id is null or v_issue.name is null then
        -- An issue's webhook has identified it.
        return case when v_issue.number is null
            then 'The GitHub bridge did not identify the repository. Upgrade devart-github.' end;
    elsif strpos(v_issue.repository, '/') = 0 and v_issue.repository <> p_id::text then
        return format('%s is no longer the repository in which this work began.', v_old_name);
    elsif p_needs_rule and (v_rule.id is null or p_turn.kind = 'prompt' and not v_rule.assignable)
    then
        return concat(
            case when lower(v_old_name) <> lower(p_name)
                then format('%s is now %s. ', v_old_name, p_name) end,
            'No work rule of this project ',
            case when v_issue.number is null then 'allows assignments in ' else 'covers ' end,
            p_name, '.');
    end if;
    update devart_private.coding_conversations i set repository = p_id, name = p_name
    where i.id = v_issue.id and i.number is null;
    return null;
end
$$;

-- For the bridge: fixes the commit that a turn starts from. The agent cannot choose it, because the
-- diff that approvers see is relative to it. Once an agent may have worked on that commit, a later
-- call only stores the base's head.
create or replace function devart_private.set_turn_commit(
    task_id uuid, commit_id text, base_ref text, is_on_branch boolean, problem text,
    is_closed boolean, base_commit text default null, environment jsonb default null,
    submodules jsonb default null, merge_commit text default null, merge_problem text default null,
    pull_request_title text default null, repository_id bigint default null,
    repository_name text default null, pull_base_ref text default null,
    pull_base_commit text default null, cause text default null, line int default null
)
returns void language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
#variable_conflict use_variable
declare
    v_turn devart_private.coding_turns;
begin
    perform devart_private.lock_task_trees(array[task_id]);
    select u.* into v_turn from devart_private.coding_turns u
    where u.task_id = task_id and devart_private.awaits_base(u);
    if not found then
        return;
    elsif commit_id is not null and problem is null then
        problem := devart_private.identify_repository(v_turn, repository_id, repository_name);
    end if;
    -- A response that comes after its attempt serves the next one.
    update devart_private.coding_turns u
    set base_head = base_commit, base_read_attempt = t.attempt + (t.status <> 'IN_PROGRESS')::int
    from devart.tasks t
    where u.task_id = task_id and t.id = task_id and commit_id is not null and problem is null;
    if is_closed then
        perform devart_private.cancel_turns(
            array[task_id], case (devart_private.issue_of_task(task_id)).host
                when 'git' then problem else 'The issue or its pull request is closed.' end);
    elsif commit_id is null or problem is not null then
        perform devart_private.fail_turn(
            task_id, concat('The checkout failed: ', problem), cause, line);
    elsif v_turn.kind = 'trial' and v_turn.checked_commit = commit_id and merge_problem is not null
    then
        perform devart_private.fail_turn(
            task_id, format('The base cannot be merged, because %s.', merge_problem), null, null);
    elsif v_turn.kind = 'trial' and (v_turn.checked_commit <> commit_id or merge_commit is null)
    then
        perform devart_private.cancel_turns(array[task_id], 'The branch or the base has changed.');
    elsif v_turn.checked_commit <> commit_id then
        perform devart_private.cancel_turns(
            array[task_id], 'The commit whose checks failed is no longer the head.');
    elsif v_turn.kind = 'redo' and is_on_branch and not exists (
        select from devart_private.coding_turns u
        join devart_private.proposals p on p.task_id = u.task_id
        where u.issue_id = v_turn.issue_id and p.commit_id = commit_id
    ) then
        perform devart_private.cancel_turns(array[task_id], 'A user has changed the branch.');
    elsif v_turn.commit_id is null
          or devart_private.goal_of_turn(v_turn) @> '{"checks_base": true}' then
        update devart_private.coding_turns u
        set commit_id = commit_id, base_ref = base_ref, is_on_branch = is_on_branch,
            base_commit = base_commit, environment = environment, not_covered = null,
            pull_base_ref = pull_base_ref, pull_base_commit = pull_base_commit,
            submodules = submodules,
            merge_commit = merge_commit, merge_problem = merge_problem,
            pull_request_title = pull_request_title, continues = (
                -- Without its merge, a patch would propose the base's changes as the agent's own.
                select c from devart_private.turn_to_continue(v_turn) c,
                    devart_private.merge_in_patch(c) m
                where m is null or m = merge_commit)
        where u.task_id = task_id;
        perform devart_private.fix_instructions(task_id);
    end if;
end
$$;

-- Lets the bridge serve a task's repository for as long as the task has this lease.
create or replace function devart_private.ticket_of_task(p_task devart.tasks)
returns text language sql stable
set search_path = pg_catalog, pg_temp as $$
    select p_task.id || '.' || encode(sha256(
        k.secret || sha256('git'::bytea || k.secret || uuid_send(p_task.lease_token))), 'hex')
    from devart_private.lease_key k where p_task.status = 'IN_PROGRESS'
$$;

-- The ticket of a submodule ends with its number, which git_source checks again. One for the git
-- bridge begins with `git:`, which the API removes. Errors: 42501.
create or replace function devart.git_ticket(task_id uuid, submodule int default null)
returns text language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_task constant devart.tasks := (select t from devart.tasks t where t.id = git_ticket.task_id);
    v_problem text;
begin
    if not devart.is_my_task_in_progress(task_id) then
        raise exception 'Only the agent that runs a task may fetch its repository.'
            using errcode = '42501';
    elsif devart_private.repository_of_task(v_task) is null then
        raise exception 'This task has no checkout. That needs a work rule, or a rule for pull '
            'requests with checkout.' using errcode = '42501';
    elsif submodule is not null then
        select s.problem into v_problem from devart_private.submodules_of_turn(task_id) s
        where s.number = submodule;
        if not found or v_problem is not null then
            raise exception 'Submodule % cannot be fetched. %', submodule,
                coalesce(v_problem, 'The checkout does not list it.') using errcode = '42501';
        end if;
    end if;
    return concat(case (devart_private.issue_of_task(task_id)).host when 'git' then 'git:' end,
        devart_private.ticket_of_task(v_task), '/' || submodule);
end
$$;

-- For the bridge: the repository of a valid ticket, or null.
create or replace function devart_private.git_source(ticket text)
returns jsonb language sql stable security definer
set search_path = pg_catalog, pg_temp as $$
    select case when strpos(ticket, '/') = 0 then coalesce((
        select jsonb_build_object(
            'source', devart_private.git_source_of(i.repository),
            'branches', array[i.base, i.branch],
            'commits', array_remove(array[u.commit_id, u.base_commit, u.base_head], null))
        from devart_private.coding_turns u
        join devart_private.coding_conversations i on i.id = u.issue_id
        where u.task_id = t.id and i.host = 'git'
    ), devart_private.repository_of_task(t)) else (
        select s.source from devart_private.submodules_of_turn(t.id) s
        where s.number::text = split_part(ticket, '/', 2)) end
    from devart.tasks t
    where t.id = substring(ticket from '^[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}')::uuid
      and sha256(convert_to(devart_private.ticket_of_task(t), 'UTF8'))
          = sha256(convert_to(split_part(ticket, '/', 1), 'UTF8'))
$$;
