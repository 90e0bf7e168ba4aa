-- The texts that are published with a change: its titles, commit message, summary and reply.

-- Errors: 22023.
create or replace function devart_private.check_proposed_texts(
    p_title text, p_pull_request_title text, p_commit_message text
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.refuse_argument(t.field, 'must be one line of 1 to 200 characters')
    from (values ('title', p_title), ('pull_request_title', p_pull_request_title)) t (field, text)
    where t.text ~ '[[:cntrl:]]|^ *$' or char_length(t.text) > 200;
    perform devart_private.refuse_argument('commit_message', 'must have 1 to 5000 characters')
    where p_commit_message !~ '[^[:space:]]' or char_length(p_commit_message) > 5000;
end
$$;

-- The default title of an assignment's change. The assignment's own title quotes its prompt.
create or replace function devart_private.title_of_files(p_files jsonb)
returns text language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select coalesce(
        'Change ' || (jsonb_path_query_first(p_files, '$.size() ? (@ > 1)') #>> '{}') || ' files',
        left(regexp_replace('Change ' || (p_files #>> '{0,path}'), '[[:cntrl:]]', ' ', 'g'), 200),
        'Change')
$$;

-- Completes the texts that an agent gave, from the proposal that it revises or with defaults.
create or replace function devart_private.with_all_texts(
    p_new devart_private.proposals, p_replaces_body boolean
)
returns devart_private.proposals language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_comment constant text := devart_private.reply_in(to_jsonb(p_new.body));
    v_text constant text := coalesce(regexp_replace(
        p_new.body, '(```[a-z]*[[:space:]]*)?[{][[:space:]]*"comment".*$', '') || v_comment,
        p_new.body, '');
    v_old record;
begin
    select p.tree, p.title, p.body, p.commit_message, p.pull_request_title, p.created_at, p.files,
        case when not p.opens_pull_request or p.reply <> p.body then p.reply end as reply
    into v_old
    from devart_private.proposals p
    where p.id = (select devart_private.revised_proposal(p_new.task_id));
    -- The old message would override a new title.
    p_new.commit_message := coalesce(p_new.commit_message,
        case when coalesce(p_new.title, v_old.title) = v_old.title then v_old.commit_message end);
    -- A default title describes the old files, so it is made again.
    select coalesce(
        p_new.title, nullif(v_old.title, devart_private.title_of_files(v_old.files)), case
        when not i.is_published and i.number is null
            then devart_private.title_of_files(p_new.files)
        when not i.is_published then left(i.title, 200)
        when u.kind = 'update' then 'Merge the base branch'
        when u.kind = 'redo' then 'Follow the revised instructions'
        when u.kind = 'checks' then 'Fix the failed checks' else 'Address the feedback' end)
    into p_new.title
    from devart_private.coding_turns u
    join devart_private.coding_conversations i on i.id = u.issue_id
    where u.task_id = p_new.task_id;
    p_new.pull_request_title := coalesce(p_new.pull_request_title, v_old.pull_request_title);
    p_new.reply := left(
        coalesce(devart_private.reply_in(to_jsonb(p_new.reply)), p_new.reply, v_comment), 20000);
    p_new.reply := case when p_new.reply ~ '[^[:space:]]' then p_new.reply end;
    -- The earlier reply stays with its summary, unless an approver may have objected to it.
    if p_replaces_body is not true and v_old.reply is not null and not exists (
        select from devart_private.coding_turns u
        where u.issue_id = (devart_private.issue_of_task(p_new.task_id)).id
          and u.kind = 'revision' and u.created_at > v_old.created_at
    ) then
        p_new.reply := left(
            concat_ws(e'\n\n---\n\n', v_old.reply, nullif(p_new.reply, v_old.reply)), 20000);
    end if;
    p_new.body := left(case when p_replaces_body then v_text
        when v_old.tree = p_new.tree or v_old.body = v_text then v_old.body
        else concat_ws(e'\n\n---\n\n', nullif(v_old.body, ''), nullif(v_text, '')) end, 20000);
    return p_new;
end
$$;

-- Applies the assignment's own texts to a change that opens a pull request, or is done again. An
-- approver's edit of the earlier proposal stands.
create or replace function devart_private.with_given_texts(p_new devart_private.proposals)
returns devart_private.proposals language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_given constant jsonb := (
        select devart_private.instructions_of_turn(u)
        from devart_private.coding_turns u
        join devart_private.coding_conversations i on i.id = u.issue_id
        where u.task_id = p_new.task_id and (not i.is_published or u.kind = 'redo'));
begin
    p_new.triage := nullif(jsonb_strip_nulls(jsonb_build_object(
        'labels', v_given -> 'labels', 'reviewers', v_given -> 'reviewers')), '{}');
    if exists (
        select from devart_private.proposals p, devart_private.coding_turns u
        where p.id = (select devart_private.revised_proposal(p_new.task_id))
          and p.edited_by is not null and u.task_id = p_new.task_id and u.kind <> 'redo'
    ) then
        return p_new;
    elsif v_given ? 'pr_title' then
        p_new.title := v_given ->> 'pr_title';
        p_new.pull_request_title := p_new.title;
        p_new.commit_message := left(
            p_new.title || coalesce(substring(p_new.commit_message from e'\n.*'), ''), 5000);
    end if;
    if not coalesce(p_new.body, '') ^@ (v_given ->> 'pr_body') then
        p_new.reply := nullif(p_new.reply, p_new.body);
        p_new.body :=
            left(concat_ws(e'\n\n', v_given ->> 'pr_body', nullif(p_new.body, '')), 20000);
    end if;
    return p_new;
end
$$;

-- Covers everything of the proposal that is published.
create or replace function devart_private.digest_of_proposal(p_it devart_private.proposals)
returns text language sql stable
set search_path = pg_catalog, pg_temp as $$
    select encode(sha256(sha256(p_it.blobs) || convert_to(jsonb_build_array(
        p_it.parent, p_it.merge_commit, p_it.tree, p_it.files, p_it.title, p_it.body,
        p_it.commit_message, p_it.pull_request_title, p_it.reply, p_it.triage)::text, 'UTF8')),
            'hex')
$$;
