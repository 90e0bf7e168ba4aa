-- The customer's view of a task: its status, question, result, output files and stream.

-- Whether the task has lost its agent, and no new attempt has caught up with its stream.
create or replace function devart_private.is_recovering(p_task_id uuid)
returns boolean language plpgsql stable
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
begin
    return exists (
        select from devart.tasks t
        where t.id = p_task_id and case t.status
            when 'TODO' then t.last_error = format('lease of attempt %s expired', t.attempt)
            when 'IN_PROGRESS'
                then t.last_error = format('lease of attempt %s expired', t.attempt - 1)
                and not exists (
                    select from devart_private.streams s
                    where s.task_id = t.id and s.shown_attempt = t.attempt) end);
end
$$;

create or replace function devart_private.output_of(p_task_id uuid)
returns json language plpgsql stable
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
begin
    return (
        select json_build_object(
            'task_id', t.id, 'status', t.status, 'question', q.question,
            'waits_for', case when q.question is not null then 'question'
                when t.status in ('WAITING', 'AWAITING_APPROVAL')
                    then devart_private.awaited_by(t.id)
                when t.status = 'IN_PROGRESS'
                    and (devart_private.open_change_request(t)).id is not null then 'people' end,
            'result', case when t.status = 'DONE' then devart.readable_json(t.result) end,
            'files', devart_private.files_of(t.id, 'output'),
            'recovering', case when t.rescue_count > 0
                then nullif(devart_private.is_recovering(t.id), false) end,
            'tool_outcomes', case when t.status in ('SKIPPED', 'FAILED', 'CANCELLED')
                then devart_private.streamed_outcomes(t.id) end)
        from devart.tasks t, devart_private.customers_question(t.id) q (question)
        where t.id = p_task_id);
end
$$;

-- Errors: those of visible_task.
create or replace function devart.task_output(task_id uuid)
returns json language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
begin
    return devart_private.output_of((devart_private.visible_task(task_id)).id);
end
$$;

-- Replaces the error texts in the AI SDK's chunks, which can be a tool's exception. They are stored
-- whole, because a later turn's model needs them. Other members keep their order and their digits.
create or replace function devart_private.without_error_texts(p_chunks text[])
returns text[] language plpgsql immutable strict
set search_path = pg_catalog, pg_temp as $$
declare
    v_chunk json;
begin
    for v_index in 1..cardinality(p_chunks) loop
        continue when strpos(p_chunks[v_index], '"errorText"') = 0;
        v_chunk := devart_private.decodable_json(p_chunks[v_index]);
        if v_chunk ->> 'type' in ('error', 'tool-input-error', 'tool-output-error') then
            p_chunks[v_index] := (
                select json_object_agg(m.key, case m.key
                    when 'errorText' then '"An error occurred."' else m.value end
                    order by m.ordinality)
                from json_each(v_chunk) with ordinality m);
        end if;
    end loop;
    return p_chunks;
end
$$;

-- Polls once for all readers of an API process, which has checked their access. Each reader passes
-- its stream version, its chunk count (null if it wants no chunks) and its last state. A row is
-- returned only for readers with changes: about 64 KiB of chunks, from the start if is_reset, and
-- the output if the state has changed and no chunks are left. The state of a deleted task is null.
create or replace function devart_private.poll_streams(
    p_task_ids uuid[], p_versions bigint[], p_seqs bigint[], p_states text[]
)
returns table (
    place bigint, version bigint, is_reset boolean, chunks text[], state text, output text
)
language plpgsql stable security definer
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_generic_plan
set enable_seqscan = off set enable_bitmapscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
begin
    return query
    with readers as materialized (
        select r.*, t.state as new_state, s.version as new_version, s.attempt, s.length,
            r.seq > 0 and (r.version <> s.version or r.seq > s.length) as is_reset
        from unnest(p_task_ids, p_versions, p_seqs, p_states)
            with ordinality r (task_id, version, seq, state, place)
        left join lateral (
            select k.status, k.attempt, k.retry_count, concat(k.status, k.attempt, ' ', (
                select a.id from devart.approvals a
                where a.subject = 'command' and a.subject_id = k.id and a.status = 'PENDING'),
                case when k.rescue_count > 0 then devart_private.is_recovering(k.id) end
            ) as state
            from devart.tasks k where k.id = r.task_id offset 0) t on true
        left join lateral (
            -- The task finished with fewer chunks than an earlier attempt had written, or with none
            -- after a failure.
            select case when f.is_empty then t.attempt when f.is_short then h.attempt
                    else h.version end as version,
                case when f.is_empty then t.attempt when f.is_short then h.attempt
                    else h.shown_attempt end as attempt,
                case when f.is_empty then 0 when f.is_short then h.chunks
                    else h.shown_chunks end as length
            from devart_private.streams h, lateral (
                select t.status = 'DONE' and h.shown_attempt < h.attempt as is_short,
                    t.status = 'DONE' and h.attempt < t.attempt and t.retry_count > 0 as is_empty) f
            where h.task_id = r.task_id and r.seq is not null offset 0) s on true
    )
    select r.place, r.new_version, r.is_reset is true,
        coalesce(devart_private.without_error_texts(c.chunks), '{}'), r.new_state,
        case when r.new_state <> r.state and (c.last < r.length) is not true
            then devart_private.output_of(r.task_id)::text end
    from readers r cross join lateral (
        select array_agg(n.chunk order by n.seq) as chunks, max(n.seq) as last
        from (
            select k.seq, k.chunk, sum(octet_length(k.chunk)) over (order by k.seq) as bytes
            from devart_private.stream_chunks k
            where k.task_id = r.task_id and k.attempt = r.attempt
              and k.seq > case when r.is_reset then 0 else r.seq end
            order by k.seq limit 1000) n
        where n.bytes - octet_length(n.chunk) < 64 << 10) c
    where r.is_reset or r.length > r.seq or r.new_state is distinct from r.state;
end
$$;
