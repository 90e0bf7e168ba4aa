-- The facts about an assignment's open pull request, from which the core derives its state and the
-- decision about its merge (pg_devart/core/src/coding/pull_state.rs and merge.rs).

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

-- An action that is with the bridge is open only while its message exists.
create or replace function devart_private.is_action_open(p_action devart_private.pull_actions)
returns boolean language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return p_action.state = 'waiting' or p_action.state in ('queued', 'sent') and exists (
        select from devart_private.outbox o
        where o.topic in ('github.pull', 'git.pull') and o.buried_at is null
          and o.payload ->> 'id' = p_action.id::text);
end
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
        'branch', case when p_issue.host = 'git' then jsonb_build_object(
            'name', p_issue.branch, 'link', p_issue.pull_url, 'problem', p_issue.branch_problem,
            'is_in_folder', exists (
                select from devart_private.git_repositories g
                where g.id::text = p_issue.repository and g.location ^@ '/')) end,
        'has_open_turn', exists (select from devart_private.open_turns(p_issue.id)),
        'checks_have_used_their_turns', case when v_reading.checks -> 'failed' <> '[]'
            then devart_private.checks_have_used_their_turns(p_issue.id) else false end,
        'is_merging', exists (
            select from devart_private.pull_actions a
            where a.issue_id = p_issue.id and a.action = 'merge'
              and a.state in ('waiting', 'queued', 'sent') and devart_private.is_action_open(a)));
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

-- Whether an assignment has ended, or is about to be cancelled with its run.
create or replace function devart_private.has_assignment_ended(p_issue_id uuid)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    select a.id is null or a.status = any (devart_private.finished_statuses()) or exists (
        select from devart.workflow_runs r
        where r.id = a.workflow_run_id and r.status = 'CANCELLED')
    from (values (1)) one left join devart_private.assignment_of_issue(p_issue_id) a on true
$$;
