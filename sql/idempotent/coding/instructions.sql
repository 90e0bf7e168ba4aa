-- What an assignment is told to do: its payload and its prompt, with its campaign's revisions.

-- The revisions that apply to a run. Each is named by the version of the workflow that it stored.
create or replace function devart_private.revisions_of_run(p_run_id uuid)
returns table (version int, changes jsonb) language plpgsql stable
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_generic_plan
set enable_seqscan = off set enable_hashjoin = off set enable_mergejoin = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
#variable_conflict use_column
begin
    return query
    select n.version, c.changes
    from devart.workflow_runs r join devart.workflows w on w.id = r.workflow_id
    join devart.workflows n on (n.project_id, n.name) = (w.project_id, w.name)
    join devart_private.campaign_revisions c on c.workflow_id = n.id
    where r.id = p_run_id and n.version > w.version;
end
$$;

-- The instructions of a conversation's assignment up to this revision, or with all of them. They
-- have `revised` if a revision has changed the prompt or added a note. Null for an issue.
create or replace function devart_private.instructions_of(p_issue_id uuid, p_revision int)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_generic_plan
set enable_seqscan = off set enable_hashjoin = off set enable_mergejoin = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_task constant devart.tasks := (
        select t from devart_private.assignments a join devart.tasks t on t.id = a.task_id
        where a.issue_id = p_issue_id order by a.task_id desc limit 1);
    v_all jsonb := v_task.payload || jsonb_build_object('prompt', v_task.description);
    v_changes jsonb;
begin
    for v_changes in
        select r.changes from devart_private.revisions_of_run(v_task.workflow_run_id) r
        where r.version <= coalesce(p_revision, r.version) order by r.version
    loop
        v_all := v_all || (v_changes - 'note' - 'max_open') || jsonb_strip_nulls(jsonb_build_object(
            'notes', coalesce(v_all -> 'notes', '[]') || (v_changes -> 'note'),
            'revised', nullif(v_changes ?| '{prompt,note}', false)));
    end loop;
    return (select jsonb_object_agg(e.key, e.value) from jsonb_each(v_all) e
        where e.value <> 'null');
end
$$;

-- Until its commit is fixed, a turn has the newest.
create or replace function devart_private.instructions_of_turn(p_turn devart_private.coding_turns)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    select devart_private.instructions_of(
        p_turn.issue_id, case when p_turn.commit_id is not null
            then coalesce(p_turn.revision, 0) end)
$$;

create or replace function devart_private.prompt_with_notes(p_prompt text, p_instructions jsonb)
returns text language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select nullif(concat_ws(e'\n\n', p_prompt, (
        select string_agg(n, e'\n\n') from jsonb_array_elements_text(p_instructions -> 'notes') n)),
            '')
$$;

-- The last revision that a turn reads, or 0.
create or replace function devart_private.newest_revision(p_issue_id uuid)
returns int language sql stable
set search_path = pg_catalog, pg_temp as $$
    select coalesce(max(r.version), 0)
    from devart_private.assignments a join devart.tasks t on t.id = a.task_id,
        devart_private.revisions_of_run(t.workflow_run_id) r
    where a.issue_id = p_issue_id and r.changes - 'max_open' <> '{}'
$$;

-- The last redo that has left a published commit as it is. Its agent may have run no check, and
-- proposal_id is then null.
create or replace function devart_private.last_redo_of(
    p_issue_id uuid, p_commit text, out proposal_id uuid, out revision int, out at timestamptz
)
language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    select p.id, coalesce(u.revision, 0), u.created_at into proposal_id, revision, at
    from devart_private.coding_turns u join devart.tasks t on t.id = u.task_id
    left join devart_private.proposals p
        on p.task_id = u.task_id and p.state in ('checked', 'published')
    where u.issue_id = p_issue_id and u.kind = 'redo' and u.subject is not null and u.is_on_branch
      and u.commit_id = p_commit and t.status = 'DONE' and case
        when p.id is null then not devart_private.has_only_replied(t)
        else p.files = '[]' and p.merge_commit is null end
    order by u.created_at desc limit 1;
end
$$;

-- The revision under which a published commit was last checked. A proposal that never reached the
-- branch does not count.
create or replace function devart_private.revision_of_commit(p_issue_id uuid, p_commit text)
returns int language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return coalesce((devart_private.last_redo_of(p_issue_id, p_commit)).revision, (
        select max(coalesce(u.revision, 0))
        from devart_private.coding_turns u join devart_private.proposals p on p.task_id = u.task_id
        where u.issue_id = p_issue_id and p.commit_id = p_commit and p.parent <> p_commit));
end
$$;

-- The revision of a conversation's work: that of its open turn, or else of its last commit. Without
-- either, a turn that has failed or was cancelled counts only if there is no other.
create or replace function devart_private.revision_of_work(p_issue_id uuid)
returns int language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_last record;
begin
    select coalesce(u.revision, 0) as revision,
        t.status <> all (devart_private.finished_statuses()) as is_open
    into v_last
    from devart_private.coding_turns u join devart.tasks t on t.id = u.task_id
    where u.issue_id = p_issue_id and (u.subject is not null and u.commit_id is not null
        or t.status = 'FAILED' and (u.subject is not null or u.kind = 'screening'))
    order by t.status in ('FAILED', 'CANCELLED') and (
            select p.state from devart_private.proposals p where p.task_id = t.id
            order by p.created_at desc limit 1) is distinct from 'returned',
        u.created_at desc
    limit 1;
    return coalesce(case when not v_last.is_open then devart_private.revision_of_commit(
        p_issue_id, devart_private.last_published_commit(p_issue_id)) end, v_last.revision);
end
$$;

-- The instructions that differ from those of this revision, with their new values. Null if none do.
-- The labels, the reviewers and the description are only for later pull requests.
create or replace function devart_private.revised_since(p_issue_id uuid, p_revision int)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    if (p_revision < devart_private.newest_revision(p_issue_id)) is not true then
        return null;
    end if;
    return (
        select jsonb_object_agg(k, n -> k)
        from devart_private.instructions_of(p_issue_id, p_revision) o,
            devart_private.instructions_of(p_issue_id, null) n, jsonb_object_keys(o || n) k
        where k not in ('labels', 'reviewers', 'pr_body', 'revised')
          and o -> k is distinct from n -> k);
end
$$;

-- Null unless the conversation is that of an assignment without a prompt.
create or replace function devart_private.why_no_model(p_issue_id uuid)
returns text language sql stable
set search_path = pg_catalog, pg_temp as $$
    select 'The assignment has no prompt, so it calls no model. To change its script or to add a '
        'prompt: devart campaign revise NAME --redo'
    from devart_private.instructions_of(p_issue_id, null) g where not g ? 'prompt'
$$;

-- When a turn starts its coding agent: first, if_needed, or never.
create or replace function devart_private.agent_of_turn(
    p_turn devart_private.coding_turns, p_instructions jsonb
)
returns text language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select case
        when p_instructions ? 'dry_run' or p_turn.kind in ('screening', 'trial')
            or not p_instructions ? 'prompt'
                and (p_turn.is_afresh or p_turn.kind in ('update', 'outdated')) then 'never'
        when p_turn.kind = 'update'
            or p_turn.runs_script and (p_turn.is_afresh or p_turn.kind = 'outdated')
                then 'if_needed'
        else 'first' end
$$;
