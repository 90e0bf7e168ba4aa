-- Tool calls that an attempt does not make again, because it continues from a checkpoint or has
-- replayed the step around them. They count as replayed.

-- How often a response calls the tool. Clients add prefixes to the names of a server's tools.
create or replace function devart_private.times_called(p_turn jsonb, p_server text, p_tool text)
returns int language plpgsql immutable
set search_path = pg_catalog, pg_temp as $$
begin
    return (
        select count(*) from jsonb_array_elements_text(p_turn -> 'calls') as c (name)
        where c.name = p_tool
           or p_server is not null and right(c.name, length(p_tool) + 1) = '_' || p_tool);
end
$$;

-- Chooses among the responses of parallel agents. Returns the response whose tool call has the most
-- similar arguments, or else the first.
create or replace function devart_private.closest_response(p_ids uuid[], p_arguments text)
returns uuid language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return (
        select r.id from unnest(p_ids) with ordinality as r (id, n)
        left join devart_private.model_bodies b on b.call_id = r.id
        left join lateral jsonb_path_query(
            devart_private.read_response(b)::jsonb,
            'strict $.** ? (exists (@.name))') as c (call) on true
        order by devart_private.shared_arguments(
            coalesce(c.call ->> 'arguments', c.call ->> 'input', ''), p_arguments) desc, r.n
        limit 1);
exception when data_exception or program_limit_exceeded then
    return p_ids[1];
end
$$;

-- The response that most likely asked for this call: one whose tool calls have not been
-- answered. Neither frameworks nor MCP pass on the id that the model gave the call.
create or replace function devart_private.asking_response(p_call devart.tool_calls)
returns uuid language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_row record;
    v_attempt int;
    v_answered text[] := '{}';
    v_named uuid[];
    v_other uuid;
begin
    for v_row in
        select coalesce(c.replay_of, c.id) as id, c.attempt, c.turn,
            c.streamed and c.outcome = 'running' as is_streaming
        from devart.model_calls c
        where c.task_id = p_call.task_id and c.attempt > 0 order by c.id desc limit 50
    loop
        exit when v_row.attempt <> v_attempt;
        v_attempt := v_row.attempt;
        if v_row.is_streaming
           or v_row.turn -> 'calls' <> '[]' and not v_row.turn -> 'ids' ?| v_answered then
            if devart_private.times_called(v_row.turn, p_call.server, p_call.tool) > 0 then
                v_named := v_named || v_row.id;
            elsif v_attempt = p_call.attempt then
                -- The model may know the tool by another name.
                v_other := coalesce(v_other, v_row.id);
            end if;
        end if;
        v_answered := v_answered || (v_row.turn ->> 'answers');
    end loop;
    return case when cardinality(v_named) > 1
        then devart_private.closest_response(v_named, p_call.arguments)
        else coalesce(v_named[1], v_other) end;
end
$$;

-- The responses of earlier attempts that this attempt's conversations already contain.
create or replace function devart_private.resumed_responses(p_task_id uuid, p_attempt int)
returns uuid[] language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_row record;
    v_wanted text[] := '{}';
    v_resumed uuid[] := '{}';
begin
    for v_row in
        select coalesce(c.replay_of, c.id) as id, c.attempt, c.turn from devart.model_calls c
        where c.task_id = p_task_id and c.attempt <= p_attempt
          and c.outcome in ('running', 'succeeded')
        order by c.created_at desc
    loop
        if v_row.turn -> 'ids' ?| v_wanted then
            v_wanted := array(select w from unnest(v_wanted) w where not v_row.turn -> 'ids' ? w);
            if v_row.attempt < p_attempt then
                v_resumed := v_resumed || v_row.id;
            end if;
        elsif v_row.attempt < p_attempt then
            continue;
        end if;
        v_wanted := v_wanted || (v_row.turn ->> 'continues');
    end loop;
    return v_resumed;
end
$$;

-- The keys of the steps and tool calls that this attempt has replayed. p_steps are those that the
-- client names, at most the last 1,000.
create or replace function devart_private.replayed_keys(p_call devart.tool_calls, p_steps text[])
returns text[] language sql stable
set search_path = pg_catalog, pg_temp as $$
    select p_steps || array(
        select r.key from devart_private.replayed_steps r
        where r.task_id = p_call.task_id and r.attempt = p_call.attempt
        union all
        select devart_private.tool_step_key(c) from devart.tool_calls c
        where c.task_id = p_call.task_id and c.attempt = p_call.attempt and c.replay_of is not null)
$$;

