-- The bridge's calls while it marks a pull request ready, merges it or closes it. Each can be
-- repeated. A merge is a call of the tool merge_change, which devart makes for the assignment.

-- Gives an action and its call their outcome. The caller has locked the conversation.
create or replace function devart_private.end_pull_action(p_id uuid, p_state text, p_error text)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_action devart_private.pull_actions;
begin
    update devart_private.pull_actions a
    set state = p_state, error = left(p_error, 1000), finished_at = now(),
        is_watched = a.is_watched and p_state <> 'refused'
    where a.id = p_id returning a.* into v_action;
    update devart.tool_calls c
    set outcome = case p_state when 'refused' then 'failed' when 'unknown' then 'unknown'
            else 'succeeded' end,
        error = v_action.error, had_no_effect = nullif(p_state = 'refused', false),
        finished_at = clock_timestamp()
    where c.id = v_action.call_id and c.outcome in ('running', 'unknown');
    perform devart_private.release_counts(v_action.call_id) where p_state = 'refused';
    perform devart_private.cancel_turns(array[v_action.trial_id], 'Its merge was given up.')
    where v_action.trial_id is not null;
    perform devart_private.release_merge(v_action) where v_action.held_at is not null;
    perform devart_private.audit_pull_action(v_action, case p_state when 'done' then v_action.action
        when 'enqueued' then 'enqueue' else 'fail' end, v_action.error);
end
$$;

-- Returns null if there is nothing to do.
create or replace function devart_private.pull_action_for_bridge(id uuid)
returns jsonb language sql stable security definer
set search_path = pg_catalog, pg_temp as $$
    select jsonb_build_object(
        'action', a.action, 'issue_id', i.id, 'repository_key', i.repository,
        'pull_number', i.pull_number, 'branch', i.branch,
        'own_heads', array(
            select c.commit_id from devart_private.commits_of_issue(i.id) c
            where devart_private.proposals_up_to(i.id, c.commit_id) is not null),
        'is_resumed', a.action = 'close' and not devart_private.is_abandoned(i.id),
        'awaits_publication', exists (
            select from devart_private.commits_of_issue(i.id) c join devart_private.outbox o
                on o.topic in ('github.publish', 'git.publish')
                    and o.payload ->> 'id' = c.id::text
            where a.action = 'close' and o.buried_at is null))
    from devart_private.pull_actions a
    join devart_private.coding_conversations i on i.id = a.issue_id
    where a.id = pull_action_for_bridge.id and a.state in ('queued', 'sent')
$$;

-- Records the call of merge_change. Returns why a policy refuses it, or null. No task can wait for
-- an approval here, so a policy that asks refuses too.
create or replace function devart_private.call_merge_change(
    p_action devart_private.pull_actions, p_issue devart_private.coding_conversations
)
returns text language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_task constant devart.tasks := devart_private.assignment_of_issue(p_issue.id);
    v_facts constant jsonb := devart_private.merge_facts(p_issue, null, null);
    v_call devart.tool_calls;
    v_verdicts jsonb;
