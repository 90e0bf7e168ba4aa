-- Which users may decide an approval, and which votes count. Supervisors and admins decide, unless
-- the approval restricts them further. Users cannot approve a request that they are involved in,
-- unless the setting self_approval is on.

-- The parties that may not approve: the requester and those involved in the subject. A service
-- account among them also stands for the users who controlled it when it acted.
create or replace function devart_private.approval_interested(p_approval devart.approvals)
returns uuid[] language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_handler regproc := coalesce(
        devart_private.approval_handler('involved', p_approval),
        'devart_private.involved_in_task');
    v_people uuid[] := array[p_approval.requested_by];
    v_acted_at timestamptz[] := array[p_approval.created_at];
begin
    execute format(
            'select $2 || array_agg(i.id), $3 || array_agg(i.acted_at) from %s($1) i', v_handler)
        into v_people, v_acted_at using p_approval, v_people, v_acted_at;
    return v_people || array(
        select b.user_id
        from unnest(v_people, v_acted_at) i (id, acted_at)
        join devart_private.people_behind_scripts b
            on b.account_id = i.id and b.since <= i.acted_at);
end
$$;

-- The users and service accounts that registered this agent or issued one of its keys, and so can
-- make requests in its name. Returns no rows if p_id is not an agent.
create or replace function devart_private.owners_of_agent(p_id uuid)
returns setof uuid language sql stable rows 2
set search_path = pg_catalog, pg_temp as $$
    select a.created_by from devart.agents a where a.id = p_id and a.created_by is not null
    union
    select k.issued_by from devart_private.agent_api_keys k
    where k.agent_id = p_id and k.issued_by is not null
$$;

-- The parties involved in a task, and when they acted:
-- - the task's requesters;
-- - the creators and editors of the task and its ancestors, including deleted ancestors
--   (devart_private.task_lines);
-- - those who started or restarted its run, or edited the schedule that started it;
-- - the owners of any agents among these.
create or replace function devart_private.involved_in_task(p_approval devart.approvals)
returns table (id uuid, acted_at timestamptz) language sql stable
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
    with recursive line (continues_at, task_ids, run_ids, creator_ids) as (
        select l.continues_at, l.task_ids, l.run_ids, l.creator_ids
        from devart_private.task_lines l where l.task_id = p_approval.subject_id
        union
        select l.continues_at, l.task_ids, l.run_ids, l.creator_ids
        from line n join devart_private.task_lines l on l.task_id = n.continues_at
    ),
    task as (select t.* from devart.tasks t where t.id = p_approval.subject_id),
    -- Includes the runs that these were forked from, which supplied their variables.
    run (id, forked_from, schedule_id, started_by, started_at) as (
        select r.id, r.forked_from, r.schedule_id, r.started_by, r.started_at
        from devart.workflow_runs r
        where r.id = any (array(select u from line l, unnest(l.run_ids) u)
                          || array(select t.workflow_run_id from task t))
        union
        select r.id, r.forked_from, r.schedule_id, r.started_by, r.started_at
        from run n join devart.workflow_runs r on r.id = n.forked_from
    ),
    maker (id, acted_at) as (
        select a.requested_by, a.created_at from devart.approvals a
        where a.subject_id = p_approval.subject_id and a.requested_by is not null
        union
        select t.created_by, t.created_at from task t where t.created_by is not null
        union
        -- The creators of the ancestors had all acted by the time this task was created.
        select u, t.created_at from task t, line l, unnest(l.creator_ids) u
        union
        select e.editor, e.edited_at from devart_private.task_editors e
        -- The editors of a run are those who restarted it. They count only if the approval's
        -- subject is task.
        where e.task_id = any (
            array(select u from line l, unnest(l.task_ids) u)
            || array(select r.id from run r where coalesce(p_approval.subject, 'task') = 'task')
            || p_approval.subject_id)
        union
        select e.editor, e.edited_at
        from run r join devart_private.schedule_editors e on e.schedule_id = r.schedule_id
        union
        select r.started_by, r.started_at from run r where r.started_by is not null
    )
    select m.id, m.acted_at from maker m
    union
    select o, m.acted_at from maker m cross join lateral devart_private.owners_of_agent(m.id) o
