-- The history that a turn gives its model: a window of short turns within a size limit. A turn
-- starts from the window of the turn before it, and stores its own for its later attempts.

-- A sentence for each `once` call and step of a turn's descendants and, with p_with_own, of the
-- turn itself, as of p_at, newest first. An untrusted child's arguments would taint a trusted turn.
create or replace function devart_private.effects_of_turn(
    p_turn devart.tasks, p_at timestamptz, p_with_own boolean
)
returns setof text language plpgsql stable
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
begin
    return query
    select e.sentence from unnest(devart_private.task_trees(array[p_turn.id])) f (id)
    cross join lateral (
        select c.created_at, concat_ws(' ', 'The call', c.tool,
            case when p_turn.trust = 'external'
                    or (select t.trust from devart.tasks t where t.id = f.id) = 'internal'
                then devart_private.cut_text(c.arguments, 200) end,
            case when c.finished_at <= p_at and c.outcome in ('succeeded', 'failed')
                then c.outcome else 'may have taken effect' end) || '.'
        from devart.tool_calls c
        where c.task_id = f.id and c.effect = 'once' and c.replay_of is null
          and c.outcome in ('running', 'succeeded', 'failed', 'unknown')
        union all
        select s.started_at, format('The step "%s" %s.', s.key, case
            when s.status = 'DONE' and s.finished_at <= p_at then 'took effect'
            else 'may have taken effect' end)
        from devart_private.plain_steps(f.id) s where s.effect = 'once' and s.tries > 0
    ) e (at, sentence)
    where e.at < p_at and (p_with_own or f.id <> p_turn.id)
    order by e.at desc, e.sentence;
end
$$;

-- Not part of the short form, since a child can outlive its turn.
create or replace function devart_private.note_on_children(
    p_turn devart.tasks, p_at timestamptz, p_max_bytes int
)
returns text language plpgsql stable
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
begin
    if not exists (select from devart.tasks t where t.parent_task_id = p_turn.id) then
        return null;
    end if;
    return (
        select '[In child tasks, newest first: '
            || devart_private.cut_text(string_agg(e, ' '), p_max_bytes / 16) || ']'
        from devart_private.effects_of_turn(p_turn, p_at, false) e);
end
$$;

-- Lists the effects of the 1,000 turns before p_first, and the turns that it quotes. The note is
-- null if there are no effects and no older turns.
create or replace function devart_private.note_on_dropped_turns(
    p_own devart_private.conversation_turns, p_first bigint, p_at timestamptz, p_max_bytes int,
    out note text, out task_ids uuid[]
)
language plpgsql stable
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_turns constant devart_private.conversation_turns[] :=
        devart_private.visible_turns(p_own.key_id, p_own.turn, p_first, 1001);
    v_room constant int := p_max_bytes / 8 - 200;
    v_id uuid;
    v_effects text;
begin
    for v_id in
        select c.task_id from unnest(v_turns[:1000]) c
        where (select true from devart.task_steps s
               where s.task_id = c.task_id and s.effect = 'once' limit 1)
           or (select true from devart.tasks t where t.parent_task_id = c.task_id limit 1)
    loop
        select string_agg(e, ' ') into v_effects
        from devart.tasks t, devart_private.effects_of_turn(t, p_at, true) e where t.id = v_id;
        continue when v_effects is null;
        note := concat_ws(' ', note, v_effects);
        task_ids := task_ids || v_id;
        exit when octet_length(note) > v_room;
    end loop;
    note := '[Earlier turns are not shown. ' || nullif(concat_ws(' ',
        'Their actions, newest first: ' || devart_private.cut_text(note, v_room),
        case when cardinality(v_turns) > 1000 or octet_length(note) > v_room
            then 'Older actions are not listed.' end), '') || ']';
end
$$;

-- Null if all p_sizes fit p_room. Otherwise the oldest turn to keep, so that the rest fit p_kept.
-- The newest may use the whole room. The arrays are newest first, and p_own follows them.
create or replace function devart_private.start_of_block(
    p_own bigint, p_turns bigint[], p_sizes bigint[], p_room bigint, p_kept bigint
)
returns bigint language plpgsql immutable
set search_path = pg_catalog, pg_temp as $$
begin
    return (
        select coalesce(min(t.turn) filter (
            where t.total <= case t.n when 1 then p_room else p_kept end), p_own)
        from (
            select u.turn, u.n, sum(u.size) over (order by u.n) as total
            from unnest(p_turns, p_sizes) with ordinality u (turn, size, n)) t
        having max(t.total) > p_room);
