-- Compares a changed request with the recorded one: what differs, and whether the recorded response
-- depends on it.

-- Parses JSON, dropping the escapes that providers accept but jsonb refuses. Null if that fails
-- too.
create or replace function devart_private.as_jsonb(p_json text)
returns jsonb language plpgsql immutable
set search_path = pg_catalog, pg_temp set standard_conforming_strings = on as $$
begin
    return p_json::jsonb;
exception when data_exception or program_limit_exceeded then
    begin
        return regexp_replace(
            p_json, '(\\\\)|\\u(?:0000|[dD][89a-fA-F][[:xdigit:]]{2})', '\1', 'g')::jsonb;
    exception when data_exception or program_limit_exceeded then
        return null;
    end;
end
$$;

create or replace function devart_private.stored_request(p_call devart.model_calls)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    select devart_private.as_jsonb(devart_private.read_request(
        coalesce(p_call.replay_of, p_call.id),
        devart_private.conversation_member(p_call.route)))
$$;

-- The lines of text that a request shows the model. Files and signatures are left out.
create or replace function devart_private.request_lines(p_request jsonb)
returns text[] language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select array(
        select l from unnest('{system,instructions,systemInstruction,system_instruction,prompt,'
                'messages,input,contents,tools}'::text[]) m,
            jsonb_path_query(p_request -> m, 'strict $.** ? (@.type() == "string")') s,
            string_to_table(s #>> '{}', e'\n') l
        where l <> '' and (octet_length(l) < 500 or l !~ '^(data:[^,]*,)?[A-Za-z0-9+/=_-]+$'))
$$;

-- The elements of the first array that the second lacks, in order.
create or replace function devart_private.texts_without(p_texts text[], p_others text[])
returns text[] language sql immutable
set search_path = pg_catalog, pg_temp set enable_nestloop = off set jit = off as $$
    select array(
        select t.text from unnest(p_texts) with ordinality t (text, n)
        where not exists (select from unnest(p_others) o where o = t.text)
        group by t.text order by min(t.n))
$$;

-- A text in lowercase, with one space around each word, so that a value is found only as a whole.
-- A number, date or time is one word, and so is each character of a script without spaces.
create or replace function devart_private.as_words(p_text text)
returns text language sql immutable strict
set search_path = pg_catalog, pg_temp set standard_conforming_strings = on as $$
    select regexp_replace(
        regexp_replace(
            ' ' || regexp_replace(lower(p_text), '([\u3040-\uFEFF])', ' \1 ', 'g') || ' ',
            '(?:[^0-9a-z@.:/\u00C0-\u1FFF\u3040-\uFEFF-]|(?<![0-9])[.:/-]|[.:/-](?![0-9]))+',
            ' ', 'g'),
        '( [0-9]+)[.]0+(?= )', '\1', 'g')
$$;

-- Returns the values that a response may quote from its request: each argument value of its tool
-- calls, and each word that contains a digit or an @.
create or replace function devart_private.quoted_values(p_response jsonb)
returns table (value text, is_argument boolean) language sql immutable
set search_path = pg_catalog, pg_temp set standard_conforming_strings = on as $$
    with arguments as (
        select v #>> '{}' as text
        from jsonb_path_query(p_response, 'strict $.** ? (exists (@.name))') c,
            jsonb_path_query(
                coalesce(devart_private.as_jsonb(c ->> 'arguments'), c -> 'input', c -> 'args'),
                'strict $.** ? (@.type() == "string" || @.type() == "number")') v
        where c ?| '{arguments,input,args}'
    ), texts as (
        select a.text from arguments a
        union all
        select t #>> '{}'
        from jsonb_path_query(p_response, 'strict $.** ? (@.type() == "object")') o,
            unnest(array[o -> 'text', o -> 'content']) t
        where jsonb_typeof(t) = 'string'
    )
    select a.text, true from arguments a where char_length(a.text) <= 200
    union
    select btrim(w, '.:!?*_`''#$'), false
    from texts t, regexp_split_to_table(t.text, '[\s,;"()\[\]{}<>|]+') w
    where w ~ '[0-9@]' and char_length(w) <= 200
$$;

-- Returns the ways in which each word can denote a time within the period. A reading is a format
-- and a time zone.
create or replace function devart_private.time_readings(
    p_words text[], p_from timestamptz, p_to timestamptz
)
returns table (word text, reading text) language sql stable
set search_path = pg_catalog, pg_temp set timezone = 'UTC' as $$
    with zones (minutes) as (select generate_series(-720, 840, 15)),
    days as (
        select distinct lower(to_char(t + make_interval(mins => z.minutes), f)) as word,
            f || z.minutes as reading
        from zones z, unnest(array[p_from, p_to]) t, unnest(
            '{YYYY-MM-DD,YYYY/MM/DD,YYYYMMDD,MM/DD/YYYY,FMMM/FMDD/YYYY,DD/MM/YYYY,DD.MM.YYYY,DD,'
            'FMDD,FMDDth,YYYY,FMDay,Dy,FMMonth,Mon}'::text[]) f
    )
    select w, d.reading from unnest(p_words) w join days d on d.word = w
    union all
    select w, 'clock' || z.minutes
    from unnest(p_words) w,
        regexp_match(w, '^(?:([0-9]{4}-[0-9]{2}-[0-9]{2})t)?([0-9]{1,2}):([0-9]{2})') m, zones z
    where (m[1] is null or m[1] in (select d.word from days d))
      -- Compare in minutes, modulo twelve hours.
      and ((m[2]::int * 60 + m[3]::int - z.minutes - floor(extract(epoch from p_from) / 60)) % 720
           + 720) % 720 <= ceil(extract(epoch from p_to - p_from) / 60)
    union all
    select w, 'epoch'
    from unnest(p_words) w, regexp_match(w, '^([0-9]{10})([0-9]{3}|[.][0-9]+)?$') m
    where m[1]::bigint between extract(epoch from p_from) and extract(epoch from p_to)
$$;

-- The earliest time at which the call's prompt may have read the clock.
create or replace function devart_private.earliest_clock(p_call devart.model_calls)
returns timestamptz language sql stable
set search_path = pg_catalog, pg_temp as $$
    select coalesce(min(c.created_at), now()) - interval '2 minutes' from devart.model_calls c
    where c.task_id = p_call.task_id and c.attempt = p_call.attempt
$$;

-- Whether these words of the old request denote its time, and the new request has its own time in
-- the same format. Both texts come from as_words.
create or replace function devart_private.is_time_of_request(
    p_words text, p_added text, p_old devart.model_calls, p_new devart.model_calls
)
returns boolean language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_added constant text[] := string_to_array(btrim(p_added), ' ');
    v_gone constant text[] :=
        devart_private.texts_without(string_to_array(btrim(p_words), ' '), v_added);
begin
    return v_gone <> '{}' and v_gone <@ array(
        select o.word
        from devart_private.time_readings(
            v_gone, devart_private.earliest_clock(p_old), p_old.created_at + interval '1 minute') o
        where o.reading in (
            select n.reading from devart_private.time_readings(
                v_added[:5000], devart_private.earliest_clock(p_new), now() + interval '1 minute'
            ) n));
end
$$;

-- Returns up to 10 sentences or clauses of p_lines that p_others lacks, for display.
create or replace function devart_private.changed_passages(p_lines text[], p_others text[])
returns text[] language sql immutable
set search_path = pg_catalog, pg_temp set standard_conforming_strings = on as $$
    with split (is_own, passages) as (
        select s.is_own, array(
            select string_to_table(regexp_replace(l, '([.!?;,]) +', e'\\1\n', 'g'), e'\n')
            from unnest(s.lines[:200]) l)
        from (values (true, p_lines), (false, p_others)) s (is_own, lines)
    )
    select array(
        select left(p, 300) from unnest(devart_private.texts_without(
            (select s.passages from split s where s.is_own),
            (select s.passages from split s where not s.is_own))) p
        limit 10)
$$;

-- An object with the passages that were removed and added, and the values that the recorded
-- response quotes although only the old request had them. A `once` call without arguments quotes
-- nothing, so there any removed word that looks like an id counts, unless the user message has one.
create or replace function devart_private.compare_requests(
    p_old devart.model_calls, p_response text, p_new devart.model_calls, p_request text
)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_old constant text[] := devart_private.request_lines(devart_private.stored_request(p_old));
    v_new constant text[] := devart_private.request_lines(devart_private.as_jsonb(p_request));
    v_removed constant text[] := devart_private.texts_without(v_old, v_new);
    v_added constant text[] := devart_private.texts_without(v_new, v_old);
    v_removed_words constant text := devart_private.as_words(array_to_string(v_removed, ' '));
    v_added_words constant text := devart_private.as_words(array_to_string(v_added, ' '));
    v_quoted record;
    v_lost text[] := '{}';
begin
    for v_quoted in
        select q.value, w.words, bool_or(q.is_argument) as is_argument
        from (
            select r.* from devart_private.quoted_values(devart_private.as_jsonb(p_response)) r
            union all
            select r.* from devart_private.quoted_values(
                jsonb_build_object('text', array_to_string(v_removed, ' '))) r
            where r.value ~ '@|[0-9]{3}' and exists (
                select from devart.tool_calls c
                where c.task_id = p_new.task_id and c.asked_by = p_old.id and c.effect = 'once'
                  and c.arguments = '{}' and devart_private.user_message_of(p_old.id) !~ '[0-9@]')
        ) q, devart_private.as_words(q.value) w (words)
        where btrim(w.words) <> '' and strpos(v_removed_words, w.words) > 0
          and strpos(v_added_words, w.words) = 0
        group by 1, 2 order by 3 desc, 1
    loop
        continue when devart_private.is_time_of_request(
            v_quoted.words, v_added_words, p_old, p_new);
        -- Most prompts have a 1 or a 2 somewhere, so that is no evidence for a short argument.
        continue when not (v_quoted.is_argument and char_length(btrim(v_quoted.words)) <= 2)
            and exists (
                select from unnest(v_new) l
                where strpos(lower(l), split_part(v_quoted.words, ' ', 2)) > 0
                  and strpos(devart_private.as_words(l), v_quoted.words) > 0);
        v_lost := v_lost || v_quoted.value;
        exit when cardinality(v_lost) = 5;
    end loop;
    return jsonb_build_object(
        'removed', devart_private.changed_passages(v_removed, v_added),
        'added', devart_private.changed_passages(v_added, v_removed), 'values', v_lost);
end
$$;
