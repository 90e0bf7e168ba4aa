-- The state of an assignment's open pull request, and the facts for a decision about its merge. The
-- core decides both (pg_devart/core/src/coding/pull_state.rs and merge.rs).

-- The proposals for which devart has made a commit. The branch may not have the last one yet.
create or replace function devart_private.commits_of_issue(p_issue_id uuid)
returns table (
    id uuid, commit_id text, parent text, state text, approval_id uuid, is_on_branch boolean,
    base_ref text, created_at timestamptz
)
language plpgsql stable rows 5
set search_path = pg_catalog, pg_temp as $$
begin
    return query
    select p.id, p.commit_id, p.parent, p.state, p.approval_id, u.is_on_branch, u.base_ref,
        p.created_at
    from devart_private.coding_turns u join devart_private.proposals p on p.task_id = u.task_id
    where u.issue_id = p_issue_id and p.commit_id <> p.parent and p.call_id is not null;
end
$$;

-- The proposals whose commits lead from the base to this head, newest first. Null if any commit on
-- that way is not devart's. A commit's id covers its parents, so GitHub need not be asked.
create or replace function devart_private.proposals_up_to(p_issue_id uuid, p_head text)
returns uuid[] language sql stable
set search_path = pg_catalog, pg_temp as $$
    with recursive made as (
        select * from devart_private.commits_of_issue(p_issue_id)
    ), line (ids, parent, is_on_branch) as (
        select array[m.id], m.parent, m.is_on_branch from made m where m.commit_id = p_head
        union all
        select l.ids || m.id, m.parent, m.is_on_branch
        from line l join made m on m.commit_id = l.parent
        where l.is_on_branch and m.id <> all (l.ids)
    )
    select l.ids from line l where not l.is_on_branch order by l.ids desc limit 1
$$;

create or replace function devart_private.last_published_commit(p_issue_id uuid)
returns text language sql stable
set search_path = pg_catalog, pg_temp as $$
    select c.commit_id from devart_private.commits_of_issue(p_issue_id) c
    where c.state = 'published' order by c.created_at desc limit 1
$$;

create or replace function devart_private.last_pull_action(p_issue_id uuid, p_action text)
returns devart_private.pull_actions language sql stable
set search_path = pg_catalog, pg_temp as $$
    select a.* from devart_private.pull_actions a
    where a.issue_id = p_issue_id and a.action = p_action order by a.created_at desc limit 1
$$;

-- The core's pull_state::Facts.
create or replace function devart_private.pull_state_facts(
    p_issue devart_private.coding_conversations
)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_reading devart_private.pull_readings;
    v_made record;
begin
    select r.* into v_reading from devart_private.pull_readings r where r.issue_id = p_issue.id;
    select (array_agg(c.base_ref order by c.created_at))[1] as base,
        (array_agg(c.commit_id order by c.created_at desc)
            filter (where c.state = 'published'))[1] as last_commit
    into v_made from devart_private.commits_of_issue(p_issue.id) c;
    return jsonb_build_object(
        'pull', case when not p_issue.is_pull_missing
            and v_reading.last_commit is not distinct from v_made.last_commit
            then v_reading.pull end,
        'checks', v_reading.checks, 'base', v_made.base, 'is_own', v_reading.is_own is true,
        'quiet_seconds', coalesce(extract(epoch from v_reading.read_at - v_reading.quiet_since), 0),
        'has_open_turn', exists (select from devart_private.open_turns(p_issue.id)),
        'checks_have_used_their_turns', case when v_reading.checks -> 'failed' <> '[]'
            then devart_private.checks_have_used_their_turns(p_issue.id) else false end,
        'is_merging', exists (
            select from devart_private.pull_actions a
            where a.issue_id = p_issue.id and a.action = 'merge'
              and a.state in ('queued', 'sent')));
end
$$;

-- What became of devart's last attempts, as far as they are about the current head.
create or replace function devart_private.failed_pull_actions(
    p_reading devart_private.pull_readings, p_issue_id uuid
)
returns text language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return (
        select string_agg(case
            when a.state = 'enqueued' and p_reading.pull -> 'is_queued' = 'false'
                then 'GitHub has removed it from the merge queue.'
            when a.state not in ('refused', 'unknown') then null
            when a.action = 'merge' and a.state = 'unknown'
                then 'The outcome of the last merge is unknown: ' || a.error
            when a.action = 'merge' then 'The last merge was refused: ' || a.error
            when a.action = 'close' then 'devart could not close it: ' || a.error
            when a.action = 'ready' and p_reading.pull -> 'is_draft' = 'true'
                then 'devart could not mark it ready: ' || a.error end, ' ' order by a.action)
        from (
            select distinct on (l.action) l.* from devart_private.pull_actions l
            where l.issue_id = p_issue_id order by l.action, l.created_at desc) a
        where a.action = 'close' or a.head = p_reading.pull ->> 'head');
end
$$;

