-- Removes the content of model calls. Calls of one key share stored messages, so a message is first
-- listed in erased_messages, and deleted only if no other call turns out to use it.

-- The JSON strings of a call's last message, by which it is recognized after a client has reshaped
-- it. Null if the message is so short that unrelated conversations could have it too.
create or replace function devart_private.quotes_of_call(p_call_id uuid)
returns text[] language sql stable
set search_path = pg_catalog, pg_temp as $$
    select array_agg(q[1])
    from devart_private.stored_requests r,
        devart_private.expand_parts(r, r.messages) as l (digests),
        regexp_matches(devart_private.read_parts(r, l.digests[cardinality(l.digests):]),
            e'"(?:[^"\\\\]|\\\\.)*"', 'g') q
    where r.call_id = p_call_id and length(q[1]) >= 22
$$;

-- Returns the calls among p_call_ids in which the same caller resent the erased call's last
-- message. A short message matches only if the earlier messages match too.
create or replace function devart_private.calls_repeating(
    p_erasure devart_private.erasures, p_call_ids uuid[]
)
returns uuid[] language sql stable
set search_path = pg_catalog, pg_temp set jit = off as $$
    with recursive erased as materialized (
        select l.digests, devart_private.read_parts(r, l.digests) as whole,
            -- Only calls that contain this sample message are compared. The preceding reply is used
            -- if possible, because it is more distinctive than a short last message.
            devart_private.read_parts(r, array[
                l.digests[cardinality(l.digests) - (cardinality(l.digests) > 2)::int]]) as sample
        from devart_private.stored_requests r,
            devart_private.expand_parts(r, r.messages) as l (digests)
        where r.call_id = p_erasure.subject_id and p_erasure.quotes is null
    ), calls as materialized (
        select c.id, r as request
        from devart.model_calls o
        join devart.model_calls c on (c.task_id, c.agent_id, c.key_id, c.customer)
            is not distinct from (o.task_id, o.agent_id, o.key_id, o.customer)
        join devart_private.stored_requests r on r.call_id = c.id
        where o.id = p_erasure.subject_id and c.id = any (p_call_ids)
    ), messages as materialized (
        -- Each message is read once, although every later turn has it too.
        select m.digest, unnest(coalesce(m.parts, '{null}')) as part,
            m.content = (select e.sample from erased e)
            or (select bool_and(strpos(m.content, q) > 0) from unnest(p_erasure.quotes) q) as is_hit
        from devart_private.messages_of_calls(array(select c.id from calls c)) p
        join devart_private.model_messages m using (day, owner_id, digest)
    ), hits (digest) as (
        select m.digest from messages m where m.is_hit
        union
        select m.digest from hits h join messages m on m.part = h.digest
    )
    select array_agg(c.id) from calls c
    where case when (
        select bool_or(d in (table hits)) from unnest((c.request).members || (c.request).messages) d
    ) then p_erasure.quotes is not null or (
        select l.digests[:cardinality(e.digests)] = e.digests
            or devart_private.read_parts(c.request, l.digests[:cardinality(e.digests)]) = e.whole
        from erased e, devart_private.expand_parts(c.request, (c.request).messages) as l (digests)
    ) end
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

-- Removes from erased_messages the messages that these retained calls also use.
create or replace function devart_private.keep_messages_of(p_erasure_id uuid, p_call_ids uuid[])
returns void language sql
set search_path = pg_catalog, pg_temp as $$
    delete from devart_private.erased_messages e
    using devart_private.messages_of_calls(array(
        select r.call_id from devart_private.stored_requests r
        where r.call_id = any (p_call_ids) and (
            select true from devart_private.erased_messages o
            where (o.erasure_id, o.day, o.owner_id) = (p_erasure_id, r.day, r.owner_id) limit 1))) m
    where (e.digest, e.day, e.owner_id, e.erasure_id) = (m.digest, m.day, m.owner_id, p_erasure_id)
$$;

-- Deletes one batch of the listed messages. Returns whether none are left.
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
