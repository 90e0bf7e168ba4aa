-- Model calls in flight, and their end: settling or releasing the hold, and completing the record.

-- Extends the holds of running calls to p_hold_seconds from now, once half of that time has passed.
-- Returns the calls whose response is not needed any more, because the task is cancelled or
-- deleted, or all work is stopped.
create or replace function devart_private.renew_model_calls(p_ids uuid[], p_hold_seconds float8)
returns uuid[] language plpgsql security definer
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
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
        select c.id from (
            select m.id, m.task_id, m.project_id from devart.model_calls m
            union all
            select o.id, o.task_id, o.project_id from devart.tool_calls o) c
        left join devart.tasks t on t.id = c.task_id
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

-- Defers a model whose provider returned 429, for at most max_agent_defer_seconds.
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
            devart_private.set_service_deferral(
                p_service_id, v_until, 'the provider returned 429'));
    end if;
end
$$;

-- The error text to store with a call. Every member can read it, so errors that can quote the
-- prompt are replaced if prompts are restricted or not stored.
create or replace function devart_private.recorded_error(p_call devart.model_calls, p_result jsonb)
returns text language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return coalesce((
        select devart_private.error_without_prompt(
            (p_result ->> 'status_code')::int, p_result ->> 'error')
        from devart.projects p
        where p.id = p_call.project_id
          and (p.prompt_role <> 'viewer' or not devart_private.key_stores_prompts(p_call.key_id))
    ), p_result ->> 'error');
end
$$;

