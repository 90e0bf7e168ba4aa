-- What each model call of a task added to its conversation, without the history that it repeats.

-- The messages of a request after the model's last one, at most 200. In the Responses API, the
-- results of parallel tool calls can also lie between those calls.
create or replace function devart_private.new_messages(p_call_id uuid, p_known int)
returns text[] language plpgsql stable
set search_path = pg_catalog, pg_temp set standard_conforming_strings = on as $$
declare
    v_request constant devart_private.stored_requests :=
        (select r from devart_private.stored_requests r where r.call_id = p_call_id);
    v_digests constant uuid[] := devart_private.expand_parts(v_request, v_request.messages);
    v_count constant int := coalesce(cardinality(v_digests), 0);
    v_text text;
    v_message json;
    v_is_among_calls boolean := false;
    v_new text[] := '{}';
begin
    for n in reverse v_count..greatest(v_count - 199, 1) loop
        v_text := devart_private.read_parts(v_request, v_digests[n:n]);
        -- Postgres refuses to read JSON with \u0000 or half of a surrogate pair.
        v_message := replace(v_text, '\u', '\n');
        if v_message ->> 'type' ~ '_call$' then
            v_is_among_calls := true;
            continue;
        end if;
        exit when v_text is null or v_message ->> 'role' in ('assistant', 'model')
            or v_message ->> 'type' = 'reasoning' or v_is_among_calls
            and (v_message ->> 'type' ~ '_call_output$' and n > nullif(p_known, 0)) is not true;
        v_new := v_text || v_new;
    end loop;
    return v_new;
end
$$;

-- The rows end before a call that is still running, so a reader that polls with `after` misses
-- none. A response that the task has replayed appears once, as do the messages of a retried call.
-- Errors: those of visible_task, 22023 max_rows out of range, 42501.
create or replace function devart.task_activity(
    task_id uuid, after uuid default null, max_rows int default 20
)
returns table (
    call_id uuid, attempt int, created_at timestamptz, error text, messages text[], response text
)
language plpgsql stable security definer
set search_path = pg_catalog, pg_temp set jit = off as $$
#variable_conflict use_variable
declare
    v_task constant devart.tasks := devart_private.task_with_prompts(task_id);
    v_running constant uuid := (
        select c.id from devart.model_calls c
        where c.task_id = task_id and c.outcome = 'running' and c.attempt = v_task.attempt
          and v_task.status = 'IN_PROGRESS'
        order by c.id limit 1);
begin
    perform devart_private.check_max_rows(max_rows);
    return query
    with calls as (
        select c.id, c.attempt, c.created_at, coalesce(c.replay_of, c.id) as body_id,
            case when c.outcome <> 'succeeded' then coalesce(c.error, c.outcome::text) end as error
        from devart.model_calls c
        where c.task_id = task_id and c.outcome <> 'running'
          and c.route in ('chat', 'responses', 'messages', 'generate_content')
          and (after is null or c.id > after) and (v_running is null or c.id < v_running)
          and (c.replay_of is null or not exists (
              select from devart.model_calls e
              where e.task_id = task_id and e.id < c.id and c.replay_of in (e.id, e.replay_of)))
        order by c.id limit max_rows
    )
    select c.id, c.attempt, c.created_at, c.error, case
            when b.call_id is null then null
            when b.message_parts = (
                select p.message_parts
                from devart.model_calls e join devart_private.model_bodies p on p.call_id = e.id
                where e.task_id = task_id and e.id < c.id order by e.id desc limit 1) then '{}'
            else devart_private.new_messages(b.call_id, b.known_messages) end,
        devart_private.read_response(b)
    from calls c left join devart_private.model_bodies b on b.call_id = c.body_id
    order by c.id;
end
$$;
