-- The result of a tool call that a user has confirmed as succeeded.

-- Whether the result of a call goes to a model, whose response names the tool.
create or replace function devart_private.is_named_by_response(p_call devart.tool_calls)
returns boolean language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return exists (
        select from devart.model_calls m
        where m.id = p_call.asked_by
          and devart_private.times_called(m.turn, p_call.server, p_call.tool) > 0);
end
$$;

-- The result that the user gave, in MCP's format for a tool server. Without one, a model gets a
-- sentence, since providers refuse an empty result, and code gets null.
create or replace function devart_private.confirmed_result(p_call devart.tool_calls, p_result jsonb)
returns text language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    if coalesce(p_result, 'null') = 'null'
       and (p_call.server is not null or devart_private.is_named_by_response(p_call)) then
        p_result := '"A user confirmed that this call succeeded."';
    end if;
    return case when p_call.server is null then coalesce(p_result, 'null')
        else jsonb_build_object('content', jsonb_build_array(
                jsonb_build_object('type', 'text', 'text', p_result #>> '{}')))
            || case when jsonb_typeof(p_result) = 'object'
                then jsonb_build_object('structuredContent', p_result) else '{}' end
        end::text;
end
$$;

-- Records a user's confirmation that the run p_id succeeded. p_call receives its result.
create or replace function devart_private.confirm_tool_run(
    p_id uuid, p_call devart.tool_calls, p_result jsonb
)
returns devart.tool_calls language sql
set search_path = pg_catalog, pg_temp as $$
    update devart.tool_calls c
    set outcome = 'succeeded', error = null, extra = null,
        result = devart_private.confirmed_result(p_call, p_result)
    where c.id = p_id returning c.*
$$;
