-- The answers to the question whether an attempt does the same work (change_questions.sql): the
-- handlers of the kind change. The same work is stored as the decision reject, and other work as
-- approve.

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
    select case when p_approval.detail -> 'changed' @> '[{"kind": "repeated"}]'
    then jsonb_build_array(
        jsonb_build_object('name', 'same_work', 'decision', 'reject', 'label', 'Continue the task',
            'effect', 'Finished work that has a new name runs again. Under its old name, its '
                'result goes to the first item, which is then skipped. Continue only if the agent '
                'now leaves out the finished items, and names each of the others.'))
    else jsonb_build_array(
        jsonb_build_object('name', 'same_work', 'decision', 'reject',
            'label', 'It is the same work',
            'effect', case when p_approval.detail -> 'changed' @> '[{"kind": "unmade"}]'
                then format('The task ends as done, without the %scall.', case
                    when p_approval.detail #> '{changed,0}' ? 'approval_id' then 'approved ' end)
                else 'The task continues with its earlier decisions, and uses an open approval if '
                    'you could have given it. If this is really other work, that work may never '
                    'be done.' end)
    ) || case when p_approval.detail #> '{changed,0}' ? 'grant' then jsonb_build_array(
        jsonb_build_object('name', 'same_work_everywhere', 'decision', 'reject',
            'label', 'It is the same work in all tasks',
            'effect', 'Choose this after a deploy. Every task of the project with this change '
                'continues in the same way. It covers only the decisions made so far.'))
        else '[]' end
    || jsonb_build_object('name', 'other_work', 'decision', 'approve',
        'label', 'It is other work',
        'effect', 'The agent decides again, and unused approvals no longer count. A user is '
            'asked before an action may be repeated.') end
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
    perform devart_private.keep_slots(array[p_approval.subject_id]);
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
declare
    v_voter_for_all constant uuid := (
        select v.voter from devart.approval_votes v
        where v.approval_id = p_approval.id and v.answer = 'same_work_everywhere');
begin
    if devart_private.end_undecided_task(
        p_approval, 'this attempt does the same work as the earlier ones'
    ) then
        return;
    elsif v_voter_for_all is not null then
        perform devart_private.answer_everywhere(p_approval, v_voter_for_all);
    else
        update devart.approvals a set voided_at = now()
        where a.id in (
            select o.id from devart_private.open_approvals(p_approval.subject_id) o
            where not devart_private.could_have_approved(o));
    end if;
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