$$;

-- Whether this user is an eligible approver, or was delegated the vote of one through a chain of
-- users who all still have the required role.
create or replace function devart_private.is_asked(p_approval devart.approvals, p_person uuid)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    with recursive holders (id) as (
        -- The enum is ordered from the most privileged role to the least.
        select p_person
        where devart_private.role_in(p_approval.project_id, p_person)
            <= coalesce(p_approval.eligible_role, 'supervisor')
        union
        select d.delegator
        from holders h
        join devart.approval_delegations d on d.approval_id = p_approval.id and d.delegate = h.id
        where devart_private.role_in(p_approval.project_id, d.delegator)
            <= coalesce(p_approval.eligible_role, 'supervisor')
    )
    select exists (
        select from holders h
        where p_approval.eligible_people is null or h.id = any (p_approval.eligible_people))
$$;

-- Returns why this user may not cast this vote, or null if they may. An involved user may always
-- withdraw the request by rejecting it or sending it back.
create or replace function devart_private.objection_to_vote(
    p_approval devart.approvals, p_person uuid, p_decision text
)
returns text language sql stable
set search_path = pg_catalog, pg_temp as $$
    select case
        when p_decision in ('reject', 'revise') and i.is_own then null
        when i.is_own and devart_private.setting('self_approval') <> 'true'
            then 'nobody may approve their own request'
        when not devart_private.is_asked(p_approval, p_person)
            then 'this request is assigned to other approvers'
    end
    from (
        select coalesce(p_person = any (devart_private.approval_interested(p_approval)), false)
    ) as i (is_own)
$$;

-- Raises an error if the caller may not cast this vote. Returns whether it is on their own request.
-- Errors: 42501, 23505 the caller delegated their vote.
create or replace function devart_private.check_voter(
    p_approval devart.approvals, p_decision text
)
returns boolean language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_person uuid := devart.my_user_id();
    v_objection text;
begin
    -- An operator has no user id, so these checks do not apply.
    if v_person is null then
        return false;
    end if;
    v_objection := devart_private.objection_to_vote(p_approval, v_person, p_decision);
    if v_objection is not null then
        raise exception '%', v_objection using errcode = '42501';
    end if;
    if exists (
        select from devart.approval_delegations d
        where d.approval_id = p_approval.id and d.delegator = v_person
    ) then
        raise exception 'you delegated your vote on this request'
            using errcode = '23505', detail = '{"field": "approval_id"}';
    end if;
    return coalesce(v_person = any (devart_private.approval_interested(p_approval)), false);
end
$$;

-- Enforces for every writer that a vote for one's own request requires self_approval and is marked
-- is_own_request. Errors: 23514.
create or replace function devart_private.approval_votes_not_own()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    if not (new.is_own_request and devart_private.setting('self_approval') = 'true') and exists (
        select from devart.approvals a
        where a.id = new.approval_id and new.voter = any (devart_private.approval_interested(a))
    ) then
        perform devart_private.refuse_argument(
            'voter', 'You cannot approve your own request.', '23514');
    end if;
    return null;
end
$$;
drop trigger if exists approval_votes_not_own on devart.approval_votes;
create constraint trigger approval_votes_not_own
    after insert or update of approval_id, voter, approve, is_own_request on devart.approval_votes
    for each row when (new.approve) execute function devart_private.approval_votes_not_own();

-- Raises an error if this voter has already voted. Errors: 23505.
create or replace function devart_private.refuse_second_vote(p_approval_id uuid, p_voter uuid)
returns void language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    if exists (
        select from devart.approval_votes v
        where v.approval_id = p_approval_id and v.voter = p_voter
    ) then
        raise exception 'you have voted on this already'
            using errcode = '23505', detail = '{"field": "approval_id"}';
    end if;
