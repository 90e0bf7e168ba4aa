-- Validates and stores an agent's change. From then on, its task waits without an agent.

-- Hands a proposal to the bridge, or refuses it if there is none.
create or replace function devart_private.send_proposal(p_topic text, p_id uuid, p_task_id uuid)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    if not devart_private.message_about_issue(
        p_topic, devart_private.issue_of_task(p_task_id), jsonb_build_object('id', p_id)
    ) then
        perform devart_private.end_proposal(p_id, 'refused',
            devart_private.why_bridge_is_unavailable(
                (devart_private.issue_of_task(p_task_id)).host));
    end if;
end
$$;

-- Errors: 22023.
create or replace function devart_private.check_proposed_files(p_files jsonb)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_schema constant jsonb := '{"type": "array", "items": {
        "type": "object", "required": ["path"], "additionalProperties": false, "properties": {
            "path": {"type": "string", "minLength": 1, "maxLength": 4096},
            "mode": {"enum": ["100644", "100755", "120000", "160000", null]},
            "blob": {"type": ["string", "null"], "pattern": "^[0-9a-f]{40}$"}}}}';
begin
    perform devart_private.check_proposed_json('files', coalesce(p_files, 'null'), v_schema);
    perform devart_private.refuse_argument(
        'files', 'must list each path once, with both a mode and a blob or with neither')
    from jsonb_array_elements(p_files) f
    having count(*) > count(distinct f ->> 'path')
        or bool_or(num_nulls(f ->> 'mode', f ->> 'blob') = 1);
end
$$;

-- Why a change cannot be published, or null. The bridge checks what depends on the parent's files.
create or replace function devart_private.objection_to_files(
    p_files jsonb, p_bytes bigint, p_allows_workflows boolean
)
returns text language sql stable
set search_path = pg_catalog, pg_temp as $$
    select format('It has %s files and %s, and the limits are %s files and %s.',
        n, pg_size_pretty(p_bytes), l -> 'max_files', pg_size_pretty((l -> 'max_bytes')::bigint))
    from devart_private.proposal_limits() l, jsonb_array_length(p_files) n
    -- git writes a short header before each blob.
    where n > (l -> 'max_files')::int or p_bytes - 60 * n > (l -> 'max_bytes')::int
    union all
    select format('%s %s.', f -> 'path', o.objection)
    from jsonb_array_elements(p_files) f, coalesce(case
        when f ->> 'path' ~* '(^|/)([.]{0,2}|[.]git)(/|$)' then 'is not a valid path'
        when f ->> 'path' ~* '^[.]github(/workflows(/|$)|$)'
            and not (p_allows_workflows and f ->> 'path' ^@ '.github/workflows/')
            then 'affects GitHub''s workflows, which an agent may not change'
        when f ->> 'mode' = '160000' or lower(f ->> 'path') = '.gitmodules'
            then 'changes a submodule or is a nested repository, which devart cannot publish'
    end) o (objection)
    where o.objection is not null
    limit 1
$$;

-- made_by is who has worked in this turn: agent, script, both, or nobody for a plain merge.
-- Errors: those of begin_wait, 22023 an argument, 55000 the task is no turn of an issue, 42501 a
-- verification from a task token.
create or replace function devart.propose_change(
    task_id uuid, lease_token uuid, parent text, tree text, files jsonb, title text default null,
    body text default null, verification jsonb default null, left_out text[] default null,
    commit_message text default null, pull_request_title text default null,
    replaces_body boolean default false, reply text default null, merge_commit text default null,
    made_by text default null
)
returns jsonb language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
#variable_conflict use_variable
declare
    v_new devart_private.proposals;
    v_id uuid := (
        select p.id from devart_private.proposals p
        where p.task_id = task_id and p.lease_digest = sha256(uuid_send(lease_token))
          and (p.agent_id = devart.my_agent_id() or not devart_private.is_api_caller()));
begin
    if v_id is null then
        perform devart_private.lock_lease(task_id, lease_token);
        select task_id, parent, merge_commit, tree, files, title, pull_request_title,
            commit_message, left(body, 100000), left(reply, 100000), array(select unnest(left_out))
        into v_new.task_id, v_new.parent, v_new.merge_commit, v_new.tree, v_new.files, v_new.title,
            v_new.pull_request_title, v_new.commit_message, v_new.body, v_new.reply, v_new.left_out;
        v_new.verification := devart_private.checked_verification(verification);
        perform devart_private.check_proposed_texts(title, pull_request_title, commit_message);
        v_new := devart_private.with_all_texts(v_new, replaces_body);
        v_new := devart_private.with_given_texts(v_new);
        v_new := devart_private.with_maker(v_new, coalesce(made_by, 'agent'));
        perform devart_private.check_proposed_change(v_new);
        v_new.verification := devart_private.with_earlier_failure(v_new);
        v_new.left_out := devart_private.all_left_out(v_new);
        v_id := devart_private.store_proposal(v_new, lease_token);
    end if;
    return (
        select jsonb_build_object('id', p.id, 'state', p.state, 'error', p.error)
        from devart_private.proposals p where p.id = v_id);
end
$$;

-- Errors: 22023, 55000.
create or replace function devart_private.check_proposed_change(p_new devart_private.proposals)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_turn constant devart_private.coding_turns :=
        (select u from devart_private.coding_turns u where u.task_id = p_new.task_id);
