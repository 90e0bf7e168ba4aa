-- The inbox: approvals and everything else that needs a user's attention.

-- The inbox items other than approvals and questions:
-- - tasks and runs that failed permanently in the last week;
-- - schedules that paused themselves;
-- - stops and pauses;
-- - for each lane that no online agent can serve, its first task;
-- - overdue tasks that are not progressing.
--
-- why is the known reason. Failed and overdue work is limited to p_max_rows of each kind, with ids
-- after p_after. If p_are_in, it returns only the ids in p_ids; otherwise it excludes them.
create or replace function devart_private.troubles(
    p_after uuid, p_max_rows int, p_ids uuid[], p_are_in boolean
)
returns table (id uuid, kind text, title text, why text, since timestamptz) language sql stable
set search_path = pg_catalog, pg_temp as $$
    -- Only ids from the last 30 days, to avoid reading every past failure. Ids sort by time.
    with bounds as (
        select greatest(uuid_send(p_after), decode(lpad(to_hex((extract(
            epoch from now() - interval '30 days') * 1000)::bigint), 12, '0'), 'hex')) as after
    )
    (select t.id, 'task', concat(case when t.kind = 'assignment'
             then t.payload ->> 'repository' || ': ' end, t.title),
         t.last_error::text, t.finished_at
     from bounds b, unnest(enum_range(null::devart.task_priority)) p,
         unnest(enum_range(null::devart.task_trust)) r cross join lateral (
         select f.* from devart.tasks f
         where f.project_id = (select devart.current_project())
           and f.status = 'FAILED' and f.priority = p and f.trust = r and uuid_send(f.id) > b.after
           -- A failed task of a run is listed through its run.
           and f.template_id is null and f.finished_at > now() - interval '7 days'
           and (f.id = any (p_ids)) = p_are_in
           and not exists (
               select from devart_private.acknowledged_failures a
               where a.id = f.id and a.failed_at = f.finished_at)
         order by uuid_send(f.id) limit p_max_rows) t)
    union all
    (select r.id, 'run', w.name, r.reason, r.finished_at
     from bounds b, devart.workflow_runs r join devart.workflows w on w.id = r.workflow_id
     where r.project_id = (select devart.current_project())
       and r.status = 'FAILED' and uuid_send(r.id) > b.after
       and r.finished_at > now() - interval '7 days' and (r.id = any (p_ids)) = p_are_in
     order by uuid_send(r.id) limit p_max_rows)
    union all
    select s.id, 'schedule', s.name, s.reason, null
    from devart.schedules s
    where s.project_id = (select devart.current_project())
      and not s.is_active and s.reason is not null and (s.id = any (p_ids)) = p_are_in
    union all
    select s.id, 'stop', concat_ws(' ', s.scope, s.scope_id), s.reason, s.stopped_at
    from devart_private.stops_in(devart.current_project()) s
    where (s.id = any (p_ids)) = p_are_in
    union all
    select t.id, 'starved', t.title::text, coalesce(
        'no online agent has the required capabilities: '
            || nullif(array_to_string(l.required_capabilities, ', '), ''),
        'no online agent takes tasks that require no capability'),
        l.starved_since
    from devart_private.lanes l cross join lateral (
        select w.id, w.title from devart.tasks w
        where w.status = 'TODO' and w.lane_id = l.id
        order by w.priority, w.ready_at limit 1) t
    where l.project_id = (select devart.current_project())
      and l.starved_since is not null and (t.id = any (p_ids)) = p_are_in
    union all
    (select o.task_id, 'stuck', t.title::text, o.problem, o.since
     from devart_private.overdue_tasks() o join devart.tasks t on t.id = o.task_id
     where t.project_id = (select devart.current_project())
       and o.task_id > p_after and (o.task_id = any (p_ids)) = p_are_in
     order by o.task_id limit p_max_rows)
$$;

-- Whether an older pending question with an id after p_after is about the same change of a request,
-- as after a deploy. The oldest stands for all of them.
create or replace function devart_private.waits_behind(
    p_approval devart.approvals, p_after uuid default '00000000-0000-0000-0000-000000000000'
)
returns boolean language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return p_approval.detail #>> '{changed,0,grant}' is not null and exists (
        select from devart.approvals a
        where a.project_id = p_approval.project_id and a.status = 'PENDING'
          and a.detail #>> '{changed,0,grant}' = p_approval.detail #>> '{changed,0,grant}'
          and a.id > p_after and a.id < p_approval.id);
end
$$;

