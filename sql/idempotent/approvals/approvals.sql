-- Approvals and their votes. Users cannot vote twice, or approve their own request unless
-- self_approval is on (see approval_deciders.sql).
--
-- Each subject (a value of devart.approval_subject) is implemented in approval_<subject>.sql, which
-- calls request_approval and defines these handlers in devart_private. Nothing else needs to
-- change.
-- - approval_decisions_<subject>() returns text[]
--   The allowed decisions, out of approve, substitute, reject and revise.
-- - approval_is_current_<subject>(devart.approvals) returns boolean
--   Whether the subject still matches the approval's digest.
-- - approval_granted_<subject>(devart.approvals, uuid) returns void
--   Applies the approval. The uuid is the fallback service that the approvers chose, if any.
-- - approval_rejected_<subject>(devart.approvals, text) returns void
--   Handles the decisions reject, revise (sent back) and expire. The text is the reason.
-- - approval_involved_<subject>(devart.approvals) returns table (id uuid, acted_at timestamptz)
--   The users, service accounts and agents with a conflict of interest, and when they last acted.
--   This handler is optional, and defaults to devart_private.involved_in_task.
--
-- A subject without handlers is an exact action that an agent requests (approval_action.sql).
-- The questions of replay are such actions, with a kind whose handlers take precedence
-- (approval_answers.sql). So do proposals (coding/proposal_decisions.sql).
--
-- Handlers are looked up by a name built from the enum value. Only the owner can create functions
-- in their schema, so a caller cannot substitute a function of their own.
--
-- Lock order: the approval's task, if any, then the approval.

-- Whether the subject defines its own handlers.
create or replace function devart_private.has_own_handlers(p_subject devart.approval_subject)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    select to_regproc(format('devart_private.approval_rejected_%s', p_subject)) is not null
$$;

-- The kind of a question of replay: change, repeat or use. Null for any other approval.
create or replace function devart_private.kind_of_question(p_approval devart.approvals)
returns text language plpgsql immutable
set search_path = pg_catalog, pg_temp as $$
begin
    return case when p_approval.detail ? 'unfinished_use' then 'use'
        when p_approval.subject <> 'command' then null
        when p_approval.detail ? 'changed' then 'change'
        when p_approval.detail ? 'repeats' then 'repeat' end;
end
$$;

-- The function that handles an event of this approval; null when there is none.
create or replace function devart_private.approval_handler(
    p_event text, p_approval devart.approvals
)
returns regproc language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_prefix constant text := format('devart_private.approval_%s_', p_event);
begin
    return coalesce(
        to_regproc(v_prefix || case when p_approval.detail ? 'proposal_id' then 'proposal'
            else devart_private.kind_of_question(p_approval) end),
        to_regproc(v_prefix || case when devart_private.has_own_handlers(p_approval.subject)
            then p_approval.subject::text else 'action' end));
end
$$;

-- Rejects an approval without a handler, which could not be decided and would block the expiry of
-- all others. Schedules the first reminder at half of its lifetime (approval_alerts.sql). Assigns
-- the approval to its subject's project. If the subject is not a grant, an item or a task, the
-- inserted project_id stays.
create or replace function devart_private.approvals_before_insert()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    if new.action is null and not devart_private.has_own_handlers(new.subject) then
        perform devart_private.refuse_argument('subject', 'is not a supported approval subject');
    end if;
    new.project_id := coalesce(case new.subject
        when 'grant' then (
            select g.project_id from devart.approval_grants g where g.id = new.subject_id)
        when 'item' then (
            select i.publisher_project_id from devart.marketplace_items i
            where i.id = new.subject_id)
        else (select t.project_id from devart.tasks t where t.id = new.subject_id)
    end, new.project_id);
    if new.expires_at > '1970-01-01 00:00+00' and new.expires_at < '3000-01-01 00:00+00'
       and new.detail -> 'approver' is null then
        new.remind_at := new.created_at + (new.expires_at - new.created_at) / 2;
    end if;
    return new;
end
$$;

create or replace trigger approvals_before_insert before insert on devart.approvals
    for each row execute function devart_private.approvals_before_insert();

