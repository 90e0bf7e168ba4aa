-- The short form of a turn: its message, text and tool calls, cut to a share of the history's size
-- limit. It does not depend on the turn's age, so it is the same in every later prompt.

-- Rewrites the escapes that Postgres cannot decode (NUL, half a surrogate pair) as visible text.
create or replace function devart_private.decodable_json(p_text text)
returns json language plpgsql immutable strict
set search_path = pg_catalog, pg_temp as $$
begin
    if strpos(p_text, e'\\u') > 0 or strpos(p_text, e'\\/') > 0 then
        -- JSON has no raw control characters, so chr(1) and chr(2) can mark what must stay.
        p_text := replace(replace(p_text, e'\\\\', chr(1)), e'\\/', '/');
        p_text := regexp_replace(p_text, e'\\\\u(d[89ab]..)\\\\u(d[c-f]..)',
            chr(2) || e'\\1' || chr(2) || e'\\2', 'gi');
        p_text := regexp_replace(p_text, e'\\\\(?=ud[89a-f])', chr(1), 'gi');
        p_text := replace(p_text, e'\\u0000', chr(1) || 'x00');
        p_text := replace(replace(p_text, chr(1), e'\\\\'), chr(2), e'\\u');
    end if;
    return p_text::json;
end
$$;

-- Replaces base64 in JSON text with a note: data URLs, images and PDFs by their first bytes, and
-- the data of MCP's content blocks.
create or replace function devart_private.without_media(p_json text)
returns text language plpgsql immutable strict
set search_path = pg_catalog, pg_temp as $$
declare
    v_base64 constant text := '[A-Za-z0-9+/]{40}[A-Za-z0-9+/=]*';
    v_note constant text := '[An image or file is not shown.]';
begin
    p_json := regexp_replace(p_json collate "C",
        '(?:data:[a-z]+/[a-z0-9.+-]+;base64,|iVBORw0KGgo|/9j/|R0lGOD|UklGR|JVBERi0)' || v_base64,
        v_note, 'g');
    if p_json collate "C" ~ '"(?:mime_?[tT]ype|media_?[tT]ype)' then
        p_json := regexp_replace(p_json collate "C", '"data": ?"' || v_base64 || '"',
            '"data":"' || v_note || '"', 'g');
        p_json := regexp_replace(p_json collate "C", '"blob": ?"' || v_base64 || '"',
            '"blob":"' || v_note || '"', 'g');
    end if;
    return p_json;
end
$$;

-- The start of a text, within p_bytes including a note if it is cut.
create or replace function devart_private.cut_text(p_text text, p_bytes int)
returns text language plpgsql immutable strict
set search_path = pg_catalog, pg_temp as $$
declare
    v_note constant text := format(' [shortened from %s bytes]', octet_length(p_text));
    v_room constant int := greatest(p_bytes - length(v_note), 0);
begin
    if octet_length(p_text) <= p_bytes then
        return p_text;
    end if;
    p_text := left(p_text, v_room);
    while octet_length(p_text) > v_room loop
        p_text := left(p_text, -((octet_length(p_text) - v_room + 3) / 4));
    end loop;
    return p_text || v_note;
end
$$;

-- The greatest length to which texts can be cut so that together they fit p_total, but at least 64.
create or replace function devart_private.common_cap(p_lengths int[], p_total int)
returns int language plpgsql immutable
set search_path = pg_catalog, pg_temp as $$
begin
    return (
        select greatest(max(s.cap), 64) from (
            select (p_total - sum(l) over shortest + l)
                / (count(*) over () - row_number() over shortest + 1) as cap
            from unnest(p_lengths) l where l > 0
            window shortest as (order by l rows unbounded preceding)) s);
end
$$;

-- The reasoning of a model's response, if it is plain text as DeepSeek's is. Otherwise null.
create or replace function devart_private.plain_reasoning(p_call_id uuid)
returns text language plpgsql stable strict
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_text constant text := (
        select devart_private.read_response(b) from devart_private.model_bodies b
        where b.call_id = p_call_id);
    v_response jsonb;
