-- Matches a tool call to one of the identical recorded calls. Order alone is unreliable, since a
-- list can shrink between attempts, so the response that requested each call and its context take
-- precedence.

-- Whether two values of a context field share a digest. Each value has one or two digests, and the
-- second ignores any current time in the field.
create or replace function devart_private.digests_fit(p_one text, p_other text)
returns boolean language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select string_to_array(p_one, ' ') && string_to_array(p_other, ' ')
$$;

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
        select f.key from devart_private.tool_contexts r, jsonb_each_text(r.fields) f
        where r.call_id = p_recorded.id and case
            when devart_private.digests_fit(f.value, p_context ->> f.key) is not false then false
            else not devart_private.is_same_work(p_task_id, 'field:' || f.key) end
        order by f.key);
end
$$;

-- Returns the differing fields that the record does not explain. A difference is explained if a
-- parallel call changed the field, or if a call that this attempt has not reached wrote either
-- value.
create or replace function devart_private.unexplained_fields(
    p_recorded devart.tool_calls, p_call devart.tool_calls, p_context jsonb
)
returns text[] language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_before constant jsonb :=
        (select x.fields from devart_private.tool_contexts x where x.call_id = p_recorded.id);
begin
    return array(
        select f.name
        from unnest(devart_private.differing_fields(p_recorded, p_call.task_id, p_context)) f (name)
        where (
            select bool_or(w.is_parallel or w.left_new and not w.is_reached)
                or bool_or(w.left_old) and not bool_or(w.is_reached)
            from (
                select
                    devart_private.digests_fit(x.changed_fields ->> f.name, p_context ->> f.name)
                        as left_new,
                    devart_private.digests_fit(x.changed_fields ->> f.name, v_before ->> f.name)
                        as left_old,
                    exists (
                        select from devart.tool_calls r
                        where r.task_id = c.task_id and r.digest = c.digest
                          and r.occurrence = c.occurrence and r.attempt = p_call.attempt
                    ) as is_reached,
                    c.attempt = p_recorded.attempt and c.id <> p_recorded.id and (
                        c.asked_by = p_recorded.asked_by
                        or c.created_at < coalesce(p_recorded.finished_at, 'infinity')
                           and c.finished_at > p_recorded.created_at) as is_parallel
                from devart.tool_calls c join devart_private.tool_contexts x on x.call_id = c.id
                where c.task_id = p_call.task_id and x.changed_fields ? f.name) w
        ) is not true);
end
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
    order by c.asked_by = p_call.asked_by is true desc, c.occurrence = p_call.occurrence desc,
        c.occurrence, c.created_at desc;
end
$$;

-- Returns null if the call matches the recorded one. Otherwise returns the differences to ask a
-- user about, or an empty array if it is certainly another call.
create or replace function devart_private.differences_from(
    p_recorded devart.tool_calls, p_call devart.tool_calls, p_context jsonb, p_since timestamptz
)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_fields constant text[] := case when p_context is null then '{}'
        else devart_private.unexplained_fields(p_recorded, p_call, p_context) end;
    v_is_once constant boolean := 'once' in (p_recorded.effect, p_call.effect);
    v_key constant text := 'call:' || devart_private.tool_step_key(p_recorded);
    v_about constant jsonb :=
        jsonb_build_object('tool', devart_private.tool_name(p_call), 'call_id', p_recorded.id);
begin
    if p_recorded.created_at < p_since then
        return case when v_fields <> '{}'
            or v_is_once and p_recorded.asked_by is distinct from p_call.asked_by
            or devart_private.follow_other_messages(p_recorded.asked_by, p_call.asked_by)
            then '[]' end;
    elsif v_fields <> '{}' then
        -- A tool that has waited would lose its wait by running as a new call.
        return case when p_call.effect = 'pure' and not v_is_once and p_recorded.yielded is not true
            then '[]' else (
                select jsonb_agg(v_about || jsonb_build_object(
                    'kind', 'field', 'key', 'field:' || f, 'field', f))
                from unnest(v_fields[:50]) f) end;
    elsif v_is_once and devart_private.follow_other_messages(p_recorded.asked_by, p_call.asked_by)
        and not devart_private.is_same_work(p_call.task_id, v_key) then
        return jsonb_build_array(v_about || jsonb_build_object('kind', 'message', 'key', v_key)
            || devart_private.differing_messages(
                p_call.task_id, p_recorded.asked_by, p_call.asked_by));
    end if;
    return null;
end
$$;

-- A call's number within its task, or else the differences to ask about. p_call.occurrence is the
-- number that the order of calls suggests.
create or replace function devart_private.place_tool_call(
    p_call devart.tool_calls, p_context jsonb, p_replayed_steps text[],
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
        v_differences := devart_private.differences_from(v_recorded, p_call, p_context, v_since);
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
    elsif devart_private.answer_by_field_grants(p_call.task_id, changed) then
        select p.occurrence, p.changed into occurrence, changed
        from devart_private.place_tool_call(p_call, p_context, p_replayed_steps) p;
    end if;
end
$$;
