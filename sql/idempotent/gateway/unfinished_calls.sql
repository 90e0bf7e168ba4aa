-- The cost of calls that were interrupted before their usage arrived, or never sent.

-- Corrects an input estimate from the caller's latest call that began with the same text, using
-- that call's real token count and cached share. It never raises the estimate, since that call's
-- input may have included search results or stored context.
create or replace function devart_private.estimate_from_earlier_turn(
    p_call devart.model_calls, p_usage jsonb, p_prefixes jsonb
)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return p_usage || coalesce((
        select jsonb_strip_nulls(jsonb_build_object(
            'input_token', n.input - h.cached, 'cached_input_token', nullif(h.cached, 0)))
        from (
            (select c.* from devart.model_calls c
             where c.key_id = p_call.key_id and c.id < p_call.id order by c.id desc limit 1000)
            union all
            (select c.* from devart.model_calls c
             where c.agent_id = p_call.agent_id and c.id < p_call.id order by c.id desc limit 1000)
        ) e, lateral (
            select sum(u.value::numeric) as input from jsonb_each(e.usage) u
            where u.key in ('input_token', 'cached_input_token') or u.key ^@ 'cache_write_') t,
            ceil((p_usage -> 'input_token')::numeric * least(t.input / e.input_estimate, 1))
                as n (input),
            floor(coalesce((e.usage -> 'cached_input_token')::numeric, 0)
                * least(n.input / nullif(t.input, 0), 1)) as h (cached)
        where p_prefixes ? e.prompt_prefix::text and t.input > 0
          and e.deployment_id = p_call.deployment_id and e.model_asked = p_call.model_asked
          and e.created_at > p_call.created_at - interval '1 hour'
        order by e.id desc limit 1), '{}');
end
$$;

-- Adds the context of the stored response that a call continues to its estimated input.
create or replace function devart_private.estimate_stored_context(p_usage jsonb, p_response uuid)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return p_usage || coalesce((
        select jsonb_strip_nulls(jsonb_build_object(
            'cached_input_token', c.usage -> 'cached_input_token',
            'input_token', (p_usage -> 'input_token')::numeric + (
                select sum(u.value::numeric) from jsonb_each(c.usage) u
                where u.key in ('input_token', 'output_token') or u.key ^@ 'cache_write_')))
        from devart_private.provider_objects o join devart.model_calls c on c.id = o.call_id
        where o.digest = p_response limit 1), '{}');
end
$$;

-- Counts the uncached input of a call that asked for caching as written to the cache, as its hold
-- did. The 12-hour cache always has a price (token_price).
create or replace function devart_private.estimate_cache_write(
    p_call_id uuid, p_usage jsonb, p_unit text
)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return coalesce((
        select p_usage - 'input_token' || jsonb_build_object(p_unit, p_usage -> 'input_token')
        from devart.holds h
        where h.id = p_call_id and p_usage ? 'input_token'
          and (p_unit = 'cache_write_12h_token' or h.prices ? p_unit)), p_usage);
end
$$;

-- Releases the calls that were admitted with these tickets in the last p_seconds, although their
-- gateway got an error and never sent them. Calls that were presumed spent are corrected.
create or replace function devart_private.release_unsent_calls(p_tickets uuid[], p_seconds float8)
returns void language plpgsql security definer
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_custom_plan set jit = off as $$
declare
    v_from constant uuid := devart_private.first_id_at(now() - make_interval(secs => p_seconds));
    v_ids constant uuid[] := array(
        select c.id from devart.model_calls c
        where c.id >= v_from and c.ticket = any (p_tickets) and c.outcome in ('running', 'lost'));
begin
    if v_ids = '{}' then
        return;
    end if;
    perform from devart.holds h where h.id = any (v_ids) order by h.id for no key update;
    perform devart_private.lock_scopes_of_holds(v_ids);
    perform devart_private.release_holds(array(
        select h.id from devart.holds h where h.id = any (v_ids) and h.status = 'HELD'),
        'RELEASED');
    perform devart_private.settle_model_call(h.id, '{"input_token": 0}')
    from devart.holds h where h.id = any (v_ids) and h.presumed;
    perform devart_private.end_limited_calls(v_ids, null);
    update devart.model_calls c
    set outcome = 'refused', cost_usd = 0, usage = null, estimated = false, status_code = 503,
        error = 'the gateway lost its database connection, and did not send the call'
    where c.id = any (v_ids);
end
$$;