begin
    if strpos(v_text, '"reasoning_content"') > 0 or strpos(v_text, '"reasoning_text"') > 0 then
        v_response := devart_private.jsonb_or_null(v_text);
    end if;
    return coalesce(v_response #>> '{choices,0,message,reasoning_content}', (
        select string_agg(t #>> '{}', '') from jsonb_path_query(
            v_response, '$.output[*].content[*] ? (@.type == "reasoning_text").text') t));
end
$$;

-- The texts, reasoning and tool calls in a stream of text or of the AI SDK's chunks, by position.
-- Reasoning with provider metadata is left out: it is signed, or refers to a stored item.
create or replace function devart_private.streamed_parts(p_chunks text[])
returns table (
    n bigint, kind text, content text, call_id text, tool text, arguments text, outcome text,
    result text, error text, is_cut boolean
)
language plpgsql immutable
set search_path = pg_catalog, pg_temp set jit = off as $$
begin
    return query
    with chunks as materialized (
        select k.n, c.*, count(*) filter (where c.type = 'start-step') over (order by k.n) as step
        from unnest(p_chunks) with ordinality k (chunk, n)
        cross join json_to_record(devart_private.decodable_json(case left(k.chunk, 1)
            when '{' then k.chunk when '"' then '{"type":"text-delta","delta":' || k.chunk || '}'
            else '{}' end)) c (
                type text, delta text, "toolCallId" text, "toolName" text, input json, output json,
                "errorText" text, preliminary text, "providerExecuted" text,
                "providerMetadata" json)
    ), kept as materialized (
        select c.*,
            count(*) filter (where c.type in (
                'start-step', 'text-start', 'reasoning-start', 'tool-input-start',
                'tool-input-available')) over (order by c.n) as run,
            -- Some providers use the same id for several calls.
            count(*) filter (where c.type = 'tool-input-start'
                or c.type in ('tool-input-available', 'tool-input-error')
                   and c.previous is distinct from 'tool-input-start'
            ) over (partition by c."toolCallId" order by c.n) as use
        from (
            select k.*, lag(k.type) over (partition by k."toolCallId" order by k.n) as previous,
                max(k.n) filter (where k.type = 'reset-step') over (partition by k.step) as reset
            from chunks k where k.type <> 'tool-input-delta') c
        where c.n > coalesce(c.reset, 0) and c.preliminary is distinct from 'true'
    )
    select min(c.n), split_part(c.type, '-', 1), string_agg(c.delta, '' order by c.n),
        null, null, null, null, null, null, null::boolean
    from kept c
    where c.type = 'text-delta' or c.type = 'reasoning-delta' and not exists (
        select from kept r where r.type like 'reasoning-%' and r."providerMetadata" is not null)
    group by c.step, c.run, c.type
    union all
    select min(c.n), 'call', null, c."toolCallId", max(c."toolName"),
        max(c.input::text) filter (where json_typeof(c.input) = 'object'),
        case when bool_or(c.type = 'tool-output-available') then 'succeeded'
            when bool_or(c.type like '%-error') then 'failed'
            when bool_or(c.type = 'tool-output-denied') then 'not_run' else 'unknown' end,
        max(c.output::text), max(c."errorText"),
        bool_or(c.type = 'tool-output-available' and c."providerMetadata" -> 'devart' is not null)
    from kept c where c.type like 'tool-%' and c."toolCallId" is not null
    group by c."toolCallId", c.use
    having max(c."toolName") is not null and bool_or(c."providerExecuted" = 'true') is not true;
end
$$;

