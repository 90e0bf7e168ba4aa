-- Loads the facts about assignments, from which the core derives what every interface shows and
-- what a user may do (pg_devart/core/src/coding/view.rs).

-- The proposal that stands for a conversation's work: the diff that waits, or else the last check
-- of its last commit. Without a commit, it is the last diff, unless a later turn has taken that
-- over.
create or replace function devart_private.shown_proposal(p_issue_id uuid)
returns uuid language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_last record;
    v_commit record;
    v_redo record;
begin
    select p.id, p.state, p.opens_pull_request, p.diff is not null as has_diff into v_last
    from devart_private.coding_turns u join devart_private.proposals p on p.task_id = u.task_id
    where u.issue_id = p_issue_id and u.subject is not null
    order by p.created_at desc limit 1;
    if not found then
        return null;
    elsif v_last.opens_pull_request or v_last.state in ('pending', 'publishing') then
        return case when v_last.has_diff
            and v_last.state not in ('returned', 'outdated', 'withdrawn') then v_last.id end;
    end if;
    select c.id, c.commit_id into v_commit from devart_private.commits_of_issue(p_issue_id) c
    where c.state = 'published' order by c.created_at desc limit 1;
    v_redo := devart_private.last_redo_of(p_issue_id, v_commit.commit_id);
    return case when v_redo.revision is null then v_commit.id else v_redo.proposal_id end;
end
$$;

-- The core's view::Pull.
create or replace function devart_private.pull_in_view(
    p_conversation devart_private.coding_conversations, p_order devart_private.merge_orders
)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_reading devart_private.pull_readings;
begin
    select r.* into v_reading from devart_private.pull_readings r
    where r.issue_id = p_conversation.id;
    return jsonb_build_object(
        'merge', devart_private.merge_facts(p_conversation, p_order.method, p_order.id),
        'is_missing', p_conversation.is_pull_missing,
        'failures', devart_private.failed_pull_actions(v_reading, p_conversation.id),
        'order_problem', v_reading.order_problem,
        'read_state', v_reading.state, 'read_state_since', v_reading.state_since,
        'changed_at', coalesce((
            select a.created_at from devart_private.pull_actions a
            where a.issue_id = p_conversation.id and a.action = 'merge'
              and a.state in ('waiting', 'queued', 'sent')
        ), v_reading.read_at, (
            select max(c.created_at) from devart_private.commits_of_issue(p_conversation.id) c)));
end
$$;

-- The core's view::Instructions, and has_goal.
create or replace function devart_private.revised_instructions_in_view(
    p_issue_id uuid, p_has_turn boolean
)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_now constant jsonb := devart_private.instructions_of(p_issue_id, null);
    v_revised constant jsonb := case when p_has_turn then
        devart_private.revised_since(p_issue_id, devart_private.revision_of_work(p_issue_id)) end;
begin
    return jsonb_build_object(
        'has_goal', v_now ? 'goal', 'has_prompt', v_now ? 'prompt',
        'are_earlier', v_revised is not null,
        'has_new_condition', v_revised ->> 'only_if' is not null,
        'is_sent_back', v_revised is not null and exists (
            select from devart_private.open_turns(p_issue_id) u
            where u.is_afresh and u.commit_id is null));
end
$$;

-- summary is the core's View, with the members that an assignment and a campaign's row share.
-- p_method and p_is_named belong to a user's request. The plans must use indexes, because a session
-- keeps those that it made for small tables.
create or replace function devart_private.views_of_assignments(
    p_ids uuid[], p_method text default null, p_is_named boolean default false
)
returns table (
    id uuid, issue_id uuid, turn_id uuid, proposal_id uuid, approval_id uuid, has_goal boolean,
    summary jsonb
)
language plpgsql stable
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_generic_plan
set enable_seqscan = off set enable_hashjoin = off set enable_mergejoin = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
#variable_conflict use_column
declare
    v_has_stops constant boolean := exists (select from devart.stops);
