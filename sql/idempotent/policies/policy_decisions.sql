-- Applies policies to the verdict that a tool call would get without them. The caller has locked
-- the call's task, if it has one.

-- Whether a policy covers the call, or has objected to an identical call of its task. Denials and
-- rejections outlast their policies.
create or replace function devart_private.is_under_policy(
    p_project_id uuid, p_server text, p_tool text, p_task_id uuid, p_digest uuid
)
returns boolean language plpgsql stable
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_generic_plan
set enable_seqscan = off set jit = off set max_parallel_workers_per_gather = 0 as $$
begin
    return exists (
        select from devart.policies p
        where p.project_id = p_project_id
          and (select devart_private.policy_subject(p_server, p_tool)) like any (p.patterns)
    ) or exists (
        select from devart.tool_calls c
        where c.task_id = p_task_id and c.digest = p_digest and c.policies is not null);
end
$$;

-- Checks the totals of these verdicts. may_start says whether every policy holds or is covered by
-- p_approval. The counts stay locked only if the call starts next, because a call that waits or is
-- denied can go on to lock other tasks.
create or replace function devart_private.check_totals(
    p_project_id uuid, inout verdicts jsonb, p_approval devart.approvals, p_starts_next boolean,
    out objections jsonb, out may_start boolean
)
language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    verdicts := devart_private.lock_counts(p_project_id, verdicts);
    objections := devart_private.objections_among(verdicts);
    may_start := devart_private.covers_objections(p_approval, objections);
    if not (may_start and p_starts_next) then
        raise sqlstate 'DVPOL';
    end if;
exception when sqlstate 'DVPOL' then
    -- The locks are released, and the variables keep their values.
    return;
end
$$;

-- Whether the task was suspended inside this run. The call's next run continues it, and is neither
-- checked nor counted again.
create or replace function devart_private.was_suspended(p_run devart.tool_calls)
returns boolean language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return p_run.yielded is true and p_run.outcome = 'unknown' and exists (
        select from devart.task_events e
        where e.task_id = p_run.task_id and e.attempt = p_run.attempt
          and e.to_status in ('AWAITING_APPROVAL', 'WAITING'));
end
$$;

-- p_decision is the verdict of decide_tool_call, and p_replays its option replay. Returns it
-- unchanged unless it is run or an ordinary ask. Otherwise the result is a denial, a rejection, or
-- run or ask with the member policy, which has:
--   verdicts, approval_id, runs_each_attempt  for start_under_policies
--   continues                                 for the same: the id of a run that was_suspended
--   objections                                for ask_about_tool_call
--   untrusted                                 the fact of that name, if a policy reads it
create or replace function devart_private.apply_policies(
    p_call devart.tool_calls, p_decision jsonb, p_replays boolean
)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    -- Such a call does not become `once`, and one approval covers all of its runs.
    v_runs_each_attempt constant boolean := not p_replays and p_decision = '{"verdict": "run"}';
    v_run devart.tool_calls;
    v_approval devart.approvals;
    v_rejected jsonb;
    v_policies jsonb;
    v_verdicts jsonb;
    v_checked record;
    v_policy jsonb;
    v_doubt jsonb;