-- The core's Status with `since`, or null unless an assignment's pull request is open.
create or replace function devart_private.pull_status(p_issue devart_private.coding_conversations)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_reading devart_private.pull_readings;
    v_status jsonb;
begin
    if p_issue.pull_state is distinct from 'open' or p_issue.number is not null then
        return null;
    end if;
    select r.* into v_reading from devart_private.pull_readings r where r.issue_id = p_issue.id;
    v_status := devart_private.judge_pull(devart_private.pull_state_facts(p_issue));
    return v_status || jsonb_build_object(
        'reason', concat_ws(' ', case when p_issue.is_pull_missing
                then 'GitHub no longer shows the pull request to devart.'
                else v_status ->> 'reason' end,
            devart_private.failed_pull_actions(v_reading, p_issue.id),
            nullif(v_reading.order_problem, v_status ->> 'reason')),
        'since', case
            when v_status ->> 'state' = v_reading.state then v_reading.state_since
            when v_status ->> 'state' = 'merging'
                then (devart_private.last_pull_action(p_issue.id, 'merge')).created_at
            else coalesce(v_reading.read_at, (
                select max(c.created_at) from devart_private.commits_of_issue(p_issue.id) c),
                now()) end);
end
$$;

-- Whether an assignment has ended, or is about to be cancelled with its run.
create or replace function devart_private.has_assignment_ended(p_issue_id uuid)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    select a.id is null or a.status = any (devart_private.finished_statuses()) or exists (
        select from devart.workflow_runs r
        where r.id = a.workflow_run_id and r.status = 'CANCELLED')
    from (values (1)) one left join devart_private.assignment_of_issue(p_issue_id) a on true
$$;

-- The core's merge::Change. Until the pull request is read, it is about devart's last commit.
create or replace function devart_private.change_to_merge(
    p_issue devart_private.coding_conversations
)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_ids constant uuid[] := devart_private.proposals_up_to(p_issue.id, coalesce(
        devart_private.pull_state_facts(p_issue) #>> '{pull,head}',
        devart_private.last_published_commit(p_issue.id)));
    v_verdict constant jsonb := devart_private.verdict_of_proposal(v_ids[1]);
begin
    return jsonb_build_object(
        'is_mergeable', (devart_private.rule_of_issue(p_issue)).mergeable is true,
        'has_ended', devart_private.has_assignment_ended(p_issue.id),
        'has_earlier_instructions', devart_private.has_earlier_instructions(p_issue.id) is true,
        'misses_goal', (devart_private.instructions_of(p_issue.id, null) ? 'goal') is true
            and v_verdict #>> '{goal,status}' is distinct from 'met',
        'is_empty', exists (
            select from devart_private.pull_readings r
            where r.issue_id = p_issue.id and r.pull -> 'changed_files' = '0'),
        'verdict', coalesce(v_verdict ->> 'verdict', 'not_run'),
        'is_each_commit_approved', v_ids is not null and not exists (
            select from devart_private.proposals p
            where p.id = any (v_ids) and p.approval_id is null),
        'changes_workflows', exists (
            select from unnest(v_ids) p (id) where devart_private.changes_workflows(p.id)));
end
$$;

-- The core's merge::Step. p_order_id is null for a user's request. p_is_queued says that the
-- question is about the merge that is queued.
create or replace function devart_private.merge_step(
    p_issue devart_private.coding_conversations, p_method text, p_order_id uuid,
    p_is_queued boolean default false
)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    select devart_private.judge_merge(jsonb_build_object(
        'state', devart_private.pull_state_facts(p_issue)
            || case when p_is_queued then jsonb '{"is_merging": false}' else '{}' end,
        'change', devart_private.change_to_merge(p_issue), 'method', p_method,
        'order', (
            select jsonb_build_object(
                'was_ready', (bool_or(r.was_ready) or bool_or(a.action = 'ready'
                    and (a.state <> 'refused' or a.is_attempted))) is true,
                'updates', count(*) filter (where a.action = 'update' and a.order_id = p_order_id),
                'was_update_rejected', exists (
                    select from devart_private.coding_turns u
                    join devart_private.proposals p on p.task_id = u.task_id
                    join devart_private.pull_readings l on l.pull ->> 'head' = p.parent
                    where u.issue_id = p_issue.id and l.issue_id = p_issue.id
                      and u.kind = 'update' and p.state = 'rejected'),
                'was_enqueued', bool_or(a.state = 'enqueued' and a.head = r.pull ->> 'head')
                    is true,
                'was_refused', bool_or(a.action = 'merge' and a.is_attempted
                    and a.state in ('refused', 'unknown') and a.head = r.pull ->> 'head'
                    and a.finished_at > now() - interval '1 hour') is true)
            from devart_private.pull_readings r
            left join devart_private.pull_actions a on a.issue_id = r.issue_id
            where r.issue_id = p_issue.id having p_order_id is not null)))
$$;
