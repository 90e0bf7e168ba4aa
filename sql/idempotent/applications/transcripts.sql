-- Transcripts: the output that each turn of a conversation showed its customer, and its tool calls.

-- The JSON text of a string or a delta, up to its opening quote. Null for any other chunk, and for
-- a delta with further members. A regular expression takes several times as long.
create or replace function devart_private.head_of_chunk(p_chunk text)
returns text language plpgsql immutable strict
set search_path = pg_catalog, pg_temp as $$
declare
    v_key text := case
        when p_chunk like '{"type":"text-delta",%"}' or p_chunk like '{"type":"reasoning-delta",%"}'
            then '","delta":"'
        when p_chunk like '{"type":"tool-input-delta",%"}' then '","inputTextDelta":"' end;
    v_length int := nullif(strpos(p_chunk, v_key), 0) + length(v_key) - 1;
begin
    return case when p_chunk like '"%"' then '"'
        when strpos(replace(replace(
            left(substr(p_chunk, v_length + 1), -2), e'\\\\', ''), e'\\"', ''), '"') = 0
        then left(p_chunk, v_length) end;
end
$$;

-- The chunks that readers of the stream get, with each run of text or of deltas joined into one.
-- They are handled as text, since jsonb refuses the null character and half a surrogate pair.
create or replace function devart_private.joined_chunks(p_task_id uuid)
returns text[] language plpgsql stable
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_attempt bigint;
begin
    -- Chooses the attempt in the same way as poll_streams.
    select case when t.status <> 'DONE' then s.shown_attempt
        when s.attempt = t.attempt or t.retry_count = 0 then s.attempt end
    into v_attempt from devart_private.streams s, devart.tasks t
    where s.task_id = p_task_id and t.id = p_task_id;
    return array(
        with chunks as materialized (
            select c.seq, c.chunk collate "C", devart_private.head_of_chunk(c.chunk) as head
            from devart_private.stream_chunks c
            where c.task_id = p_task_id and c.attempt = v_attempt
        ), runs as (
            select c.*, case c.head when '"' then '"' else '"}' end as tail,
                count(*) filter (where c.continues is not true) over (order by c.seq) as run
            from (
                select k.*, k.head = lag(k.head) over (order by k.seq) as continues from chunks k) c
        )
        select coalesce(r.head || string_agg(
            left(substr(r.chunk, length(r.head) + 1), -length(r.tail)), '' order by r.seq
        ) || r.tail, min(r.chunk))
        from runs r group by r.run, r.head, r.tail order by r.run);
end
$$;

-- Saves the chunks of a turn that has ended. Does nothing for any other task.
create or replace function devart_private.save_transcript(p_task_id uuid)
returns void language plpgsql
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
begin
    insert into devart_private.turn_transcripts (task_id, attempt, chunks)
    select t.id, t.attempt, devart_private.joined_chunks(t.id)
    from devart_private.conversation_turns c, devart.tasks t
    where c.task_id = p_task_id and t.id = p_task_id and not c.is_copy
      and t.status = any (devart_private.finished_statuses())
      and not exists (
          select from devart_private.turn_transcripts s
          where s.task_id = p_task_id and s.attempt = t.attempt)
    for key share of c skip locked
    on conflict (task_id) do update set attempt = excluded.attempt, chunks = excluded.chunks
        where turn_transcripts.attempt < excluded.attempt;
end
$$;

create or replace function devart_private.shown_chunks(p_task_id uuid)
returns text[] language plpgsql stable
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
begin
    return coalesce((
        select s.chunks from devart_private.turn_transcripts s, devart.tasks t
        where s.task_id = p_task_id and t.id = p_task_id and s.attempt = t.attempt
    ), devart_private.joined_chunks(p_task_id));
end
$$;

create or replace function devart_private.jsonb_or_null(p_text text)
returns jsonb language plpgsql immutable strict
set search_path = pg_catalog, pg_temp as $$
begin
    return p_text::jsonb;
exception when data_exception or program_limit_exceeded then
    return null;
end
$$;

-- The last outcome of each tool call of a task that has ended, oldest first. call_id: the id under
-- which the task streamed the same tool and arguments. A call inside another tool is left out
-- unless it has the effect once. is_superseded, only with p_marks_superseded: the last attempt did
-- not make, stream or build on the call, and it is not a `once` call that ran.
create or replace function devart_private.matched_calls(
    p_task_id uuid, p_chunks text[], p_marks_superseded boolean
)
returns table (
    call_id text, tool text, arguments text, outcome text, result text, error text, effect text,
    asked_by uuid, is_superseded boolean
)
language plpgsql stable
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_attempt constant int := (
        select t.attempt from devart.tasks t where t.id = p_task_id and p_marks_superseded);
    v_resumed constant uuid[] := case when v_attempt > 1
        then devart_private.resumed_responses(p_task_id, v_attempt) end;