-- Creates an approval and returns its id, or null if the same request is already pending. With a
-- null p_expires_at it never expires.
create or replace function devart_private.request_approval(
    p_subject devart.approval_subject, p_subject_id uuid, p_digest bytea, p_requested_by uuid,
    p_expires_at timestamptz default null, p_detail jsonb default null
)
returns uuid language sql
set search_path = pg_catalog, pg_temp as $$
    insert into devart.approvals (
        subject, subject_id, digest, quorum, requested_by, expires_at, detail, summary
    ) values (
        p_subject, p_subject_id, p_digest, devart_private.setting_number('approval_quorum')::int,
        p_requested_by, p_expires_at, p_detail,
        case when p_subject = 'task' then devart_private.repeated_child_in_words(p_subject_id) end
    )
    on conflict do nothing
    returning id
$$;

-- Votes on an approval. It is decided by one rejection, or by a quorum of votes for the same
-- outcome. decision is approve, reject or delegate, and for some subjects revise or substitute:
-- - approve: the task runs, or its agent may perform the action. For a budget request, the blocking
--   limits are raised by the missing amount and the money is reserved.
-- - substitute (subject budget only): the task runs, and is charged to service_id.
-- - reject: the task is cancelled. If its agent requested an action, the agent resumes with the
--   rejection instead.
-- - revise: the request is sent back with the comment. A task whose agent asked is requeued, and
--   the agent may request something else. A task that has not started fails, which its parent sees,
--   and requests approval again when it is edited and retried. A grant can be requested again.
-- - delegate: the user delegate_to votes in place of the caller.
--
-- A question of replay also takes its answers by name (the column replay_question of devart.inbox):
-- same_work, same_work_everywhere, other_work or stop, and use_earlier, run_again or stop.
--
-- comment is required for reject and revise.
-- Errors: P0002 no such approval; 55000 already decided, the subject has changed, or the money
-- cannot be reserved; 22023 unknown decision, or an argument that does not apply to it; 23503 no
-- such service; 23505 already voted or delegated; 42501 not a supervisor, not an eligible approver,
-- or the caller's own request.
create or replace function devart.decide_approval(
    approval_id uuid, decision text, comment text default null, service_id uuid default null,
    delegate_to uuid default null
)
returns devart.approvals language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_approval devart.approvals;
    v_voter uuid := coalesce(devart.my_user_id(), '00000000-0000-0000-0000-000000000000');
    v_vote text;
    v_is_own boolean;
begin
    perform devart_private.require_supervisor('people');
    perform devart_private.check_decision(
        decide_approval.decision, decide_approval.service_id, decide_approval.delegate_to);
    v_approval := devart_private.lock_pending_approval(decide_approval.approval_id);
    if decide_approval.decision = 'delegate' then
        return devart_private.delegate_vote(
            v_approval, decide_approval.delegate_to, decide_approval.comment);
    end if;
    -- Only the review of a proposal needs the room that the table allows.
    perform devart_private.refuse_argument('comment', 'must have at most 2000 characters', '23514')
    where char_length(decide_approval.comment) > 2000
      and v_approval.detail -> 'proposal_id' is null;
    v_vote := devart_private.vote_of_answer(v_approval, decide_approval.decision);
    if v_vote is null then
        perform devart_private.check_decision_of(
            v_approval, decide_approval.decision, decide_approval.comment);
    end if;
    v_is_own := devart_private.check_voter(v_approval, coalesce(v_vote, decide_approval.decision));
    perform devart_private.refuse_second_vote(v_approval.id, v_voter);
    if decide_approval.service_id is not null
       and not devart_private.service_usable(decide_approval.service_id, v_approval.project_id) then
        perform devart_private.refuse_argument(
            'service_id', format('No service has the id %s.', decide_approval.service_id), '23503');
    end if;
    insert into devart.approval_votes (
        approval_id, voter, approve, comment, substitute_service_id, is_revision, is_own_request,
        answer
    ) values (
        v_approval.id, v_voter,
        coalesce(v_vote, decide_approval.decision) in ('approve', 'substitute'),
        decide_approval.comment, decide_approval.service_id, decide_approval.decision = 'revise',
        v_is_own, case when v_vote is not null then decide_approval.decision end);
    update devart.approvals a set last_vote_at = clock_timestamp() where a.id = v_approval.id;
    return devart_private.conclude_approval(v_approval, decide_approval.service_id);
end
$$;

