-- Handles users' commands and clicks in Telegram. The bridge passes on each update, which is
-- executed once by the ordinary functions, with the rights of the linked user (as_person). The
-- reply is written to the outbox in the same transaction.

-- Queues a message for Telegram only. It does not check the setting outbox_topics: callers either
-- check it or respond to Telegram activity, which implies a bridge.
create or replace function devart_private.write_to_telegram(p_key text, p_payload jsonb)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    insert into devart_private.outbox (topic, key, payload)
    values ('telegram.alert', p_key, p_payload);
    perform devart_private.wake('telegram.alert');
end
$$;

-- Returns the active stops and pauses, the deferred and suspended services, and the number of
-- pending approvals.
create or replace function devart_private.telegram_status(p_person uuid)
returns jsonb language sql
set search_path = pg_catalog, pg_temp as $$
    select devart_private.as_person(p_person, $sql$
        select jsonb_build_object(
            'stops', (
                select coalesce(jsonb_agg(s), '[]') from (
                    select s.scope, s.scope_id, s.reason,
                        case s.scope
                            when 'all' then
                                (select p.name from devart.projects p where p.id = s.project_id)
                            when 'agent' then
                                (select a.name from devart.agents a where a.id = s.scope_id)
                            when 'service' then
                                (select r.name from devart.service_status r
                                 where r.id = s.scope_id)
                            when 'task' then
                                (select t.title from devart.tasks t where t.id = s.scope_id)
                        end as name
                    from devart.stops s order by s.scope, s.id desc limit 100) s),
            'services', (
                select coalesce(jsonb_agg(s), '[]') from (
                    select s.name, s.deferred_until from devart.service_status s
                    where s.status = 'SUSPENDED' or s.deferred_until is not null
                    order by s.name limit 100) s),
            'approvals', (select count(*) from devart.find_approvals('PENDING', null, 1000)))
        $sql$, '{}')
$$;

-- Resumes all work, or the target given by kind and id. Returns the stop that ended and those that
-- remain.
create or replace function devart_private.resume_by_telegram(p_person uuid, p_arguments jsonb)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_before jsonb := devart_private.telegram_status(p_person) -> 'stops';
    v_resumed jsonb;
begin
    v_resumed := devart_private.as_person(p_person, $sql$
        select to_jsonb(case when $1 ? 'kind'
            then devart.resume($1 ->> 'kind', ($1 ->> 'id')::uuid)
            else devart.resume_work() end)
        $sql$, p_arguments);
    return devart_private.telegram_status(p_person) || jsonb_build_object(
        'resumed', v_resumed,
        'ended', (
            select s from jsonb_array_elements(v_before) s
            where s ->> 'scope' = coalesce(p_arguments ->> 'kind', 'all')
              and s ->> 'scope_id' is not distinct from p_arguments ->> 'id'));
end
$$;

-- Sends the user the five newest pending approvals before a cursor, each with buttons.
create or replace function devart_private.send_telegram_inbox(
    p_person uuid, p_chat_id bigint, p_arguments jsonb
)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_most constant int := 5;
    v_ids jsonb;
begin
    v_ids := devart_private.as_person(p_person, $sql$
        select coalesce(jsonb_agg(f.id order by uuid_send(f.id) desc), '[]')
        from devart.find_approvals('PENDING', ($1 ->> 'before')::uuid, 1000) as f (id)
        $sql$, p_arguments);
    -- The oldest question about a change stands for the others. The last of a full page stays,
    -- since that one may come later.
    select coalesce(jsonb_agg(a.id order by f.place), '[]') into v_ids
    from jsonb_array_elements_text(v_ids) with ordinality as f (id, place)
    join devart.approvals a on a.id = f.id::uuid
    where f.place = 1000 or not devart_private.waits_behind(a);
    perform devart_private.write_to_telegram(f.id, jsonb_build_object(
        'kind', 'question', 'approval_id', f.id, 'chat', p_chat_id::text))
    from jsonb_array_elements_text(v_ids) with ordinality as f (id, place)
    where f.place <= v_most;
    return jsonb_build_object(
        'sent', least(jsonb_array_length(v_ids), v_most),
        'before', case when jsonb_array_length(v_ids) > v_most then v_ids -> v_most - 1 end);
end
$$;