begin
    return query
    with calls as materialized (
        select distinct on (c.digest, c.occurrence)
            c.tool, c.occurrence, c.outcome, c.result, c.error, c.replay_of, c.effect, c.asked_by,
            bool_or(v_attempt is null or c.attempt = v_attempt or c.asked_by = any (v_resumed)
                or c.effect = 'once' and c.outcome not in ('waiting', 'rejected', 'refused')
                or exists (
                    select from devart.task_steps s
                    where s.task_id = p_task_id and s.key = any (c.nested_in) and s.status = 'DONE'
                      and s.attempt = c.attempt)
            ) over (partition by c.digest, c.occurrence) is true as is_current,
            max(c.arguments collate "C") over (partition by c.digest) as arguments,
            min(c.created_at) over (partition by c.digest, c.occurrence) as first_at
        from devart.tool_calls c
        where c.task_id = p_task_id and (c.effect = 'once' or not exists (
            select from unnest(c.nested_in) n where n like 'tool:%'))
        order by c.digest, c.occurrence, c.outcome in ('running', 'succeeded', 'failed', 'unknown')
            desc, c.created_at desc
    ), streamed as materialized (
        select s.chunk ->> 'toolCallId' as id, s.chunk ->> 'toolName' as tool,
            s.chunk -> 'input' as input, s.n, row_number() over (
                partition by s.chunk -> 'toolName', s.chunk -> 'input' order by s.n) as occurrence
        from (
            select devart_private.jsonb_or_null(k.chunk) as chunk, k.n
            from unnest(p_chunks) with ordinality k (chunk, n)
            where strpos(k.chunk, '"tool-input-available"') > 0 offset 0) s
        where s.chunk ->> 'type' = 'tool-input-available'
    ), matched as materialized (
        select c.*, s.id from calls c
        left join streamed s on s.tool = c.tool and s.occurrence = c.occurrence
            and s.input = devart_private.jsonb_or_null(c.arguments)
    ), others as materialized (
        select s.id, s.tool, row_number() over (partition by s.tool order by s.n) as place,
            count(*) over (partition by s.tool) as total
        from streamed s where not exists (select from matched m where m.id = s.id)
    )
    select coalesce(c.id, s.id), c.tool, coalesce(c.arguments, '{}') collate "default",
        case when c.outcome = 'running' then 'unknown'
            when c.outcome in ('waiting', 'rejected', 'refused') then 'not_run' else c.outcome end,
        coalesce(c.result, (select o.result from devart.tool_calls o where o.id = c.replay_of)),
        c.error, c.effect::text, c.asked_by, c.id is null and not c.is_current
    from (
        select m.*, row_number() over (alike order by m.first_at) as place,
            count(*) over alike as total
        from matched m window alike as (partition by m.tool, m.id, m.is_current)) c
    -- A tool can forward other arguments than the model supplied. Such calls are paired in order.
    left join others s on c.id is null and c.is_current
        and (s.tool, s.place, s.total) = (c.tool, c.place, c.total)
    order by c.first_at;
end
$$;

-- The calls of all attempts.
create or replace function devart_private.calls_of_turn(p_task_id uuid, p_chunks text[])
returns table (call_id text, tool text, arguments text, outcome text, result text, error text)
language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return query select c.call_id, c.tool, c.arguments, c.outcome, c.result, c.error
    from devart_private.matched_calls(p_task_id, p_chunks, false) c;
end
$$;

-- Returns the outcomes of the tool calls that a task streamed, by call id. The customer sees these.
create or replace function devart_private.streamed_outcomes(p_task_id uuid)
returns json language plpgsql stable
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
begin
    if not exists (select from devart.tool_calls c where c.task_id = p_task_id) then
        return null;
    end if;
    return (
        select json_object_agg(c.call_id, c.outcome)
        from devart_private.calls_of_turn(p_task_id, devart_private.shown_chunks(p_task_id)) c
        where c.call_id is not null);
end
$$;

-- Returns a note for the model with facts that a turn's text and tool calls omit: how it ended, its
-- irreversible steps and its output files. Null if there are none.
create or replace function devart_private.note_on_turn(p_task devart.tasks)
returns text language plpgsql stable
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
begin
    return '[' || nullif(concat_ws(' ',
        case p_task.status when 'DONE' then null when 'FAILED' then 'This turn failed.'
            else 'This turn was stopped before it finished.' end,
        (select string_agg(format('The step "%s" %s.', s.key, case s.status
                when 'DONE' then 'took effect' else 'may have taken effect' end), ' '
                order by s.started_at)
         from devart_private.plain_steps(p_task.id) s
         where s.effect = 'once' and s.tries > 0 and p_task.status <> 'DONE'),
        (select 'Files sent: ' || string_agg(f.name, ', ' order by f.name) || '.'
         from devart_private.files f
         where f.task_id = p_task.id and f.kind = 'output' and f.is_complete)), '') || ']';
end
$$;