-- A turn's whole answer in order: calls that it did not stream come first. The record supplies
-- results and reasoning that the stream lacks, and results that were cut for the page. The kind
-- `superseded` is a call that only an earlier attempt made, and that may have changed something.
create or replace function devart_private.parts_of_turn(p_task devart.tasks)
returns table (
    kind text, content text, tool text, arguments text, outcome text, result text, error text,
    effect text
)
language plpgsql stable
set search_path = pg_catalog, pg_temp set jit = off as $$
declare
    v_chunks constant text[] := devart_private.shown_chunks(p_task.id);
begin
    return query
    with streamed as materialized (
        select s.*, row_number() over (partition by s.call_id order by s.n) as use
        from devart_private.streamed_parts(v_chunks) s
    ), recorded as materialized (
        select r.*, row_number() over (partition by r.call_id order by r.ordinality) as use
        from devart_private.matched_calls(p_task.id, v_chunks, true) with ordinality r
    ), calls as materialized (
        select coalesce(s.n, r.ordinality - 1000000000) as n, coalesce(s.tool, r.tool) as tool,
            coalesce(s.arguments, devart_private.decodable_json(r.arguments)::text) as arguments,
            case when u.is_streamed then s.outcome else r.outcome end as outcome,
            case when u.is_streamed then s.result
                when r.outcome = 'succeeded' then devart_private.decodable_json(r.result)::text
                end as result,
            case when u.is_streamed then s.error else r.error end as error, r.effect, r.asked_by
        from (select k.* from streamed k where k.kind = 'call') s
        full join (select k.* from recorded k where not k.is_superseded) r
            on r.call_id = s.call_id and r.use = s.use
        cross join lateral (values (r.tool is null or (
            s.outcome = 'succeeded' and s.result is not null and not s.is_cut) is true
        )) u (is_streamed)
    ), responses as (
        select min(c.n) as n, c.asked_by as id from calls c group by c.asked_by
        union all (
            select 2000000000, coalesce(m.replay_of, m.id) from devart.model_calls m
            where m.task_id = p_task.id and m.outcome = 'succeeded' order by m.id desc limit 1)
    ), parts (n, kind, content, tool, arguments, outcome, result, error, effect) as (
        select c.n, 'call', null, c.tool, coalesce(c.arguments, '{}'), c.outcome,
            devart_private.without_media(c.result), c.error, c.effect
        from calls c
        union all
        select s.n, s.kind, s.content, null, null, null, null, null, null
        from streamed s where s.kind <> 'call' and s.content ~ '[^[:space:]]'
        union all
        select min(r.n), 'recorded_reasoning', devart_private.plain_reasoning(r.id),
            null, null, null, null, null, null
        from responses r group by r.id
        union all
        select 2000000001, 'text', devart.readable_json(p_task.result) #>> '{}',
            null, null, null, null, null, null
        where p_task.status = 'DONE' and not exists (select from streamed s where s.kind = 'text')
        union all
        select 2000000002, 'superseded', null, r.tool, null, null, null, null, null
        from recorded r where r.is_superseded and r.effect <> 'pure' and r.outcome <> 'not_run'
    )
    select p.kind, p.content, p.tool, p.arguments, p.outcome, p.result, p.error, p.effect
    from parts p where coalesce(p.content, p.tool) is not null order by p.n, p.kind desc;
end
$$;

-- The pages of a PDF that files_of has listed. Null for other types.
create or replace function devart_private.pages_of_file(p_task_id uuid, p_file jsonb)
returns int language plpgsql stable
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
begin
    if p_file ->> 'content_type' !~* '^ *application/pdf' then
        return null;
    end if;
    return (
        select devart_private.pdf_pages(string_agg(p.content, '' order by p.start))
        from devart_private.files f join devart_private.file_parts p on p.upload_id = f.upload_id
        where f.task_id = p_task_id and f.id = (p_file ->> 'id')::uuid);
end
$$;

-- A turn's input files with is_shown, and how much of p_room and of the limit for media they use.
-- An image or PDF counts as 4 KiB of text, which is about what a model is paid for an image.
create or replace function devart_private.short_files(
    p_task devart.tasks, p_room bigint, out files jsonb, out bytes bigint, out media_bytes bigint
)
language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_file jsonb;
    v_size bigint;
    v_type text;
    v_is_media boolean;
    v_cost bigint;
    v_is_shown boolean;
