-- Compares a changed request with the recorded one (pg_devart/core/src/replay/requests.rs), and
-- names the change for the question about it.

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

-- An object with the passages that were removed and added, and the edits. Without edits, only the
-- current time differs.
create or replace function devart_private.compare_requests(
    p_old devart.model_calls, p_response text, p_new devart.model_calls, p_request text
)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_difference jsonb := devart_private.change_of_request(
        coalesce(devart_private.request_text(p_old), ''), p_response, p_request,
        jsonb_build_object(
            'old', devart_private.period_of(p_old, p_old.created_at),
            'new', devart_private.period_of(p_new, now())));
begin
    -- Gemini's requests have the model in their URL.
    if p_old.model_asked <> p_new.model_asked then
        v_difference['edits'] := v_difference -> 'edits' || jsonb_build_object(
            'part', 'parameters', 'lost', p_old.model_asked, 'added', p_new.model_asked);
    end if;
    return v_difference;
end
$$;

-- Names words of a prompt. The digest has a secret key, because short words could be guessed by
-- users who may not read prompts.
create or replace function devart_private.name_of_words(p_project_id uuid, p_words jsonb)
returns text language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return (
        select left(encode(sha256(w.digest || k.secret), 'hex'), 16)
        from devart_private.lease_key k,
            sha256(convert_to(concat('prompt', p_project_id, p_words), 'UTF8')) w (digest));
end
$$;

-- The tool whose result has changed in a request, if the task has no recorded call of it.
create or replace function devart_private.unwrapped_tool(
    p_old devart.model_calls, p_new devart.model_calls, p_request text
)
returns text language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_cause constant jsonb := devart_private.cause_of_miss(
        devart_private.request_text(p_old), p_request,
        devart_private.conversation_member(p_new.route));
begin
    return case when v_cause ->> 'kind' = 'result' and not exists (
        select from devart.tool_calls c
        where c.task_id = p_new.task_id and 0 < devart_private.times_called(
            jsonb_build_object('calls', array[v_cause ->> 'name']), c.server, c.tool)
    ) then left(v_cause ->> 'name', 128) end;
end
$$;

-- The differences (change_questions.sql) to ask about before a changed request gets the response of
-- p_old. Null if an answer covers its conversation or its change. p_difference: from
-- compare_requests. No grant covers the messages of an untrusted task.
create or replace function devart_private.unanswered_change(
    p_old devart.model_calls, p_new devart.model_calls, p_request text, p_difference jsonb
)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_edits constant jsonb := p_difference -> 'edits';
    v_has_other_messages constant boolean := v_edits @> '[{"part": "conversation"}]';
    v_name text;
    v_conversation text;
begin
    if v_edits = '[]' then
        return null;
    end if;
    v_name := devart_private.name_of_words(p_new.project_id, v_edits);
    if devart_private.is_same_work(p_new.task_id, 'change:' || v_name) then
        return null;
    end if;
    select 'turn:' || c.ids[cardinality(c.ids)] into v_conversation
    from devart_private.conversation_of(p_old.task_id, p_old.id) c (ids);
    if devart_private.is_same_work(p_new.task_id, v_conversation) then
        return null;
    end if;
    return jsonb_build_array(jsonb_strip_nulls(jsonb_build_object(
        'kind', 'request', 'key', 'change:' || v_name, 'conversation', v_conversation,
        'call_id', p_old.id, 'changes', devart_private.request_changes(p_old, p_new),
        'grant', case when not v_has_other_messages or exists (
                select from devart.tasks t where t.id = p_new.task_id and t.trust <> 'external')
            then 'prompt change ' || v_name end,
        'has_other_prompt', nullif(v_edits @> '[{"part": "system"}]', false),
        'unwrapped', case when v_has_other_messages
            then devart_private.unwrapped_tool(p_old, p_new, p_request) end)
    ) || case when devart_private.shows_prompts(p_new.task_id)
        then p_difference - 'edits' else '{}' end);
end
$$;