end
$$;

-- Counts the shown images and PDF pages in a result of short_files. A stored short form may lack
-- `pages`.
create or replace function devart_private.count_media(
    p_task_id uuid, p_files jsonb, out images bigint, out pages bigint
)
language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    select count(*) - count(m.n), coalesce(sum(m.n), 0) into images, pages
    from (
        select coalesce((f ->> 'pages')::int, devart_private.pages_of_file(p_task_id, f))
        from jsonb_array_elements(p_files) f
        where f @> '{"is_shown": true, "is_media": true}' offset 0) m (n);
end
$$;

-- Chooses the first turn of the history, and the first whose images are shown. Both stay where
-- the previous turn had them until a limit is reached, and then move by a block.
create or replace function devart_private.choose_window(
    p_own devart_private.conversation_turns, p_options text, p_max_turns int, p_max_bytes int,
    p_max_media_bytes int
)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_at constant timestamptz := clock_timestamp();
    -- An eighth is for the note on dropped turns.
    v_room constant int := p_max_bytes / 8 * 7;
    v_earlier constant devart_private.conversation_turns[] := devart_private.visible_turns(
        p_own.key_id, p_own.turn, null, least(coalesce(p_max_turns, 51), p_max_bytes / 150));
    v_previous constant jsonb := (
        select c.history_windows -> p_options from unnest(v_earlier) c
        where c.history_windows ? p_options order by c.turn desc limit 1);
    v_media_from constant bigint := coalesce((v_previous -> 'media_from')::bigint, 0);
    -- Anthropic refuses large images above 20, and over 100 pages in its smaller context windows.
    v_scale constant numeric := greatest(1, p_max_media_bytes::numeric / (16 << 20));
    v_max_images bigint := 20 * v_scale;
    v_max_pages bigint := 100 * v_scale;
    v_left record;
    v_count record;
    v_turn devart_private.conversation_turns;
    v_task devart.tasks;
    v_form record;
    v_total bigint := 0;
    v_turns bigint[] := '{}';
    v_sizes bigint[] := '{}';
    v_media bigint[] := '{}';
    v_images bigint[] := '{}';
    v_pages bigint[] := '{}';
    v_first bigint;
    v_kept int;
begin
    foreach v_turn in array v_earlier loop
        exit when v_turn.turn < (v_previous -> 'first')::bigint or v_total > v_room;
        select t.* into v_task from devart.tasks t where t.id = v_turn.task_id;
        continue when not found;
        perform devart_private.save_short_form(v_task, p_max_bytes);
        select f.files, f.media_bytes, f.bytes + coalesce(octet_length(
            devart_private.note_on_children(v_task, v_at, p_max_bytes)), 0) as bytes
        into v_form from json_to_record(devart_private.short_form(v_task, p_max_bytes))
            f (files jsonb, bytes bigint, media_bytes bigint);
        v_total := v_total + v_form.bytes;
        v_turns := v_turns || v_turn.turn;
        v_sizes := v_sizes || v_form.bytes;
        v_media := v_media
            || case when v_turn.turn >= v_media_from then v_form.media_bytes else 0 end;
        v_count := devart_private.count_media(
            v_task.id, case when v_turn.turn >= v_media_from then v_form.files end);
        v_images := v_images || v_count.images;
        v_pages := v_pages || v_count.pages;
        -- The model has accepted this many, so the next question about them still shows them.
        if v_task.status = 'DONE' then
            v_max_images := greatest(v_max_images, v_count.images);
            v_max_pages := greatest(v_max_pages, v_count.pages);
        end if;
    end loop;
    v_first := greatest(coalesce(v_turns[cardinality(v_turns)], p_own.turn),
        devart_private.start_of_block(p_own.turn, v_turns, v_sizes, v_room, v_room / 2),
        case when p_max_turns is null and cardinality(v_turns) > 50 then v_turns[40] end);
    v_turns := array(select t from unnest(v_turns) t where t >= v_first);
    v_kept := cardinality(v_turns);
    select greatest(0, p_max_media_bytes - f.media_bytes) as bytes,
        greatest(0, v_max_images - c.images) as images, greatest(0, v_max_pages - c.pages) as pages
    into v_left
    from devart.tasks t, devart_private.short_files(t, 1 << 30) f,
        devart_private.count_media(t.id, f.files) c
    where t.id = p_own.task_id;
    return jsonb_build_object(
        'at', v_at, 'max_turns', p_max_turns, 'max_bytes', p_max_bytes, 'first', v_first,
        'media_from', greatest(v_media_from,
            devart_private.start_of_block(
                p_own.turn, v_turns, v_media[:v_kept], v_left.bytes, v_left.bytes / 2),
            devart_private.start_of_block(
                p_own.turn, v_turns, v_images[:v_kept], v_left.images, v_left.images / 2),
            devart_private.start_of_block(
                p_own.turn, v_turns, v_pages[:v_kept], v_left.pages, v_left.pages)));
