-- Approvals of an exact action that an agent requests during a task: a sandbox, a publication or a
-- command (see approvals.sql; subject_id is the task). The task waits in AWAITING_APPROVAL without
-- an agent. The agent that claims it next repeats the request and gets the decision.

-- Returns the task's existing decision on this request, or null if approvers must be asked. They
-- are asked again if the action, the preconditions or the eligible approvers differ, if the cost or
-- the quorum is higher, if the task has finished since, or if the approval is no longer valid.
create or replace function devart_private.answer_to(p_question devart.approvals)
returns devart.approvals language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_last devart.approvals;
begin
    select a.* into v_last from devart.approvals a
    where a.subject_id = p_question.subject_id and a.subject = p_question.subject
      and a.key = p_question.key
      and a.detail -> 'approver' is not distinct from p_question.detail -> 'approver'
    order by a.id desc limit 1;
    if v_last.digest is distinct from p_question.digest or v_last.decision is null then
        return null;
    elsif v_last.consumed_at is not null and v_last.subject <> 'sandbox' then
        -- The action has already run, so the other terms of the request do not matter. Sandboxes
        -- are excluded: each attempt has its own, and needs an approval that is still valid.
        return case when devart_private.has_not_finished_since(v_last.subject_id, v_last.created_at)
            then v_last end;
    elsif v_last.quorum >= p_question.quorum
       and coalesce(v_last.cost_usd, 0) >= coalesce(p_question.cost_usd, 0)
       and (v_last.preconditions, v_last.eligible_role, v_last.eligible_people)
           is not distinct from
           (p_question.preconditions, p_question.eligible_role, p_question.eligible_people)
       and devart_private.still_counts(v_last) then
        return v_last;
    end if;
    return null;
end
$$;

-- Validates the arguments of an approval request. Errors: 22023.
create or replace function devart_private.check_question(
    p_subject devart.approval_subject, p_action bytea, p_key text, p_summary text,
    p_cost_usd numeric, p_preconditions text[], p_quorum int, p_expires_in interval,
    p_on_expiry text
)
returns void language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_quorum int := devart_private.setting_number('approval_quorum');
begin
    if p_subject is null or devart_private.has_own_handlers(p_subject) then
        perform devart_private.refuse_argument(
            'subject', 'must be sandbox, publish or command');
    end if;
    if p_action is null or octet_length(p_action) not between 1 and 262144 then
        perform devart_private.refuse_argument('action', 'must be 1 byte to 256 KiB long');
    end if;
    if p_key is null then
        perform devart_private.refuse_argument('key', 'must be given');
    end if;
    perform devart_private.check_length('key', p_key, 200);
    perform devart_private.check_length('summary', p_summary, 500);
    if p_cost_usd not between 0 and 1e9 then
        perform devart_private.refuse_argument('cost_usd', 'must be from 0 to 1000000000');
    end if;
    if p_quorum not between v_quorum and 20 then
        perform devart_private.refuse_argument(
            'quorum', format('must be from %s (the setting approval_quorum) to 20', v_quorum));
    end if;
    -- The months and days are checked separately too. Interval comparison counts a year as 360
    -- days, so a large number of years minus as many days would compare as zero.
    if p_expires_in not between interval '1 minute' and interval '365 days'
       or date_trunc('month', p_expires_in) not between '0' and '1 year'
       or date_trunc('day', p_expires_in) not between '0' and '365 days' then
        perform devart_private.refuse_argument('expires_in', 'must be from a minute to 365 days');
    end if;
    if p_on_expiry is null or p_on_expiry not in ('reject', 'cancel') then
        perform devart_private.refuse_argument('on_expiry', 'must be reject or cancel');
    end if;
    perform devart_private.check_list('preconditions', p_preconditions);
    if cardinality(p_preconditions) > 20 then
        perform devart_private.refuse_argument(
            'preconditions', 'must contain at most 20 expressions');
    end if;
    perform devart_private.check_precondition(c) from unnest(p_preconditions) c;
end
$$;

-- Raises an error if eligible_people has too few valid approvers for the quorum. Errors: 22023.
create or replace function devart_private.check_people_asked(p_approval devart.approvals)
returns void language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_able int := (
        select count(distinct p) from unnest(p_approval.eligible_people) p
        where devart_private.objection_to_vote(p_approval, p, 'approve') is null);