begin
    select '[]'::jsonb, 0, 0 into files, bytes, media_bytes;
    for v_file in select jsonb_array_elements(devart_private.files_of(p_task.id, 'input')) loop
        v_size := v_file -> 'size';
        v_type := lower(trim(split_part(v_file ->> 'content_type', ';', 1)));
        v_is_media := v_type ~ '^(image/(png|jpeg|gif|webp)|application/pdf)$';
        v_cost := case when v_is_media and media_bytes + v_size <= 16 << 20 then 4096
            when v_type ~ '^(text/.*|application/(.*[+])?(json|xml))$' and v_size <= 256 << 10
            then v_size end;
        -- The provider may have refused a failed turn's input, and would refuse it again.
        v_is_shown := (p_task.status <> 'FAILED' and v_size > 0 and bytes + v_cost <= p_room)
            is true;
        bytes := bytes + 100 + octet_length(v_file ->> 'name')
            + case when v_is_shown then v_cost else 0 end;
        media_bytes := media_bytes + case when v_is_shown and v_is_media then v_size else 0 end;
        files := files || (v_file || jsonb_build_object(
            'is_shown', v_is_shown, 'is_media', v_is_media, 'pages',
            case when v_is_shown then devart_private.pages_of_file(p_task.id, v_file) end));
    end loop;
end
$$;

-- Of p_max_bytes, a turn's message and text get a half, and its calls and reasoning an eighth, with
-- a sixteenth for each. Its files fill it up to three quarters. `bytes` counts 150 for each part.
create or replace function devart_private.short_turn(p_task devart.tasks, p_max_bytes int)
returns json language plpgsql stable
set search_path = pg_catalog, pg_temp set jit = off as $$
declare
    v_message text := coalesce(nullif(p_task.description, ''), p_task.title);
    v_turn record;
    v_files record;
