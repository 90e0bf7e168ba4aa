-- Explains the changes between attempts, and why an attempt paid again for model calls that an
-- earlier one had made. Computed when devart.why is called, so it adds no cost to a call.

-- The tool whose result differs between two versions of a message, in the format of any route. Null
-- if the message has no tool result.
create or replace function devart_private.changed_tool(p_old jsonb, p_new jsonb, p_messages jsonb)
returns text language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select coalesce(c ->> 'name', c #>> '{function,name}')
    from jsonb_path_query(p_messages, 'strict $.** ? (@.id == $id || @.call_id == $id)',
        jsonb_build_object('id', coalesce(p_new ->> 'tool_call_id', p_new ->> 'call_id', (
            select b ->> 'tool_use_id' from jsonb_path_query(p_new, '$.content[*]') b
            where not p_old -> 'content' @> jsonb_build_array(b) limit 1), ''))) c
    where coalesce(c ->> 'name', c #>> '{function,name}') is not null
    union all
    select p #>> '{functionResponse,name}' from jsonb_path_query(p_new, '$.parts[*]') p
    where p ? 'functionResponse' and not p_old -> 'parts' @> jsonb_build_array(p)
    limit 1
$$;

-- Where the requests of two calls first differ. Null if the new one continues the conversation.
create or replace function devart_private.first_difference(p_old_id uuid, p_new_id uuid)
returns text language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_old jsonb;
    v_new jsonb;
    v_list text;
    v_index int;
    v_name text;
begin
    v_old := (select b.request::jsonb from devart.model_call_bodies(p_old_id) b);
    v_new := (select b.request::jsonb from devart.model_call_bodies(p_new_id) b);
    v_list := devart_private.conversation_member(
        (select c.route from devart.model_calls c where c.id = p_new_id));
    if v_old is null or v_new is null then
        return 'the request changed.';
    elsif jsonb_typeof(v_old -> v_list) = 'array' and jsonb_typeof(v_new -> v_list) = 'array' then
        select m.n - 1 into v_index
        from rows from (
            pg_catalog.jsonb_array_elements(v_old -> v_list),
            pg_catalog.jsonb_array_elements(v_new -> v_list)
        ) with ordinality as m (earlier, later, n)
        where m.earlier is distinct from m.later
        -- The system prompt is the cause only if nothing else has changed.
        order by m.later ->> 'role' in ('system', 'developer') is true, m.n limit 1;
    end if;
    if v_index is null then
        select left(k, 100) into v_name from jsonb_object_keys(v_old || v_new) k
        where v_old -> k is distinct from v_new -> k
          and k not in ('stream', 'stream_options', 'metadata', 'user', 'prompt_cache_key')
        order by k in ('system', 'instructions', 'systemInstruction'), k limit 1;
        return coalesce('"' || v_name || '" in the request changed.', 'the request changed.');
    elsif v_old -> v_list -> v_index is null then
        return null;
    end if;
    v_name := devart_private.changed_tool(
        v_old -> v_list -> v_index, v_new -> v_list -> v_index, v_new -> v_list);
    if v_name is null then
        return format(
            'message %s changed. Compute values that vary, such as the time, in a step.',
            v_index + 1);
    end if;
    return format('the result of %s changed.', left(v_name, 128)) || case when exists (
        select from devart.model_calls m join devart.tool_calls c on c.task_id = m.task_id
        where m.id = p_new_id and c.tool = v_name) then '' else ' Wrap it with sdk.tool.' end;
exception when data_exception or program_limit_exceeded then
    -- jsonb refuses some JSON that providers accept.
    return 'the request changed.';
end
$$;

-- An array of attempt, call_id and explanation, for the last five attempts that paid again. Null if
-- there are none.
create or replace function devart_private.replay_misses(p_task_id uuid)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    with answered as (
        select c.id, c.attempt, c.replayed, c.request_digest,
            coalesce(c.replay_of, c.id) as paid_id,
            row_number() over (partition by c.attempt order by c.created_at) as n
        from devart.model_calls c where c.task_id = p_task_id and c.outcome = 'succeeded'
    ), misses as (
        select distinct on (a.attempt) a.attempt, a.id, a.n, a.request_digest, e.paid_id
        from answered a join answered e on e.n = a.n and e.attempt < a.attempt
        where not a.replayed and not exists (
            select from answered r where r.attempt = a.attempt and r.paid_id = e.paid_id)
        order by a.attempt desc, a.n, e.attempt desc limit 5
    ), explained as materialized (
        select m.attempt, m.id, coalesce(k.number, m.n) as n, case
            when m.request_digest <> o.request_digest
                then devart_private.first_difference(o.id, m.id)
            when not exists (select from devart_private.model_bodies b where b.call_id = o.id)
                then 'the earlier response is not stored.'
            else 'responses are not replayed after a reported failure or a manual retry.'
            end as cause
        from misses m join devart.model_calls o on o.id = m.paid_id
        left join devart.call_numbers(p_task_id) k on k.call_id = o.id
    )
    select jsonb_agg(jsonb_build_object('attempt', x.attempt, 'call_id', x.id, 'explanation',
        format('Attempt %s paid again from call %s: %s', x.attempt, x.n, x.cause))
        order by x.attempt)
    from explained x where x.cause is not null
$$;

-- Lists the differences between attempts, oldest first: the last 20 distinct changes to replayed
-- requests, and each question about a change. An element has attempt, explanation, and call_id or
-- approval_id. Only a caller who may read prompts gets the passages that were removed and added.
create or replace function devart_private.replay_changes(p_task_id uuid)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    select jsonb_agg(x.change order by x.at) from (
        (select r.* from (
            select distinct on (c.attempt, c.request_changes, b.difference) c.created_at as at,
                jsonb_build_object('attempt', c.attempt, 'call_id', c.id, 'explanation', format(
                    'Attempt %s replayed a call although %s changed.', c.attempt, c.request_changes
                )) || coalesce(
                    case when (select devart.reads_prompts()) then b.difference end, '{}') as change
            from devart.model_calls c left join devart_private.model_bodies b on b.call_id = c.id
            where c.task_id = p_task_id and c.request_changes is not null
            order by c.attempt, c.request_changes, b.difference, c.created_at) r
         order by r.at desc limit 20)
        union all
        select a.created_at, jsonb_build_object(
            'attempt', a.detail -> 'attempt', 'approval_id', a.id, 'explanation', concat_ws(' ',
                format('Attempt %s differed from the record.', a.detail -> 'attempt'), (
                    select string_agg(devart_private.change_in_words(
                        case when devart.reads_prompts() then c else c - 'values' end), ' ')
                    from jsonb_path_query(a.detail, '$.changed[0 to 2]') c
                ), case a.decision when 'approve' then 'The answer: it is other work.'
                    when 'reject' then 'The answer: it is the same work.' end))
        from devart.approvals a where a.subject_id = p_task_id and a.detail ? 'changed') x
$$;
