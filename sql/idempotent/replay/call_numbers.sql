-- Matches a tool call to one of the identical recorded calls, which
-- pg_devart/core/src/replay/calls.rs compares with it.

-- Errors: 22023.
create or replace function devart_private.check_context(p_context jsonb)
returns void language plpgsql strict
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.check_json(p_context, 'context', 262144);
    if jsonb_typeof(p_context) <> 'object' or exists (
        select from jsonb_each(p_context) f
        where char_length(f.key) not between 1 and 150 or jsonb_typeof(f.value) <> 'string'
    ) then
        perform devart_private.refuse_argument(
            'context', 'must be an object with a digest for each field, whose name has 1 to 150 '
            'characters');
    end if;
end
$$;

-- Returns the fields that have different values in a recorded call and in p_context, except those
-- that a user has confirmed as the same work.
create or replace function devart_private.differing_fields(
    p_recorded devart.tool_calls, p_task_id uuid, p_context jsonb
)
returns text[] language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return array(
        select f from devart_private.tool_contexts r,
            unnest(devart_private.difference_of_contexts(r.fields, p_context)) f
        where r.call_id = p_recorded.id
          and not devart_private.is_same_work(p_task_id, 'field:' || f)
        order by f);
end
$$;

-- A call as compare_tool_calls takes it.
create or replace function devart_private.call_facts(p_call devart.tool_calls, p_context jsonb)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return jsonb_strip_nulls(jsonb_build_object(
        'id', p_call.id, 'attempt', p_call.attempt, 'effect', p_call.effect,
        'asked_by', p_call.asked_by, 'yielded', p_call.yielded, 'context', p_context,
        'created_at', (extract(epoch from p_call.created_at) * 1e6)::bigint,
        'finished_at', (extract(epoch from p_call.finished_at) * 1e6)::bigint));
end
$$;

-- The members of a record that are needed only if these fields differ: the recorded call's context,
-- and the calls that changed the fields.
create or replace function devart_private.field_facts(
    p_recorded devart.tool_calls, p_call devart.tool_calls, p_fields text[]
)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    select jsonb_build_object(
        'differing_fields', p_fields,
        'call', devart_private.call_facts(p_recorded, (
            select x.fields from devart_private.tool_contexts x where x.call_id = p_recorded.id)),
        'writes', coalesce(jsonb_agg(jsonb_build_object(
            'call', devart_private.call_facts(c, (
                select jsonb_object_agg(f, w.changed_fields -> f) from unnest(p_fields) f
                where w.changed_fields ? f)),
            'is_reached', exists (
                select from devart.tool_calls r
                where r.task_id = c.task_id and r.digest = c.digest
                  and r.occurrence = c.occurrence and r.attempt = p_call.attempt))), '[]'))
    from devart.tool_calls c join devart_private.tool_contexts w on w.call_id = c.id
    where c.task_id = p_call.task_id and w.changed_fields ?| p_fields
$$;

-- The calls of earlier attempts that this one may correspond to, the likeliest first. A denial
-- corresponds only to a call of the response that received it.
create or replace function devart_private.unclaimed_calls(p_call devart.tool_calls, p_steps text[])
returns setof devart.tool_calls language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_taken constant int[] := devart_private.skipped_occurrences(p_call, p_steps) || array(
        select c.occurrence from devart.tool_calls c
        where c.task_id = p_call.task_id and c.digest = p_call.digest
          and c.attempt = p_call.attempt);
begin
    return query
    select c.* from devart.tool_calls c
    where c.task_id = p_call.task_id and c.digest = p_call.digest and c.attempt < p_call.attempt
      and c.outcome <> 'refused' and c.occurrence not in (select unnest(v_taken))
      and (c.denied is not true or c.asked_by is not distinct from p_call.asked_by)
      and not devart_private.is_in_other_step(c, p_call)
    order by c.asked_by = p_call.asked_by is true desc, c.occurrence = p_call.occurrence desc,
        c.occurrence, c.created_at desc;
end
$$;

