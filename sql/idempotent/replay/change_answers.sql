-- The answers to the question whether an attempt does the same work (change_questions.sql): the
-- handlers of the kind change, and the answers that need no user. The same work is stored as the
-- decision reject, and other work as approve.

drop function if exists devart_private.conclude_change_request, devart_private.fail_undecided_task,
    devart_private.use_field_grants, devart_private.answer_by_field_grants,
    devart_private.release_tasks_of_field;

-- revise is not offered, because no agent would read the comment.
create or replace function devart_private.approval_decisions_change()
returns text[] language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select '{approve,reject}'::text[]
$$;

-- No answer approves anything, so the task's creator can give each of them.
create or replace function devart_private.approval_involved_change(p_approval devart.approvals)
returns table (id uuid, acted_at timestamptz) language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select null::uuid, null::timestamptz where false
$$;

create or replace function devart_private.approval_answers_change(p_approval devart.approvals)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    select jsonb_build_array(
        jsonb_build_object('name', 'same_work', 'decision', 'reject',
            'label', 'It is the same work',
            'effect', case when p_approval.detail -> 'changed' @> '[{"kind": "unmade"}]'
                then format('The task ends as done, without the %scall.', case
                    when p_approval.detail #> '{changed,0}' ? 'approval_id' then 'approved ' end)
                else 'The task continues with its earlier decisions, and uses an open approval if '
                    'you could have given it. If this is really other work, that work may never '
                    'be done.' end),
        jsonb_build_object('name', 'other_work', 'decision', 'approve',
            'label', 'It is other work',
            'effect', 'The agent decides again, and unused approvals no longer count. A user is '
                'asked before an action may be repeated.'))
$$;

-- The approvals and confirmations that the task has received and not used yet.
create or replace function devart_private.open_approvals(p_task_id uuid)
returns setof devart.approvals language sql stable
set search_path = pg_catalog, pg_temp as $$
    select a.* from devart.approvals a
    where a.subject_id = p_task_id and a.status = 'APPROVED' and a.consumed_at is null
      and a.voided_at is null and a.detail -> 'changed' is null
      and (a.action is not null or exists (
          select from devart.task_steps s
          where s.task_id = p_task_id and s.key = a.detail ->> 'step' and s.status = 'ALLOWED'
            and a.digest = devart_private.step_digest(s)))
      and devart_private.has_not_finished_since(p_task_id, a.created_at)
$$;

-- Other work. The caller has locked the task.
create or replace function devart_private.approval_granted_change(
    p_approval devart.approvals, p_substitute uuid
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    update devart.approvals a set voided_at = now()
    where a.id in (select o.id from devart_private.open_approvals(p_approval.subject_id) o);
    perform devart_private.match_exactly(t.id, t.attempt)
    from devart.tasks t where t.id = p_approval.subject_id;
    -- An attempt that waits in place has built on responses that belong to other work.
    update devart.tasks t
    set status = 'TODO', agent_id = null, lease_token = null, lease_expires_at = null
    where t.id = p_approval.subject_id and t.status = 'IN_PROGRESS';
    perform devart_private.wake_with_decision(p_approval);
end
$$;

-- Whether the caller could have given an approval alone. A confirmation is the customer's, unless
-- the caller gave it in their place.
create or replace function devart_private.could_have_approved(p_approval devart.approvals)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    select case when p_approval.detail ? 'approver'
        then p_approval.detail ->> 'decided_by' is not distinct from devart_private.actor()
        else p_approval.quorum = 1 and (devart.my_user_id() is null
            or devart_private.objection_to_vote(p_approval, devart.my_user_id(), 'approve') is null)
        end
$$;

-- The same work, stop, or the expiry. The same work extends unused approvals to the changed
-- attempt, so it keeps only those that the user could have given. The caller has locked the task.
create or replace function devart_private.approval_rejected_change(
    p_approval devart.approvals, p_why text
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    if devart_private.end_undecided_task(
        p_approval, 'this attempt does the same work as the earlier ones'
    ) then
        return;
    end if;
    update devart.approvals a set voided_at = now()
    where a.id in (
        select o.id from devart_private.open_approvals(p_approval.subject_id) o
        where not devart_private.could_have_approved(o));
    if p_approval.detail -> 'changed' @> '[{"kind": "unmade"}]' then
        update devart.tasks t
        set status = 'DONE', finished_at = now(), agent_id = p_approval.requested_by, result = (
            select a.result from devart_private.replay_attempts a
            where a.task_id = t.id and a.attempt = t.attempt)
        where t.id = p_approval.subject_id and t.status = 'AWAITING_APPROVAL';
    end if;
    perform devart_private.wake_with_decision(p_approval);
end
$$;

-- The pattern of the standing grant that answers "the same work" for a difference, if any can.
create or replace function devart_private.grant_pattern(p_change jsonb)
returns text language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select coalesce(p_change ->> 'grant', 'context field ' || (p_change ->> 'field'))
$$;

-- Counts a use of a standing grant for each difference, if all have one. Returns whether the grants
-- were used.
create or replace function devart_private.use_change_grants(p_task devart.tasks, p_changed jsonb)
returns boolean language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_ids uuid[] := array(
        select (
            select g.id from devart.approval_grants g
            where g.project_id = p_task.project_id and g.subject = 'command'
              and g.pattern = devart_private.grant_pattern(c) and g.uses < g.max_uses
              and coalesce(g.agent_id = p_task.agent_id, g.agent_id is null)
              and devart_private.grant_is_in_force(g.id)
            order by g.expires_at limit 1 for no key update)
        from jsonb_array_elements(p_changed) c);
begin
    if array_position(v_ids, null) is not null or p_task.trust = 'external' then
        return false;
    end if;
    update devart.approval_grants g set uses = g.uses + 1 where g.id = any (v_ids);
    return true;
end
$$;

-- Records the answer "the same work" if standing grants cover all differences, or if they only send
-- an alert. Returns whether it did.
create or replace function devart_private.answer_without_user(p_task_id uuid, p_changed jsonb)
returns boolean language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_task devart.tasks := (select t from devart.tasks t where t.id = p_task_id);
    v_note text;
begin
    if devart_private.use_change_grants(v_task, p_changed) then
        v_note := 'A standing grant covers this change.';
    elsif devart_private.only_alerts(p_changed) then
        v_note := 'Nobody was asked, because the setting weak_signs is alert.';
        perform devart_private.alert_weak_sign(v_task, p_changed -> 0);
    else
        return false;
    end if;
    perform devart_private.withdraw_tool_request(p_task_id, r.key)
    from devart_private.change_request(v_task, p_changed) r;
    insert into devart.approvals (
        subject, subject_id, digest, action, key, summary, requested_by, detail, status, decision,
        decided_at, note)
    select r.subject, r.subject_id, r.digest, r.action, r.key, r.summary, r.requested_by, r.detail,
        'REJECTED', 'reject', now(), v_note
    from devart_private.change_request(v_task, p_changed) r;
    return true;
end
$$;

-- Requeues the tasks that wait for the answer that a new grant gives. Their next attempts use it.
-- The caller has locked an approval, so a task that is locked keeps its request.
create or replace function devart_private.release_tasks_of_grant(p_grant_id uuid)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.wake_task(w.id, '{"reason": "approval", "decision": "reject"}')
    from (
        select t.id
        from devart.approval_grants g
        join devart.approvals a on a.project_id = g.project_id and a.status = 'PENDING'
        join devart.tasks t on t.id = a.subject_id
        where g.id = p_grant_id and g.subject = 'command' and g.pattern in (
              select devart_private.grant_pattern(c)
              from jsonb_path_query(a.detail, '$.changed[*]') c)
          and coalesce(g.agent_id = a.requested_by, g.agent_id is null)
          and t.status = 'AWAITING_APPROVAL' and t.trust <> 'external'
        order by t.id for no key update of t skip locked) w;
end
$$;
