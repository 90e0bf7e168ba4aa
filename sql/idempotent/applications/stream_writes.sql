-- Writing output streams. Each attempt stores all its chunks, and readers are shown one attempt's
-- (docs/design/applications.md).

-- The chunks that were written inside a step, or inside the original of a replayed tool call.
create or replace function devart_private.chunks_within(p_task_id uuid, p_scope text)
returns table (seq bigint, chunk text) language plpgsql stable strict rows 10
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_attempt int;
begin
    if not exists (select from devart_private.streams s where s.task_id = p_task_id) then
        return;
    end if;
    select s.attempt into v_attempt from devart.task_steps s
    where s.task_id = p_task_id and s.key = p_scope;
    if not found then
        select o.attempt, o.id into v_attempt, p_scope from devart.tool_calls o
        where o.id = (
            select coalesce(c.replay_of, c.id) from devart.tool_calls c
            where c.task_id = p_task_id and c.id::text = p_scope);
    end if;
    return query
    select c.seq, c.chunk from devart_private.stream_chunks c
    where c.task_id = p_task_id and c.attempt = v_attempt and c.scopes ? p_scope;
end
$$;

create or replace function devart_private.has_streamed(p_task_id uuid, p_scope text)
returns boolean language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
begin
    return exists (select from devart_private.chunks_within(p_task_id, p_scope));
end
$$;

-- Locks the stream at an attempt's first write. Null if that attempt has ended meanwhile.
create or replace function devart_private.begin_stream(p_task_id uuid, p_attempt int)
returns devart_private.streams language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_stream devart_private.streams;
begin
    perform from devart.tasks t where t.id = p_task_id and t.attempt = p_attempt for key share;
    if not found then
        return null;
    end if;
    insert into devart_private.streams as s (task_id, attempt, shown_attempt, version)
    values (p_task_id, p_attempt, p_attempt, p_attempt)
    on conflict (task_id) do update set attempt = p_attempt, items = 0, chunks = 0, bytes = 0
        where s.attempt < p_attempt;
    select s.* into v_stream from devart_private.streams s
    where s.task_id = p_task_id and s.attempt = p_attempt;
    delete from devart_private.stream_chunks c
    where c.task_id = p_task_id and c.attempt < p_attempt and c.attempt <> v_stream.shown_attempt
      and c.scopes is null;
    return v_stream;
end
$$;

-- Appends items to a locked stream. Returns the limit that they exceed, or null.
create or replace function devart_private.append_chunks(
    p_stream devart_private.streams, p_items jsonb, p_offset bigint
)
returns text language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_item jsonb;
    v_chunk text;
    v_chunks text[];
    v_rows devart_private.stream_chunks[] := '{}';
begin
    -- A repeated request begins with items that are stored already.
    for v_index in p_stream.items - p_offset .. jsonb_array_length(p_items) - 1 loop
        v_item := p_items -> v_index;
        if v_item ? 'replay' then
            v_chunks := array(
                select c.chunk
                from devart_private.chunks_within(p_stream.task_id, v_item ->> 'replay') c
                order by c.seq);
        else
            v_chunks := array[coalesce(v_item ->> 'chunk', 'null')::json::text];
        end if;
        p_stream.items := p_stream.items + 1;
        foreach v_chunk in array v_chunks loop
            p_stream.chunks := p_stream.chunks + 1;
            p_stream.bytes := p_stream.bytes + octet_length(v_chunk);
            if octet_length(v_chunk) > 256 << 10 then
                return 'A chunk must be at most 256 KiB.';
            elsif p_stream.bytes > 16 << 20 or p_stream.chunks > 500000 then
                return 'A task can stream at most 16 MiB and 500,000 chunks.';
            end if;
            v_rows := array_append(v_rows, (
                p_stream.task_id, p_stream.attempt, p_stream.chunks, v_chunk,
                nullif(v_item -> 'within', '[]'))::devart_private.stream_chunks);
        end loop;
    end loop;
    insert into devart_private.stream_chunks select r.* from unnest(v_rows) r;
    if p_stream.shown_attempt < p_stream.attempt then
        perform from unnest(v_rows) r where r.chunk <> (
            select c.chunk from devart_private.stream_chunks c
            where c.task_id = r.task_id and c.attempt = p_stream.shown_attempt and c.seq = r.seq);
        if found then
            p_stream.version := p_stream.attempt;
        end if;
    end if;
    if p_stream.version = p_stream.attempt or p_stream.chunks >= p_stream.shown_chunks then
        p_stream.shown_attempt := p_stream.attempt;
        p_stream.shown_chunks := p_stream.chunks;
    end if;
    update devart_private.streams s
    set items = p_stream.items, chunks = p_stream.chunks, bytes = p_stream.bytes,
        shown_attempt = p_stream.shown_attempt, shown_chunks = p_stream.shown_chunks,
        version = p_stream.version
    where s.task_id = p_stream.task_id;
    return null;
