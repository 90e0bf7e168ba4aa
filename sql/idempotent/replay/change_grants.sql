-- Standing grants that answer "the same work" without a user (change_questions.sql): those for a
-- field of a context, and those for a change of a request, which a supervisor creates by the answer
-- same_work_everywhere.

-- The pattern of the standing grant that answers "the same work" for a difference, if any can.
create or replace function devart_private.grant_pattern(p_change jsonb)
returns text language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select coalesce(p_change ->> 'grant', 'context field ' || (p_change ->> 'field'))
$$;

-- Counts a use of a standing grant for each difference, if all have one, and returns the grants. A
-- grant for a request covers only calls that were recorded before it, since what was taken for a
-- deploy may be a loop.
create or replace function devart_private.use_change_grants(p_task devart.tasks, p_changed jsonb)
returns uuid[] language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_ids uuid[] := array(
        select (
            select g.id from devart.approval_grants g
            where g.project_id = p_task.project_id and g.subject = 'command'
              and g.pattern = devart_private.grant_pattern(c) and g.uses < g.max_uses
              and coalesce(g.agent_id = p_task.agent_id, g.agent_id is null)
              and case when c ? 'grant' then g.granted_at > (
                      select m.created_at from devart.model_calls m
                      where m.id = (c ->> 'call_id')::uuid)
                  else p_task.trust <> 'external' end
              and devart_private.grant_is_in_force(g.id)
            order by g.expires_at limit 1 for no key update)
        from jsonb_array_elements(p_changed) c);
begin
    if array_position(v_ids, null) is not null then
        return null;
    end if;
    update devart.approval_grants g set uses = g.uses + 1 where g.id = any (v_ids);
    return v_ids;
end
$$;

-- Voids the task's unused approvals that the user who answered for all tasks could not have given.
-- Confirmations stay, since any supervisor may give them in the customer's place.
create or replace function devart_private.void_lent_approvals(p_task_id uuid, p_voter uuid)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    update devart.approvals a set voided_at = now()
    where a.id in (
        select o.id from devart_private.open_approvals(p_task_id) o
        where o.detail -> 'approver' is null and (o.quorum > 1
            or p_voter <> '00000000-0000-0000-0000-000000000000'
               and devart_private.objection_to_vote(o, p_voter, 'approve') is not null));
end
$$;

-- Records the answer "the same work" if standing grants cover all differences, and returns whether
-- it did. Nobody has seen this conversation, so the answer covers only the change.
create or replace function devart_private.answer_without_user(p_task_id uuid, p_changed jsonb)
returns boolean language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_task constant devart.tasks := (select t from devart.tasks t where t.id = p_task_id);
    v_grant_ids constant uuid[] := devart_private.use_change_grants(v_task, p_changed);
    v_request devart.approvals;
begin
    if v_grant_ids is null then
        return false;
    end if;
    v_request := devart_private.change_request(v_task, p_changed #- '{0,conversation}');
    perform devart_private.withdraw_tool_request(p_task_id, v_request.key);
    insert into devart.approvals (
        subject, subject_id, digest, action, key, summary, requested_by, detail, status, decision,
        decided_at, note)
    values (
        v_request.subject, p_task_id, v_request.digest, v_request.action, v_request.key,
        v_request.summary, v_request.requested_by, v_request.detail, 'REJECTED', 'reject', now(),
        'A standing grant covers this change.');
    perform devart_private.void_lent_approvals(p_task_id, v.voter)
    from devart.approvals a join devart.approval_votes v on v.approval_id = a.id
    where a.subject = 'grant' and a.subject_id = any (v_grant_ids) and a.detail ? 'question_id';
    return true;
end
$$;

-- Ends the questions that a new grant answers. Their tasks use it when they ask again. The caller
-- has locked an approval, so a task that is locked keeps its request.
create or replace function devart_private.release_tasks_of_grant(p_grant_id uuid)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_row record;
begin
    for v_row in
        select t.id, t.status, a.key
        from devart.approval_grants g
        join devart.approvals a on a.project_id = g.project_id and a.status = 'PENDING'
        join devart.tasks t on t.id = a.subject_id
        where g.id = p_grant_id and g.subject = 'command' and g.pattern in (
              select devart_private.grant_pattern(c)
              from jsonb_path_query(a.detail, '$.changed[*]') c
              where c ? 'grant' or t.trust <> 'external')
          and coalesce(g.agent_id = a.requested_by, g.agent_id is null)
          and (t.status = 'AWAITING_APPROVAL' or a.detail #> '{changed,0}' ? 'grant')
        order by t.id for no key update of t skip locked
    loop
        if v_row.status = 'AWAITING_APPROVAL' then
            perform devart_private.wake_task(
                v_row.id, '{"reason": "approval", "decision": "reject"}');
        else
            perform devart_private.withdraw_tool_request(v_row.id, v_row.key);
        end if;
    end loop;
end
$$;

-- Creates the grant of the answer same_work_everywhere. It approves no action, so that one vote is
-- enough.
create or replace function devart_private.answer_everywhere(
    p_question devart.approvals, p_voter uuid
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_grant devart.approval_grants;
    v_approval_id uuid;
begin
    insert into devart.approval_grants as g (
        subject, pattern, max_uses, expires_at, reason, requested_by, project_id, granted_at)
    values (
        'command', p_question.detail #>> '{changed,0,grant}', 1000000, now() + interval '365 days',
        format('The change in %s that the task %s met is the same work in all tasks.',
            p_question.detail #>> '{changed,0,changes}', p_question.subject_id),
        devart.my_id(), p_question.project_id, clock_timestamp())
    returning g.* into v_grant;
    insert into devart.approvals as a (
        subject, subject_id, digest, action, summary, quorum, detail, status, decision, decided_at)
    select 'grant', v_grant.id, sha256(t.terms), t.terms, v_grant.reason, 1,
        jsonb_build_object('question_id', p_question.id), 'APPROVED', 'approve', now()
    from devart_private.terms_of_grant(v_grant) as t (terms)
    returning a.id into v_approval_id;
    insert into devart.approval_votes (approval_id, voter, approve)
    values (v_approval_id, p_voter, true);
    perform devart_private.void_lent_approvals(p_question.subject_id, p_voter);
    perform devart_private.release_tasks_of_grant(v_grant.id);
end
$$;
