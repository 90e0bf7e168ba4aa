-- Stores the requests of model calls as parts that calls share (docs/design/stored-messages.md).

-- Returns the day and owner under which a call's messages are stored, and its conversation, if any.
create or replace function devart_private.message_owner(
    p_call devart.model_calls, out day date, out id uuid, out conversation_id uuid
)
language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    if p_call.task_id is not null then
        select t.key_id into conversation_id from devart_private.conversation_turns t
        where t.task_id = p_call.task_id;
    end if;
    day := p_call.created_at at time zone 'UTC';
    id := coalesce(
        conversation_id, p_call.task_id, p_call.agent_id, p_call.key_id, p_call.service_id);
end
$$;

-- Whether a sweep or an erasure is deleting this owner's messages. If not, every stored group has
-- all of its parts.
create or replace function devart_private.is_deleting_messages(p_day date, p_owner_id uuid)
returns boolean language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return exists (
        select from devart_private.message_sweeps s
        where s.conversation_id = p_owner_id and s.day = p_day
    ) or exists (
        select from devart_private.erased_messages e
        where e.day = p_day and e.owner_id = p_owner_id);
end
$$;

-- The positions of the parts that the gateway must send with a call. p_digests has each group
-- before its parts, and p_spans says how many elements each takes up, including itself.
create or replace function devart_private.missing_request_parts(
    p_call_id uuid, p_digests uuid[], p_spans int[]
)
returns int[] language plpgsql stable security definer
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_generic_plan
set enable_seqscan = off set jit = off set max_parallel_workers_per_gather = 0 as $$
declare
    v_call devart.model_calls;
    v_owner record;
begin
    select c.* into v_call from devart.model_calls c where c.id = p_call_id;
    if devart_private.setting('record_model_bodies') <> 'true'
       or not devart_private.key_stores_prompts(v_call.key_id) then
        return '{}';
    end if;
    v_owner := devart_private.message_owner(v_call);
    if devart_private.is_deleting_messages(v_owner.day, v_owner.id) then
        return array(select generate_subscripts(p_digests, 1));
    end if;
    return array(
        with recursive walk (place, stored_span) as (
            select 0, 1
            union all
            select w.place + coalesce(w.stored_span, 1), (
                select p_spans[w.place + coalesce(w.stored_span, 1)]
                from devart_private.model_messages m
                where m.day = v_owner.day and m.owner_id = v_owner.id
                  and m.digest = p_digests[w.place + coalesce(w.stored_span, 1)])
            from walk w where w.place + coalesce(w.stored_span, 1) <= cardinality(p_digests)
        )
        select w.place from walk w where w.stored_span is null order by w.place);
end
$$;

-- Stores the requests and responses of calls, except those whose element of p_calls is null. Each
-- request is two lists of parts: its other members, and its messages. These arrays have all lists
-- in a row, and p_ends the position at which each list ends:
--   p_digests  the part's name
--   p_parts    its text, or null if it is stored already
--   p_groups   for a group, its parts as an array literal
--   p_nested   whether it is inside a group
--   p_counts   the number of messages from the start of the list to the end of the part
-- Errors: DV412 a part that was left out may be gone. The gateway then sends all of them.
create or replace function devart_private.store_model_bodies(
    p_calls devart.model_calls[], p_ends int[], p_digests uuid[], p_parts text[], p_groups text[],
    p_nested boolean[], p_counts int[], p_responses text[], p_streams text[],
    p_deflated_responses bytea[], p_deflated_streams bytea[]
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_owner record;
    -- These three arrays have one element per call. v_places maps each part to its call.
    v_days date[];
    v_owners uuid[];
    v_conversations uuid[];
    v_places int[] := '{}';
    v_is_deleting boolean;
    v_is_incomplete boolean;
begin
    -- A deletion that begins later waits for this transaction (await_message_writers).
    lock table devart_private.erased_messages in row exclusive mode;
    v_is_deleting := exists (select from devart_private.message_sweeps)
        or exists (select from devart_private.erased_messages);
    for n in 1..cardinality(p_calls) loop
        v_places := v_places || array_fill(
            n, array[coalesce(p_ends[2 * n] - cardinality(v_places), 0)]);
        continue when (p_calls[n]).id is null;
        v_owner := devart_private.message_owner(p_calls[n]);
        v_days[n] := v_owner.day;
        v_owners[n] := v_owner.id;
        v_conversations[n] := v_owner.conversation_id;
        if v_is_deleting and devart_private.is_deleting_messages(v_owner.day, v_owner.id) then
            perform from devart_private.message_sweeps s
            where s.conversation_id = v_owner.id and s.day = v_owner.day for key share;
            v_is_incomplete := v_is_incomplete or array_position(
                p_parts, null, coalesce(p_ends[2 * n - 2], 0) + 1) <= p_ends[2 * n];
        end if;
    end loop;
    if v_is_deleting then
        -- Removes the parts that these calls use from erased_messages, so that the erasure keeps
        -- them.
        delete from devart_private.erased_messages e where e.ctid = any (array(
            select o.ctid from unnest(v_places, p_digests) as p (place, digest)
            join devart_private.erased_messages o
                on (o.day, o.owner_id, o.digest) = (v_days[p.place], v_owners[p.place], p.digest)
            order by o.digest, o.day, o.owner_id, o.erasure_id for update of o));
    end if;
    begin
        -- pglz is several times slower than lz4, and usually fails to compress prose.
        set local default_toast_compression = lz4;
    exception when invalid_parameter_value then
        -- This server was built without lz4.
        null;
    end;
    with parts as (
        select p.*, p.n > p_ends[2 * p.place - 1] as is_message, (
            select true from devart_private.model_messages m
            where (m.day, m.owner_id, m.digest) = (v_days[p.place], v_owners[p.place], p.digest)
        ) is null as is_new,
            coalesce(p_counts[p.n], p.n - p_ends[2 * p.place - 1]) as count
        from unnest(v_places, p_digests) with ordinality as p (place, digest, n)
        where v_owners[p.place] is not null
    ),
    -- Inserts in a fixed order, so that transactions that share parts cannot deadlock.
    messages as (
        insert into devart_private.model_messages (day, owner_id, digest, content, parts)
        select v_days[p.place], v_owners[p.place], p.digest, p_parts[p.n], p_groups[p.n]::uuid[]
        from parts p where p.is_new and p_parts[p.n] is not null order by 1, 2, 3
        on conflict do nothing
    ),
    bodies as (
        insert into devart_private.model_bodies (
            call_id, day, conversation_id, member_parts, message_parts, known_messages, response,
            stream, deflated_response, deflated_stream)
        select (p_calls[c.place]).id, v_days[c.place], v_conversations[c.place],
            p_digests[coalesce(p_ends[2 * c.place - 2], 0) + 1:p_ends[2 * c.place - 1]],
            c.digests, c.known, p_responses[c.place], p_streams[c.place],
            p_deflated_responses[c.place], p_deflated_streams[c.place]
        from (
            select p.place, array_agg(p.digest order by p.n)
                    filter (where p.is_message and p_nested[p.n] is not true) as digests,
                coalesce(
                    min(p.count - 1)
                        filter (where p.is_message and p.is_new and p_groups[p.n] is null),
                    max(p.count) filter (where p.is_message), 0) as known
            from parts p group by p.place) c
    )
    select v_is_incomplete or exists (select from parts p where p.is_new and p_parts[p.n] is null)
    into v_is_incomplete;
    if v_is_incomplete then
        raise exception 'stored messages were deleted during a call' using errcode = 'DV412';
    end if;
end
$$;
