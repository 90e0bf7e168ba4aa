-- Validates and stores an agent's change. From then on, its task waits without an agent.

-- Hands a proposal to the bridge, or refuses it if there is none.
create or replace function devart_private.send_proposal(p_topic text, p_id uuid, p_task_id uuid)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    if not devart_private.message_about_issue(
        p_topic, devart_private.issue_of_task(p_task_id), jsonb_build_object('id', p_id)
    ) then
        perform devart_private.end_proposal(
            p_id, 'refused', devart_private.why_github_is_unavailable());
    end if;
end
$$;

-- Errors: 22023.
create or replace function devart_private.check_proposed_files(p_files jsonb)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_schema constant jsonb := '{"type": "array", "minItems": 1, "items": {
        "type": "object", "required": ["path"], "additionalProperties": false, "properties": {
            "path": {"type": "string", "minLength": 1, "maxLength": 4096},
            "mode": {"enum": ["100644", "100755", "120000", "160000", null]},
            "blob": {"type": ["string", "null"], "pattern": "^[0-9a-f]{40}$"}}}}';
    v_misfit jsonb;
begin
    perform devart_private.check_json(p_files, 'files', 1 << 20);
    v_misfit := devart_private.misfit(v_schema, coalesce(p_files, '[]'));
    if v_misfit is not null then
        perform devart_private.refuse_argument(
            'files' || (v_misfit ->> 'path'), v_misfit ->> 'problem');
    end if;
    perform devart_private.refuse_argument(
        'files', 'must list each path once, with both a mode and a blob or with neither')
    from jsonb_array_elements(p_files) f
    having count(*) > count(distinct f ->> 'path')
        or bool_or(num_nulls(f ->> 'mode', f ->> 'blob') = 1);
end
$$;

-- Why a change cannot be published, or null. The bridge checks what depends on the parent's files.
create or replace function devart_private.objection_to_files(p_files jsonb, p_bytes bigint)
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
            then 'affects GitHub''s workflows, which an agent may not change'
        when f ->> 'mode' = '160000' or lower(f ->> 'path') = '.gitmodules'
            then 'changes a submodule or is a nested repository, which devart cannot publish'
    end) o (objection)
    where o.objection is not null
    limit 1
$$;

-- Errors: those of begin_wait, 22023 an argument, 55000 the task is no turn of an issue.
create or replace function devart.propose_change(
    task_id uuid, lease_token uuid, parent text, tree text, files jsonb, title text default null,
    body text default null
)
returns jsonb language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
#variable_conflict use_variable
declare
    v_id uuid := (
        select p.id from devart_private.proposals p
        where p.task_id = task_id and p.lease_digest = sha256(uuid_send(lease_token))
          and (p.agent_id = devart.my_agent_id() or not devart_private.is_api_caller()));
begin
    if v_id is null then
        perform devart_private.lock_lease(task_id, lease_token);
        v_id := devart_private.store_proposal(
            task_id, lease_token, parent, tree, files, title, left(coalesce(body, ''), 20000));
    end if;
    return (
        select jsonb_build_object('id', p.id, 'state', p.state, 'error', p.error)
        from devart_private.proposals p where p.id = v_id);
end
$$;

-- The text for the whole change: that of the continued proposal, and then the agent's new text,
-- with its reply as plain text.
create or replace function devart_private.text_of_proposal(
    p_turn devart_private.issue_turns, p_tree text, p_body text
)
returns text language sql stable
set search_path = pg_catalog, pg_temp as $$
    select left(concat_ws(e'\n\n---\n\n', nullif(p.body, ''),
        case when p.tree is distinct from p_tree then nullif(nullif(n.text, p.body), '') end
    ), 20000)
    from devart_private.last_proposal(p_turn.continues) l
    left join devart_private.proposals p on p.id = l.id,
        coalesce(regexp_replace(p_body, '(```[a-z]*[[:space:]]*)?[{][[:space:]]*"comment".*$', '')
            || (devart_private.final_json_object(p_body) #>> '{comment,body}'), p_body) n (text)
$$;

create or replace function devart_private.store_proposal(
    p_task_id uuid, p_lease_token uuid, p_parent text, p_tree text, p_files jsonb, p_title text,
    p_body text
)
returns uuid language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_issue constant devart_private.issues := devart_private.issue_of_task(p_task_id);
    v_turn constant devart_private.issue_turns :=
        (select u from devart_private.issue_turns u where u.task_id = p_task_id);
    v_upload devart_private.files;
    v_blobs bytea;
    v_id uuid;
    v_objection text;
begin
    select f.* into v_upload from devart_private.files f
    where f.task_id = p_task_id and f.kind = 'output' and f.is_complete
      and f.name = 'proposal.blobs';
    if v_turn.subject is null then
        perform devart_private.refuse_argument('task_id',
            'Only a turn that a work rule started can propose a change.', '55000');
    elsif (p_parent = v_turn.commit_id) is not true then
        perform devart_private.refuse_argument('parent', 'must be the commit of the checkout');
    elsif coalesce(p_tree, '') !~ '^[0-9a-f]{40}$' then
        perform devart_private.refuse_argument('tree', 'must be the id of a git tree');
    elsif p_title ~ '[[:cntrl:]]|^ *$' or char_length(p_title) > 200 then
        perform devart_private.refuse_argument('title', 'must be one line of 1 to 200 characters');
    elsif v_upload.upload_id is null then
        perform devart_private.refuse_argument(
            'files', 'Upload the output file proposal.blobs first.');
    end if;
    perform devart_private.check_proposed_files(p_files);
    select coalesce(string_agg(p.content, '' order by p.start), '') into v_blobs
    from devart_private.file_parts p where p.upload_id = v_upload.upload_id;
    delete from devart_private.files f where f.upload_id = v_upload.upload_id;
    p_title := coalesce(p_title, case
        when v_issue.pull_number is null then left(v_issue.title, 200)
        when v_turn.kind = 'checks' then 'Fix the failed checks' else 'Address the feedback' end);
    perform devart_private.post_reply(p_task_id, to_jsonb(p_body));
    p_body := devart_private.text_of_proposal(v_turn, p_tree, p_body);
    insert into devart_private.proposals as p (
        task_id, agent_id, lease_digest, parent, tree, files, blobs, title, body, digest,
        opens_pull_request, patch_file_id)
    select t.id, t.agent_id, sha256(uuid_send(p_lease_token)), p_parent, p_tree, p_files, v_blobs,
        p_title, p_body, encode(sha256(sha256(v_blobs) || convert_to(jsonb_build_array(
            p_parent, p_tree, p_files, p_title, p_body)::text, 'UTF8')), 'hex'),
        v_issue.pull_number is null, devart_private.patch_of_turn(t.id)
    from devart.tasks t where t.id = p_task_id
    returning p.id into v_id;
    v_objection := devart_private.objection_to_files(p_files, v_upload.size);
    if v_objection is not null then
        perform devart_private.end_proposal(
            v_id, 'refused', 'The change was refused. ' || v_objection);
        return v_id;
    end if;
    perform devart_private.withdraw_tool_request(p_task_id, null);
    -- The wait outlasts the retries of the bridge's messages.
    perform devart_private.begin_wait(
        p_task_id, p_lease_token, 'time', null, now() + interval '31 days');
    update devart.task_waits w set proposal_id = v_id where w.task_id = p_task_id;
    perform devart_private.send_proposal('github.inspect', v_id, p_task_id);
    return v_id;
end
$$;