begin
    if p_decision ? 'repeats'
       or p_decision ->> 'verdict' not in ('run', 'ask') and not p_decision ? 'is_lost_run' then
        return p_decision;
    elsif p_call.attempt > 1 and p_decision ->> 'verdict' = 'run' then
        v_run := devart_private.last_tool_run(p_call);
        if devart_private.was_suspended(v_run) then
            return p_decision
                || jsonb_build_object('policy', jsonb_build_object('continues', v_run.id));
        end if;
    end if;
    v_policies := devart_private.policies_for(p_call);
    if v_policies @> '[{"reads": {"facts": ["untrusted"]}}]' then
        p_call.had_untrusted_input := p_call.task_id is not null
            and devart_private.has_untrusted_input(p_call.task_id);
    end if;
    v_verdicts := devart_private.policy_verdicts(p_call, v_policies, clock_timestamp());
    if p_decision ? 'is_lost_run' then
        perform devart_private.count_tool_call((p_decision ->> 'call_id')::uuid, null,
            devart_private.lock_counts(p_call.project_id, v_verdicts));
        return p_decision;
    end if;

    v_approval := devart_private.policy_answer(p_call);
    if v_approval.status <> 'APPROVED' then
        p_call.policies := v_approval.detail -> 'policies';
        return devart_private.reject_tool_call(p_call, v_approval);
    elsif v_approval.consumed_at is not null and not v_runs_each_attempt then
        v_approval := null;
    elsif v_approval.id is null and p_call.attempt > 1 then
        v_rejected := devart_private.rejected_objections(p_call);
    end if;
    v_checked := devart_private.check_totals(p_call.project_id, v_verdicts, v_approval,
        v_rejected is null and (p_decision ->> 'verdict' = 'run' or v_approval.id is not null));
    if v_checked.may_start and v_rejected is not null then
        v_checked.may_start := false;
        v_checked.objections := v_rejected;
    end if;
    v_policy := jsonb_build_object('untrusted', p_call.had_untrusted_input);
    if v_checked.may_start and v_approval.id is null and p_decision ->> 'verdict' = 'ask' then
        return p_decision || jsonb_build_object('policy', v_policy);
    elsif v_checked.may_start then
        -- The policy request also covers the tool's ordinary approval.
        v_policy := v_policy || jsonb_build_object('verdicts', v_checked.verdicts,
            'approval_id', v_approval.id, 'runs_each_attempt', v_runs_each_attempt);
        return p_decision || jsonb_build_object('verdict', 'run', 'policy', v_policy);
    elsif not v_checked.objections @> '[{"action": "deny"}]' and p_call.task_id is not null
        and (p_call.server is null or not devart_private.is_inside_step(p_call)) then
        return p_decision - 'approval_id' || jsonb_build_object('verdict', 'ask',
            'policy', v_policy || jsonb_build_object('objections', v_checked.objections));
    end if;

    -- A call that may have run before a restore must not be reported as not run.
    v_doubt := devart_private.doubt_restored_call(p_call, '{"verdict": "run"}');
    if v_doubt ->> 'verdict' <> 'run' then
        return v_doubt;
    end if;
    p_call.policies := v_checked.objections;
    return devart_private.deny_tool_call(p_call);
end
$$;

-- start_tool_call for a verdict of apply_policies, which also counts the call and uses up the
-- policy request. That request becomes the call's approval, unless the call runs in every attempt.
create or replace function devart_private.start_under_policies(
    p_call devart.tool_calls, p_decision jsonb
)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_policy constant jsonb := p_decision -> 'policy';
    v_approval_id constant uuid := v_policy ->> 'approval_id';
    v_started jsonb;
begin
    p_call.had_untrusted_input := v_policy ->> 'untrusted';
    if v_approval_id is not null then
        update devart.approvals a
        set consumed_at = clock_timestamp(), consumed_by = 'agent:' || p_call.agent_id
        where a.id in (v_approval_id, (p_decision ->> 'approval_id')::uuid)
          and a.consumed_at is null;
        if not v_policy @> '{"runs_each_attempt": true}' then
            p_decision := p_decision || jsonb_build_object('approval_id', v_approval_id);
        end if;
    end if;
    v_started := devart_private.start_tool_call(p_call, p_decision - 'policy');
    if v_policy ? 'continues' then
        update devart_private.policy_entries e set call_id = (v_started ->> 'call_id')::uuid
        where e.call_id = (v_policy ->> 'continues')::uuid;
    else
        perform devart_private.count_tool_call(
            (v_started ->> 'call_id')::uuid, p_call.key_id, v_policy -> 'verdicts');
    end if;
    return v_started;
end
$$;