begin
    if p_task.status = 'FAILED' and length(v_message) > 10000 then
        v_message := left(v_message, 10000) || ' [shortened]';
    end if;
    with whole as materialized (
        select p.*, count(*) filter (where p.kind = 'call') over (order by p.ordinality) as number
        from devart_private.parts_of_turn(p_task) with ordinality p
    ), kept as materialized (
        select w.* from whole w
        where w.kind <> 'superseded' and (w.kind <> 'recorded_reasoning'
            or not exists (select from whole s where s.kind = 'reasoning'))
        order by w.ordinality = (select max(t.ordinality) from whole t where t.kind = 'text') desc,
            w.effect = 'once' is true desc, w.ordinality desc
        limit p_max_bytes / 1000
    ), caps as materialized (
        select devart_private.common_cap(octet_length(v_message) || array(
                select octet_length(k.content) from kept k where k.kind = 'text'
            ), p_max_bytes / 2) as text_bytes,
            least(p_max_bytes / 16, devart_private.common_cap(array(
                select octet_length(t)
                from kept k, unnest(array[k.content, k.arguments, k.result, k.error]) t
                where k.kind <> 'text'), p_max_bytes / 8)) as call_bytes
    ), cut as (
        select k.ordinality, replace(k.kind, 'recorded_', '') as kind,
            k.tool, k.outcome, devart_private.cut_text(k.error, c.call_bytes) as error,
            devart_private.cut_text(k.content,
                case k.kind when 'text' then c.text_bytes else c.call_bytes end) as content,
            case when octet_length(k.arguments) <= c.call_bytes then k.arguments
                when k.kind = 'call' then json_build_object(
                    'shortened', devart_private.cut_text(k.arguments, c.call_bytes))::text
                end as arguments,
            case when octet_length(k.result) <= c.call_bytes then k.result
                else to_json(devart_private.cut_text(k.result::json #>> '{}', c.call_bytes))::text
                end as result,
            case when octet_length(k.result) > c.call_bytes then k.number end as number
        from kept k, caps c
    )
    select (select devart_private.cut_text(v_message, c.text_bytes) from caps c) as message,
        (select c.call_bytes from caps c) as call_bytes,
        -- DeepSeek's refusal counts too, or a history without its response would fail every turn.
        exists (select from whole w where w.kind = 'recorded_reasoning') or exists (
            select from devart.model_calls m
            where m.task_id = p_task.id and m.error like '%thinking mode must be passed back%'
        ) as has_plain_reasoning,
        devart_private.cut_text(nullif(concat_ws(' ', devart_private.note_on_turn(p_task), (
            select '[' || nullif(count(*) - count(k.kind), 0) || ' tool calls are not shown.]'
            from whole w left join kept k on k.ordinality = w.ordinality where w.kind = 'call'
        ), (
            select '[Of these, the following may have taken effect: '
                || string_agg(format('%s of %s', o.calls, o.tool), ', ' order by o.tool) || '.]'
            from (
                select w.tool, count(*) as calls from whole w
                where w.effect = 'once' and w.outcome <> 'not_run'
                  and w.ordinality not in (select k.ordinality from kept k)
                group by w.tool) o
        ), (
            select '[An earlier attempt made other calls of '
                || string_agg(distinct w.tool, ', ' order by w.tool) || '.]'
            from whole w where w.kind = 'superseded')), ''), p_max_bytes / 16) as note,
        coalesce(json_agg(json_strip_nulls(json_build_object(
            'type', c.kind, 'text', c.content, 'tool', c.tool, 'arguments', c.arguments,
            'outcome', c.outcome, 'result', c.result, 'error', c.error,
            'number', c.number
        )) order by c.ordinality), '[]') as parts,
        coalesce(sum(150 + octet_length(
            concat(c.content, c.tool, c.arguments, c.result, c.error))), 0) + 150 as bytes
    into v_turn from cut c;
    v_turn.bytes := v_turn.bytes + octet_length(concat(v_turn.message, v_turn.note));
    v_files := devart_private.short_files(p_task, p_max_bytes / 4 * 3 - v_turn.bytes);
    return json_build_object(
        'bytes', v_turn.bytes + v_files.bytes, 'media_bytes', v_files.media_bytes,
        'message', v_turn.message, 'files', v_files.files, 'parts', v_turn.parts,
        'note', v_turn.note, 'max_result_bytes', v_turn.call_bytes,
        'has_plain_reasoning', v_turn.has_plain_reasoning);
end
$$;

create or replace function devart_private.short_form_key(p_task devart.tasks, p_max_bytes int)
returns text language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return concat_ws(' ', p_task.attempt, p_task.status, p_max_bytes);
end
$$;

-- Returns the saved short form, or else builds it.
create or replace function devart_private.short_form(p_task devart.tasks, p_max_bytes int)
returns json language plpgsql stable
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
begin
    return coalesce((
        select s.short_form from devart_private.turn_transcripts s
        where s.task_id = p_task.id
          and s.short_form_key = devart_private.short_form_key(p_task, p_max_bytes)
    ), devart_private.short_turn(p_task, p_max_bytes));
end
$$;

-- Saves the short form of a turn that has ended, so that its large results are read only once.
create or replace function devart_private.save_short_form(p_task devart.tasks, p_max_bytes int)
returns void language plpgsql
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_key constant text := devart_private.short_form_key(p_task, p_max_bytes);
begin
    perform devart_private.save_transcript(p_task.id);
    perform from devart_private.turn_transcripts s
    where s.task_id = p_task.id and s.short_form_key is distinct from v_key
      and p_task.status = any (devart_private.finished_statuses())
    for no key update skip locked;
    if found then
        update devart_private.turn_transcripts s
        set short_form = devart_private.short_turn(p_task, p_max_bytes), short_form_key = v_key
        where s.task_id = p_task.id;
    end if;
end
$$;