-- Returns null if the call matches the recorded one. Otherwise returns the differences to ask a
-- user about, or an empty array if it is certainly another call.
create or replace function devart_private.differences_from(
    p_recorded devart.tool_calls, p_call devart.tool_calls, p_context jsonb, p_files jsonb,
    p_since timestamptz
)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_fields constant text[] := case when p_context is null then '{}'
        else devart_private.differing_fields(p_recorded, p_call.task_id, p_context) end;
    v_key constant text := 'call:' || devart_private.tool_step_key(p_recorded);
    v_about constant jsonb :=
        jsonb_build_object('tool', devart_private.tool_name(p_call), 'call_id', p_recorded.id);
    v_record jsonb := jsonb_build_object(
        'call', devart_private.call_facts(p_recorded, null),
        'has_other_files', devart_private.found_other_files(p_recorded, p_files),
        'is_other_work', p_recorded.created_at < p_since);
    v_verdict jsonb;
begin
    if v_fields <> '{}' then
        v_record := v_record || devart_private.field_facts(p_recorded, p_call, v_fields);
    end if;
    if devart_private.follow_other_messages(p_recorded.asked_by, p_call.asked_by) then
        v_record := v_record || jsonb_build_object('has_other_message', true,
            'is_same_work', devart_private.is_same_work(p_call.task_id, v_key));
    end if;
    v_verdict := devart_private.compare_tool_calls(
        v_record, devart_private.call_facts(p_call, p_context));
    case v_verdict ->> 'verdict'
    when 'same' then
        return null;
    when 'other' then
        return '[]';
    when 'ask_about_fields' then
        return (
            select jsonb_agg(
                v_about || jsonb_build_object('kind', 'field', 'key', 'field:' || f, 'field', f))
            from jsonb_array_elements_text(v_verdict -> 'fields') f);
    else
        return jsonb_build_array(v_about
            || jsonb_build_object('kind', 'message', 'key', v_key, 'asked_by', p_call.asked_by)
            || case when devart_private.shows_prompts(p_call.task_id)
                then devart_private.differing_messages(p_recorded.asked_by, p_call.asked_by)
                else '{}' end);
    end case;
end
$$;

-- A call's number within its task, or else the differences to ask about. p_call.occurrence is the
-- number that the order of calls suggests.
create or replace function devart_private.place_tool_call(
    p_call devart.tool_calls, p_context jsonb, p_files jsonb, p_replayed_steps text[],
    out occurrence int, out changed jsonb
)
language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_since timestamptz;
    v_recorded devart.tool_calls;
    v_differences jsonb;
begin
    if not exists (
        select from devart.tool_calls c
        where c.task_id = p_call.task_id and c.digest = p_call.digest and c.attempt < p_call.attempt
    ) then
        occurrence := p_call.occurrence;
        return;
    end if;
    -- The client is retrying its request.
    select c.occurrence into occurrence from devart.tool_calls c
    where c.task_id = p_call.task_id and c.digest = p_call.digest and c.attempt = p_call.attempt
      and c.attempt_occurrence = p_call.attempt_occurrence
    limit 1;
    if found then
        return;
    end if;
    v_since := devart_private.other_work_since(p_call.task_id);
    for v_recorded in
        select c.* from devart_private.unclaimed_calls(p_call, p_replayed_steps) c
    loop
        v_differences :=
            devart_private.differences_from(v_recorded, p_call, p_context, p_files, v_since);
        if v_differences is null then
            occurrence := v_recorded.occurrence;
            changed := null;
            return;
        end if;
        changed := coalesce(changed, nullif(v_differences, '[]'));
    end loop;
    if changed is null then
        select case when bool_or(c.occurrence = p_call.occurrence) then max(c.occurrence) + 1
            else p_call.occurrence end
        into occurrence
        from devart.tool_calls c where c.task_id = p_call.task_id and c.digest = p_call.digest;
    elsif devart_private.answer_without_user(p_call.task_id, changed) then
        select p.occurrence, p.changed into occurrence, changed
        from devart_private.place_tool_call(p_call, p_context, p_files, p_replayed_steps) p;
    end if;
end
$$;
