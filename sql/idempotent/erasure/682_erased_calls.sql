-- Removes the content of model calls. Calls of one key share stored messages, so a message is first
-- listed in erased_messages, and deleted only if no other call turns out to use it.

create or replace function devart_private.messages_of_calls(p_call_ids uuid[])
returns table (day date, owner_id uuid, digest uuid) language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return query
    with recursive chain (day, owner_id, digest) as (
        select b.day, coalesce(c.task_id, c.agent_id, c.key_id, c.service_id), e.digest
        from devart.model_calls c join devart_private.model_bodies b on b.call_id = c.id
        cross join lateral (values (b.members), (b.messages)) e (digest)
        where c.id = any (p_call_ids)
        union
        select c.day, c.owner_id, (
            select m.previous from devart_private.model_messages m
            where m.day = c.day and m.owner_id = c.owner_id and m.digest = c.digest)
        from chain c where c.digest is not null
    )
    select c.day, c.owner_id, c.digest from chain c where c.digest is not null;
end
$$;

-- The JSON strings of a call's last message, by which it is recognized after a client has reshaped
-- it. Null if the message is so short that unrelated conversations could have it too.
create or replace function devart_private.quotes_of_call(p_call_id uuid)
returns text[] language sql stable
set search_path = pg_catalog, pg_temp as $$
    select array_agg(q[1])
    from devart.model_calls c
    join devart_private.model_bodies b on b.call_id = c.id
    join devart_private.model_messages m on m.day = b.day and m.digest = b.messages
        and m.owner_id = coalesce(c.task_id, c.agent_id, c.key_id, c.service_id)
    cross join regexp_matches(m.content, e'"(?:[^"\\\\]|\\\\.)*"', 'g') q
    where c.id = p_call_id and length(q[1]) >= 22
$$;

-- Those of the calls that sent the erased call's last message again, for the same caller.
create or replace function devart_private.calls_repeating(
    p_erasure devart_private.erasures, p_call_ids uuid[]
)
returns uuid[] language sql stable
set search_path = pg_catalog, pg_temp as $$
    with recursive calls as materialized (
        select c.id, b.members, b.messages
        from devart.model_calls o
        join devart.model_calls c on (c.task_id, c.agent_id, c.key_id, c.customer)
            is not distinct from (o.task_id, o.agent_id, o.key_id, o.customer)
        join devart_private.model_bodies b on b.call_id = c.id
        where o.id = p_erasure.subject_id and c.id = any (p_call_ids)
    ), messages as materialized (
        -- Each message is read once, although every later turn has it too.
        select m.digest, m.previous, m.digest = (
                select b.messages from devart_private.model_bodies b
                where b.call_id = p_erasure.subject_id)
            or (select bool_and(strpos(m.content, q) > 0) from unnest(p_erasure.quotes) q) as is_hit
        from devart_private.messages_of_calls(array(select c.id from calls c)) p
        join devart_private.model_messages m using (day, owner_id, digest)
    ), later (digest) as (
        select m.digest from messages m where m.is_hit
        union
        select m.digest from later l join messages m on m.previous = l.digest
    )
    select array_agg(c.id) from calls c
    where c.messages in (table later) or c.members in (table later)
$$;

create or replace function devart_private.erase_model_calls(
    p_erasure devart_private.erasures, p_ids uuid[]
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_errors text[] := array(
        select left(c.error, 1000) from devart.model_calls c
        where c.id = any (p_ids) and c.error is not null);
begin
    insert into devart_private.erased_messages (digest, day, owner_id, erasure_id)
    select m.digest, m.day, m.owner_id, p_erasure.id from devart_private.messages_of_calls(p_ids) m
    on conflict do nothing;
    delete from devart_private.model_bodies b where b.call_id = any (p_ids);
    -- A provider's error can quote the prompt.
    update devart.model_health h set last_error = 'Erased.' where h.last_error = any (v_errors);
    update devart.model_deployments d set last_error = 'Erased.'
    where d.last_error = any (v_errors);
    if p_erasure.kind = 'retention' then
        update devart.model_calls c
        set error = devart_private.error_without_prompt(c.status_code, c.error)
        where c.id = any (p_ids) and c.error is not null;
        return;
    end if;
    perform devart_private.note_erased_tags(p_erasure, array(
        select distinct c.tags from devart.model_calls c where c.id = any (p_ids)));
    update devart.model_calls c
    set erased_at = now(), error = case when c.error is not null then 'Erased.' end, turn = null,
        request_digest = null, prompt_prefix = null,
        model_asked = case when c.service_id is null then 'erased' else c.model_asked end,
        model_used = case when c.service_id is null then 'erased' else c.model_used end
    where c.id = any (p_ids);
end
$$;

-- Waits for the transactions that are storing messages, which may not have seen erased_messages.
create or replace function devart_private.await_message_writers()
returns boolean language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    lock table devart_private.erased_messages in share mode;
    -- Rolling back releases the lock.
    raise sqlstate 'P0001';
exception when raise_exception then
    return true;
end
$$;

-- Keeps the messages that these calls, which stay, have in common with erased ones.
create or replace function devart_private.keep_messages_of(p_erasure_id uuid, p_call_ids uuid[])
returns void language sql
set search_path = pg_catalog, pg_temp as $$
    delete from devart_private.erased_messages e
    using devart_private.messages_of_calls(array(
        select c.id from devart.model_calls c
        where c.id = any (p_call_ids) and (
            select true from devart_private.erased_messages o
            where o.erasure_id = p_erasure_id and o.day = (c.created_at at time zone 'UTC')::date
              and o.owner_id = coalesce(c.task_id, c.agent_id, c.key_id, c.service_id) limit 1))) m
    where (e.digest, e.day, e.owner_id, e.erasure_id) = (m.digest, m.day, m.owner_id, p_erasure_id)
$$;

-- Deletes one batch. Returns whether none is left.
create or replace function devart_private.delete_erased_messages(p_erasure_id uuid)
returns boolean language sql
set search_path = pg_catalog, pg_temp as $$
    with listed as (
        delete from devart_private.erased_messages e where e.ctid = any (array(
            select o.ctid from devart_private.erased_messages o
            where o.erasure_id = p_erasure_id limit 1000 for update skip locked))
        returning e.*
    )
    delete from devart_private.model_messages m using listed l
    where (m.day, m.owner_id, m.digest) = (l.day, l.owner_id, l.digest);
    select not exists (
        select from devart_private.erased_messages e where e.erasure_id = p_erasure_id)
$$;
