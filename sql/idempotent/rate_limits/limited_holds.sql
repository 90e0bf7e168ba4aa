-- Holding money for a model call or a tool call within its rate limits. The limits are checked
-- without a lock, and again with one after the hold. A refusal leaves no lock and no write.

-- The output cap for a request that has none, or null. Providers count the cap against their quota,
-- so the model's maximum would use up a token limit in a few calls. An unknown model may have a
-- small context. All choices must fit in the limit beside the input.
create or replace function devart_private.default_output_cap(
    p_deployment_id uuid, p_input_tokens bigint, p_choices int
)
returns int language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return (
        select least(greatest(r.room / greatest(p_choices, 1), 16), (
            select case when m.max_output_tokens is null then 4096 else 16384 end
            from devart.model_deployments d join devart.models m on m.id = d.model_id
            where d.id = l.id))
        from devart_private.rate_limits l,
            least(l.tokens_per_minute / 4, l.tokens_per_minute - p_input_tokens) as r (room)
        where l.id = p_deployment_id and l.tokens_per_minute is not null);
end
$$;

create or replace function devart_private.limits_of_call(p_call devart.model_calls)
returns uuid[] language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return array(
        select l.id from devart_private.rate_limits l where l.id in (
            p_call.key_id, p_call.agent_id, p_call.project_id, p_call.deployment_id));
end
$$;

-- The output that token limits count for a running call without a cap: the model's recent average,
-- from 1,024 tokens to p_most.
create or replace function devart_private.likely_output(
    p_limit_ids uuid[], p_model_id uuid, p_most int
)
returns bigint language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    perform from devart_private.rate_limits l
    where l.id = any (p_limit_ids) and l.scope <> 'deployment' and l.tokens_per_minute is not null;
    if not found then
        return 0;
    end if;
    return (
        select least(greatest(avg((r.usage -> 'output_token')::numeric), 1024), p_most)
        from (
            select c.usage from devart.model_calls c
            where c.service_id = p_model_id order by c.id desc limit 100) r);
end
$$;

-- Adds a call's limits to its plan, with the output tokens that count against them. A deployment
-- with a token limit counts the cap that the gateway sends. Otherwise it counts the client's cap.
create or replace function devart_private.with_limits(
    p_plan devart_private.planned_call, p_model_id uuid, p_client_has_cap boolean
)
returns devart_private.planned_call language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_held constant bigint := coalesce(p_plan.held_output::bigint * p_plan.choices, 0);
begin
    p_plan.limit_ids := devart_private.limits_of_call(p_plan.call);
    if p_plan.limit_ids = '{}' then
        return p_plan;
    elsif p_client_has_cap then
        p_plan.asked_output := v_held;
        p_plan.likely_output := 0;
        p_plan.sent_output := v_held;
    else
        p_plan.asked_output := 0;
        p_plan.likely_output := p_plan.choices
            * devart_private.likely_output(p_plan.limit_ids, p_model_id, p_plan.held_output);
        p_plan.sent_output := case when (p_plan.call).route <> 'embeddings'
                and devart_private.default_output_cap((p_plan.call).deployment_id, 0, 1) is not null
            then v_held else 0 end;
    end if;
    return p_plan;
end
$$;

-- Calls hold_model_call, unless rate_refusal refuses the call. A call that loses a race for the
-- remaining capacity gets the verdict wait_for_holds, so the gateway retries it.
create or replace function devart_private.hold_within_limits(
    p_call devart.model_calls, p_model devart.models, p_is_pattern boolean, p_tiers jsonb,
    p_input_unit text, p_input_tokens bigint, p_least int, p_most int, p_choices int,
    p_hold_seconds float8, p_client_cap bigint
)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_plan devart_private.planned_call;
    v_answer jsonb;