-- Rejects an unknown decision, and arguments that do not apply to the decision. Errors: 22023.
create or replace function devart_private.check_decision(
    p_decision text, p_service_id uuid, p_delegate_to uuid
)
returns void language plpgsql immutable
set search_path = pg_catalog, pg_temp as $$
begin
    if coalesce(p_decision, '') not in ('approve', 'substitute', 'reject', 'revise', 'delegate',
        'same_work', 'same_work_everywhere', 'other_work', 'use_earlier', 'run_again', 'stop')
    then
        perform devart_private.refuse_argument(
            'decision', 'must be approve, substitute, reject, revise or delegate, or the name of '
            'an answer to a question of replay');
    end if;
    if (p_decision = 'substitute') <> (p_service_id is not null) then
        perform devart_private.refuse_argument(
            'service_id', 'is required for the decision substitute, and not allowed otherwise');
    end if;
    if (p_decision = 'delegate') <> (p_delegate_to is not null) then
        perform devart_private.refuse_argument(
            'delegate_to', 'is required for the decision delegate, and not allowed otherwise');
    end if;
end
$$;

-- Rejects a decision that the subject does not support, and reject or revise without a comment.
-- Errors: 22023.
create or replace function devart_private.check_decision_of(
    p_approval devart.approvals, p_decision text, p_comment text
)
returns void language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_decisions text[] := devart_private.decisions_of(p_approval);
begin
    if p_decision <> all (v_decisions) then
        v_decisions := array(
            select a ->> 'name' from jsonb_array_elements(devart_private.answers_of(p_approval)) a
        ) || v_decisions;
        perform devart_private.refuse_argument('decision', format(
            'must be %s for subject %s', array_to_string(v_decisions, ' or '), p_approval.subject));
    end if;
    if p_decision in ('reject', 'revise') and coalesce(p_comment, '') !~ '[^[:space:]]' then
        perform devart_private.refuse_argument('comment', 'must give a reason');
    end if;
end
$$;

-- The decisions that this approval allows, apart from delegate.
create or replace function devart_private.decisions_of(p_approval devart.approvals)
returns text[] language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_decisions text[];
begin
    execute format('select %s()', devart_private.approval_handler('decisions', p_approval))
        into v_decisions;
    return v_decisions;
end
$$;

-- Locks and returns the approval. Raises an error unless it still accepts votes and its subject is
-- unchanged.
create or replace function devart_private.lock_pending_approval(p_approval_id uuid)
returns devart.approvals language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_approval devart.approvals;
    v_is_current boolean;
begin
    -- A rejection also cancels the task's dependents, so lock them too.
    perform devart_private.lock_with_dependents(
        array(select a.subject_id from devart.approvals a
              where a.id = p_approval_id and devart_private.in_project(a.project_id)),
        false);
    select a.* into v_approval from devart.approvals a
    where a.id = p_approval_id and devart_private.in_project(a.project_id) for update;
    if not found then
        perform devart_private.refuse_argument(
            'approval_id', format('No approval has the id %s.', p_approval_id), 'P0002');
    end if;
    if v_approval.status <> 'PENDING' or v_approval.expires_at <= clock_timestamp() then
        perform devart_private.refuse_argument(
            'approval_id', 'The approval has already been decided or has expired.', '55000');
    elsif v_approval.detail ? 'approver' then
        perform devart_private.refuse_argument(
            'approval_id', 'This request is for the customer. Answer it as a question.', '55000');
    end if;
    execute format(
            'select %s($1)', devart_private.approval_handler('is_current', v_approval))
        into v_is_current using v_approval;
    if not v_is_current then
        perform devart_private.refuse_argument(
            'approval_id', 'The subject of the approval has been changed or deleted.', '55000');
    end if;
    return v_approval;
end
$$;