-- The inbox items with ids after p_after, at most p_max_rows of each kind. It returns the items
-- that the caller has snoozed if p_snoozed, and otherwise the rest.
create or replace function devart_private.what_waits(
    p_after uuid, p_max_rows int, p_snoozed boolean
)
returns table (id uuid, kind text, title text, why text, since timestamptz) language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_snoozed uuid[] := array(
        select s.item_id from devart_private.snoozes s
        where s.user_id = devart.my_user_id() and s.until > now());
begin
    return query
    (select p.id, 'approval', null::text, p.summary::text, p.created_at
     from devart.approvals p
     where p.project_id = (select devart.current_project())
       and p.status = 'PENDING' and uuid_send(p.id) > uuid_send(p_after)
       and (p.id = any (v_snoozed)) = p_snoozed and p.detail -> 'approver' is null
       and not devart_private.waits_behind(p, p_after)
     order by uuid_send(p.id) limit p_max_rows)
    union all
    (select q.id, 'question', (select t.title::text from devart.tasks t where t.id = q.task_id),
         q.question, q.waiting_since
     from (
         select w.question_id as id, w.task_id, w.question, w.waiting_since
         from devart.task_waits w where w.project_id = (select devart.current_project())
         union all
         select p.id, p.subject_id, p.summary, p.created_at from devart.approvals p
         where p.project_id = (select devart.current_project()) and p.status = 'PENDING'
           and p.detail ? 'approver') q
     where q.id > p_after and (q.id = any (v_snoozed)) = p_snoozed
     order by q.id limit p_max_rows)
    union all
    select t.* from devart_private.troubles(p_after, p_max_rows, v_snoozed, p_snoozed) t
    where t.id > p_after;
end
$$;

-- The amount that an approval requests, or the cost of a task or a run.
create or replace function devart_private.cost_of_item(
    p_id uuid, p_kind text, p_approval devart.approvals
)
returns numeric language sql stable
set search_path = pg_catalog, pg_temp as $$
    select case p_kind
        when 'approval' then coalesce(p_approval.cost_usd, (
            select greatest(w.needed_usd, (p_approval.detail ->> 'needed_usd')::numeric)
            from devart_private.budget_waits w
            where w.task_id = p_approval.subject_id and p_approval.subject = 'budget'))
        when 'run' then devart.run_cost(p_id)
        when 'task' then (
            select coalesce(sum(c.amount_usd), 0) from devart.charges c
            where c.task_id = p_id and c.kind in ('settle', 'overage', 'adjustment'))
    end
$$;

-- Lists the inbox, oldest first: at most max_rows (1 to 1000) items after the id `after`. Snoozed
-- items are listed only with snoozed, and only_kind filters by kind. Any caller who may see
-- approvals may call it. Columns:
-- - kind: approval, question, or a kind of devart_private.troubles.
-- - title: for an approval, the title of its task.
-- - votes: the number of approving votes.
-- - decisions: those open to the caller. If they cannot approve, objection has the reason.
-- - trust: whether the item may contain untrusted input. Null if it is not about a task or a run.
-- - cost_usd: the requested amount, or the cost of the task or run.
-- - lacks_approvers: it is the caller's own request, and too few other users can approve it.
-- - call: for an approval of a tool call, its tool, arguments and customer in one line.
-- - replay_question: for a question of replay, its text, evidence, answers and advice. Of the
--   questions about the same change of a request, a page has only the oldest.
--
-- Errors: 22023 max_rows out of range.
create or replace function devart.inbox(
    after uuid default null, max_rows int default 50, snoozed boolean default false,
    only_kind text default null
)
returns table (
    id uuid, kind text, title text, why text, since timestamptz, votes int, decisions text[],
    objection text, trust devart.task_trust, cost_usd numeric, snoozed_until timestamptz,
    lacks_approvers boolean, question json, call text, replay_question jsonb
)
language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_person uuid := devart.my_user_id();
    v_after uuid := coalesce(inbox.after, '00000000-0000-0000-0000-000000000000');