end
$$;

-- Appends a batch of writes to task streams. It checks leases without locking their tasks, so that
-- a batch delays no heartbeat or completion. A late write from an earlier attempt is detected
-- through the stream's row and refused. Errors: 22023, 42501.
create or replace function devart.write_streams(writes jsonb)
returns table (place bigint, task_id uuid, code text, detail text)
language plpgsql security definer
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_generic_plan
set enable_seqscan = off set enable_bitmapscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_agent_id uuid := devart.my_agent_id();
    v_only_task uuid := devart.my_task_id();
    v_is_operator boolean := not devart_private.is_api_caller();
    v_write record;
    v_stream devart_private.streams;
begin
    if not v_is_operator and coalesce(v_agent_id, v_only_task) is null then
        raise exception 'only active agents may do this' using errcode = '42501';
    end if;
    perform devart_private.check_json(writes, 'writes', 16 << 20);
    if jsonb_typeof(writes) is distinct from 'array' or jsonb_array_length(writes) > 1000
       or exists (
           select from jsonb_array_elements(writes) w
           where jsonb_typeof(w -> 'items') is distinct from 'array') then
        perform devart_private.refuse_argument(
            'writes', 'must be a list of at most 1000 objects, each with a list of items');
    end if;
    for v_write in
        select w.*, (
            select t.attempt from devart.tasks t
            where t.id = w.task_id and t.status::text = 'IN_PROGRESS'
              and t.lease_token = devart_private.seal_lease_token(w.lease_token)
              and (v_is_operator or t.agent_id = v_agent_id or t.id = v_only_task))
        from rows from (jsonb_to_recordset(writes) as (
            task_id uuid, lease_token uuid, "offset" bigint, items jsonb)) with ordinality w
        order by w.task_id, w.ordinality
    loop
        select s.* into v_stream from devart_private.streams s
        where s.task_id = v_write.task_id and s.attempt = v_write.attempt for no key update;
        if not found then
            v_stream := devart_private.begin_stream(v_write.task_id, v_write.attempt);
        end if;
        if v_stream.task_id is null then
            code := 'lease_lost';
            detail := 'lease_token is not the current lease of a task of yours';
        elsif coalesce(v_write.offset, -1) not between 0 and v_stream.items then
            code := 'invalid_argument';
            detail := format('offset must be from 0 to %s, the items so far', v_stream.items);
        else
            detail := devart_private.append_chunks(v_stream, v_write.items, v_write.offset);
            code := case when detail is null then 'ok' else 'too_large' end;
        end if;
        place := v_write.ordinality;
        task_id := v_write.task_id;
        return next;
    end loop;
end
$$;

create or replace function devart_private.delete_stream(p_task_id uuid)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    delete from devart_private.streams s where s.task_id = p_task_id;
    if found then
        delete from devart_private.stream_chunks c where c.task_id = p_task_id;
    end if;
end
$$;

-- Deletes the streams of tasks that ended over a day ago, up to about p_chunks chunks. Returns the
-- number of streams deleted. A turn keeps its transcript.
create or replace function devart_private.forget_old_streams(p_chunks int)
returns int language plpgsql
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_stream record;
    v_count int := 0;
begin
    for v_stream in
        select s.task_id, s.shown_chunks, interval '1 day' + (
            select coalesce(t.finished_at, now()) from devart.tasks t where t.id = s.task_id) as due
        from devart_private.streams s where s.check_at <= now()
        order by s.check_at limit 1000 for update skip locked
    loop
        if v_stream.due > now() then
            update devart_private.streams s set check_at = v_stream.due
            where s.task_id = v_stream.task_id;
        else
            perform devart_private.save_transcript(v_stream.task_id);
            perform devart_private.delete_stream(v_stream.task_id);
            v_count := v_count + 1;
            p_chunks := p_chunks - v_stream.shown_chunks;
            exit when p_chunks <= 0;
        end if;
    end loop;
    return v_count;
end
$$;
