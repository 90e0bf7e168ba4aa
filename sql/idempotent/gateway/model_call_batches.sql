-- Admits many model calls in one transaction (docs/design/gateway.md). A batch never refuses a
-- call: it leaves any call that it cannot admit as requested to begin_model_call.

-- Makes a batch give up on a lock that may concern only one of its calls. The gateway then repeats
-- each call alone. This is below the default deadlock_timeout, so the batch yields first.
create or replace function devart_private.limit_lock_waits(p_calls int)
returns text language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    return case when p_calls > 1 then set_config('lock_timeout', '500ms', true) end;
end
$$;

-- For pg_devart/src/money/batch/payers.sql. The order forces holds_task_idx: with statistics from a
-- moment without open holds, the planner would read all of them through another partial index.
create or replace function devart_private.services_with_unused_holds(p_task_id uuid)
returns uuid[] language plpgsql stable strict
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_generic_plan
set enable_sort = off set jit = off set max_parallel_workers_per_gather = 0 as $$
begin
    return array(
        select unnest(array[h.service_id, coalesce(h.delegated_from, h.service_id)])
        from devart.holds h
        where h.task_id between p_task_id and p_task_id and h.status = 'HELD'
          and h.follows_lease and h.dispatched is not true
        order by h.task_id);
end
$$;

-- Holds money for the calls that fit all of their budgets, records them, and returns their
-- positions in the batch.
create or replace function devart_private.hold_planned_calls(
    p_plans devart_private.planned_call[], p_hold_seconds float8
)
returns int[] language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_places int[];
    v_calls devart.model_calls[];
begin
    with asked as (
        select array_agg((p.call).service_id) as services,
            array_agg((p.call).project_id) as projects, array_agg((p.call).agent_id) as agents,
            array_agg((p.call).key_id) as keys,
            array_agg(coalesce((p.call).task_id, devart_private.customer_scope_id(
                (p.call).project_id, (p.call).customer))) as tasks,
            array_agg(p.input_unit) as units, array_agg(p.input_tokens) as inputs,
            array_agg(p.held_output) as outputs, array_agg(p.choices) as choices,
            array_agg(p.held_prices) as prices
        from unnest(p_plans) p
    ),
    taken as (
        select (p_plans[t.place]).place, (p_plans[t.place]).call as c, t.amount_usd, t.usage,
            coalesce((p_plans[t.place]).pinned_prices, t.prices) as prices, t.window_id,
            t.budget_ids, t.budget_window_ids
        from asked a, devart_private.take_for_model_calls(
            a.services, a.projects, a.agents, a.keys, a.tasks, a.units, a.inputs,
            a.outputs, a.choices, a.prices) t
    ),
    held as (
        insert into devart.holds as h (
            id, service_id, window_id, budget_ids, budget_window_ids, amount_usd, task_id, agent_id,
            attempt, usage, prices, dispatched, for_gateway, expires_at, project_id, key_id,
            user_id, tags)
        select (t.c).id, (t.c).service_id, t.window_id, t.budget_ids, t.budget_window_ids,
            t.amount_usd, (t.c).task_id, (t.c).agent_id, (t.c).attempt, t.usage, t.prices, true,
            true, clock_timestamp() + make_interval(secs => p_hold_seconds), (t.c).project_id,
            (t.c).key_id, (t.c).user_id, (t.c).tags
        from taken t
    ),
    ledger as (
        insert into devart.charges (
            id, hold_id, service_id, window_id, budget_window_ids, task_id, agent_id, attempt,
            amount_usd, usage, kind, project_id, key_id, user_id, tags)
        select (t.c).id, (t.c).id, (t.c).service_id, t.window_id, nullif(t.budget_window_ids, '{}'),
            (t.c).task_id, (t.c).agent_id, (t.c).attempt, t.amount_usd, t.usage, 'hold',
            (t.c).project_id, (t.c).key_id, (t.c).user_id, (t.c).tags
        from taken t
    )
    select coalesce(array_agg(t.place), '{}'), array_agg(t.c) into v_places, v_calls from taken t;
    perform devart_private.record_admitted_calls(v_calls);
    return v_places;
