-- Approvals in Telegram: each is announced in a message with buttons, which follows what becomes of
-- it, whoever decides, and however. A button says a random id, good for exactly what was asked.
--
-- The bridge takes the words from here when it writes, so that no message is older than its row in
-- the outbox. Rows about one approval have one key: what changes a message comes after the message.

-- Whether a message shows this text as it is: all of it fits (p_most characters, as the bridge cuts
-- it), nothing in it is invisible or turns the direction of reading, and no long blank keeps the
-- rest out of sight. Joiners and variants are fine where scripts and emoji need them. What is
-- invisible is also in services/kit/src/invisible.rs.
create or replace function devart_private.is_shown_as_it_is(p_text text, p_most int)
returns boolean language sql immutable
set search_path = pg_catalog, pg_temp set standard_conforming_strings = on as $$
    select case
        when p_text is null then true
        when char_length(p_text) > p_most then false
        else p_text !~ (
            '[\u0001-\u0008\u000B\u000C\u000E-\u001F\u007F-\u009F\u00AD\u034F\u061C\u115F\u1160'
            '\u17B4\u17B5\u180B-\u180F\u200B\u200E\u200F\u2028-\u202E\u2060-\u206F\u2800\u3164'
            '\uFE00-\uFE0E\uFEFF\uFFA0\uFFF0-\uFFFB\U0001BCA0-\U0001BCA3\U0001D173-\U0001D17A'
            '\U000E0000-\U000E0FFF]'
            '|\r(?!\n)'
            '|(?<![\u0600-\u109F\u1780-\u17FF\u2190-\u3299\U0001F000-\U0001FAFF\uFE0F])'
            '[\u200C\u200D]'
            '|[\u200C\u200D](?![\u0600-\u109F\u1780-\u17FF\u2190-\u3299\U0001F000-\U0001FAFF])'
            '|(?<![\u00A9\u00AE\u203C-\u3299\U0001F000-\U0001FAFF])\uFE0F(?!\u20E3)'
            '|[ \t\u00A0\u2000-\u200A\u202F\u205F\u3000]{60}|(\n[ \t\r]*){5}')
    end
$$;

-- What people are shown of an exact action that they are asked about. is_whole: this is all of it,
-- as it is. Otherwise no button may say yes to it: nor where a blank only looks like a space, or a
-- Cyrillic or Greek letter among Latin ones like one of them.
create or replace function devart_private.action_in_words(p_approval devart.approvals)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp set standard_conforming_strings = on as $$
    select jsonb_build_object(
        'summary', p_approval.summary, 'action', left(t.text, 1000),
        'is_whole', devart_private.is_shown_as_it_is(t.text, 1000)
            and t.text !~ ('[\t\r\u00A0\u1680\u2000-\u200A\u202F\u205F\u3000]'
                '|[A-Za-z][\u0370-\u052F]|[\u0370-\u052F][A-Za-z]'),
        'usd', p_approval.cost_usd::text)
    from (
        select coalesce(
            devart_private.as_text(p_approval.action), encode(p_approval.action, 'hex'))
    ) as t (text)
$$;

-- What people are shown of a task that they are asked about: all that they say yes to
-- (devart_private.task_digest), as far as it fits.
create or replace function devart_private.task_in_words(p_task devart.tasks)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    select jsonb_build_object(
        'description', left(p_task.description, 1000), 'payload', left(w.payload, 1000),
        'usd', p_task.estimated_cost_usd::text, 'service', w.service,
        'capabilities', left(w.capabilities, 1000),
        'is_whole', devart_private.is_shown_as_it_is(p_task.title, 200)
            and devart_private.is_shown_as_it_is(p_task.description, 400)
            and devart_private.is_shown_as_it_is(w.payload, 400)
            and devart_private.is_shown_as_it_is(w.service, 200)
            and devart_private.is_shown_as_it_is(w.capabilities, 200))
    from (
        select nullif(devart.readable_json(p_task.payload), '{}')::text as payload,
            nullif(array_to_string(p_task.required_capabilities, ', '), '') as capabilities,
            (select s.name from devart.service_registry s
             where s.id = p_task.service_id) as service
    ) w
$$;

