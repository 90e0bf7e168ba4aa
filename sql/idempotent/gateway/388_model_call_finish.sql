-- Model calls in flight, and their end: settling or releasing the hold, and completing the record.

-- Extends the holds of calls that are still running to p_hold_seconds from now, once half of that
-- has passed. Returns the calls whose response nobody will need: the task is cancelled or deleted,
-- or all work is stopped.
create or replace function devart_private.renew_model_calls(p_ids uuid[], p_hold_seconds float8)
returns uuid[] language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_ttl interval := make_interval(secs => p_hold_seconds);
begin
    update devart.holds h set expires_at = clock_timestamp() + v_ttl
    where h.id = any (array(
        select o.id from devart.holds o
        where o.id = any (p_ids) and o.for_gateway and o.status = 'HELD'
          and o.expires_at < clock_timestamp() + v_ttl / 2
        for no key update skip locked));
    return array(
        select c.id from devart.model_calls c left join devart.tasks t on t.id = c.task_id
        where c.id = any (p_ids) and c.task_id is not null
          and (coalesce(t.status = 'CANCELLED', true)
               or exists (
                   select from devart_private.stops_in(c.project_id) s where s.scope = 'all')));
end
$$;

-- Records that a task's client has disconnected from a call, which continues for its retry.
create or replace function devart_private.note_client_left(p_call_id uuid)
returns void language sql security definer
set search_path = pg_catalog, pg_temp as $$
    update devart.model_calls c set client_left = true where c.id = p_call_id
$$;

-- Alerts once for each model and unit that has no price.
create or replace function devart_private.alert_unpriced(p_call devart.model_calls, p_units jsonb)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_unit text;
begin
    for v_unit in
        insert into devart_private.unpriced_units as n (service_id, unit)
        select m.id, u.unit from devart.models m, jsonb_array_elements_text(p_units) as u (unit)
        where m.id = p_call.service_id
        on conflict do nothing
        returning n.unit
    loop
        perform devart_private.alert('usage_unpriced', p_call.service_id::text, jsonb_build_object(
            'service_id', p_call.service_id, 'service', p_call.model_used, 'unit', v_unit,
            'call_id', p_call.id));
    end loop;
end
$$;

-- Defers a model whose provider answered 429, for no longer than an agent could.
create or replace function devart_private.defer_model(p_service_id uuid, p_seconds float8)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_until timestamptz := clock_timestamp() + make_interval(secs => least(
        p_seconds, devart_private.setting_number('max_agent_defer_seconds')::float8));
begin
    perform from devart.service_registry s
    where s.id = p_service_id and v_until > clock_timestamp()
      and coalesce(s.deferred_until + interval '1 second' < v_until, true)
    for no key update;
    if found then
        perform devart_private.watch_deferrals(
            devart_private.put_service_off(p_service_id, v_until, 'the provider returned 429'));
    end if;
end
$$;

-- Ends a call: settles its hold from p_usage, or releases it if that is null, and stores the
-- request (two chains, see store_chain) and the response. p_result has outcome, reasoning_tokens,
-- estimated, cut_by_cap, status_code, error, first_byte_ms, duration_ms, defer_seconds,
-- retry_after, pin, response_digest, tiers and billed_usd. Returns the cost in US dollars. Calling
-- it again changes nothing; a call that was presumed spent is corrected.
drop function if exists devart_private.finish_model_call(
    uuid, jsonb, jsonb, uuid[], text[], uuid[], text[], text);
create or replace function devart_private.finish_model_call(
    p_id uuid, p_usage jsonb, p_result jsonb, p_member_digests uuid[], p_members text[],
    p_message_digests uuid[], p_messages text[], p_response text, p_stream text default null
)
returns numeric language plpgsql security definer
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_generic_plan as $$
declare
    v_call devart.model_calls;
    v_is_stored boolean;
    v_day date;
    v_owner_id uuid;
    v_known int;
    v_withheld text;
    v_settled jsonb;
    v_has_several boolean;
    v_defer_seconds float8 := p_result ->> 'defer_seconds';