end
$$;

-- Oldest first.
create or replace function devart_private.turns_in_window(
    p_own devart_private.conversation_turns, p_window jsonb
)
returns setof devart_private.conversation_turns language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_first constant bigint := p_window -> 'first';
begin
    return query
    select c.* from unnest(devart_private.visible_turns(p_own.key_id, p_own.turn, null,
        least(p_own.turn - v_first, (p_window -> 'max_bytes')::int)::int)) c
    where c.turn >= v_first order by c.turn;
end
$$;

-- A window's notes: `children` by their turn's id, and `dropped` with the turns that it quotes.
create or replace function devart_private.notes_of_window(
    p_own devart_private.conversation_turns, p_window jsonb
)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_at constant timestamptz := p_window ->> 'at';
    v_max_bytes constant int := p_window -> 'max_bytes';
begin
    return jsonb_strip_nulls(jsonb_build_object(
        'children', (
            select jsonb_object_agg(c.task_id, (
                select devart_private.note_on_children(t, v_at, v_max_bytes)
                from devart.tasks t where t.id = c.task_id))
            from devart_private.turns_in_window(p_own, p_window) c),
        'dropped', devart_private.note_on_dropped_turns(p_own, case
            when p_window -> 'max_turns' = '0' then 0 else (p_window -> 'first')::bigint end,
            v_at, v_max_bytes)));
end
$$;