end
$$;

-- Admits or replays requests. Each has the arguments and options of begin_model_call by name.
-- Returns a verdict for each, in the same order: admitted, replay, or null if the gateway must call
-- begin_model_call.
create or replace function devart_private.begin_model_calls(
    p_requests jsonb, p_kinds jsonb, p_hold_seconds float8
)
returns jsonb[] language plpgsql security definer
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_generic_plan
set enable_seqscan = off set jit = off set max_parallel_workers_per_gather = 0 as $$
declare
    v_count constant int := jsonb_array_length(p_requests);
    v_has_limits constant boolean := exists (select from devart_private.rate_limits);
    v_limits_calls constant boolean :=
        exists (select from devart.projects p where p.task_call_limit is not null);
    v_verdicts jsonb[] := array_fill(null::jsonb, array[v_count]);
    v_request record;
    v_caller record;
    v_is_allowed boolean;
    v_model devart.models;
    v_prices jsonb;
    v_routing record;
    v_is_route_fixed boolean;
    v_deployment devart.model_deployments;
    v_call devart.model_calls;
    v_plan devart_private.planned_call;
    v_plans devart_private.planned_call[] := '{}';
    v_places int[];
begin
    perform devart_private.limit_lock_waits(v_count);
    -- Sorted, so that neighbors share the lookups of their model and their caller.
    for v_request in
        select r.*, row_number() over (
            partition by r.model, r.task_id, r.key_id, r.secret order by r.ordinality) = 1 as is_new
        from rows from (jsonb_to_recordset(p_requests) as (
            task_id uuid, key_id text, secret bytea, model text, route text, streamed boolean,
            digest uuid, input_unit text, input_tokens bigint, least_output int, most_output int,
            choices int, tiers jsonb, tags jsonb, conversation jsonb, turn jsonb, offered jsonb,
            ticket uuid, objects jsonb, named_customer jsonb, named_input jsonb, billed_tools jsonb
        )) with ordinality r
        order by r.model, r.task_id, r.key_id, r.secret, r.ordinality
    loop
        if v_request.is_new then
            v_caller := devart_private.gateway_caller(
                v_request.task_id, v_request.key_id, v_request.secret, p_skip_locked => true);
            v_is_allowed := v_caller.project_id is not null and devart_private.caller_refusal(
                v_caller.project_id, v_caller.agent_id, v_caller.key_id, v_caller.models,
                v_caller.refusal, v_request.model) is null;
            if v_is_allowed and v_caller.user_id is not null then
                perform devart_private.member_budget(v_caller.project_id, v_caller.user_id);
            end if;
        end if;
        continue when not v_is_allowed;

        if v_request.model is distinct from v_call.model_asked
            or v_caller.project_id <> v_call.project_id
               and not devart_private.service_usable(v_model.id, v_caller.project_id) then
            v_model := devart_private.model_serving(
                devart_private.model_id_for(v_request.model, v_caller.project_id), v_request.model);
            v_call.service_id := v_model.id;
            select s.name into v_call.model_used
            from devart.service_registry s where s.id = v_model.id;
            v_prices := null;
            v_is_route_fixed := false;
        end if;
        v_plan := devart_private.plan_call(
            v_call, v_caller, v_request.task_id, v_request.model, v_request.route,
            v_request.streamed, v_request.digest, v_request.turn, v_request.ticket, v_request.tags,
            v_request.named_customer, v_request.objects);
        v_call := v_plan.call;
        continue when v_plan.verdict is not null or p_kinds -> v_model.provider is null;
        v_plan.place := v_request.ordinality;
        if v_call.task_id is not null and devart_private.may_replay(v_call) then
            v_plan.verdict := devart_private.replay_model_call(
                v_call, jsonb_build_object('offered', v_request.offered, 'request', null));
            if v_plan.verdict ->> 'verdict' = 'replay' then
                v_verdicts[v_plan.place] := v_plan.verdict;
            end if;
            continue when v_plan.verdict is not null;
        end if;

        continue when v_call.route = 'generate_content'
            and devart_private.output_surcharge(v_call.route, v_model) > 0;
        if v_request.named_input is not null then
            v_request.input_tokens :=
                v_request.input_tokens + devart_private.recorded_context(v_request.named_input);
            continue when v_request.input_tokens is null
                or not v_request.named_input
                    @> '{"has_other": false, "images": 0, "audio_tokens": 0}';
        end if;
        if v_request.billed_tools <> '[]' or v_request.tiers <> '[]' then
            continue when devart_private.unpriced_unit(
                v_model, v_request.billed_tools, v_request.tiers) is not null;
        end if;
        -- calls_left does not include the calls planned in this batch.
        continue when v_limits_calls and v_call.task_id is not null
            and devart_private.calls_left(v_call) <= cardinality(v_plans);
        if v_call.customer is not null then
            perform devart_private.customer_budget(v_call.project_id, v_call.customer);
        end if;

        if not v_is_route_fixed then
            v_routing := devart_private.deployments_to_try(
                v_call, v_model, p_kinds, p_kinds -> v_model.provider, '{}',
                v_request.conversation);
            v_is_route_fixed := not v_routing.has_several;
            v_deployment := (v_routing.deployments)[1];
            v_call.deployment_id := v_deployment.id;
            v_call.provider := v_deployment.provider;
        end if;
        continue when v_deployment.id is null;

        v_plan.held_output := devart_private.first_output_cap(
            v_model, v_call.route, case when v_has_limits then v_deployment.id end,
            v_request.input_tokens, v_request.least_output, v_request.most_output,
            v_request.choices);
        v_call.output_cap := nullif(v_plan.held_output, 0);
        v_plan.held_output := coalesce(v_plan.held_output, devart_private.longest_reply(v_model));

        if strpos(v_call.model_used, '*') > 0 or v_request.tiers <> '[]' then
            v_prices := coalesce(
                v_prices, devart_private.model_call_prices(v_model.id, v_model.upstream));
            v_plan.pinned_prices := v_prices;
        end if;
        v_plan.held_prices := case when v_request.tiers <> '[]' then
            (devart_private.prices_in_tiers(v_model, v_request.tiers - 'flex', v_prices)).prices
            else v_plan.pinned_prices end;
        v_plan.input_unit := v_request.input_unit;
        v_plan.input_tokens := v_request.input_tokens;
        v_plan.choices := v_request.choices;
        v_call.id := devart.uuid_v7();
        v_plan.call := v_call;
        if v_has_limits then
            v_plan :=
                devart_private.with_limits(v_plan, v_model.id, v_request.most_output is not null);
            -- A plan has one size of input, but rate limits do not count named input.
            continue when v_request.named_input is not null and v_plan.limit_ids <> '{}';
        end if;
        v_plan.verdict := devart_private.admission(
            v_call, v_model, v_deployment, cardinality(v_routing.deployments) > 1, v_routing.pin);
        v_plans := v_plans || v_plan;
    end loop;

    if v_has_limits then
        v_plans := devart_private.plans_within_limits(v_plans);
    end if;
    if cardinality(v_plans) = 0 then
        return v_verdicts;
    end if;
    v_places := devart_private.hold_planned_calls(v_plans, p_hold_seconds);
    if v_has_limits then
        perform devart_private.count_planned_calls(array(
            select p from unnest(v_plans) p where p.place = any (v_places)));
    end if;
    foreach v_plan in array v_plans loop
        if v_plan.place = any (v_places) then
            v_verdicts[v_plan.place] := v_plan.verdict;
        end if;
    end loop;
    return v_verdicts;
end
$$;
