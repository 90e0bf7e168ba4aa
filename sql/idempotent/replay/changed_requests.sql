-- Loads a recorded request for its comparison with a changed one
-- (pg_devart/core/src/replay/requests.rs).

drop function if exists
    devart_private.as_jsonb, devart_private.stored_request, devart_private.request_lines,
    devart_private.texts_without, devart_private.as_words, devart_private.quoted_values,
    devart_private.time_readings, devart_private.earliest_clock, devart_private.is_time_of_request,
    devart_private.changed_passages;

-- The JSON text of a call's request. Null if it is not stored.
create or replace function devart_private.request_text(p_call devart.model_calls)
returns text language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return devart_private.read_request(
        coalesce(p_call.replay_of, p_call.id), devart_private.conversation_member(p_call.route));
end
$$;

-- The period in which a call's prompt may have read the clock.
create or replace function devart_private.period_of(p_call devart.model_calls, p_sent timestamptz)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return jsonb_build_object('sent', ceil(extract(epoch from p_sent)), 'began', (
        select floor(extract(epoch from coalesce(min(c.created_at), now())))
        from devart.model_calls c
        where c.task_id = p_call.task_id and c.attempt = p_call.attempt));
end
$$;

-- An object with the passages that were removed and added, the values that the recorded response
-- quotes although only the old request had them, and any rewording of the system prompt.
create or replace function devart_private.compare_requests(
    p_old devart.model_calls, p_response text, p_new devart.model_calls, p_request text
)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_turn_of_bare_call text;
begin
    if exists (
        select from devart.tool_calls c
        where c.task_id = p_new.task_id and c.asked_by = p_old.id and c.effect = 'once'
          and c.arguments = '{}'
    ) then
        v_turn_of_bare_call := devart_private.request_text(devart_private.turn_start(p_old));
    end if;
    return devart_private.difference_of_requests(
        coalesce(devart_private.request_text(p_old), ''), p_response,
        coalesce(v_turn_of_bare_call, ''), p_request, jsonb_build_object(
            'old', devart_private.period_of(p_old, p_old.created_at),
            'new', devart_private.period_of(p_new, now())));
end
$$;