-- The notes are saved because a running child's calls, steps and trust still change.
create or replace function devart_private.save_history_notes(
    p_own devart_private.conversation_turns, p_options text
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_notes constant jsonb :=
        devart_private.notes_of_window(p_own, p_own.history_windows -> p_options);
begin
    insert into devart_private.history_notes (task_id, options, notes, quoted_ids)
    values (p_own.task_id, p_options, v_notes, devart_private.task_trees(array(
        select jsonb_object_keys(v_notes -> 'children')::uuid
        union all
        select jsonb_array_elements_text(v_notes #> '{dropped,task_ids}')::uuid)));
end
$$;

-- Returns a window's turns, oldest first. task_ids: the turns that it has or quotes. If a task that
-- its notes quoted has been deleted, they are built from the remaining ones.
create or replace function devart_private.history_in_window(
    p_own devart_private.conversation_turns, p_options text, p_whole_results text[]
)
returns json language plpgsql stable
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_window constant jsonb := p_own.history_windows -> p_options;
    v_max_bytes constant int := v_window -> 'max_bytes';
    v_notes constant jsonb := coalesce((
        select n.notes from devart_private.history_notes n
        where n.task_id = p_own.task_id and n.options = p_options
    ), devart_private.notes_of_window(p_own, v_window));
    v_turn record;
    v_task devart.tasks;
    v_form record;
    v_numbers bigint[];
    v_items json[] := '{}';
    v_ids uuid[] := '{}';
begin
    for v_turn in
        select c.task_id, c.turn from devart_private.turns_in_window(p_own, v_window) c
    loop
        select t.* into v_task from devart.tasks t where t.id = v_turn.task_id;
        select f.* into v_form from json_to_record(devart_private.short_form(v_task, v_max_bytes))
            f (message text, files jsonb, parts json, note text, max_result_bytes int,
               has_plain_reasoning boolean);
        v_numbers := array(
            select p.number from json_to_recordset(v_form.parts) p (tool text, number bigint)
            where p_whole_results <> '{}' and p.tool = any (p_whole_results) and p.number > 0);
        v_ids := v_ids || v_task.id;
        v_items := array_append(v_items, json_build_object(
            'task_id', v_task.id, 'message', v_form.message, 'parts', v_form.parts,
            'files', array(
                select f - 'is_media' - 'pages' || case
                    when f -> 'is_media' = 'true'
                        and v_turn.turn < (v_window -> 'media_from')::bigint
                    then '{"is_shown": false}' else '{}' end::jsonb
                from jsonb_array_elements(v_form.files) f),
            'note', nullif(concat_ws(' ', v_form.note,
                v_notes -> 'children' ->> v_task.id::text), ''),
            'has_plain_reasoning', v_form.has_plain_reasoning,
            'max_result_bytes', v_form.max_result_bytes,
            'whole_results', case when v_numbers <> '{}' then (
                select json_object_agg(c.number, c.result) from (
                    select p.result, row_number() over (order by p.ordinality) as number
                    from devart_private.parts_of_turn(v_task) with ordinality p
                    where p.kind = 'call') c
                where c.number = any (v_numbers)) end));
    end loop;
    return json_build_object(
        'use_transcripts', false, 'note', v_notes #>> '{dropped,note}', 'turns', v_items,
        'task_ids', to_jsonb(v_ids) || coalesce(v_notes #> '{dropped,task_ids}', '[]'));
end
$$;

-- The histories that a task has read, by their options, for its record. Null if there are none.
create or replace function devart_private.histories_read(p_task_id uuid)
returns json language sql stable
set search_path = pg_catalog, pg_temp as $$
    select json_object_agg(w.key, devart_private.history_in_window(c, w.key, null))
    from devart_private.conversation_turns c, jsonb_each(c.history_windows) w
    where c.task_id = p_task_id
$$;

-- Errors: those of lock_lease, 22023.
create or replace function devart.model_history(
    task_id uuid, lease_token uuid, max_turns int default null, max_bytes int default null,
    max_media_bytes int default null, whole_results text[] default null
)
returns json language plpgsql security definer
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
#variable_conflict use_variable
declare
    v_options constant text := format('%s/%s/%s', max_turns, max_bytes, max_media_bytes);
    v_own devart_private.conversation_turns;
    v_history json;
begin
    perform devart_private.lock_lease(task_id, lease_token);
    if max_turns < 0 then
        perform devart_private.refuse_argument('max_turns', 'must be 0 or more');
    elsif max_bytes not between 10000 and 16 << 20 then
        perform devart_private.refuse_argument('max_bytes', 'must be from 10000 to 16 MiB');
    elsif max_media_bytes < 0 then
        perform devart_private.refuse_argument('max_media_bytes', 'must be 0 or more');
    end if;
    select c.* into v_own from devart_private.conversation_turns c where c.task_id = task_id;
    if not found then
        return json_build_object(
            'use_transcripts', false, 'note', null, 'turns', '[]'::json, 'task_ids', '[]'::json);
    end if;
    if v_own.history_windows -> v_options is null then
        v_own.history_windows := coalesce(v_own.history_windows, '{}') || jsonb_build_object(
            v_options, devart_private.choose_window(v_own, v_options, max_turns,
                coalesce(max_bytes, 256 << 10), coalesce(max_media_bytes, 16 << 20)));
        update devart_private.conversation_turns c
        set history_windows = v_own.history_windows, has_read_transcripts = true
        where c.task_id = task_id;
        perform devart_private.save_history_notes(v_own, v_options);
    end if;
    v_history := devart_private.history_in_window(v_own, v_options, whole_results);
    perform devart_private.mark_external(array[task_id], e.repository)
    from (
        select distinct t.repository from devart.tasks t
        where t.trust = 'external' and t.id = any (array(
            select i::uuid from json_array_elements_text(v_history -> 'task_ids') i))) e;
    return v_history;
end
$$;
