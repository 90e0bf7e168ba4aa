-- Decides whether a proposal is published. That is a call of the tool publish_change, which devart
-- makes in the task's place. Only the proposal's own approval counts for it, and no grant.

-- Makes the proposal's task wait for this approval, or for the bridge if it is null.
create or replace function devart_private.move_proposal_wait(
    p_task_id uuid, p_approval devart.approvals
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    update devart.task_waits w
    set kind = case when p_approval.id is null then 'time' else 'approval' end::devart.wait_kind,
        approval_id = p_approval.id, waiting_since = now(),
        expires_at = coalesce(p_approval.expires_at, now()) + interval '31 days'
    where w.task_id = p_task_id;
    update devart.tasks t
    set status = case when p_approval.id is null then 'WAITING' else 'AWAITING_APPROVAL' end
        ::devart.task_status
    where t.id = p_task_id;
end
$$;

create or replace function devart_private.call_of_proposal(p_id uuid)
returns devart.tool_calls language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_call devart.tool_calls;
begin
    select t.id, p.agent_id, t.attempt, t.retry_count, t.project_id,
        (p.arguments || jsonb_build_object('digest', p.digest,
            'verified', devart_private.verdict_of_proposal(p.id) -> 'is_verified'))::text
    into v_call.task_id, v_call.agent_id, v_call.attempt, v_call.retry_count, v_call.project_id,
        v_call.arguments
    from devart_private.proposals p join devart.tasks t on t.id = p.task_id where p.id = p_id;
    v_call.tool := 'publish_change';
    v_call.effect := 'once';
    v_call.occurrence := 1;
    v_call.had_untrusted_input := true;
    v_call.digest := devart_private.tool_digest(v_call);
    return v_call;
end
$$;

-- Whether a verdict or a verification has a goal that is required and not met.
create or replace function devart_private.misses_goal(p_verdict jsonb)
returns boolean language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select p_verdict @> '{"goal": {"is_required": true}}' and p_verdict #>> '{goal,status}' <> 'met'
$$;

create or replace function devart_private.changes_workflows(p_proposal_id uuid)
returns boolean language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return exists (
        select from devart_private.proposals p, jsonb_array_elements(p.files) f
        where p.id = p_proposal_id and f ->> 'path' ~* '^[.]github/workflows(/|$)');
end
$$;

-- The approval that still covers a merge of the base, or null. Each of the pull request's files has
-- its approved content, and the verdict and the goal are no worse.
create or replace function devart_private.carried_approval(p_id uuid)
returns uuid language sql stable
set search_path = pg_catalog, pg_temp as $$
    with published as materialized (
        select e.id, e.files, e.approval_id, e.commit_id, e.created_at
        from devart_private.proposals p, devart_private.issue_of_task(p.task_id) i
        join devart_private.coding_turns u on u.issue_id = i.id
        join devart_private.proposals e on e.task_id = u.task_id and e.state = 'published'
        where p.id = p_id and p.is_plain_merge and p.dropped_paths = '{}' and p.edited_by is null
    ), approved as (
        select distinct on (f ->> 'path') f from published e, jsonb_array_elements(e.files) f
        order by f ->> 'path', e.created_at desc
    )
    select l.approval_id
    from devart_private.proposals p,
        (select * from published e order by e.created_at desc limit 1) l
    where p.id = p_id and p.parent = l.commit_id
      and not exists (select from published e where e.approval_id is null)
      and not exists (select jsonb_array_elements(p.files) except select a.f from approved a)
      and devart_private.is_no_worse(
          devart_private.check_of_proposal(p.id), devart_private.check_of_proposal(l.id))
$$;

-- Whether a user must approve it, whatever the policies say. An edit alone never publishes.
create or replace function devart_private.proposal_needs_approval(p_id uuid)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    select devart_private.carried_approval(p_id) is null and (
            (devart_private.rule_of_issue(i)).needs_approval is not false
            or p.edited_by is not null or v @> '{"is_required": true, "is_verified": false}'
            or devart_private.misses_goal(v) or (v -> 'is_flaky')::boolean
            or coalesce(devart_private.commands_from(p.task_id), 'repository') <> 'repository'
            or devart_private.changes_workflows(p_id) or exists (
                select from devart_private.assignments a join devart.tasks t on t.id = a.task_id
                where a.issue_id = i.id and t.trust = 'external'))
        or devart_private.restored_at(p.task_id) is not null
        or devart_private.ends_in_doubt(p.task_id)
    from devart_private.proposals p, devart_private.issue_of_task(p.task_id) i,
        devart_private.verdict_of_proposal(p.id) v
    where p.id = p_id
$$;

-- What the inbox's rows and chat messages show. Every member of the project can read it.
create or replace function devart_private.proposal_in_short(p_id uuid)
returns jsonb language sql
set search_path = pg_catalog, pg_temp as $$
    select jsonb_build_object(
        'repository', p.arguments -> 'repository',
        'title', coalesce(p.pull_request_title, p.title), 'verdict', v -> 'verdict',
        'verification', v -> 'status',
        'verification_text', devart_private.verification_in_words(v), 'goal', v #> '{goal,status}',
        'is_flaky', v -> 'is_flaky', 'edited_tests', jsonb_array_length(v -> 'edited_tests'),
        'is_verified', v -> 'is_verified', 'has_no_new_failures', v -> 'has_no_new_failures',
        'files', jsonb_array_length(p.diff),
        'additions', coalesce((p.arguments ->> 'added_lines')::bigint, 0),
        'deletions', coalesce((p.arguments ->> 'deleted_lines')::bigint, 0),
        -- The caller may be the bridge, which sees no costs.
        'cost_usd', devart_private.as_devart(
            'select to_jsonb(c.total_usd) from devart.task_costs(($1 ->> 0)::uuid) c',
            jsonb_build_array(p.task_id)))
    from devart_private.proposals p, devart_private.verification_of(p.id) v where p.id = p_id
$$;

-- p_kind is approval or policies, as for tool_approval_request.
create or replace function devart_private.ask_about_proposal(
    p_id uuid, p_call devart.tool_calls, p_kind text
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_request devart.approvals;
begin
    p_call.id := devart.uuid_v7();
    v_request := devart_private.tool_approval_request(p_call, p_kind);
    insert into devart.approvals as a (
        subject, subject_id, digest, action, key, summary, quorum, requested_by, detail, expires_at,
        trust)
    values (
        v_request.subject, p_call.task_id, v_request.digest, v_request.action, v_request.key,
        concat('Publish a change to ', p_call.arguments::jsonb ->> 'repository',
            case when exists (
                select from devart_private.issue_of_task(p_call.task_id) i
                join devart_private.git_repositories g on g.id::text = i.repository
                where g.location ^@ '/') then '. It becomes a branch of that folder.'
            else '. The push runs its code in CI, with the repository''s secrets.' end,
            case when devart_private.changes_workflows(p_id)
                then ' It changes the repository''s workflows.' end,
            (select ' Its base takes only signed commits, and GitHub does not sign those of a '
                'token, so it may refuse the merge.'
             from devart_private.proposals p where p.id = p_id and p.lacks_signature),
            case when devart_private.ends_in_doubt(p_call.task_id)
                then ' The agent did not make a tool call that it had asked about.' end,
            devart_private.merge_notice_for((devart_private.issue_of_task(p_call.task_id)).id)),
        v_request.quorum, p_call.agent_id,
        v_request.detail || jsonb_build_object(
            'proposal_id', p_id, 'proposal', devart_private.proposal_in_short(p_id)),
        now() + devart_private.proposal_lifetime(), 'external')
    returning a.* into v_request;
    p_call.approval_id := v_request.id;
    perform devart_private.record_tool_call(p_call, 'waiting', 'waiting');
    update devart_private.proposals p set state = 'pending', approval_id = v_request.id
    where p.id = p_id;
    perform devart_private.move_proposal_wait(p_call.task_id, v_request);
end
$$;

-- Runs when the diff is known, after an edit, and again with its approval, since policies and their
-- counts may have changed. The caller has locked the task.
create or replace function devart_private.decide_proposal(p_id uuid, p_approval devart.approvals)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_call devart.tool_calls := devart_private.call_of_proposal(p_id);
    v_issue constant devart_private.coding_conversations :=
        devart_private.issue_of_task(v_call.task_id);
    v_verdicts constant jsonb := devart_private.lock_counts(
        v_call.project_id, devart_private.policy_verdicts(
            v_call, devart_private.policies_for(v_call), clock_timestamp()));
    v_answer constant jsonb := devart_private.answer_facts(p_approval, null);
    v_decision constant jsonb := jsonb_strip_nulls(devart_private.judge_tool_facts(
        jsonb_strip_nulls(jsonb_build_object(
            'task', jsonb '{"has_record": false, "may_have_used_tool": false,
                "is_untrusted": false, "is_restored": false}',
            'grant', devart_private.answer_facts(null, null),
            'call', jsonb_build_object(
                'needs_confirmation', false, 'runs_each_attempt', false,
                'has_task', true, 'is_once', true, 'is_under_policy', true,
                'needs_approval', devart_private.proposal_needs_approval(p_id)),
            'approval', v_answer, 'policies', jsonb_build_object(
                'answer', v_answer, 'cannot_wait', false, 'is_premature', false),
            'objections', devart_private.objections_among(v_verdicts)))));
begin
    v_call.policies := v_decision -> 'objections';
    update devart.approvals a set consumed_at = clock_timestamp(), consumed_by = 'devart'
    where a.id = p_approval.id;
    if v_decision ->> 'verdict' = 'run' then
        v_call.approval_id := p_approval.id;
        v_call.id := devart_private.record_tool_call(v_call, 'run', 'running') ->> 'call_id';
        perform devart_private.count_tool_call(v_call.id, null, v_verdicts);
        update devart_private.proposals p
        set state = 'publishing', call_id = v_call.id,
            approval_id = coalesce(p.approval_id, devart_private.carried_approval(p_id))
        where p.id = p_id;
        perform devart_private.move_proposal_wait(v_call.task_id, null);
        perform devart_private.send_proposal('github.publish', p_id, v_call.task_id);
    elsif v_decision ->> 'verdict' = 'deny' then
        perform devart_private.end_proposal(
            p_id, 'refused', devart_private.deny_tool_call(v_call) ->> 'error');
    elsif exists (
        select from devart_private.open_turns(v_issue.id) u, devart_private.coding_turns own
        where own.task_id = v_call.task_id and u.created_at > own.created_at
          and u.kind <> 'checks' and u.commit_id is null
    ) then
        perform devart_private.return_to_next_turn(p_id);
    else
        perform devart_private.ask_about_proposal(p_id, v_call, v_decision ->> 'kind');
    end if;
end
$$;

-- The handlers of a proposal's approval (approvals/approvals.sql).

-- Unlike involved_in_task, it leaves out the turn's parent. An assignment's requester may approve
-- the diff, as an approver who requests changes may.
create or replace function devart_private.approval_involved_proposal(p_approval devart.approvals)
returns table (id uuid, acted_at timestamptz) language sql stable
set search_path = pg_catalog, pg_temp as $$
    with maker (id, acted_at) as (
        select a.requested_by, a.created_at from devart.approvals a
        where a.subject_id = p_approval.subject_id and a.requested_by is not null
        union
        select e.editor, e.edited_at from devart_private.task_editors e
        where e.task_id = p_approval.subject_id
    )
    select m.id, m.acted_at from maker m
    union
    select o, m.acted_at from maker m cross join lateral devart_private.owners_of_agent(m.id) o
$$;

create or replace function devart_private.approval_is_current_proposal(p_approval devart.approvals)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    select exists (
        select from devart_private.proposals p
        where p.task_id = p_approval.subject_id and p.approval_id = p_approval.id
          and p.state = 'pending')
$$;

create or replace function devart_private.approval_granted_proposal(
    p_approval devart.approvals, p_substitute uuid
)
returns void language sql
set search_path = pg_catalog, pg_temp as $$
    select devart_private.decide_proposal((p_approval.detail ->> 'proposal_id')::uuid, p_approval)
    where devart_private.approval_is_current_proposal(p_approval)
$$;

create or replace function devart_private.approval_rejected_proposal(
    p_approval devart.approvals, p_why text
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_id constant uuid := p_approval.detail ->> 'proposal_id';
begin
    if not devart_private.approval_is_current_proposal(p_approval) then
        return;
    elsif p_approval.decision = 'revise' then
        perform devart_private.return_to_new_turn(
            v_id, 'revision', 'The approver requested changes.',
            concat(e'The approver requested changes:\n\n', devart_private.whole_note(p_approval)));
    elsif p_approval.decision = 'expire' then
        perform devart_private.end_proposal(
            v_id, 'refused', 'The approval request expired. Retry the task to ask again.');
    else
        perform devart_private.decline_key_of_turn(p_approval.subject_id);
        perform devart_private.end_proposal(
            v_id, 'rejected', concat('The approver rejected the change: ', p_approval.note));
    end if;
end
$$;