-- The model call by which a tool call's attempt received the response that names its tool.
create or replace function devart_private.requesting_call(p_call devart.tool_calls)
returns devart.model_calls language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return (
        select m from devart.model_calls m
        where m.task_id = p_call.task_id and m.attempt = p_call.attempt
          and coalesce(m.replay_of, m.id) = p_call.asked_by
          and devart_private.times_called(m.turn, p_call.server, p_call.tool) > 0
        order by m.created_at limit 1);
end
$$;

-- The earlier calls of this tool inside the steps and tools that this attempt has replayed. A
-- server's call does not name its steps. It counts as inside one that ran throughout the call and
-- the model call that requested it.
create or replace function devart_private.calls_inside_replays(
    p_call devart.tool_calls, p_steps text[]
)
returns setof uuid language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    -- A run whose result a user chose for another call counts too, also through a copy of it.
    v_keys constant text[] := devart_private.replayed_keys(p_call, p_steps) || array(
        select devart_private.tool_step_key(r)
        from devart.tool_calls c join devart.tool_calls o on o.id = c.replay_of
        join devart.tool_calls r on r.id = coalesce(o.replay_of, o.id)
        where c.task_id = p_call.task_id and c.attempt = p_call.attempt and r.task_id = c.task_id
          and r.digest <> c.digest);
begin
    if p_call.server is null then
        return query
        select c.id from devart.tool_calls c, unnest(c.nested_in) n
        where c.task_id = p_call.task_id and c.tool = p_call.tool
          and n in (select unnest(v_keys));
        return;
    end if;
    return query
    with enclosed as materialized (
        select c as call, s.started_at
        from devart.task_steps s join devart.tool_calls c using (task_id, attempt)
        where s.task_id = p_call.task_id and s.effect <> 'wait'
          and s.key in (select unnest(v_keys))
          -- A server's tool encloses nothing.
          and not (s.key ^@ 'tool:' and s.hold_id is not null)
          and c.server = p_call.server and c.tool = p_call.tool
          and s.started_at < c.created_at and c.finished_at < s.finished_at)
    select (e.call).id from enclosed e
    where ((devart_private.requesting_call(e.call)).created_at < e.started_at) is not true;
end
$$;

-- The numbers of identical earlier calls that this attempt has skipped.
create or replace function devart_private.skipped_occurrences(
    p_call devart.tool_calls, p_replayed_steps text[]
)
returns int[] language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return array(
        select distinct c.occurrence from devart.tool_calls c
        where c.task_id = p_call.task_id and c.digest = p_call.digest and c.attempt < p_call.attempt
          and c.outcome in ('succeeded', 'failed', 'rejected')
          and not exists (
              select from devart.tool_calls o
              where o.task_id = c.task_id and o.digest = c.digest and o.occurrence = c.occurrence
                and o.attempt = p_call.attempt)
          and (c.nested_in is not null
               and c.nested_in && (select devart_private.replayed_keys(p_call, p_replayed_steps))
               or c.created_at < (
                   select m.created_at from devart.model_calls m where m.id = p_call.asked_by)
               and c.asked_by = any ((
                   select devart_private.resumed_responses(p_call.task_id, p_call.attempt)
               )::uuid[])));
end
$$;

-- The number of a call within its task, given its number within this attempt.
create or replace function devart_private.occurrence_in_task(
    p_call devart.tool_calls, p_number int, p_replayed_steps text[]
)
returns int language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_occurrence int;
begin
    if not exists (
        select from devart.tool_calls c
        where c.task_id = p_call.task_id and c.digest = p_call.digest and c.attempt < p_call.attempt
    ) then
        return p_number;
    end if;
    -- The attempt has begun with the tool calls of a response, which came from a checkpoint unless
    -- a step has saved it.
    select distinct c.occurrence into v_occurrence
    from devart.tool_calls c join devart.model_calls m on m.id = c.asked_by
    where c.task_id = p_call.task_id and c.digest = p_call.digest and c.asked_by = p_call.asked_by
      and not exists (
          select from devart.model_calls o
          where o.task_id = p_call.task_id and o.attempt = p_call.attempt)
      and not exists (
          select from devart.tool_calls o
          where o.task_id = p_call.task_id and o.digest = p_call.digest and o.asked_by is null)
      and not exists (
          select from devart.task_steps s
          where s.task_id = p_call.task_id and s.status = 'DONE'
            and m.created_at between s.started_at and s.finished_at)
    order by c.occurrence offset p_number - 1 limit 1;
    if found then
        return v_occurrence;
    end if;
    return devart_private.number_after_skipped(
        p_number, devart_private.skipped_occurrences(p_call, p_replayed_steps));
end
$$;