-- What people are shown of an approval: what exactly is asked, and how it stands. is_open: it still
-- takes votes. is_whole: this is all that is asked, as it is, so that a button may say yes to it.
-- state: changes whenever the message must.
create or replace function devart_private.approval_in_words(p_approval devart.approvals)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_task devart.tasks;
    v_votes int := (select count(*) from devart_private.votes_for(p_approval.id));
    v_is_current boolean := false;
    v_status text := p_approval.status;
begin
    select t.* into v_task from devart.tasks t where t.id = p_approval.subject_id;
    if v_status = 'PENDING' then
        execute format(
                'select %s($1)', devart_private.approval_handler('is_current', p_approval.subject))
            into v_is_current using p_approval;
        if not v_is_current or p_approval.expires_at <= now() then
            v_status := 'EXPIRED';
        end if;
    end if;
    return jsonb_build_object(
        'subject', p_approval.subject, 'subject_id', p_approval.subject_id,
        'status', v_status, 'is_open', v_status = 'PENDING',
        'state', format('%s %s', v_status, v_votes),
        'quorum', p_approval.quorum, 'votes', v_votes,
        'voters', (
            select coalesce(jsonb_agg(v.voter order by v.at), '[]') from devart.approval_votes v
            where v.approval_id = p_approval.id and v.approve = (v_status = 'APPROVED')),
        'expires_at', p_approval.expires_at,
        'decision', p_approval.decision, 'note', left(p_approval.note, 500),
        'is_own_request', p_approval.is_own_request, 'title', v_task.title,
        'is_from_outside', devart.approval_trust(p_approval) = 'external')
        || case
            when p_approval.action is not null then devart_private.action_in_words(p_approval)
            when p_approval.subject = 'task' then devart_private.task_in_words(v_task)
            when p_approval.subject = 'step' then devart_private.task_in_words(v_task)
                || jsonb_build_object('reason', format(
                    '%s: %s', p_approval.detail ->> 'step', p_approval.detail ->> 'question'))
                || case when not devart_private.is_shown_as_it_is(
                        p_approval.detail ->> 'step', 200)
                    then '{"is_whole": false}' else '{}' end::jsonb
            when p_approval.subject = 'budget' then (
                select jsonb_build_object(
                    'reason', left(p_approval.detail ->> 'reason', 1000),
                    'usd', p_approval.detail ->> 'needed_usd', 'service', s.name,
                    'is_whole', devart_private.is_shown_as_it_is(v_task.title, 200)
                        and devart_private.is_shown_as_it_is(s.name, 200))
                from (select (p_approval.detail ->> 'service_id')::uuid) d (service_id)
                left join devart.service_registry s on s.id = d.service_id)
            else (
                select jsonb_build_object(
                    'payload', left(d.text, 1000),
                    'is_whole', devart_private.is_shown_as_it_is(d.text, 400))
                from (select devart.readable_json(p_approval.detail)::text) d (text))
        end;
end
$$;

-- Tells people that they are asked, over each topic that takes alerts.
create or replace function devart_private.tell_of_question(p_approval devart.approvals)
returns void language sql
set search_path = pg_catalog, pg_temp as $$
    select devart_private.alert('approval_requested', p_approval.id::text, jsonb_build_object(
        'approval_id', p_approval.id, 'subject', p_approval.subject,
        'subject_id', p_approval.subject_id, 'requested_by', p_approval.requested_by,
        'expires_at', p_approval.expires_at))
$$;

create or replace function devart_private.approvals_after_insert()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.tell_of_question(new);
    return null;
end
$$;

create or replace trigger approvals_after_insert after insert on devart.approvals
    for each row when (new.status = 'PENDING')
    execute function devart_private.approvals_after_insert();

-- Asks one person, to whom somebody gave their vote, in their private chat: its number is theirs.
-- Nobody who is not linked, and nobody while no bridge delivers alerts.
create or replace function devart_private.ask_in_telegram(p_approval_id uuid, p_person uuid)
returns void language sql
set search_path = pg_catalog, pg_temp as $$
    select devart_private.write_to_telegram(p_approval_id::text, jsonb_build_object(
        'kind', 'question', 'approval_id', p_approval_id, 'chat', l.telegram_user_id::text))
    from devart_private.telegram_links l
    where l.user_id = p_person and devart_private.setting('outbox_topics') ? 'telegram.alert'
$$;