begin
    perform from devart.holds h where h.id = p_id for no key update;
    select c.* into v_call from devart.model_calls c where c.id = p_id;
    if not found or v_call.outcome not in ('running', 'lost') then
        return v_call.cost_usd;
    end if;

    -- Before the settlement, which locks budgets that other calls wait for.
    v_is_stored := devart_private.key_stores_prompts(v_call.key_id);
    if v_is_stored and devart_private.setting('record_model_bodies') = 'true' then
        v_day := (v_call.created_at at time zone 'UTC')::date;
        v_owner_id := coalesce(v_call.task_id, v_call.agent_id, v_call.key_id, v_call.service_id);
        v_known := devart_private.store_chain(v_day, v_owner_id, p_member_digests, p_members);
        v_known := devart_private.store_chain(v_day, v_owner_id, p_message_digests, p_messages);
        insert into devart_private.model_bodies (
            call_id, day, members, messages, known_messages, response, stream)
        values (p_id, v_day, p_member_digests[cardinality(p_member_digests)],
                p_message_digests[cardinality(p_message_digests)], v_known, p_response, p_stream);
    end if;
    v_has_several := v_call.deployment_id is not null and exists (
        select from devart.model_deployments d
        where d.model_id = v_call.service_id and d.id <> v_call.deployment_id);
    if v_has_several and p_result ->> 'outcome' in ('succeeded', 'disconnected') then
        perform devart_private.pin_deployment(
            v_call, (p_result ->> 'pin')::uuid, (p_result ->> 'response_digest')::uuid);
    end if;
    if p_result -> 'tiers' <> '[]' or p_result ->> 'billed_usd' is not null then
        p_usage := devart_private.reprice_model_call(
            v_call, p_usage, p_result -> 'tiers', (p_result ->> 'billed_usd')::numeric);
    end if;

    if p_usage is null and exists (
        select from devart.holds h where h.id = p_id and h.status = 'HELD') then
        perform devart_private.release_holds(array[p_id], 'RELEASED');
    else
        v_settled := devart_private.settle_model_call(
            p_id, coalesce(p_usage, '{"input_token": 0}'));
    end if;
    if v_settled ? 'unpriced' then
        perform devart_private.alert_unpriced(v_call, v_settled -> 'unpriced');
    end if;
    if v_has_several then
        v_defer_seconds := devart_private.note_deployment_health(v_call, p_result);
    end if;
    -- Rate limits are per model, so one of them does not defer a whole pattern.
    if v_defer_seconds is not null and strpos(v_call.model_used, '*') = 0 then
        perform devart_private.defer_model(v_call.service_id, v_defer_seconds);
    end if;
    perform devart_private.end_limited_call(p_id, p_usage, (p_result ->> 'status_code')::int);

    v_call.cost_usd := coalesce((v_settled ->> 'charged_usd')::numeric, 0);
    v_call.error := p_result ->> 'error';
    if v_call.error is not null then
        -- Every member reads the record.
        select devart_private.error_without_prompt((p_result ->> 'status_code')::int, v_call.error)
        into v_withheld from devart.projects p
        where p.id = v_call.project_id and (not v_is_stored or p.prompt_role <> 'viewer');
        v_call.error := coalesce(v_withheld, v_call.error);
    end if;
    update devart.model_calls c
    set outcome = (p_result ->> 'outcome')::devart.model_call_outcome,
        usage = p_usage - 'billed_usd',
        reasoning_tokens = (p_result ->> 'reasoning_tokens')::bigint, cost_usd = v_call.cost_usd,
        estimated = (p_result ->> 'estimated')::boolean,
        partly_priced = coalesce(v_settled ? 'unpriced', false),
        cut_by_cap = (p_result ->> 'cut_by_cap')::boolean,
        status_code = (p_result ->> 'status_code')::int, error = v_call.error,
        first_byte_ms = (p_result ->> 'first_byte_ms')::int,
        duration_ms = (p_result ->> 'duration_ms')::int
    where c.id = p_id
    returning c.* into v_call;
    perform devart_private.note_model_health(v_call);
    return v_call.cost_usd;
end
$$;

-- Records that the calls of these holds, which were just presumed spent, were never finished.
create or replace function devart_private.lose_model_calls(p_hold_ids uuid[])
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    update devart.model_calls c
    set outcome = 'lost', estimated = true, cost_usd = h.amount_usd, usage = h.usage,
        error = 'the gateway did not finish the call before its hold expired'
    from devart.holds h
    where h.id = any (p_hold_ids) and h.for_gateway and c.id = h.id and c.outcome = 'running';
end
$$;