begin
    return query
    with run as materialized (
        select r.id, array_agg(t.id) as task_ids,
            case when r.id is not null then jsonb_build_object('id', r.id,
                'has_failed', r.status = 'FAILED', 'is_cancelled', r.status = 'CANCELLED') end
                as facts,
            exists (select from devart_private.revisions_of_run(r.id)) as is_revised,
            devart_private.why_campaign_holds(w.project_id, w.name) as hold, (
                select o from devart_private.merge_orders o
                where (o.project_id, o.name) = (w.project_id, w.name::text) and o.ended_at is null
            ) as standing_order
        from devart.tasks t left join devart.workflow_runs r on r.id = t.workflow_run_id
        left join devart.workflows w on w.id = r.workflow_id
        where t.id = any (p_ids) group by r.id, w.id
    )
    select t.id, i.id, c.id, p.id, q.id, (g.facts -> 'has_goal')::boolean, jsonb_build_object(
        'id', t.id, 'repository', i.name, 'status', t.status, 'outcome', t.result -> 'outcome',
        'host', i.host, 'why_not_needed', case when t.result ->> 'outcome' = 'not_needed'
            then devart_private.why_not_needed(i.id) end,
        'pull_request', case when i.is_published
            then devart_private.pull_request_json(i) end
    ) || devart_private.judge_view(jsonb_build_object(
        'id', t.id, 'repository', i.name, 'status', t.status, 'outcome', t.result -> 'outcome',
        'created_at', t.created_at, 'skip_reason', case
            when t.result ->> 'outcome' in ('already_open', 'already_merged') then t.last_error end,
        'is_started', a.is_started, 'needs_approval', t.needs_approval,
        'can_reopen', case when t.status = 'FAILED' then devart_private.can_reopen(t)
            else false end,
        'run', run.facts, 'rule', (
            select jsonb_build_object('is_assignable', r.assignable)
            from devart_private.rule_of_issue(i) r
            where r.id is not null
                and (i.pull_state = 'open' or g.facts -> 'are_earlier' = 'true')),
        'stop', case when v_has_stops then devart_private.stops_in_words(
            devart_private.stops_of_task(case when c.is_open then c.task else t end)) end,
        'place', case when t.status = 'BLOCKED' and t.template_id is not null
            then jsonb_build_object('hold', run.hold,
                'is_known_needed', devart_private.is_known_needed(i.id), 'screening_since', (
                    select s.created_at from devart.tasks s
                    where s.id = a.screening_id
                      and s.status <> all (devart_private.finished_statuses()))) end,
        'turn', case when c.id is not null then jsonb_build_object(
            'status', c.status, 'proposal', c.proposal, 'since', c.since) end,
        'approval', case when q.id is not null then jsonb_build_object(
            'is_for_budget', q.subject = 'budget', 'since', q.created_at) end,
        'progress', case when t.status = 'WAITING' and not c.is_open
            then devart_private.progress_of_assignment(t) end,
        'instructions', g.facts - 'has_goal' || jsonb_build_object(
            'is_dry_run', t.payload ? 'dry_run'),
        'change', p.facts, 'pull_state', i.pull_state, 'pull_size', (
            select jsonb_build_object('files', r.pull -> 'changed_files',
                'additions', r.pull -> 'additions', 'deletions', r.pull -> 'deletions')
            from devart_private.pull_readings r
            where r.issue_id = i.id and r.pull ? 'additions'
              and r.last_commit = devart_private.last_published_commit(i.id)),
        'pull', case when i.pull_state = 'open'
            then devart_private.pull_in_view(i, run.standing_order) end,
        'is_branch_gone', i.is_branch_gone, 'obstacle', case when c.proposal = 'publishing' then (
            select o.obstacle from devart_private.proposals o
            where o.task_id = c.id and o.state = 'publishing') end,
        'has_commit', c.id is not null and exists (
            select from devart_private.coding_turns u
            join devart_private.proposals o on o.task_id = u.task_id
            where u.issue_id = i.id and o.commit_id is not null),
        'is_half_closed', case when i.pull_state = 'closed' then devart_private.is_abandoned(i.id)
            and (devart_private.last_pull_action(i.id, 'close')).state is distinct from 'done'
            else false end,
        'is_named', p_is_named, 'method', p_method))
    from run cross join unnest(run.task_ids) given (id)
    join devart.tasks t on t.id = given.id join devart_private.assignments a on a.task_id = t.id
    join devart_private.coding_conversations i on i.id = a.issue_id
    left join lateral (
        select o.id, o as task, o.status, f.is_open, (
                select l.state from devart_private.proposals l where l.task_id = o.id
                order by l.created_at desc limit 1) as proposal,
            coalesce((select w.waiting_since from devart.task_waits w where w.task_id = o.id),
                o.ready_at) as since
        from devart_private.coding_turns u join devart.tasks o on o.id = u.task_id,
            lateral (select o.status <> all (devart_private.finished_statuses())) f (is_open)
        where u.issue_id = i.id and u.subject is not null
        order by case when f.is_open then u.created_at end, u.created_at desc
        limit 1) c on true
    left join lateral (
        select o.id, o.subject, o.created_at from devart.approvals o
        where 'AWAITING_APPROVAL' in (t.status, c.status) and o.subject_id in (t.id, c.id)
          and o.status = 'PENDING'
        order by o.created_at desc limit 1) q on true
    left join lateral (
        select o.id, jsonb_build_object(
            'state', o.state, 'verdict', o.judgment -> 'verdict',
            'is_flaky', o.judgment -> 'is_flaky',
            'required_goal', case when o.judgment #> '{goal,is_required}' = 'true'
                then o.judgment #> '{goal,status}' end,
            'size', case when o.opens_pull_request or o.merge_commit is not null
                then jsonb_build_object('files', jsonb_array_length(o.diff),
                    'additions', o.arguments -> 'added_lines',
                    'deletions', o.arguments -> 'deleted_lines') end) as facts
        from (select devart_private.shown_proposal(i.id) where c.id is not null offset 0) s (id)
        join devart_private.proposals o on o.id = s.id where o.judgment is not null) p on true
    cross join lateral (
        select case when run.is_revised then devart_private.revised_instructions_in_view(
                i.id, c.id is not null or a.screening_id is not null)
            else jsonb_build_object(
                'has_goal', t.payload ? 'goal', 'has_prompt', t.description is not null,
                'are_earlier', false, 'has_new_condition', false, 'is_sent_back', false) end
        offset 0) g (facts);
end
$$;

-- Why an action is refused now, or null. The caller has locked the assignment.
create or replace function devart_private.refusal_of(
    p_id uuid, p_action text, p_method text default null, p_is_named boolean default false
)
returns text language sql stable
set search_path = pg_catalog, pg_temp as $$
    select v.summary #>> array['actions', p_action, 'refusal']
    from devart_private.views_of_assignments(array[p_id], p_method, p_is_named) v
$$;