-- Has the messages about an approval changed, if there are any.
create or replace function devart_private.write_telegram_change(p_approval_id uuid)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    if exists (
        select from devart_private.telegram_questions q where q.approval_id = p_approval_id
    ) then
        perform devart_private.write_to_telegram(p_approval_id::text, jsonb_build_object(
            'kind', 'question_changed', 'approval_id', p_approval_id));
    end if;
end
$$;

create or replace function devart_private.approvals_after_change()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.write_telegram_change(new.id);
    return null;
end
$$;

create or replace trigger approvals_after_change after update of status, last_vote_at
    on devart.approvals
    for each row when (
        (old.status, old.last_vote_at) is distinct from (new.status, new.last_vote_at)
    )
    execute function devart_private.approvals_after_change();

-- What a message about this approval says, and the id that its buttons have; null when it takes no
-- votes any more. p_outbox_id: the row that asks, and asks again after a failure. Unless a person
-- wants to see it (p_is_wanted), a chat has at most 20 such messages at a time: more would hide all
-- else, and the last one says so (has_more).
-- The approval is locked, so that either we see its end, or who ends it sees the message.
-- Errors: 42501.
create or replace function devart_private.ask_by_telegram(
    p_approval_id uuid, p_outbox_id bigint, p_chat text, p_is_wanted boolean
)
returns jsonb language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_most constant int := 20;
    v_approval devart.approvals;
    v_words jsonb;
    v_others int;
    v_id uuid;
begin
    perform devart_private.require_bridge_of('telegram.alert');
    -- Who counts the messages of a chat counts alone.
    perform devart_private.take_lock(hashtextextended('telegram chat ' || p_chat, 0));
    select a.* into v_approval from devart.approvals a where a.id = p_approval_id for share;
    if not found then
        return null;
    end if;
    v_words := devart_private.approval_in_words(v_approval);
    select count(*) into v_others from devart_private.telegram_questions q
    where q.chat = p_chat and q.outbox_id <> p_outbox_id;
    if not (v_words ->> 'is_open')::boolean or v_others >= v_most and not p_is_wanted then
        return null;
    end if;
    insert into devart_private.telegram_questions as q (approval_id, digest, chat, outbox_id)
    values (v_approval.id, v_approval.digest, p_chat, p_outbox_id)
    on conflict on constraint telegram_questions_outbox_id_key do update set chat = excluded.chat
    returning q.id into v_id;
    return v_words || jsonb_build_object(
        'question_id', v_id, 'has_more', v_others = v_most - 1 and not p_is_wanted);
end
$$;

-- The messages about an approval that show it otherwise than it stands. Forgets those that never
-- arrived when nothing is asked any more. Errors: 42501.
create or replace function devart_private.outdated_telegram_questions(p_approval_id uuid)
returns table (chat_id bigint, message_id bigint, words jsonb)
language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
#variable_conflict use_column
declare
    v_approval devart.approvals;
    v_words jsonb;
begin
    perform devart_private.require_bridge_of('telegram.alert');
    select a.* into v_approval from devart.approvals a where a.id = p_approval_id;
    if not found then
        return;
    end if;
    v_words := devart_private.approval_in_words(v_approval);
    if not (v_words ->> 'is_open')::boolean then
        delete from devart_private.telegram_questions q
        where q.approval_id = p_approval_id and q.message_id is null;
    end if;
    return query
    select q.chat_id, q.message_id, v_words || jsonb_build_object('question_id', q.id)
    from devart_private.telegram_questions q
    where q.approval_id = p_approval_id and q.message_id is not null
      and q.shown is distinct from v_words ->> 'state';
end
$$;

-- The message of a question is there and shows p_words. One that shows the end is done with.
-- Errors: 42501.
create or replace function devart_private.telegram_question_shown(
    p_chat_id bigint, p_message_id bigint, p_words jsonb
)
returns void language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.require_bridge_of('telegram.alert');
    if (p_words ->> 'is_open')::boolean then
        update devart_private.telegram_questions q
        set chat_id = p_chat_id, message_id = p_message_id, shown = p_words ->> 'state'
        where q.id = (p_words ->> 'question_id')::uuid;
    else
        delete from devart_private.telegram_questions q
        where q.id = (p_words ->> 'question_id')::uuid;
    end if;
end
$$;
