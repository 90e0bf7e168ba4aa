-- Follows a task's model calls back to the user message that began their turn.

-- The call that began the turn of this one, or the earliest that is recorded.
create or replace function devart_private.turn_start(p_call devart.model_calls)
returns devart.model_calls language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_earlier devart.model_calls;
begin
    if p_call.turn ? 'answers' then
        for v_earlier in
            select c.* from devart.model_calls c
            where c.task_id = p_call.task_id and c.created_at < p_call.created_at
            order by c.created_at desc
        loop
            if v_earlier.turn -> 'ids' ? (p_call.turn ->> 'answers') then
                p_call := v_earlier;
                exit when not p_call.turn ? 'answers';
            end if;
        end loop;
    end if;
    return p_call;
end
$$;

create or replace function devart_private.turn_start_of(p_response_id uuid)
returns devart.model_calls language sql stable
set search_path = pg_catalog, pg_temp as $$
    select devart_private.turn_start(c) from devart.model_calls c where c.id = p_response_id
$$;

-- Whether two responses are known to follow different user messages.
create or replace function devart_private.follow_other_messages(p_earlier_id uuid, p_later_id uuid)
returns boolean language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_earlier jsonb;
    v_later jsonb;
begin
    if p_earlier_id <> p_later_id then
        v_earlier := (devart_private.turn_start_of(p_earlier_id)).turn;
        v_later := (devart_private.turn_start_of(p_later_id)).turn;
    end if;
    return (not v_earlier ? 'answers' and not v_later ? 'answers' and (
        v_earlier -> 'position' <> v_later -> 'position'
        or not v_later -> 'after' @> (v_earlier #> '{after,-1}'))) is true;
end
$$;

-- Whether everyone who sees a task's approvals may read its prompts.
create or replace function devart_private.shows_prompts(p_task_id uuid)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    select p.prompt_role = 'viewer'
    from devart.tasks t join devart.projects p on p.id = t.project_id where t.id = p_task_id
$$;

-- The user message that a response follows. Null if it is not stored.
create or replace function devart_private.user_message_of(p_response_id uuid)
returns text language sql stable
set search_path = pg_catalog, pg_temp as $$
    select devart_private.user_message_in(
        devart_private.request_text(devart_private.turn_start_of(p_response_id)))
$$;

-- Excerpts of the user messages of two responses, as earlier_message and message, if they differ.
create or replace function devart_private.differing_messages(p_earlier_id uuid, p_later_id uuid)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    select coalesce((
        select jsonb_strip_nulls(jsonb_build_object(
            'earlier_message', devart_private.differing_excerpt(e.text, coalesce(l.text, '')),
            'message', devart_private.differing_excerpt(l.text, coalesce(e.text, ''))))
        from devart_private.user_message_of(p_earlier_id) e (text),
            devart_private.user_message_of(p_later_id) l (text)
        where e.text is distinct from l.text), '{}')
$$;

-- Whether the request of a response offered a tool. Null if the request is not stored.
create or replace function devart_private.offered_tool(
    p_response_id uuid, p_server text, p_tool text
)
returns boolean language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return (
        select 0 < devart_private.times_called(jsonb_build_object('calls',
            devart_private.tools_offered_in('{' || devart_private.read_parts(
                r, devart_private.expand_parts(r, r.members)) || '}')), p_server, p_tool)
        from devart_private.stored_requests r where r.call_id = p_response_id);
end
$$;

-- A response and those whose tool calls its request carries, newest first. That is its
-- conversation, which can have several turns.
create or replace function devart_private.conversation_of(p_task_id uuid, p_response_id uuid)
returns uuid[] language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_row record;
    v_wanted text;
    v_ids uuid[] := array[p_response_id];
begin
    for v_row in
        select coalesce(c.replay_of, c.id) as id, c.turn from devart.model_calls c
        where c.task_id = p_task_id order by c.created_at desc
    loop
        if v_wanted is null then
            continue when v_row.id <> p_response_id;
        else
            continue when (v_row.turn -> 'ids' ? v_wanted) is not true;
            v_ids := v_ids || v_row.id;
        end if;
        v_wanted := coalesce(
            v_row.turn ->> 'answers', v_row.turn ->> 'continues', v_row.turn ->> 'carries');
        exit when v_wanted is null;
    end loop;
    return v_ids;
end
$$;