-- The turns that precede the turn p_seen_from, newest first. With null, all that are not replaced.
create or replace function devart_private.visible_turns(
    p_key_id uuid, p_seen_from bigint, p_before bigint, p_rows int
)
returns devart_private.conversation_turns[] language plpgsql stable
set search_path = pg_catalog, pg_temp set enable_seqscan = off set enable_bitmapscan = off
set jit = off set max_parallel_workers_per_gather = 0 as $$
declare
    v_end constant bigint := least(p_seen_from, p_before, 9223372036854775807);
begin
    return array(
        select c from devart_private.conversation_turns c
        where c.key_id = p_key_id and not c.is_copy and c.turn < v_end
          and (c.replaced_by is null or c.replaced_by > p_seen_from)
        order by c.turn desc limit p_rows);
end
$$;

-- Returns a page of up to p_rows turns, ending early at 8 MiB. p_turns has one extra element if
-- another page follows.
create or replace function devart_private.transcript_page(
    p_turns devart_private.conversation_turns[], p_rows int, p_is_for_model boolean
)
returns json language plpgsql stable
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_task devart.tasks;
    v_chunks text[];
    v_items json[] := '{}';
    v_bytes bigint := 0;
begin
    for v_index in 1..least(cardinality(p_turns), p_rows) loop
        select t.* into v_task from devart.tasks t where t.id = p_turns[v_index].task_id;
        v_chunks := devart_private.shown_chunks(v_task.id);
        v_items := array_append(v_items, json_build_object(
            'task_id', v_task.id, 'message', coalesce(nullif(v_task.description, ''), v_task.title),
            'files', devart_private.files_of(v_task.id, 'input'),
            'chunks', case when p_is_for_model then v_chunks
                else devart_private.without_error_texts(v_chunks) end::json[],
            'output', devart_private.output_of(v_task.id),
            'tool_calls', case when p_is_for_model then array(
                select to_json(c) from devart_private.calls_of_turn(v_task.id, v_chunks) c) end,
            'note', case when p_is_for_model then devart_private.note_on_turn(v_task) end));
        v_bytes := v_bytes + octet_length(v_items[v_index]::text);
        exit when v_bytes > 8 << 20;
    end loop;
    return json_build_object('items', v_items, 'next_cursor', case
        when cardinality(v_items) < cardinality(p_turns)
        then p_turns[cardinality(v_items)].turn::text end);
end
$$;

create or replace function devart_private.turns_before(
    p_task_id uuid, p_before bigint, p_rows int
)
returns devart_private.conversation_turns[] language sql stable
set search_path = pg_catalog, pg_temp as $$
    select coalesce((
        select devart_private.visible_turns(c.key_id, c.turn, p_before, p_rows)
        from devart_private.conversation_turns c where c.task_id = p_task_id), '{}')
$$;

-- Errors: 22023, 42501.
create or replace function devart.conversation_transcripts(
    conversation text, customer text default null, before bigint default null,
    max_rows int default 50
)
returns json language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
#variable_conflict use_variable
declare
    v_turns devart_private.conversation_turns[];
begin
    if not devart_private.sees_project(devart.current_project()) then
        raise exception 'you do not have access to this project' using errcode = '42501';
    end if;
    perform devart_private.check_length('conversation', coalesce(conversation, ''), 200);
    perform devart_private.check_max_rows(max_rows);
    v_turns := devart_private.visible_turns(devart_private.concurrency_key_id(
        devart.current_project(), devart_private.conversation_key(conversation)),
        null, before, max_rows + 1);
    -- All turns have the same customer.
    if customer is not null and customer is distinct from (
        select t.customer from devart.tasks t where t.id = v_turns[1].task_id
    ) then
        v_turns := '{}';
    end if;
    perform devart.check_content_access(c.task_id) from unnest(v_turns) c
    where not (select devart.reads_prompts());
    return devart_private.transcript_page(v_turns, max_rows, false);
end
$$;

-- Errors: those of lock_lease, 22023 max_rows.
create or replace function devart.earlier_transcripts(
    task_id uuid, lease_token uuid, before bigint default null, max_rows int default 50
)
returns json language plpgsql security definer
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
#variable_conflict use_variable
declare
    v_turn devart_private.conversation_turns;
begin
    perform devart_private.lock_lease(task_id, lease_token);
    perform devart_private.check_max_rows(max_rows);
    update devart_private.conversation_turns c set has_read_transcripts = true
    where c.task_id = task_id and not c.has_read_transcripts;
    foreach v_turn in array devart_private.turns_before(task_id, before, max_rows) loop
        perform devart_private.save_transcript(v_turn.task_id);
        perform devart_private.mark_external(array[task_id], t.repository)
        from devart.tasks t where t.id = v_turn.task_id and t.trust = 'external';
    end loop;
    return (
        select devart_private.transcript_page(
            devart_private.turns_before(task_id, before, max_rows + 1), max_rows, true));
end
$$;