begin
    perform devart_private.check_max_rows(inbox.max_rows);
    if not devart_private.sees_project(devart.current_project()) then
        return;
    end if;
    return query
    select w.id, w.kind, coalesce(w.title, t.title), w.why, w.since,
        (select count(*)::int from devart_private.votes_for(a.id)),
        case when a.id is null then '{}'
             when o.objection is null
                 then devart_private.decisions_of(a) || '{delegate}'
             when o.is_own then '{reject}'::text[] else '{}' end,
        o.objection,
        case w.kind
            when 'approval' then devart.approval_trust(a)
            when 'run' then (select r.trust from devart.workflow_runs r where r.id = w.id)
            else (select k.trust from devart.tasks k where k.id = coalesce(q.task_id, w.id)) end,
        devart_private.cost_of_item(w.id, w.kind, a),
        (select s.until from devart_private.snoozes s
         where s.user_id = v_person and s.item_id = w.id and s.until > now()),
        case when o.is_own then not devart_private.can_be_approved(a) else false end,
        case when w.kind = 'question' then devart_private.open_question(q.task_id) end,
        devart_private.call_in_words(a),
        devart_private.replay_question(
            a, (select devart.reads_prompts()), o.objection,
            case when not o.is_own then o.objection end)
    from (
        select l.* from devart_private.what_waits(
            v_after, inbox.max_rows, coalesce(inbox.snoozed, false)) l
        where inbox.only_kind is null or l.kind = inbox.only_kind
        order by l.id limit inbox.max_rows
    ) w
    left join devart.approvals a on a.id = w.id and w.kind = 'approval'
    left join devart.tasks t on t.id = a.subject_id
    left join lateral (
        select d.* from devart_private.objection_to_decide(a, v_person) d where a.id is not null
    ) o on true
    left join lateral (
        select k.task_id from devart.task_waits k
        where w.kind = 'question' and k.project_id = (select devart.current_project())
          and k.question_id = w.id
        union all
        select p.subject_id from devart.approvals p where w.kind = 'question' and p.id = w.id
    ) q on true
    order by w.id;
end
$$;

-- Hides an inbox item from the caller until this time, and returns the time. Null or a past time
-- ends the snooze.
-- Errors: 22023 more than a year ahead, 55000 too many snoozed items, 42501.
create or replace function devart.snooze(item_id uuid, until timestamptz)
returns timestamptz language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_person uuid := devart_private.person_with_role();
begin
    if snooze.until > now() + interval '1 year' then
        perform devart_private.refuse_argument('until', 'must be within a year');
    end if;
    delete from devart_private.snoozes s
    where s.user_id = v_person and (s.item_id = snooze.item_id or s.until <= now());
    if not coalesce(snooze.until > now(), false) then
        return null;
    end if;
    if (select count(*) from devart_private.snoozes s where s.user_id = v_person) >= 500 then
        perform devart_private.refuse_argument(
            'item_id', 'would exceed the limit of 500 snoozed items', '55000');
    end if;
    insert into devart_private.snoozes as s (user_id, item_id, until)
    values (v_person, snooze.item_id, snooze.until)
    on conflict on constraint snoozes_pkey do update set until = excluded.until;
    return snooze.until;
end
$$;

-- Removes a failed task from every user's inbox. It stays FAILED, and reappears if it fails again.
-- Errors: P0002 no such task, 55000 it has not failed, 42501 not a supervisor.
create or replace function devart.acknowledge_failure(task_id uuid)
returns void language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_task devart.tasks;
begin
    perform devart_private.require_supervisor('tasks');
    select t.* into v_task from devart.tasks t
    where t.id = acknowledge_failure.task_id and devart_private.in_project(t.project_id);
    if not found then
        perform devart_private.refuse_argument(
            'task_id', format('No task has the id %s.', acknowledge_failure.task_id), 'P0002');
    elsif v_task.status <> 'FAILED' then
        perform devart_private.refuse_argument('task_id', 'The task has not failed.', '55000');
    end if;
    -- Failures this old have left the inbox anyway.
    delete from devart_private.acknowledged_failures a
    where a.failed_at < now() - interval '8 days';
    insert into devart_private.acknowledged_failures as a (id, failed_at)
    values (v_task.id, coalesce(v_task.finished_at, now()))
    on conflict on constraint acknowledged_failures_pkey do update
        set failed_at = excluded.failed_at where a.failed_at <> excluded.failed_at;
end
$$;

-- Returns why the caller may not decide this approval, or null if they may. is_own means that it is
-- their own request, which they can withdraw. p_person is the calling user, if any.
create or replace function devart_private.objection_to_decide(
    p_approval devart.approvals, p_person uuid, out objection text, out is_own boolean
)
language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    is_own := false;
    -- The inbox item is not an approval.
    if p_approval.id is null then
        return;
    elsif devart_private.is_api_caller() and not devart.may_write('people') then
        objection := 'only supervisors and admins can decide';
    elsif p_person is null then
        return;
    elsif exists (
        select from devart.approval_votes v
        where v.approval_id = p_approval.id and v.voter = p_person
        union all
        select from devart.approval_delegations d
        where d.approval_id = p_approval.id and d.delegator = p_person
    ) then
        objection := 'you have decided already';
    else
        objection := devart_private.objection_to_vote(p_approval, p_person, 'approve');
        is_own := objection is not null
            and devart_private.objection_to_vote(p_approval, p_person, 'reject') is null;
    end if;
end
$$;
