-- Rules that turn GitHub events into a workflow run or a task. Without a rule, a pull request
-- becomes a CRITICAL task "Code Review", and events without built-in handling are ignored.

create or replace trigger github_rules_audit after insert or update or delete
    on devart.github_rules
    for each row execute function devart_private.audit();

-- Returns the most specific rule for a repository: owner/name, then owner/*, then *. Within each, a
-- rule for this action takes precedence over one for the whole event.
create or replace function devart_private.rule_of_repository(
    p_repository text, p_event text, p_action text default null
)
returns devart.github_rules language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return (
        select r from devart.github_rules r
        where r.event in (p_event, p_event || '.' || p_action) and lower(r.repository) in (
            lower(p_repository), lower(split_part(p_repository, '/', 1)) || '/*', '*')
        order by r.repository = '*', r.repository like '%/*', r.event = p_event limit 1);
end
$$;

-- Whether devart publishes agents' changes on this branch or ref. No rule trusts it.
create or replace function devart_private.is_agents_branch(p_ref text)
returns boolean language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select coalesce(p_ref ~ 'devart/(issue-[0-9]+-[0-9a-f]{6}|task-[0-9a-f]{8})$', false)
$$;

-- Whether git accepts this name for a branch.
create or replace function devart_private.is_branch_name(p_name text)
returns boolean language sql immutable
set search_path = pg_catalog, pg_temp set standard_conforming_strings = on as $$
    select char_length(p_name) between 1 and 200 and p_name not in ('@', 'HEAD') and p_name
        !~ '[[:space:][:cntrl:]~^:?*[\\]|^-|^refs/|(^|/)([./]|$)|[.][.]|[.]$|[.]lock(/|$)|@[{]'
$$;

-- Errors: 22023.
create or replace function devart_private.check_base(p_base text)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    if not devart_private.is_branch_name(p_base) then
        perform devart_private.refuse_argument(
            'base', 'must be the name of a branch, such as develop');
    elsif devart_private.is_agents_branch(p_base) then
        perform devart_private.refuse_argument('base',
            'cannot be an agent''s branch, because no user has merged its commands and code');
    end if;
end
$$;

-- The project that a repository's event goes to: that of the event's rule, else that of the rule
-- for pull requests, else "default".
create or replace function devart_private.project_of_repository(
    p_repository text, p_event text default 'pull_request', p_action text default null
)
returns uuid language sql stable
set search_path = pg_catalog, pg_temp as $$
    select coalesce(
        (devart_private.rule_of_repository(p_repository, p_event, p_action)).project_id,
        case when p_event in ('issues', 'pull_request_review', 'status')
            then (devart_private.rule_of_repository(p_repository, 'work')).project_id end,
        (devart_private.rule_of_repository(p_repository, 'pull_request')).project_id,
        devart.default_project())
$$;

-- Sets the rule for an event of one repository (owner/name), of an owner's other repositories
-- (owner/*), or of all others (*).
--
-- - event: pull_request, work (../coding), or GitHub's name of an event without built-in
--   handling, optionally with an action (issues.opened).
-- - workflow: the workflow to start. Alternatively, required_capabilities creates a single task.
-- - priority: for that task, or for the workflow's tasks whose templates set none. The default is
--   CRITICAL, and MEDIUM for work.
-- - trust: internal to trust users with push access. Events that others can cause are always
--   external.
-- - label and the arguments after it: as in github_rules.
--
-- The work is created in the current project. Only admins of the installation may call this, since
-- a rule gives its project access to the repository.
-- Errors: 22023 naming the argument, 23514 required_capabilities, P0002 no such workflow, 23505
-- another project has this rule, 42501.
create or replace function devart.set_github_rule(
    repository text, event text default 'pull_request', workflow text default null,
    required_capabilities text[] default null, priority devart.task_priority default null,
    trust devart.task_trust default 'external', label text default null,
    budget_usd numeric default null, needs_approval boolean default true,
    checkout boolean default false, submodules text[] default null, ready boolean default false,
    assignable boolean default false, base text default null, branch_prefix text default null,
    mergeable boolean default false, allows_workflows boolean default false
)
returns devart.github_rules language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
#variable_conflict use_column
declare
    v_rule devart.github_rules;
    v_project_id uuid := devart.current_project();
    v_event text := coalesce(set_github_rule.event, 'pull_request');
    v_capabilities devart.task_capabilities := set_github_rule.required_capabilities;
begin
    perform devart_private.require_installation_admin();
    perform devart_private.require_active_project(v_project_id);
    if not coalesce(set_github_rule.repository
        ~ '^([A-Za-z0-9._-]{1,100}/([A-Za-z0-9._-]{1,100}|[*])|[*])$', false) then
        perform devart_private.refuse_argument('repository', 'must be owner/name, owner/* or *');
    elsif v_event <> 'pull_request' and (
        v_event !~ '^[a-z][a-z_]{0,99}([.][a-z][a-z_]{0,99})?$'
        or devart_private.reads_github_event(split_part(v_event, '.', 1))
    ) then
        perform devart_private.refuse_argument(
            'event',
            'must be pull_request, work or an event that has no built-in handling, such as '
            'issues.opened or push');
    elsif v_event = 'work' and v_capabilities is null then
        perform devart_private.refuse_argument('required_capabilities',
            'are required for the event work, which cannot start a workflow');
    elsif v_event = 'work' and trust = 'internal' then
        perform devart_private.refuse_argument(
            'trust', 'must be external for the event work, because anybody can write an issue');
    elsif v_event <> 'work' and (num_nonnulls(label, budget_usd) > 0 or not needs_approval) then
        perform devart_private.refuse_argument(
            'event', 'must be work for a rule with a label, a budget or no approval');
    elsif cardinality(submodules) > 0 and v_event <> 'work' then
        perform devart_private.refuse_argument('submodules', 'require the event work');
    elsif cardinality(submodules) > 200 or exists (
        select from unnest(submodules) s
        where devart_private.github_full_name(s) is null or s ~* '^[.]|[.]git$'
    ) then
        perform devart_private.refuse_argument(
            'submodules', 'must be at most 200 repositories, each as owner/name without .git');
    elsif ready and v_event <> 'work' then
        perform devart_private.refuse_argument('ready', 'requires the event work');
    elsif (assignable or num_nonnulls(base, branch_prefix) > 0) and v_event <> 'work' then
        perform devart_private.refuse_argument(
            'event', 'must be work for a rule that is assignable, or has a base or a prefix');
    elsif mergeable and v_event <> 'work' then
        perform devart_private.refuse_argument('mergeable', 'requires the event work');
    elsif allows_workflows and v_event <> 'work' then
        perform devart_private.refuse_argument('allows_workflows', 'requires the event work');
    elsif branch_prefix !~ '^[A-Za-z0-9._/-]{1,50}$'
          or not devart_private.is_branch_name(branch_prefix || 'devart') then
        perform devart_private.refuse_argument('branch_prefix',
            'must be the start of a branch''s name, such as bots/, with at most 50 characters');
    elsif checkout and v_event not in ('pull_request', 'work') then
        perform devart_private.refuse_argument('checkout', 'requires the event pull_request');
    elsif num_nonnulls(set_github_rule.workflow, v_capabilities) <> 1 then
        perform devart_private.refuse_argument(
            'workflow', 'Specify exactly one of workflow and required_capabilities.');
    elsif devart_private.newest_workflow(set_github_rule.workflow, v_project_id) is null
          and set_github_rule.workflow is not null then
        perform devart_private.refuse_argument(
            'workflow',
            format('No active workflow has the name %s.',
                   left(set_github_rule.workflow, 100)), 'P0002');
    end if;
    perform devart_private.check_length('label', label, 50);
    perform devart_private.check_base(base);
    if budget_usd is not null then
        budget_usd := devart_private.validated_amount('budget_usd', budget_usd);
    end if;
    v_capabilities := case when v_capabilities is not null
        then devart_private.canonical_capabilities(v_capabilities) end;
    -- Validate here, so that the error does not wait for the first pull request.
    perform devart_private.lane_of(v_capabilities, 'required_capabilities')
    where v_capabilities <> '{}';
    insert into devart.github_rules as r (
        repository, event, workflow, required_capabilities, priority, trust, label, budget_usd,
        needs_approval, checkout, ready, assignable, base, branch_prefix, mergeable,
        allows_workflows, submodules)
    values (
        set_github_rule.repository, v_event, set_github_rule.workflow, v_capabilities,
        coalesce(set_github_rule.priority,
            case v_event when 'work' then 'MEDIUM' else 'CRITICAL' end::devart.task_priority),
        coalesce(set_github_rule.trust, 'external'),
        case v_event when 'work' then coalesce(set_github_rule.label, 'devart') end,
        set_github_rule.budget_usd, set_github_rule.needs_approval is not false,
        set_github_rule.checkout is true, set_github_rule.ready is true,
        set_github_rule.assignable is true, set_github_rule.base, set_github_rule.branch_prefix,
        set_github_rule.mergeable is true, set_github_rule.allows_workflows is true,
        array(select distinct lower(s) from unnest(set_github_rule.submodules) s order by 1))
    on conflict (lower(repository), event) do update
        set repository = excluded.repository, workflow = excluded.workflow,
            required_capabilities = excluded.required_capabilities, priority = excluded.priority,
            trust = excluded.trust, label = excluded.label, budget_usd = excluded.budget_usd,
            needs_approval = excluded.needs_approval, checkout = excluded.checkout,
            submodules = excluded.submodules, ready = excluded.ready,
            assignable = excluded.assignable, base = excluded.base,
            branch_prefix = excluded.branch_prefix, mergeable = excluded.mergeable,
            allows_workflows = excluded.allows_workflows, updated_at = now()
    where r.project_id = excluded.project_id
    returning r.* into v_rule;
    if not found then
        perform devart_private.refuse_argument('repository', format(
            'The project "%s" has a rule for %s of %s. Remove it there first.',
            p.name, r.event, r.repository), '23505')
        from devart.github_rules r join devart.projects p on p.id = r.project_id
        where lower(r.repository) = lower(set_github_rule.repository) and r.event = v_event;
    end if;
    return v_rule;
end
$$;

-- Deletes a rule. Work that it started continues. For admins of the installation.
-- Errors: P0002, 42501.
create or replace function devart.delete_github_rule(id uuid)
returns void language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.require_installation_admin();
    delete from devart.github_rules r
    where r.id = delete_github_rule.id and devart_private.in_project(r.project_id);
    if not found then
        perform devart_private.refuse_argument(
            'id', format('No rule has the id %s.', delete_github_rule.id), 'P0002');
    end if;
end
$$;

-- Builds the payload of an event's task or run. "about" is GitHub's payload without the members
-- that all deliveries share.
create or replace function devart_private.github_event_payload(p_event text, p_payload jsonb)
returns jsonb language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select jsonb_build_object(
        'source', 'github', 'event', p_event, 'action', p_payload ->> 'action',
        'repository', p_payload #>> '{repository,full_name}',
        'sender', p_payload #>> '{sender,login}',
        'url', left(jsonb_path_query_first(a.about, '$.*.html_url') #>> '{}', 2000),
        'installation_id', p_payload #> '{installation,id}', 'about', a.about)
    from (
        select p_payload
            - '{action,repository,organization,enterprise,sender,installation}'::text[] as about
    ) a
$$;

-- Applies the matching rule, if any, to an event without built-in handling. Nothing is posted to
-- GitHub. Only push and release require write access, so all other events are untrusted regardless
-- of the rule.
create or replace function devart_private.take_other_event(
    p_event text, p_payload jsonb, p_subject text, p_problem text
)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_repository text := devart_private.github_full_name(p_payload #>> '{repository,full_name}');
    v_rule devart.github_rules := devart_private.rule_of_repository(
        v_repository, p_event, p_payload ->> 'action');
    v_answer jsonb := devart_private.answer_to_replay(p_subject);
    v_about jsonb;
    v_trust devart.task_trust := case
        when devart_private.is_agents_branch(p_payload ->> 'ref') then 'external'
        when p_event in ('push', 'release') then v_rule.trust else 'external' end;
    v_run record;
begin
    if v_repository is null or v_rule.id is null then
        return devart_private.github_answer(
            'unread', format('devart ignores the event %s', p_event));
    elsif p_problem is not null then
        return devart_private.github_answer(
            'unread', format('the payload is invalid: %s', left(p_problem, 500)));
    elsif v_answer is not null then
        return v_answer;
    elsif devart_private.is_archived(v_rule.project_id) then
        return devart_private.github_answer('ignored', 'the project of its rule is archived');
    end if;
    v_about := devart_private.github_event_payload(p_event, p_payload);
    if v_rule.workflow is null then
        return devart_private.github_answer('accepted', null, devart_private.create_github_task(
            v_rule, concat_ws(' ', 'GitHub:', replace(p_event, '_', ' '), p_payload ->> 'action',
                              'in', v_repository), v_about, v_trust));
    end if;
    select * into v_run
    from devart_private.start_github_run(v_rule, 'event', v_about, v_trust);
    return devart_private.github_answer(
        case when v_run.run_id is null then 'ignored' else 'accepted' end, v_run.why_not,
        devart_private.first_task_of_run(v_run.run_id));
end
$$;
