-- Text search in tasks and model calls. It scans the rows that find_tasks or find_model_calls
-- chose, so writers maintain no index for it.

-- Whether a search that began at p_start has used up p_max_ms.
create or replace function devart_private.is_out_of_time(p_start timestamptz, p_max_ms int)
returns boolean language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    return coalesce(clock_timestamp() >= p_start + p_max_ms * interval '1 ms', false);
end
$$;

-- Errors: 22023 text or max_rows out of range.
create or replace function devart.search_tasks(
    text text, ids uuid[], max_rows int default 1000, max_ms int default null
)
returns table (id uuid, excerpt text) language plpgsql stable security definer
set search_path = pg_catalog, pg_temp set jit = off as $$
declare
    v_start constant timestamptz := clock_timestamp();
    v_phrase constant text := devart_private.search_phrase(search_tasks.text);
    v_project_id constant uuid := devart.current_project();
    v_sees_all constant boolean := devart_private.sees_project(v_project_id);
    v_task record;
begin
    perform devart_private.check_max_rows(max_rows);
    for v_task in
        select t.id, t.title, t.description, t.payload, t.result, t.last_error
        from unnest(ids) as i (id)
        cross join lateral (select o.* from devart.tasks o where o.id = i.id offset 0) t
        where t.project_id = v_project_id and (v_sees_all or devart.is_my_task(t.id))
        order by t.id desc
    loop
        id := v_task.id;
        excerpt := coalesce(
            devart_private.excerpt(to_json(v_task.description)::text, v_phrase),
            devart_private.excerpt(devart.readable_json(v_task.payload)::text, v_phrase),
            devart_private.excerpt(devart.readable_json(v_task.result)::text, v_phrase),
            devart_private.excerpt(to_json(v_task.last_error)::text, v_phrase),
            devart_private.excerpt(to_json(v_task.title)::text, v_phrase),
            case when v_phrase in (id::text, right(id::text, 8)) then v_phrase end);
        if excerpt is not null then
            return next;
            max_rows := max_rows - 1;
            exit when max_rows = 0;
        end if;
        if devart_private.is_out_of_time(v_start, max_ms) then
            return query select v_task.id, null::text;
            exit;
        end if;
    end loop;
end
$$;

-- Errors: 22023 text or max_rows out of range.
create or replace function devart.search_model_calls(
    text text, ids uuid[], max_rows int default 1000, max_ms int default null
)
returns table (id uuid, excerpt text) language plpgsql stable security definer
set search_path = pg_catalog, pg_temp set jit = off as $$
declare
    v_start constant timestamptz := clock_timestamp();
    v_phrase constant text := devart_private.search_phrase(search_model_calls.text);
    v_project_id constant uuid := devart.current_project();
    v_sees_all constant boolean := devart_private.sees_project(v_project_id);
    v_reads_prompts constant boolean := devart.reads_prompts();
    v_user_id constant uuid := devart.my_user_id();
    -- The parts already searched in recent calls that had no match. The calls of a conversation
    -- share most of their parts.
    v_searched uuid[] := '{}';
    v_parts uuid[];
    v_call record;
begin
    perform devart_private.check_max_rows(max_rows);
    for v_call in
        select c.id, c.user_id, c.error, coalesce(c.replay_of, c.id) as original_id
        from unnest(ids) as i (id)
        cross join lateral (select o.* from devart.model_calls o where o.id = i.id offset 0) c
        where c.project_id = v_project_id
          and (v_sees_all or c.agent_id = devart.my_agent_id() or devart.is_my_task(c.task_id))
        order by c.id desc
    loop
        id := v_call.id;
        excerpt := devart_private.excerpt(to_json(v_call.error)::text, v_phrase);
        v_parts := '{}';
        -- The same access rule as in model_call_bodies.
        if excerpt is null and (v_reads_prompts or v_call.user_id = v_user_id) then
            select b.excerpt, b.part_ids into excerpt, v_parts
            from devart_private.search_model_body(v_call.original_id, v_phrase, v_searched) b;
        end if;
        if excerpt is null then
            v_searched := (v_parts || v_searched)[:1000];
        else
            return next;
            max_rows := max_rows - 1;
            exit when max_rows = 0;
        end if;
        if devart_private.is_out_of_time(v_start, max_ms) then
            return query select v_call.id, null::text;
            exit;
        end if;
    end loop;
end
$$;