-- Finds the approval message that a user is responding to, by a button's id (question) or by a
-- reply (chat_id and message_id). Errors: 55000 the approval is decided or has changed.
create or replace function devart_private.question_of_telegram(p_arguments jsonb)
returns devart_private.telegram_questions language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_question devart_private.telegram_questions;
begin
    select q.* into v_question from devart_private.telegram_questions q
    join devart.approvals a on a.id = q.approval_id and a.digest = q.digest and a.status = 'PENDING'
    where q.id = (p_arguments ->> 'question')::uuid
       or q.chat_id = (p_arguments ->> 'chat_id')::bigint
          and q.message_id = (p_arguments ->> 'message_id')::bigint;
    if not found then
        raise exception 'this request is already decided or no longer open'
            using errcode = '55000';
    end if;
    return v_question;
end
$$;

-- Casts or delegates the user's vote. An action that a message cannot show exactly cannot be
-- approved here, regardless of the buttons.
-- Errors: 55000 in that case, or if the approval is decided or has changed; those of
-- decide_approval.
create or replace function devart_private.decide_by_telegram(p_person uuid, p_arguments jsonb)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_question devart_private.telegram_questions;
    v_approval devart.approvals;
begin
    v_question := devart_private.question_of_telegram(p_arguments);
    select a.* into v_approval from devart.approvals a where a.id = v_question.approval_id;
    return devart_private.decide_from_chat(
        p_person, v_approval, p_arguments ->> 'decision', p_arguments ->> 'comment',
        -- Do not reveal whether the email address has an account.
        case when p_arguments ? 'email' then coalesce(
            devart_private.user_of(p_arguments ->> 'email'),
            '00000000-0000-0000-0000-000000000000') end);
end
$$;

-- Executes a linked user's command. Errors: those of the command.
create or replace function devart_private.do_by_telegram(
    p_person uuid, p_telegram_user_id bigint, p_chat_id bigint, p_command text, p_arguments jsonb
)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    perform set_config('devart.project', l.chosen_project, true)
    from devart_private.telegram_links l
    where l.user_id = p_person and l.chosen_project is not null;
    case p_command
    when 'project' then
        perform devart_private.record_decision('telegram project ' || p_person)
        where p_arguments ->> 'name' <> '';
        return devart_private.choose_telegram_project(p_person, p_arguments ->> 'name');
    when 'stop' then
        return devart_private.as_person(p_person, $sql$
            select to_jsonb(s) || jsonb_build_object(
                'name', (select p.name from devart.projects p where p.id = s.project_id))
            from devart.emergency_stop($1 ->> 'reason') s
            $sql$, p_arguments);
    when 'pause' then
        return devart_private.as_person(p_person, $sql$
            select to_jsonb(s) from devart.pause(
                $1 ->> 'kind', ($1 ->> 'id')::uuid, $1 ->> 'reason') s
            $sql$, p_arguments);
    when 'resume' then
        return devart_private.resume_by_telegram(p_person, p_arguments);
    when 'status' then
        return devart_private.telegram_status(p_person);
    when 'inbox' then
        return devart_private.send_telegram_inbox(p_person, p_chat_id, p_arguments);
    when 'decide' then
        return devart_private.decide_by_telegram(p_person, p_arguments);
    when 'unlink' then
        perform devart_private.record_decision('telegram link ' || p_person);
        delete from devart_private.telegram_links l
        where l.telegram_user_id = p_telegram_user_id;
        return '{}';
    when 'help', 'failed' then
        return p_arguments;
    end case;
end
$$;

-- Turns an error into a message for the user. Postgres' internal messages are not shown.
create or replace function devart_private.refusal_in_words(p_sqlstate text, p_message text)
returns text language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select case
        when p_sqlstate in ('22023', '42501', '55000', 'P0002') then left(p_message, 500)
        when p_sqlstate = '23505' then 'you have voted already'
        else format('that did not work (%s)', p_sqlstate)
    end
$$;

-- Executes a command and returns the reply for the bridge to format
-- (services/telegram/src/answer.rs), or null for no reply.
create or replace function devart_private.answer_by_telegram(
    p_telegram_user_id bigint, p_chat_id bigint, p_command text, p_arguments jsonb
)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_person uuid := (select l.user_id from devart_private.telegram_links l
                      where l.telegram_user_id = p_telegram_user_id);