begin
    v_plan.call := p_call;
    v_plan.input_tokens := p_input_tokens;
    v_plan.held_output := p_most;
    v_plan.choices := p_choices;
    v_plan := devart_private.with_limits(v_plan, p_model.id, p_client_cap is not null);
    if v_plan.limit_ids = '{}' then
        return devart_private.hold_model_call(
            p_call, p_model, p_is_pattern, p_tiers, p_input_unit, p_input_tokens, p_least, p_most,
            p_choices, p_hold_seconds);
    end if;
    v_answer := devart_private.rate_refusal(v_plan.limit_ids,
        p_input_tokens + v_plan.asked_output, p_input_tokens + v_plan.sent_output);
    if v_answer is not null then
        return v_answer;
    end if;
    begin
        v_answer := devart_private.hold_model_call(
            p_call, p_model, p_is_pattern, p_tiers, p_input_unit, p_input_tokens, p_least, p_most,
            p_choices, p_hold_seconds);
        if (v_answer ->> 'admitted')::boolean then
            v_plan.call.id := v_answer ->> 'call_id';
            v_plan.sent_output :=
                least(v_plan.sent_output, (v_answer ->> 'output_cap')::bigint * p_choices);
            perform devart_private.count_planned_calls(array[v_plan]);
        end if;
        return v_answer;
    exception when sqlstate 'DV429' then
        -- A session that waited for the rolled-back locks may now wait for this whole transaction,
        -- and be ahead of it in the row's queue. Reserving again here, for another deployment,
        -- could deadlock.
        return '{"verdict": "wait_for_holds", "rate_limit": null}';
    end;
end
$$;

create or replace function devart_private.hold_tool_call(
    p_call devart.tool_calls, p_server_id uuid, p_hold_seconds float8
)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    return devart_private.reserve_model_call(
        p_server_id, p_server_id, p_call.agent_id, p_call.task_id, p_call.attempt, 'call', 1, 0,
        0, 1, p_hold_seconds, p_call.key_id, p_call.tags);
end
$$;

-- Calls hold_tool_call, unless rate_refusal refuses the call.
create or replace function devart_private.hold_within_server_limit(
    p_call devart.tool_calls, p_server_id uuid, p_hold_seconds float8
)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_plan devart_private.planned_call;
    v_answer jsonb;
    v_refusal jsonb;
begin
    if not exists (select from devart_private.rate_limits l where l.id = p_server_id) then
        return devart_private.hold_tool_call(p_call, p_server_id, p_hold_seconds);
    end if;
    v_refusal := devart_private.rate_refusal(array[p_server_id], 0);
    if v_refusal is not null then
        return v_refusal;
    end if;
    begin
        v_answer := devart_private.hold_tool_call(p_call, p_server_id, p_hold_seconds);
        if not (v_answer ->> 'admitted')::boolean then
            return v_answer;
        end if;
        perform from devart_private.rate_limits l where l.id = p_server_id for no key update;
        v_refusal := devart_private.rate_refusal(array[p_server_id], 0);
        if v_refusal is not null then
            raise sqlstate 'DV429';
        end if;
    exception when sqlstate 'DV429' then
        return v_refusal;
    end;
    v_plan := jsonb_populate_record(v_plan, jsonb_build_object(
        'limit_ids', array[p_server_id], 'input_tokens', 0, 'asked_output', 0, 'likely_output', 0,
        'call', jsonb_build_object(
            'id', v_answer -> 'call_id', 'task_id', p_call.task_id, 'attempt', p_call.attempt,
            'request_digest', p_call.digest)));
    perform devart_private.count_planned_calls(array[v_plan]);
    return v_answer;
end
$$;

-- Whether a refused call should wait at the gateway, since there may soon be room.
create or replace function devart_private.is_brief_refusal(p_refusal jsonb)
returns boolean language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select coalesce((p_refusal ->> 'retry_after')::int <= 10, false)
$$;

-- The verdict of begin_model_call on a call that a limit refuses.
create or replace function devart_private.refuse_over_limit(
    p_call devart.model_calls, p_refusal jsonb, p_may_wait boolean
)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    -- Recorded even if the call waits, since its client may time out.
    if p_refusal ->> 'code' = 'rate_limited' then
        perform devart_private.note_rate_limited(
            p_call.task_id, p_call.attempt, p_call.request_digest, p_refusal);
    end if;
    if p_may_wait and devart_private.is_brief_refusal(p_refusal) then
        return '{"verdict": "wait_for_holds"}';
    end if;
    return p_refusal || '{"verdict": "refused"}';
end
$$;