begin
    if p_approval.eligible_people is not null and v_able < p_approval.quorum then
        perform devart_private.refuse_argument(
            'eligible_people',
            format('has too few eligible approvers (%s) for a quorum of %s: approvers must be '
                   'supervisors or admins other than the requester', v_able, p_approval.quorum));
    end if;
end
$$;

-- Requests approval of one exact action for the task that the calling agent works on. Returns the
-- approval, whose status is one of:
-- - PENDING: the task is suspended and the lease has ended. The agent that claims the task next
--   calls this with the same key and action to get the decision.
-- - APPROVED: the action may run once, with devart.consume_approval. If consumed_at is set, it has
--   already run. If the attempt that began it failed, approvers are first asked whether it took
--   effect (unfinished_uses.sql). A standing grant can approve without a vote.
-- - REJECTED: decision is reject, or revise if a changed request is welcome. note has the reason.
-- - EXPIRED: no decision was made in time.
--
-- Arguments:
-- - action: the bytes that approvers see, and that are later sent or run.
-- - key: distinguishes several requests of one task.
-- - summary, cost_usd: a description and the cost, shown to approvers.
-- - preconditions: expressions that must be true when the action runs, over the facts listed at
--   devart_private.facts_for, such as "services.gpt.status == 'ACTIVE'".
-- - quorum: the number of votes needed, at least the setting approval_quorum.
-- - eligible_role, eligible_people: the eligible approvers. The default is all supervisors.
-- - expires_in: defaults to the setting approval_expiry_seconds.
-- - on_expiry: reject resumes the agent with that result, and cancel ends the task. An expired
--   request is never approved.
--
-- Errors: P0002 no such task, 42501 another agent's task, 55P03 not the current lease, 22023
-- invalid argument, 55000 the task would have to wait while one of its steps is running, 53400 the
-- agent has reached max_tasks_waiting_per_agent.
create or replace function devart.request_approval(
    task_id uuid, lease_token uuid, action bytea,
    subject devart.approval_subject default 'command', key text default 'approval',
    summary text default null, cost_usd numeric default null, preconditions text[] default '{}',
    quorum int default null, eligible_role devart.app_role default null,
    eligible_people uuid[] default null, expires_in interval default null,
    on_expiry text default 'reject'
)
returns devart.approvals language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_question devart.approvals;
    v_answer devart.approvals;
    v_unfinished devart.approvals;
    v_attempt int;
begin
    v_attempt := devart_private.lock_lease(request_approval.task_id, request_approval.lease_token);
    perform devart_private.check_question(
        request_approval.subject, request_approval.action, request_approval.key,
        request_approval.summary, request_approval.cost_usd, request_approval.preconditions,
        request_approval.quorum, request_approval.expires_in, request_approval.on_expiry);
    perform devart_private.check_list('eligible_people', request_approval.eligible_people);
    v_question.subject := request_approval.subject;
    v_question.subject_id := request_approval.task_id;
    v_question.action := request_approval.action;
    v_question.digest := sha256(request_approval.action);
    v_question.key := request_approval.key;
    v_question.summary := request_approval.summary;
    v_question.cost_usd := devart.round_up_usd(request_approval.cost_usd);
    v_question.preconditions := coalesce(request_approval.preconditions, '{}');
    v_question.quorum := coalesce(
        request_approval.quorum, devart_private.setting_number('approval_quorum')::int);
    v_question.eligible_role := request_approval.eligible_role;
    v_question.eligible_people := request_approval.eligible_people;
    v_question.on_expiry := request_approval.on_expiry;
    v_answer := devart_private.answer_to(v_question);
    v_unfinished := devart_private.unfinished_use(v_question);
    if v_unfinished.id is not null then
        v_question.detail := jsonb_build_object('unfinished_use', v_unfinished.id);
    end if;
    if v_answer.id is not null and (v_unfinished.id is null or v_answer.detail = v_question.detail)
    then
        insert into devart_private.replayed_approvals (approval_id, attempt)
        values (v_answer.id, v_attempt) on conflict do nothing;
        return case when v_unfinished.id is not null and v_answer.decision = 'reject'
            then v_unfinished else v_answer end;
    elsif v_unfinished.id is null then
        v_answer := devart_private.answer_by_grant(v_question);
        if v_answer.id is not null then
            return v_answer;
        end if;
    end if;
    return devart_private.ask_for_action(
        v_question, request_approval.lease_token,
        coalesce(request_approval.expires_in, make_interval(
            secs => devart_private.setting_number('approval_expiry_seconds')::float8)));