-- Closes the approval if the votes decide it, and calls the subject's handler. p_substitute is the
-- fallback service that the latest vote chose, if any.
create or replace function devart_private.conclude_approval(
    p_approval devart.approvals, p_substitute uuid
)
returns devart.approvals language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_status devart.approval_status;
begin
    v_status := case
        when exists (
            select from devart.approval_votes v
            where v.approval_id = p_approval.id and not v.approve) then 'REJECTED'
        when p_approval.quorum <= (
            select count(*) from devart_private.votes_for(p_approval.id) v
            where v.substitute_service_id is not distinct from p_substitute) then 'APPROVED'
        else 'PENDING' end;
    if v_status = 'PENDING' then
        return p_approval;
    end if;
    update devart.approvals a
    set status = v_status, decided_at = now(),
        decision = case
            when v_status = 'APPROVED' and p_substitute is null then 'approve'
            when v_status = 'APPROVED' then 'substitute'
            when exists (
                select from devart.approval_votes v
                where v.approval_id = a.id and v.is_revision) then 'revise'
            when exists (
                select from devart.approval_votes v
                where v.approval_id = a.id and v.answer = 'stop') then 'stop'
            else 'reject' end,
        note = (
            select v.comment from devart.approval_votes v
            where v.approval_id = a.id and v.approve = (v_status = 'APPROVED')
              and v.comment <> ''
            order by v.at desc limit 1),
        is_own_request = v_status = 'APPROVED' and exists (
            select from devart_private.votes_for(a.id) v where v.is_own_request),
        -- An action that is approved shortly before the expiry can still be used for an hour.
        usable_until = case when v_status = 'APPROVED' and a.action is not null
            then greatest(a.expires_at, now() + interval '1 hour') end
    where a.id = p_approval.id returning a.* into p_approval;
    if v_status = 'REJECTED' then
        perform devart_private.reject_subject(p_approval, 'approval rejected');
    else
        execute format(
                'select %s($1, $2)', devart_private.approval_handler('granted', p_approval))
            using p_approval, p_substitute;
    end if;
    return p_approval;
end
$$;

create or replace function devart_private.reject_subject(p_approval devart.approvals, p_why text)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    execute format(
            'select %s($1, $2)', devart_private.approval_handler('rejected', p_approval))
        using p_approval, p_why;
end
$$;

-- Expires these undecided approvals, and returns how many. It skips an approval if its task is
-- locked, as it is during a vote, or if a dependent is locked. A later call retries those.
create or replace function devart_private.expire_these_approvals(p_ids uuid[])
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_approval devart.approvals;
    v_count int := 0;
begin
    -- Takes the locks for all of the runs first, in the global order. After that, tasks are locked
    -- only if they are free.
    perform devart_private.lock_runs_to_complete(array(
        select a.subject_id from devart.approvals a where a.id = any (p_ids)));
    for v_approval in
        select a.* from devart.approvals a where a.id = any (p_ids) order by a.expires_at
    loop
        perform t.id from devart.tasks t where t.id = v_approval.subject_id
        for no key update skip locked;
        continue when not found
            and exists (select from devart.tasks t where t.id = v_approval.subject_id);
        continue when not devart_private.try_lock_dependents(v_approval.subject_id);
        update devart.approvals a set status = 'EXPIRED', decided_at = now(), decision = 'expire'
        where a.id = v_approval.id and a.status = 'PENDING'
        returning a.* into v_approval;
        continue when not found;
        perform devart_private.reject_subject(v_approval, 'approval expired');
        v_count := v_count + 1;
    end loop;
    return v_count;
end
$$;

-- Expires the approvals that were not decided in time. Returns how many.
create or replace function devart_private.expire_approvals()
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.withdraw_ended_requests();
    return devart_private.do_rows('expire_these_approvals', array(
        select a.id from devart.approvals a
        where a.status = 'PENDING' and a.expires_at <= now()
          and a.id <> all ((select devart_private.put_off('expire_these_approvals'))::uuid[])
        order by a.expires_at limit 1000));
end
$$;

-- The wake-up value for a task that is requeued with a decision (steps/waits.sql).
create or replace function devart_private.decision_in_short(p_approval devart.approvals)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    select jsonb_strip_nulls(jsonb_build_object(
        'reason', case p_approval.decision when 'expire' then 'expired' else 'approval' end,
        'approval_id', p_approval.id, 'decision', p_approval.decision, 'note', p_approval.note))
$$;

-- Cancels the approval's task if it is still waiting, and records the reason. A task that is sent
-- back fails instead, so that it can be edited and retried, which requests approval again.
create or replace function devart_private.end_refused_task(
    p_approval devart.approvals, p_why text
)
returns void language sql
set search_path = pg_catalog, pg_temp as $$
    update devart.tasks t
    set status = case when r.is_revision then 'FAILED' else 'CANCELLED' end::devart.task_status,
        finished_at = now(),
        last_error = concat_ws(
            ': ', case when r.is_revision then 'sent back' else p_why end, p_approval.note)
    from (select coalesce(p_approval.decision = 'revise', false)) as r (is_revision)
    where t.id = p_approval.subject_id and t.status = 'AWAITING_APPROVAL'
$$;