begin
    if p_command = 'link' then
        return jsonb_build_object('command', 'link', 'did', devart_private.link_telegram(
            p_telegram_user_id, p_arguments ->> 'code'));
    end if;
    -- Any member of the group could use a code that was sent there.
    if p_arguments ? 'exposed_code' then
        delete from devart_private.telegram_link_codes c
        where c.code_hash = devart_private.telegram_code_hash(p_arguments ->> 'exposed_code');
        p_arguments := p_arguments - 'exposed_code';
    end if;
    if v_person is null then
        -- A button press must get a reply. Messages get one at most once an hour.
        return case when p_chat_id is null
                or devart_private.is_stranger_to_be_told(p_telegram_user_id)
            then '{"command": "hint", "did": null}'::jsonb end;
    end if;
    -- A user without a role may still unlink, in order to link another account.
    if p_command <> 'unlink'
       and devart_private.role_in(devart_private.home_project(v_person), v_person) is null then
        raise exception 'your account has no role any more' using errcode = '42501';
    end if;
    return jsonb_build_object('command', p_command, 'did', devart_private.do_by_telegram(
        v_person, p_telegram_user_id, p_chat_id, p_command, p_arguments));
exception when others then
    if devart_private.is_transient_error(sqlstate) then
        raise;
    end if;
    if p_command = 'decide' then
        -- Refresh the message, which may be outdated.
        perform devart_private.write_telegram_change(q.approval_id)
        from devart_private.telegram_questions q where q.id = (p_arguments ->> 'question')::uuid;
    end if;
    return jsonb_build_object('command', 'refused', 'did', jsonb_build_object(
        'what', p_command, 'why', devart_private.refusal_in_words(sqlstate, sqlerrm)));
end
$$;

-- Processes a Telegram update, unless it was processed before. Returns the reply, and queues it for
-- the chat if there is one, in the topic that p_arguments names. Its sent_at is the Unix time of a
-- message. Telegram gives none for a button press.
-- Errors: 42501 the caller is not the bridge; transient errors, after which the bridge should
-- retry.
create or replace function devart_private.take_telegram_update(
    p_bot_id bigint, p_update_id bigint, p_telegram_user_id bigint, p_chat_id bigint,
    p_command text, p_arguments jsonb
)
returns jsonb language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_answer jsonb;
begin
    perform devart_private.require_bridge_of('telegram.alert');
    insert into devart_private.telegram_updates (bot_id, update_id)
    values (p_bot_id, p_update_id)
    on conflict do nothing;
    if not found then
        return null;
    end if;
    perform set_config('devart.sent_at', coalesce(p_arguments ->> 'sent_at', ''), true);
    v_answer := devart_private.answer_by_telegram(
        p_telegram_user_id, p_chat_id, p_command, p_arguments - 'sent_at');
    perform set_config('devart.sent_at', '', true);
    if v_answer is not null and p_chat_id is not null then
        perform devart_private.write_to_telegram('chat ' || p_chat_id, jsonb_build_object(
            'kind', 'answer', 'chat', concat_ws(':', p_chat_id, p_arguments ->> 'topic')
        ) || v_answer);
    end if;
    return v_answer;
end
$$;

-- Acquires or renews the lease to poll Telegram for a bot, and returns whether this process holds
-- it. p_seconds is its duration, and 0 releases it. One process per bot holds the lease at a time.
create or replace function devart_private.take_telegram_turn(
    p_bot_id bigint, p_holder uuid, p_seconds int
)
returns boolean language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.require_bridge_of('telegram.alert');
    insert into devart_private.telegram_pollers as p (bot_id, holder, expires_at)
    values (p_bot_id, p_holder, now() + make_interval(secs => least(p_seconds, 3600)))
    on conflict (bot_id) do update
        set holder = excluded.holder, expires_at = excluded.expires_at
        where p.holder = excluded.holder or p.expires_at <= now();
    return found;
end
$$;

-- Deletes update ids after three days, when Telegram no longer resends them, the records of
-- unlinked users after a day, expired link codes, and old decisions.
create or replace function devart_private.forget_old_telegram()
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_updates int;
    v_strangers int;
begin
    delete from devart_private.telegram_updates u
    where (u.bot_id, u.update_id) in (
        select o.bot_id, o.update_id from devart_private.telegram_updates o
        where o.taken_at < now() - interval '3 days' limit 1000);
    get diagnostics v_updates = row_count;
    delete from devart_private.telegram_strangers s
    where s.telegram_user_id in (
        select o.telegram_user_id from devart_private.telegram_strangers o
        where o.guessing_since < now() - interval '1 day' limit 1000);
    get diagnostics v_strangers = row_count;
    delete from devart_private.telegram_link_codes c where c.expires_at < now();
    return v_updates + v_strangers + devart_private.forget_old_decisions(1000);
end
$$;