-- Completes the records of calls that are settled or released, and updates the health of their
-- deployments and models. The arrays have one element per call, and p_settled has the results of
-- settle_model_calls. p_balanced lists the models that have several deployments.
create or replace function devart_private.record_model_calls(
    p_ids uuid[], p_usages jsonb[], p_results jsonb[], p_settled jsonb[], p_balanced uuid[]
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_call devart.model_calls;
    v_at int;
    v_defer_seconds float8;
    v_working uuid[] := '{}';
begin
    for v_call in
        update devart.model_calls c
        set (outcome, usage, reasoning_tokens, cost_usd, estimated, partly_priced, cut_by_cap,
             status_code, error, first_byte_ms, duration_ms, turn, prompt_prefix,
             input_estimate, dropped_thinking, finish_reason) = (
            select r.outcome, p_usages[n.n] - 'billed_usd', r.reasoning_tokens,
                coalesce((p_settled[n.n] -> 'charged_usd')::numeric, 0), r.estimated,
                coalesce(p_settled[n.n] ? 'unpriced', false), r.cut_by_cap, r.status_code,
                case when r.error is not null
                    then devart_private.recorded_error(c, p_results[n.n]) end,
                r.first_byte_ms, r.duration_ms, coalesce(c.turn || r.reply, c.turn),
                r.prompt_prefix, r.input_estimate, nullif(r.dropped_thinking, false),
                r.finish_reason
            from array_position(p_ids, c.id) as n (n), jsonb_to_record(p_results[n.n]) as r (
                outcome devart.model_call_outcome, reasoning_tokens bigint, estimated boolean,
                cut_by_cap boolean, status_code int, error text, first_byte_ms int,
                duration_ms int, reply jsonb, prompt_prefix uuid, input_estimate bigint,
                dropped_thinking boolean, finish_reason text))
        where c.id = any (p_ids)
        returning c.*
    loop
        v_at := array_position(p_ids, v_call.id);
        if v_call.partly_priced then
            perform devart_private.alert_unpriced(v_call, p_settled[v_at] -> 'unpriced');
        end if;
        -- Consecutive successes of a deployment need only one health update.
        continue when v_call.outcome = 'succeeded' and v_call.deployment_id = any (v_working);
        v_working := case when v_call.outcome = 'succeeded'
            then v_working || v_call.deployment_id else '{}' end;
        v_defer_seconds := case
            when v_call.service_id = any (p_balanced) and v_call.deployment_id is not null
            then devart_private.note_deployment_health(v_call, p_results[v_at])
            else (p_results[v_at] ->> 'defer_seconds')::float8 end;
        -- Providers limit each model separately, so a 429 for one model does not defer a whole
        -- pattern.
        if v_defer_seconds is not null and strpos(v_call.model_used, '*') = 0 then
            perform devart_private.defer_model(v_call.service_id, v_defer_seconds);
        end if;
        perform devart_private.note_model_health(v_call);
    end loop;
end
$$;

-- Ends calls: settles each hold from its usage, or releases it if that is null, and stores the
-- requests and responses (see store_model_bodies). A result is an Ending
-- (services/gateway/src/ending.rs). Returns the costs in US dollars, in the order of p_ids. Calling
-- it again changes nothing; a call that was presumed spent is corrected.
create or replace function devart_private.finish_model_calls(
    p_ids uuid[], p_usages jsonb[], p_results jsonb[], p_ends int[], p_digests uuid[],
    p_parts text[], p_responses text[], p_streams text[], p_groups text[], p_nested boolean[],
    p_counts int[], p_deflated_responses bytea[], p_deflated_streams bytea[]
)
returns numeric[] language plpgsql security definer
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_generic_plan
set enable_seqscan = off set enable_bitmapscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_size constant int[] := array[cardinality(p_ids)];
    v_is_recording constant boolean := devart_private.setting('record_model_bodies') = 'true';
    -- These four have an element for each of p_ids.
    v_costs numeric[] := array_fill(null::numeric, v_size);
    v_ending uuid[] := array_fill(null::uuid, v_size);
    v_stored devart.model_calls[] := array_fill(null::devart.model_calls, v_size);
    v_settled jsonb[] := array_fill(null::jsonb, v_size);
    v_open uuid[];
    v_balanced uuid[] := '{}';
    v_release_ids uuid[];
    v_settle_ids uuid[];
    v_settle_usages jsonb[];
    v_answers jsonb[];
    v_row record;
    v_call devart.model_calls;
    v_result jsonb;
    v_at int;
begin
    perform devart_private.limit_lock_waits(cardinality(p_ids));
    v_open := array(
        select case when h.status = 'HELD' then h.id end from devart.holds h
        where h.id = any (p_ids) order by h.id for no key update);
    for v_row in
        select c as call, exists (
            select from devart.model_deployments d
            where d.model_id = c.service_id and d.id <> c.deployment_id) as has_several,
            c.task_id is not null and (
                select true from devart.tasks t where t.id = c.task_id) is null as is_deleted
        from devart.model_calls c where c.id = any (p_ids)
        -- Sorted by pin, so that all transactions lock pins in the same order.
        order by p_results[array_position(p_ids, c.id)] ->> 'pin', c.id
    loop
        v_call := v_row.call;
        v_at := array_position(p_ids, v_call.id);
        if v_call.outcome not in ('running', 'lost') then
            v_costs[v_at] := v_call.cost_usd;
            continue;
        end if;
        v_costs[v_at] := 0;
        v_ending[v_at] := v_call.id;
        v_result := p_results[v_at];
        if v_is_recording and v_call.erased_at is null and not v_row.is_deleted
           and devart_private.key_stores_prompts(v_call.key_id) then
            v_stored[v_at] := v_call;
        end if;
        if v_row.has_several then
            v_balanced := v_balanced || v_call.service_id;
            if v_result ->> 'outcome' in ('succeeded', 'disconnected') then
                perform devart_private.pin_deployment(
                    v_call, (v_result ->> 'pin')::uuid, (v_result ->> 'response_digest')::uuid);
            end if;
        end if;
        if v_result -> 'objects' <> '[]' then
            perform devart_private.own_provider_objects(v_call, v_result -> 'objects');
        end if;
        if v_result -> 'uploads' <> '[]' then
            perform devart_private.own_uploads(v_call, v_result -> 'uploads');
        end if;
        if v_result ->> 'continues' is not null then
            p_usages[v_at] := devart_private.estimate_stored_context(
                p_usages[v_at], (v_result ->> 'continues')::uuid);
        elsif v_result -> 'prefixes' <> '[]' then
            p_usages[v_at] := devart_private.estimate_from_earlier_turn(
                v_call, p_usages[v_at], v_result -> 'prefixes');
        end if;
        if v_result ->> 'cache_unit' is not null then
            p_usages[v_at] := devart_private.estimate_cache_write(
                v_call.id, p_usages[v_at], v_result ->> 'cache_unit');
        end if;
        if v_result -> 'tiers' <> '[]' or v_result ->> 'billed_usd' is not null then
            p_usages[v_at] := devart_private.reprice_model_call(
                v_call, p_usages[v_at], v_result -> 'tiers', (v_result ->> 'billed_usd')::numeric);
        end if;
        if v_result -> 'other_models' <> '[]' and v_result ->> 'billed_usd' is null then
            p_usages[v_at] := devart_private.add_other_models(
                v_call, p_usages[v_at], v_result -> 'other_models');
        end if;
        if strpos(v_call.model_used, '*') > 0 and v_result ->> 'billed_usd' is null then
            p_usages[v_at] := devart_private.mark_guessed_price(v_call, p_usages[v_at]);
        end if;
        if p_usages[v_at] is null and v_call.id = any (v_open) then
            v_release_ids := v_release_ids || v_call.id;
        else
            v_settle_ids := v_settle_ids || v_call.id;
            v_settle_usages := v_settle_usages || coalesce(p_usages[v_at], '{"input_token": 0}');
        end if;
    end loop;
    -- Bodies are stored before the settlement, which locks budgets that other calls wait for.
    if v_is_recording then
        perform devart_private.store_model_bodies(
            v_stored, p_ends, p_digests, p_parts, p_groups, p_nested, p_counts, p_responses,
            p_streams, p_deflated_responses, p_deflated_streams);
    end if;

    if v_release_ids is not null then
        perform devart_private.lock_scopes_of_holds(v_release_ids || v_settle_ids);
        perform devart_private.release_holds(v_release_ids, 'RELEASED');
    end if;
    v_answers := devart_private.settle_model_calls(v_settle_ids, v_settle_usages);
    for n in 1..coalesce(cardinality(v_answers), 0) loop
        v_at := array_position(p_ids, v_settle_ids[n]);
        v_settled[v_at] := v_answers[n];
        v_costs[v_at] := (v_answers[n] -> 'charged_usd')::numeric;
    end loop;
    perform devart_private.end_limited_calls(v_ending, p_usages, p_results);
    perform devart_private.record_model_calls(v_ending, p_usages, p_results, v_settled, v_balanced);
    return v_costs::numeric(18, 6)[];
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