begin
    if not devart_private.may_propose(v_turn) then
        perform devart_private.refuse_argument('task_id',
            'Only a turn that a work rule started can propose a change.', '55000');
    elsif (p_new.parent = v_turn.commit_id) is not true then
        perform devart_private.refuse_argument('parent', 'must be the commit of the checkout');
    elsif nullif(p_new.merge_commit, v_turn.merge_commit) is not null then
        perform devart_private.refuse_argument('merge_commit', 'must be that of the checkout');
    elsif coalesce(p_new.tree, '') !~ '^[0-9a-f]{40}$' then
        perform devart_private.refuse_argument('tree', 'must be the id of a git tree');
    elsif p_new.files = '[]' and p_new.merge_commit is null and (p_new.pull_request_title is null
        or (devart_private.issue_of_task(p_new.task_id)).pull_state is distinct from 'open'
    ) and not devart_private.checks_head_again(v_turn) then
        perform devart_private.refuse_argument('files',
            'must not be empty, except for a merge or a new title of an open pull request');
    end if;
    perform devart_private.check_proposed_files(p_new.files);
    perform devart_private.check_proposed_json('left_out', to_jsonb(p_new.left_out),
        '{"maxItems": 100, "items": {"type": "string", "maxLength": 4096}}');
end
$$;

-- Who has made the change, together with the earlier work that it continues. Errors: 22023.
create or replace function devart_private.with_maker(p_new devart_private.proposals, p_made_by text)
returns devart_private.proposals language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_turn constant devart_private.coding_turns :=
        (select u from devart_private.coding_turns u where u.task_id = p_new.task_id);
    v_earlier constant text := (
        select p.made_by from devart_private.coding_turns u
        join devart_private.proposals p on p.task_id = u.task_id
        where u.issue_id = v_turn.issue_id and v_turn.runs_script is not true
          and (p.state = 'published' or p.task_id = v_turn.continues)
        order by p.created_at desc limit 1);
begin
    perform devart_private.refuse_argument('made_by', 'must be agent, script, both or nobody')
    where p_made_by not in ('agent', 'script', 'both', 'nobody');
    p_new.is_plain_merge := p_made_by = 'nobody' and v_turn.kind = 'update'
        and v_turn.continues is null and p_new.merge_commit is not null;
    p_new.made_by := case when p_made_by = 'nobody' then coalesce(v_earlier, 'script')
        when p_made_by <> v_earlier then 'both' else p_made_by end;
    return p_new;
end
$$;

-- Adds the paths that the revised proposal left out, unless this one has a new file there. Its turn
-- starts without them, so its agent cannot list them.
create or replace function devart_private.all_left_out(p_new devart_private.proposals)
returns text[] language sql stable
set search_path = pg_catalog, pg_temp as $$
    select (p_new.left_out || array(
        select l from devart_private.proposals o, unnest(o.left_out) l
        where o.id = (select devart_private.revised_proposal(p_new.task_id))
          and l <> all (p_new.left_out) and not exists (
              select from jsonb_to_recordset(p_new.files) f (path text)
              where (f.path = l or right(l, 1) = '/' and f.path ^@ l)
                and not o.files @> jsonb_build_array(jsonb_build_object('path', f.path)))
    ))[:100]
$$;

-- Deletes the task's output file proposal.blobs, and returns its content. Null if there is none.
create or replace function devart_private.take_proposed_blobs(p_task_id uuid)
returns bytea language sql
set search_path = pg_catalog, pg_temp as $$
    delete from devart_private.files f
    where f.task_id = p_task_id and f.kind = 'output' and f.is_complete
      and f.name = 'proposal.blobs'
    returning (
        select coalesce(string_agg(p.content, '' order by p.start), '')
        from devart_private.file_parts p where p.upload_id = f.upload_id)
$$;

create or replace function devart_private.store_proposal(
    p_new devart_private.proposals, p_lease_token uuid
)
returns uuid language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_id uuid;
    v_objection text;
begin
    p_new.blobs := devart_private.take_proposed_blobs(p_new.task_id);
    if p_new.files = '[]' then
        p_new.blobs := '';
    elsif p_new.blobs is null then
        perform devart_private.refuse_argument(
            'files', 'Upload the output file proposal.blobs first.');
    end if;
    insert into devart_private.proposals as p (
        task_id, agent_id, lease_digest, parent, merge_commit, tree, files, blobs, title,
        pull_request_title, commit_message, body, reply, verification, left_out, digest,
        opens_pull_request, patch_file_id, made_by, is_plain_merge, triage)
    select t.id, t.agent_id, sha256(uuid_send(p_lease_token)), p_new.parent, p_new.merge_commit,
        p_new.tree, p_new.files, p_new.blobs, p_new.title, p_new.pull_request_title,
        p_new.commit_message, p_new.body, p_new.reply, p_new.verification, p_new.left_out,
        devart_private.digest_of_proposal(p_new),
        not (devart_private.issue_of_task(t.id)).is_published,
            devart_private.patch_of_turn(t.id),
        p_new.made_by, p_new.is_plain_merge, p_new.triage
    from devart.tasks t where t.id = p_new.task_id
    returning p.id into v_id;
    v_objection := devart_private.objection_to_files(p_new.files, octet_length(p_new.blobs),
        devart_private.may_change_workflows(devart_private.issue_of_task(p_new.task_id)));
    if v_objection is not null then
        perform devart_private.end_proposal(
            v_id, 'refused', 'The change was refused. ' || v_objection);
        return v_id;
    end if;
    perform devart_private.withdraw_tool_request(p_new.task_id, null);
    -- The wait outlasts the retries of the bridge's messages.
    perform devart_private.begin_wait(
        p_new.task_id, p_lease_token, 'time', null, now() + interval '31 days');
    update devart.task_waits w set proposal_id = v_id where w.task_id = p_new.task_id;
    perform devart_private.send_proposal('github.inspect', v_id, p_new.task_id);
    return v_id;
end
$$;