end
$$;

-- Delegates the caller's vote to another user, and notifies that user on Telegram.
-- Errors: 22023 the delegate is not eligible, already has or had a vote, or is needed for the
-- quorum in addition to the caller; 23505 the caller has already voted or delegated; 42501.
create or replace function devart_private.delegate_vote(
    p_approval devart.approvals, p_delegate uuid, p_comment text
)
returns devart.approvals language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_person uuid := devart.my_user_id();
    v_objection text;
begin
    if v_person is null then
        raise exception 'only users can delegate a vote' using errcode = '42501';
    end if;
    perform devart_private.check_voter(p_approval, 'approve');
    perform devart_private.refuse_second_vote(p_approval.id, v_person);
    if p_delegate = v_person or exists (
        select from devart.approval_votes v
        where v.approval_id = p_approval.id and v.voter = p_delegate
        union all
        select from devart.approval_delegations d
        where d.approval_id = p_approval.id and p_delegate in (d.delegator, d.delegate)
    ) or p_delegate = any (p_approval.eligible_people) then
        perform devart_private.refuse_argument(
            'delegate_to', 'The delegate already has or had a vote on this request.');
    end if;
    insert into devart.approval_delegations (approval_id, delegator, delegate, comment, project_id)
    values (p_approval.id, v_person, p_delegate, p_comment, p_approval.project_id);
    v_objection := devart_private.objection_to_vote(p_approval, p_delegate, 'approve');
    if v_objection is not null then
        perform devart_private.refuse_argument(
            'delegate_to', format('The delegate cannot decide this request: %s', v_objection));
    end if;
    if not devart_private.can_be_approved(p_approval) then
        perform devart_private.refuse_argument('delegate_to', format(
            'leaves too few eligible approvers: the quorum is %s', p_approval.quorum));
    end if;
    update devart.approvals a set last_vote_at = clock_timestamp() where a.id = p_approval.id
    returning a.* into p_approval;
    perform devart_private.ask_in_telegram(p_approval.id, p_delegate);
    return p_approval;
end
$$;

-- The approving votes that count: those of operators and of users who are still eligible. A user's
-- vote stops counting when they lose their role.
create or replace function devart_private.votes_for(p_approval_id uuid)
returns setof devart.approval_votes language sql stable
set search_path = pg_catalog, pg_temp as $$
    select v.*
    from devart.approvals a join devart.approval_votes v on v.approval_id = a.id
    where a.id = p_approval_id and v.approve
      and (v.voter = '00000000-0000-0000-0000-000000000000'
           or devart_private.is_asked(a, v.voter))
$$;

-- Whether an approval still has the votes that it needs.
create or replace function devart_private.has_votes(p_approval devart.approvals)
returns boolean language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.require_same_by_now(
        'select count(*)::text from devart_private.votes_for($1)', p_approval.id);
    return p_approval.quorum <= (select count(*) from devart_private.votes_for(p_approval.id));
end
$$;

-- Whether the quorum is still reachable with the approving votes and the remaining eligible users.
-- A delegate still has only one vote.
create or replace function devart_private.can_be_approved(p_approval devart.approvals)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    select p_approval.quorum <= (
        select count(*) from (
            select v.voter from devart_private.votes_for(p_approval.id) v
            union
            select r.user_id from devart_private.members_of(p_approval.project_id) r
            where r.role <= 'supervisor'
              -- The CLI and the demo create these accounts. No user signs in with them.
              and not exists (
                  select from unnest('{supervisor,operator,approver}'::text[]) n
                  where r.user_id = devart_private.user_of(n || '@devart.local'))
              and not exists (
                  select from devart.approval_delegations d
                  where d.approval_id = p_approval.id and d.delegator = r.user_id)
              and devart_private.objection_to_vote(p_approval, r.user_id, 'approve') is null
        ) p)
$$;
