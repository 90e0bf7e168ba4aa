-- On the host `git`, devart's branch stands for the pull request. The bridge looks at it at
-- intervals, because nothing announces a merge.

-- For the bridge: why an approved change cannot be published yet.
create or replace function devart_private.note_obstacle(id uuid, obstacle text)
returns void language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
#variable_conflict use_variable
begin
    perform devart_private.lock_proposal(id);
    update devart_private.proposals p set obstacle = left(obstacle, 1000)
    where p.id = id and p.obstacle is distinct from obstacle;
end
$$;

-- The last head of a conversation's branch that devart knows.
create or replace function devart_private.known_head(p_conversation_id uuid)
returns text language sql stable
set search_path = pg_catalog, pg_temp as $$
    select coalesce((
        select r.pull ->> 'head' from devart_private.pull_readings r
        where r.issue_id = p_conversation_id and r.last_commit = c), c)
    from devart_private.last_published_commit(p_conversation_id) c
$$;

-- For the bridge: the branches that it has not looked at for this many seconds. A remote takes 24
-- times as long. One that is gone may yet be merged, so it is included for 30 days, and after the
-- first day 30 times less often.
create or replace function devart_private.branches_to_check(seconds float8, max_rows int)
returns setof jsonb language sql security definer
set search_path = pg_catalog, pg_temp as $$
    with due as (
        update devart_private.coding_conversations i set pull_checked_at = now()
        where i.id = any (array(
            select o.id from devart_private.coding_conversations o
            join devart_private.git_repositories g on g.id::text = o.repository
            where o.host = 'git' and o.pull_state in ('open', 'closed') and (o.pull_state = 'open'
                or o.is_branch_gone and o.pull_closed_at > now() - interval '30 days')
              and coalesce(o.pull_checked_at, '-infinity') <= now() - make_interval(secs => seconds
                  * case when g.location ^@ '/' then 1 else 24 end
                  * case when o.pull_closed_at < now() - interval '1 day' then 30 else 1 end)
            order by o.pull_checked_at nulls first limit max_rows
            for no key update of o skip locked))
        returning i.*
    )
    select jsonb_build_object(
        'id', i.id, 'source', devart_private.git_source_of(i.repository), 'branch', i.branch,
        'base', i.base, 'start', c.parent, 'head', devart_private.known_head(i.id),
        'seen', i.seen_heads)
    from due i, lateral (
        select m.parent from devart_private.commits_of_issue(i.id) m
        where m.state = 'published' order by m.created_at limit 1) c
$$;

-- For the bridge. head is the one that branches_to_check has named. facts has a state: open,
-- merged, gone, or unreadable with a problem.
create or replace function devart_private.report_branch(id uuid, head text, facts jsonb)
returns void language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
#variable_conflict use_variable
declare
    v_conversation devart_private.coding_conversations := devart_private.lock_conversation(id);
    v_state constant text := case facts ->> 'state' when 'gone' then 'closed'
        else nullif(facts ->> 'state', 'unreadable') end;
begin
    -- devart may have published, or a user may have closed it, since the bridge looked.
    if (v_conversation.host = 'git' and devart_private.known_head(id) = head
        and (v_conversation.pull_state = 'open' or v_conversation.is_branch_gone)) is not true
       or (devart_private.last_pull_action(id, 'close')).state in ('queued', 'sent')
    then
        return;
    end if;
    update devart_private.coding_conversations i
    set seen_heads = facts -> 'seen', branch_problem = left(facts ->> 'problem', 2000),
        is_branch_gone = coalesce(v_state = 'closed', i.is_branch_gone)
    where i.id = id;
    perform devart_private.set_pull_state(id, v_state, null)
    where v_state <> v_conversation.pull_state;
    if v_state = 'open' then
        perform devart_private.store_pull_facts(id, (facts -> 'pull') || '{"is_draft": false,
            "is_queued": false, "reviewers": [], "objectors": [], "methods": []}');
        select i.* into v_conversation from devart_private.coding_conversations i where i.id = id;
        perform devart_private.follow_pull_reading(v_conversation);
    end if;
end
$$;

-- Takes a user's word that an assignment's branch was merged or declined. devart cannot find a
-- merge whose change was edited. Errors: P0002, 22023 outcome, 55000, 42501.
create or replace function devart.settle_assignment(id uuid, outcome text)
returns jsonb language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
#variable_conflict use_variable
declare
    v_conversation devart_private.coding_conversations := devart_private.issue_of_assignment(id);
begin
    perform devart_private.require_supervisor('tasks');
    if (outcome in ('merged', 'declined')) is not true then
        perform devart_private.refuse_argument('outcome', 'must be merged or declined');
    elsif v_conversation.id is null or not devart_private.in_project(v_conversation.project_id) then
        perform devart_private.refuse_argument(
            'id', format('No assignment has the id %s.', id), 'P0002');
    end if;
    v_conversation := devart_private.lock_conversation(v_conversation.id);
    if v_conversation.host <> 'git'
       or (v_conversation.pull_state = 'open' or v_conversation.is_branch_gone) is not true then
        perform devart_private.refuse_argument('id', 'Only an assignment on the host git can be '
            'settled, while it is on its branch or that branch is gone.', '55000');
    end if;
    update devart_private.coding_conversations i set is_branch_gone = false, branch_problem = null
    where i.id = v_conversation.id;
    perform devart_private.set_pull_state(
        v_conversation.id, case outcome when 'merged' then 'merged' else 'closed' end, null);
    insert into devart.audit_log (actor, action, table_name, row_id, after, project_id)
    values (devart_private.actor(), 'settle', 'assignments', id::text,
        jsonb_build_object('name', v_conversation.name, 'outcome', outcome),
        v_conversation.project_id);
    return devart.assignment(id);
end
$$;
