-- Conversations and proposals as users see them.

create or replace function devart_private.issue_json(p_issue devart_private.coding_conversations)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    select jsonb_build_object(
        'assignment_id', (devart_private.assignment_of_issue(p_issue.id)).id,
        'repository', p_issue.name, 'host', p_issue.host, 'number', p_issue.number,
        'title', p_issue.title,
        'url', p_issue.url, 'conversation', p_issue.conversation, 'branch', p_issue.branch,
        'pull_number', p_issue.pull_number, 'pull_url', p_issue.pull_url,
        'pull_state', p_issue.pull_state, 'cost_usd', coalesce(sum(c.total_usd), 0),
        'turns', coalesce(jsonb_agg(jsonb_build_object(
            'task_id', t.id, 'kind', u.kind, 'sender', u.sender, 'status', t.status,
            'created_at', t.created_at, 'cost_usd', coalesce(c.total_usd, 0),
            'proposal_id', p.id, 'proposal_state', p.state) order by u.created_at), '[]'))
    from devart_private.coding_turns u join devart.tasks t on t.id = u.task_id
    cross join devart_private.last_proposal(t.id) p
    left join devart.task_costs(t.id) c on true
    where u.issue_id = p_issue.id and u.subject is not null
$$;

-- Errors: those of visible_task.
create or replace function devart.task_issue(task_id uuid)
returns jsonb language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_issue constant devart_private.coding_conversations :=
        devart_private.issue_of_task((devart_private.visible_task(task_id)).id);
begin
    return case when v_issue.id is not null then devart_private.issue_json(v_issue) end;
end
$$;

-- Errors: P0002.
create or replace function devart_private.task_of_visible_proposal(p_id uuid)
returns uuid language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_id constant uuid := (select p.task_id from devart_private.proposals p where p.id = p_id);
begin
    if v_id is null or not devart_private.may_see_task(v_id) then
        perform devart_private.refuse_argument(
            'id', format('No proposal has the id %s.', p_id), 'P0002');
    end if;
    return v_id;
end
$$;

-- The paths in which a turn's files differ from the proposal that it revises. Null without one.
create or replace function devart_private.paths_changed_since(p_task_id uuid, p_files jsonb)
returns text[] language sql stable
set search_path = pg_catalog, pg_temp as $$
    select array(
        select distinct f.path
        from jsonb_to_recordset(p.files || p_files) f (path text, mode text, blob text)
        group by f.path, f.mode, f.blob having count(*) = 1 order by f.path)
    from devart_private.proposals p where p.id = (select devart_private.revised_proposal(p_task_id))
$$;

-- The messages that a turn's proposal answers. Earlier turns may have failed, or have handed their
-- change on before anyone could review it.
create or replace function devart_private.requests_answered(p_task_id uuid)
returns text[] language sql stable
set search_path = pg_catalog, pg_temp as $$
    select array(
        select m from devart_private.coding_turns u join devart.tasks t on t.id = u.task_id,
            coalesce((devart_private.whole_turn(t)).description::text, '') m
        where u.issue_id = own.issue_id and u.subject is not null
          and u.created_at <= own.created_at and u.created_at > (
              select coalesce(max(e.created_at) filter (where s.status = 'DONE' or exists (
                  select from devart_private.proposals p
                  where p.task_id = e.task_id and p.approval_id is not null)), min(e.created_at))
              from devart_private.coding_turns e join devart.tasks s on s.id = e.task_id
              where e.issue_id = own.issue_id and e.subject is not null
                and e.created_at < own.created_at)
        order by u.created_at)
    from devart_private.coding_turns own where own.task_id = p_task_id
$$;

-- A change is as private as a task's files, except that those who can approve it can read it.
-- Errors: P0002, 42501.
create or replace function devart.proposal(id uuid)
returns jsonb language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
#variable_conflict use_variable
declare
    v_task_id constant uuid := devart_private.task_of_visible_proposal(id);
    v_issue constant devart_private.coding_conversations := devart_private.issue_of_task(v_task_id);
begin
    if devart_private.is_api_caller() and not devart.may_write('people') then
        perform devart.check_content_access(v_task_id);
    end if;
    return (
        select jsonb_build_object(
            'id', p.id, 'task_id', t.id, 'state', p.state, 'error', p.error, 'title', p.title,
            'body', p.body, 'message', (devart_private.whole_turn(t)).description, 'issue_text', (
                select (devart_private.whole_turn(f)).description
                from devart_private.coding_turns u join devart.tasks f on f.id = u.task_id
                where u.issue_id = v_issue.id order by u.created_at, u.task_id limit 1),
            'requests', devart_private.requests_answered(t.id),
            'parent', p.parent, 'tree', p.tree, 'commit', p.commit_id, 'digest', p.digest,
            'approval_id', p.approval_id, 'opens_pull_request', p.opens_pull_request,
            'additions', coalesce((p.arguments ->> 'added_lines')::bigint, 0),
            'deletions', coalesce((p.arguments ->> 'deleted_lines')::bigint, 0),
            'cost_usd', coalesce((select c.total_usd from devart.task_costs(t.id) c), 0),
            'patch_file_id', p.patch_file_id, 'created_at', p.created_at,
            'verification', devart_private.verification_of(p.id, devart.reads_prompts()),
            'left_out', p.left_out, 'commit_message', p.commit_message, 'reply', p.reply,
            'pull_request_title', p.pull_request_title, 'edited_by', p.edited_by,
            'merge_commit', p.merge_commit, 'dropped_paths', p.dropped_paths,
            'models', array(
                select distinct m.model_used from devart_private.coding_turns u
                join devart.model_calls m on m.task_id = u.task_id
                where u.issue_id = v_issue.id and u.created_at <= p.created_at
                  and m.outcome = 'succeeded' and p.made_by <> 'script' order by 1),
            'made_by', p.made_by, 'changes_workflows', devart_private.changes_workflows(p.id),
            'labels', coalesce(p.triage -> 'labels', '[]'),
            'reviewers', coalesce(p.triage -> 'reviewers', '[]'),
            'changed_paths', devart_private.paths_changed_since(p.task_id, p.files),
            'issue', devart_private.issue_json(v_issue), 'files', p.diff)
        from devart_private.proposals p join devart.tasks t on t.id = p.task_id where p.id = id);
end
$$;