end
$$;

-- Creates the request. The task is suspended, unless its agent waits in place (detail.waits_until).
create or replace function devart_private.ask_for_action(
    p_question devart.approvals, p_lease_token uuid, p_expires_in interval
)
returns devart.approvals language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.withdraw_tool_request(p_question.subject_id, null);
    if devart_private.restored_at(p_question.subject_id) is not null
       and not coalesce(p_question.detail ?| '{approver,changed}', false) then
        p_question.summary := devart_private.with_restore_warning(p_question.summary);
    end if;
    insert into devart.approvals as a (
        subject, subject_id, digest, action, key, summary, cost_usd, preconditions, quorum,
        requested_by, eligible_role, eligible_people, on_expiry, detail, expires_at, trust
    ) values (
        p_question.subject, p_question.subject_id, p_question.digest, p_question.action,
        p_question.key, p_question.summary, p_question.cost_usd, p_question.preconditions,
        p_question.quorum, coalesce(p_question.requested_by, devart.my_id()),
        p_question.eligible_role, p_question.eligible_people,
        p_question.on_expiry, p_question.detail, now() + p_expires_in, (
            select case when devart_private.may_have_untrusted_input(t)
                then 'external' else 'internal' end::devart.task_trust
            from devart.tasks t where t.id = p_question.subject_id)
    )
    returning a.* into p_question;
    perform devart_private.check_people_asked(p_question);
    if p_question.detail -> 'waits_until' is null then
        perform devart_private.await_approval(p_question, p_lease_token);
    end if;
    return p_question;
end
$$;

-- Suspends the task. The wait times out an hour after the approval expires, so that no task waits
-- forever.
create or replace function devart_private.await_approval(
    p_approval devart.approvals, p_lease_token uuid
)
returns void language sql
set search_path = pg_catalog, pg_temp as $$
    select devart_private.begin_wait(
        p_approval.subject_id, p_lease_token, 'approval', null,
        p_approval.expires_at + interval '1 hour', p_approval_id => p_approval.id)
$$;

create or replace function devart_private.approval_decisions_action()
returns text[] language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select '{approve,reject,revise}'::text[]
$$;

-- The action cannot change (approvals_action_check), so this only checks that the task has not
-- moved on without the decision.
create or replace function devart_private.approval_is_current_action(p_approval devart.approvals)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    select exists (
        select from devart.tasks t
        where t.id = p_approval.subject_id and (
            t.status = 'AWAITING_APPROVAL' or p_approval.detail ? 'waits_until'
            and devart_private.has_not_finished_since(t.id, p_approval.created_at)))
$$;

-- Wakes the task and passes the decision to its agent.
create or replace function devart_private.wake_with_decision(p_approval devart.approvals)
returns void language sql
set search_path = pg_catalog, pg_temp as $$
    select devart_private.wake_task(
        p_approval.subject_id, devart_private.decision_in_short(p_approval))
    -- If the agent waited in place, the task may since have begun a different wait.
    where p_approval.detail -> 'waits_until' is null or exists (
        select from devart.task_waits w
        where w.task_id = p_approval.subject_id and w.approval_id = p_approval.id)
$$;

create or replace function devart_private.approval_granted_action(
    p_approval devart.approvals, p_substitute uuid
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.wake_with_decision(p_approval);
end
$$;

create or replace function devart_private.approval_rejected_action(
    p_approval devart.approvals, p_why text
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    if p_approval.decision = 'expire' and p_approval.on_expiry = 'cancel' then
        perform devart_private.end_refused_task(p_approval, p_why);
    else
        perform devart_private.wake_with_decision(p_approval);
    end if;
end
$$;