begin
    v_call.task_id := v_task.id;
    v_call.attempt := v_task.attempt;
    v_call.retry_count := v_task.retry_count;
    v_call.project_id := v_task.project_id;
    v_call.tool := 'merge_change';
    v_call.effect := 'once';
    v_call.occurrence := 1;
    v_call.had_untrusted_input := true;
    v_call.arguments := jsonb_build_object(
        'repository', p_issue.name, 'pull_number', p_issue.pull_number, 'branch', p_issue.branch,
        'base', v_facts #> '{state,base}', 'commit', p_action.head,
        'method', p_action.method, 'by_order', p_action.order_id is not null,
        'verified', coalesce(v_facts #>> '{change,redone,verdict}',
            v_facts #>> '{change,published,verdict}') = 'verified',
        'paths', array(
            select distinct f ->> 'path'
            from devart_private.proposals p, jsonb_array_elements(p.files) f
            where p.id = any (devart_private.proposals_up_to(p_issue.id, p_action.head))
            order by 1))::text;
    v_call.digest := devart_private.tool_digest(v_call);
    v_verdicts := devart_private.lock_counts(v_call.project_id, devart_private.policy_verdicts(
        v_call, devart_private.policies_for(v_call), clock_timestamp()));
    v_call.policies := nullif(devart_private.objections_among(v_verdicts), '[]');
    if v_call.policies is not null then
        perform devart_private.deny_tool_call(v_call);
        return (
            select string_agg(concat('The policy ', o ->> 'name', case o ->> 'action'
                when 'deny' then ' denies it.'
                else ' asks for approval, which a merge cannot wait for.' end,
                ' ' || (o ->> 'message')), ' ')
            from jsonb_array_elements(v_call.policies) o);
    end if;
    v_call.id := devart_private.record_tool_call(v_call, 'run', 'running') ->> 'call_id';
    perform devart_private.count_tool_call(v_call.id, null, v_verdicts);
    update devart_private.pull_actions a set call_id = v_call.id where a.id = p_action.id;
    return null;
end
$$;

-- Called right before a request to mark ready or to merge, with what GitHub has just said. Returns
-- the head and the method to send, or null if the action has ended or waits again.
create or replace function devart_private.begin_pull_action(id uuid, facts jsonb, checks jsonb)
returns jsonb language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
#variable_conflict use_variable
declare
    v_issue devart_private.coding_conversations := devart_private.lock_conversation(
        (select a.issue_id from devart_private.pull_actions a where a.id = id));
    v_action devart_private.pull_actions;
    v_step jsonb;
    v_problem text;
begin
    select a.* into v_action from devart_private.pull_actions a
    where a.id = id and a.state in ('queued', 'sent') and a.action in ('ready', 'merge');
    if not found then
        return null;
    end if;
    -- The repository may have moved to where another rule applies.
    update devart_private.coding_conversations i set name = facts ->> 'repository'
    where i.id = v_issue.id returning i.* into v_issue;
    v_problem := case when facts ->> 'state' <> 'open' then 'The pull request is not open.'
        else coalesce(devart_private.why_request_has_lapsed(v_action, v_issue),
            devart_private.why_stopped(v_issue.id)) end;
    perform devart_private.store_pull_facts(v_issue.id, facts) where v_problem is null;
    if v_problem is null and v_action.action = 'ready' then
        v_problem := devart_private.refusal_of(
            (devart_private.assignment_of_issue(v_issue.id)).id, 'ready');
    elsif v_problem is null then
        perform devart_private.store_pull_checks(v_issue.id, checks);
        v_step := devart_private.step_of_merge(v_action, v_issue);
        v_problem := case
            when facts ->> 'merge_state' = 'UNKNOWN'
                then 'GitHub is still computing whether it can be merged.'
            when v_step ->> 'step' <> 'merge'
                then coalesce(v_step ->> 'detail', 'Its base has moved.') end;
        v_action.method := v_step ->> 'detail';
    end if;
    if v_step ->> 'step' in ('start_trial', 'hold') and v_action.state = 'queued' then
        update devart_private.pull_actions a set state = 'waiting' where a.id = id;
        perform devart_private.advance_merge(v_issue);
        return null;
    end if;
    -- Only this reading has the methods that the base's rulesets allow.
    update devart_private.pull_actions a set is_attempted = true
    where a.id = id and (v_problem is null or v_step ->> 'step' = 'never');
    if v_problem is null and v_action.action = 'merge' and v_action.call_id is null then
        v_problem := devart_private.call_merge_change(v_action, v_issue);
    end if;
    if v_problem is not null then
        perform devart_private.end_pull_action(
            id, case v_action.state when 'sent' then 'unknown' else 'refused' end, v_problem);
        return null;
    end if;
    update devart_private.pull_actions a
    set state = 'sent', method = v_action.method, is_watched = a.action = 'merge',
        held_at = case when a.action = 'merge' then clock_timestamp() end,
        base_commit = facts ->> 'base_head'
    where a.id = id;
    return jsonb_build_object('head', v_action.head, 'method', v_action.method);
end
$$;

-- outcome is done, enqueued, refused, or failed if GitHub may have carried out a request. A merge
-- is done only through report_pull_facts, which compares the merged head. A close passes the pull
-- request that it has found by its branch.
create or replace function devart_private.finish_pull_action(
    id uuid, outcome text, problem text, pull_number int default null, pull_url text default null
)
returns void language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
#variable_conflict use_variable
declare
    v_issue constant devart_private.coding_conversations := devart_private.lock_conversation(
        (select a.issue_id from devart_private.pull_actions a where a.id = id));
    v_action devart_private.pull_actions;
begin
    select a.* into v_action from devart_private.pull_actions a
    where a.id = id and a.state in ('queued', 'sent');
    if not found then
        return;
    end if;
    update devart_private.coding_conversations i
    set pull_checked_at = null, pull_number = coalesce(i.pull_number, pull_number),
        pull_url = coalesce(i.pull_url, pull_url),
        pull_state = coalesce(i.pull_state, case when pull_number is not null then 'open' end)
    where i.id = v_issue.id;
    perform devart_private.set_pull_state(v_issue.id, 'closed', null)
    where v_action.action = 'close' and outcome = 'done'
      and (pull_number is not null or v_issue.host = 'git' and v_issue.is_published)
      and v_issue.pull_state is distinct from 'merged';
    update devart_private.pull_actions a set is_attempted = true where a.id = id;
    perform devart_private.end_pull_action(id, case
        when outcome = 'done' and v_action.action <> 'merge' then 'done'
        when outcome = 'enqueued' and v_action.state = 'sent' then 'enqueued'
        when outcome <> 'refused' and v_action.state = 'sent' then 'unknown'
        else 'refused' end, problem);
end
$$;
