-- Approvals in Telegram. Each is announced in a message with buttons, which is updated when the
-- approval changes through any interface. A button carries a random id that is bound to the exact
-- request.
--
-- The bridge reads the content when it sends, so a message is never older than its outbox row. The
-- rows of one approval share a key, so an edit is delivered after the original message.

-- Sends an approval request to one user's private chat, whose id is their Telegram user id. Does
-- nothing if the user is not linked or no bridge delivers alerts.
create or replace function devart_private.ask_in_telegram(p_approval_id uuid, p_person uuid)
returns void language sql
set search_path = pg_catalog, pg_temp as $$
    select devart_private.write_to_telegram(p_approval_id::text, jsonb_build_object(
        'kind', 'question', 'approval_id', p_approval_id, 'chat', l.telegram_user_id::text))
    from devart_private.telegram_links l
    where l.user_id = p_person and devart_private.setting('outbox_topics') ? 'telegram.alert'
$$;

-- Queues an update of the messages about an approval, if there are any.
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

-- Returns the content of a message about this approval and the id for its buttons, or null if
-- voting has closed. p_outbox_id is the outbox row, which stays the same across retries. Unless the
-- user asked for the message (p_is_wanted), a chat has at most 20 open ones, so that they do not
-- flood it. The last one has has_more set, and further ones return null.
--
-- The approval is locked, so either this sees its end, or the transaction that ends it sees the
-- message.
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
    -- Serialize the counting of a chat's messages.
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

-- Returns the messages that show an outdated state of an approval. Once it is closed, deletes the
-- rows of messages that were never delivered. Errors: 42501.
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

-- Records that a message was delivered and shows p_words. Deletes its row if it shows the final
-- state. Errors: 42501.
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
