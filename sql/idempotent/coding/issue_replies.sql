-- The agent's reply to the user who asked for a turn. It is posted only when the turn is DONE, so
-- the reply of a proposal waits until that is published.

create or replace function devart_private.reply_in(p_result jsonb)
returns text language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select left(devart_private.decoded_result(p_result) #>> '{comment,body}', 60000)
$$;

-- The output file in which the runner stores a preset's last message.
create or replace function devart_private.uploaded_reply(p_task_id uuid)
returns text language sql stable
set search_path = pg_catalog, pg_temp as $$
    select left(devart_private.as_text(string_agg(p.content, '' order by p.start)), 60000)
    from devart_private.files f join devart_private.file_parts p on p.upload_id = f.upload_id
    where f.task_id = p_task_id and f.kind = 'output' and f.is_complete
      and f.name = 'proposal.reply'
$$;

-- The turn whose event on GitHub this one answers: itself, unless it only reworks a proposal.
create or replace function devart_private.answered_turn(p_turn devart_private.coding_turns)
returns devart_private.coding_turns language sql stable
set search_path = pg_catalog, pg_temp as $$
    select u.* from devart_private.coding_turns u
    where u.issue_id = p_turn.issue_id and u.created_at <= p_turn.created_at
      and u.subject is not null and u.kind not in ('revision', 'outdated')
    order by u.created_at desc limit 1
$$;

-- Whether the request came from an assignment's user, so that GitHub has not seen it.
create or replace function devart_private.answers_prompt(p_turn devart_private.coding_turns)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    select coalesce(
        (devart_private.answered_turn(p_turn)).kind in ('prompt', 'redo', 'update'), false)
$$;

-- Posts a finished turn's reply where the request was made. The reply to a prompt stays in devart,
-- unless it was approved with a change.
create or replace function devart_private.post_reply(p_task_id uuid, p_result jsonb)
returns void language sql
set search_path = pg_catalog, pg_temp as $$
    select devart_private.message_about_issue('github.comment', i, jsonb_build_object(
        'pull_number',
            case when a.is_on_issue then i.number else coalesce(i.pull_number, i.number) end,
        'thread_id', a.thread_id, 'commit', coalesce(p.commit_id, u.commit_id),
        'kind', 'devart/reply/' || p_task_id, 'body', r.body))
    from devart_private.coding_turns u
    join devart_private.coding_conversations i on i.id = u.issue_id
    left join devart_private.proposals p on p.id = (devart_private.last_proposal(p_task_id)).id
        and p.state = 'published' and p.commit_id = p_result ->> 'commit',
        devart_private.answered_turn(u) a, lateral (select case
            when p.id is null then coalesce(
                devart_private.reply_in(p_result), devart_private.uploaded_reply(p_task_id))
            -- A new pull request already shows its own text.
            when not p.opens_pull_request or left(p.reply, 20000) <> p.body then p.reply
        end) r (body)
    where u.task_id = p_task_id and u.subject is not null and r.body ~ '[^[:space:]]'
      and (not devart_private.answers_prompt(u) or p.id is not null)
$$;
