-- Admitting a model call: replay it, hold money for it on the model or a fallback, or refuse it.
-- The gateway calls begin_model_call for each call that its batch did not admit. Holding is native
-- (pg_devart/src/money/model_call.rs).

-- Whether a refused call would be admitted if the open holds were released.
create or replace function devart_private.only_holds_refuse(
    p_call devart.model_calls, p_service_id uuid, p_refusal jsonb
)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    select (p_refusal ->> 'code' = 'budget_exceeded'
            or p_refusal ->> 'code' = 'too_much_held' and p_refusal ->> 'scope' = 'agent')
        and not exists (
            select from (
                select s.hard_limit, s.budget_usd, s.spent_usd, s.raised_usd, s.window_end
                from devart.service_registry s where s.id = p_service_id
                union all
                select b.hard_limit, b.budget_usd, b.spent_usd, b.raised_usd, b.window_end
                from devart.budgets b
                where b.id = any (devart_private.budgets_of(
                    coalesce(p_call.key_id, p_call.agent_id), coalesce(p_call.task_id,
                        devart_private.customer_scope_id(p_call.project_id, p_call.customer))))) l
            where l.hard_limit and (p_refusal ->> 'least_usd')::numeric > l.budget_usd
                - case when l.window_end > clock_timestamp() then l.spent_usd else l.raised_usd end)
$$;

-- Whether the limit that refused a call has a hold for input of unknown size.
create or replace function devart_private.is_behind_margin(p_refusal jsonb)
returns boolean language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return exists (select from devart_private.margins_on((p_refusal ->> 'scope_id')::uuid));
end
$$;

-- The models to try after this one: its fallbacks, then the one that an approver chose for the task
-- instead.
create or replace function devart_private.fallbacks_of(p_service_id uuid, p_task_id uuid)
returns uuid[] language sql stable
set search_path = pg_catalog, pg_temp as $$
    select array(
        select c.id from devart_private.substitute_chain(p_service_id) c
        where c."position" > 0 order by c."position"
    ) || array(
        select t.service_id from devart.tasks t
        where t.id = p_task_id and t.service_id <> p_service_id and exists (
            select from devart.approvals a
            where a.subject = 'budget' and a.subject_id = t.id and a.decision = 'substitute'
              and a.detail ->> 'service_id' = p_service_id::text))
$$;

create or replace function devart_private.record_unsent_call(
    p_call devart.model_calls, p_outcome devart.model_call_outcome, p_error text
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_id uuid := devart.uuid_v7();
begin
    insert into devart.model_calls (
        id, task_id, attempt, retry_count, agent_id, service_id, model_asked, model_used, route,
        streamed, request_digest, outcome, cost_usd, error, project_id, key_id, user_id, tags, turn,
        customer
    ) values (
        v_id, p_call.task_id, p_call.attempt, p_call.retry_count, p_call.agent_id,
        p_call.service_id, p_call.model_asked, p_call.model_asked, p_call.route, p_call.streamed,
        p_call.request_digest, p_outcome, 0, p_error, p_call.project_id, p_call.key_id,
        p_call.user_id, p_call.tags, p_call.turn, p_call.customer
    );
    -- A task's refused calls are all kept, because replay decisions depend on them.
    if p_call.task_id is null then
        perform devart_private.bound_refused_calls(v_id, coalesce(p_call.agent_id, p_call.key_id));
    end if;
end
$$;

-- Returns the verdict on a call that no model admitted. A budget refusal is recorded, and the
-- call's task waits for approval as with dispatch_task. A task's call to a deferred model is
-- recorded too, for last_suspect_attempt. p_has_unusable_fallback means that a fallback has budget
-- that this call cannot use, so that budget must not resume the task.
create or replace function devart_private.refuse_model_call(
    p_call devart.model_calls, p_refusal jsonb, p_has_unusable_fallback boolean
)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_answer jsonb := p_refusal || '{"verdict": "refused"}';
    v_cut_id uuid;
begin
    if v_answer ->> 'code' = 'service_deferred' then
        v_answer := v_answer || (
            select jsonb_build_object(
                'reason', coalesce(s.deferred_reason, 'the provider asked to wait'),
                'retry_after', greatest(
                    (v_answer ->> 'cooling_seconds')::numeric,
                    ceil(extract(epoch from s.deferred_until - clock_timestamp()))))
            from devart.service_registry s where s.id = p_call.service_id);
        if p_call.task_id is not null then
            perform devart_private.record_unsent_call(
                p_call, 'provider_error', 'the model is deferred: ' || (v_answer ->> 'reason'));
        end if;
        return v_answer;
    elsif v_answer ->> 'code' not in ('budget_exceeded', 'service_suspended', 'too_much_held') then
        return v_answer;
    end if;
    v_answer := v_answer || coalesce((
        select jsonb_build_object('limit_usd', l.budget_usd, 'period', l.period) from (
            select s.id, s.budget_usd, s.period from devart.service_registry s
            union all
            select b.id, b.budget_usd, b.period from devart.budgets b) l
        where l.id = (v_answer ->> 'scope_id')::uuid), '{}');
    if v_answer ->> 'scope' in ('project', 'key', 'customer')
        or v_answer ->> 'scope' = 'user' and p_call.user_id is not null then
        v_answer := v_answer || jsonb_build_object(
            'budget',
            'the budget of ' || devart_private.limit_name((v_answer ->> 'scope_id')::uuid),
            'advice', case when v_answer ->> 'scope' = 'user' then
                'Ask for more on the console''s Keys page, or run: devart key request USD' end);
    end if;
    perform devart_private.record_unsent_call(p_call, 'refused', v_answer ->> 'reason');
    if p_call.task_id is null then
        return v_answer;
    end if;
    -- A parallel call that was just cut needs more, so its request is the one to make.
    select c.id into v_cut_id from devart.model_calls c
    where c.task_id = p_call.task_id and c.attempt = p_call.attempt and c.budget_cap is not null
      and devart_private.is_withheld(c)
    limit 1;
    if found then
        return v_answer || coalesce(devart_private.withhold_cut_reply(v_cut_id), '{}');
    end if;
    v_answer := v_answer || devart_private.wait_for_budget(
        p_call.task_id, p_call.agent_id, p_call.service_id, null,
        devart_private.with_headroom(p_call.task_id, p_refusal - 'least_usd'));
    update devart_private.budget_waits w set only_people = true
    where w.task_id = p_call.task_id and p_has_unusable_fallback;
    return v_answer;
end
$$;

-- The model's maximum output in tokens, or an assumed value if it is unknown.
create or replace function devart_private.longest_reply(p_model devart.models)
returns int language plpgsql immutable
set search_path = pg_catalog, pg_temp as $$
begin
    return coalesce(p_model.max_output_tokens, 128000);
end
$$;

-- Returns the output cap for a request that requires one but does not set it. An unknown model gets
-- a lower cap, because it may have a small context window.
create or replace function devart_private.modest_output_cap(p_model devart.models, p_least int)
returns int language plpgsql immutable
set search_path = pg_catalog, pg_temp as $$
begin
    return least(p_model.max_output_tokens, greatest(
        p_least, case when p_model.max_output_tokens is null then 4096 else 16384 end));
end
$$;

-- The output cap of a call whose budgets are ample, or null if it needs none. p_most is the
-- client's cap.
create or replace function devart_private.first_output_cap(
    p_model devart.models, p_route text, p_deployment_id uuid, p_input_tokens bigint, p_least int,
    p_most int, p_choices int
)
returns int language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    if p_most is null and p_deployment_id is not null then
        p_most := devart_private.default_output_cap(p_deployment_id, p_input_tokens, p_choices);
    end if;
    return case
        when p_most is not null or p_model.enforces_max_output
            then least(p_most, p_model.max_output_tokens)
        when p_route = 'messages' then devart_private.modest_output_cap(p_model, p_least) end;
end
$$;

-- Holds money for a call to p_call.deployment_id, with the highest output cap that is affordable.
-- Returns the result of hold_within_limits, with budget_cap if a budget has set the cap, or a
-- verdict to wait.
create or replace function devart_private.hold_affordable_call(
    p_call devart.model_calls, p_model devart.models, p_is_pattern boolean, p_tiers jsonb,
    p_input_unit text, p_input_tokens bigint, p_least_output int, p_most_output int, p_choices int,
    p_may_wait boolean, p_hold_seconds float8
)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    -- A call waits for open holds rather than let them lower its cap below this.
    v_ample_output constant int := 8192;
    v_most int := devart_private.first_output_cap(
        p_model, p_call.route, p_call.deployment_id, p_input_tokens, p_least_output, p_most_output,
        p_choices);
    v_full constant int := coalesce(v_most, devart_private.longest_reply(p_model));
    v_may_wait boolean := p_may_wait;
    v_least int;
    v_budget_cap jsonb;
    v_answer jsonb := devart_private.hold_within_limits(
        p_call, p_model, p_is_pattern, p_tiers, p_input_unit, p_input_tokens, v_full, v_full,
        p_choices, p_hold_seconds, p_most_output);
begin
    if (v_answer ->> 'admitted')::boolean or v_answer ? 'rate_limit' then
        -- No cap is needed if the budget affords the longest reply.
        return case when v_most is null then v_answer - 'output_cap' else v_answer end;
    end if;
    v_budget_cap := jsonb_build_object('budget_cap', jsonb_build_object(
        'scope', v_answer -> 'scope', 'scope_id', v_answer -> 'scope_id',
        'needed_usd', v_answer -> 'needed_usd'));
    v_may_wait := v_may_wait or devart_private.is_behind_margin(v_answer);
    v_least := greatest(p_least_output, case when v_may_wait then v_ample_output end);
    v_most := coalesce(v_most, devart_private.modest_output_cap(p_model, p_least_output));
    loop
        v_answer := devart_private.hold_within_limits(
            p_call, p_model, p_is_pattern, p_tiers, p_input_unit, p_input_tokens, v_least, v_most,
            p_choices, p_hold_seconds, p_most_output);
        if (v_answer ->> 'output_cap')::int < v_full then
            return v_answer || v_budget_cap;
        elsif (v_answer ->> 'admitted')::boolean or v_answer ? 'rate_limit' then
            return v_answer;
        elsif (v_may_wait or devart_private.is_behind_margin(v_answer))
            and (v_least = p_least_output or v_answer ->> 'code' = 'budget_exceeded')
            and devart_private.only_holds_refuse(p_call, p_model.id, v_answer) then
            return case when devart_private.is_behind_margin(v_answer)
                then '{"verdict": "wait_for_response"}' else '{"verdict": "wait_for_holds"}' end;
        elsif v_least = p_least_output then
            return v_answer;
        end if;
        v_least := p_least_output;
    end loop;
end
$$;

-- The verdict on an admitted call.
create or replace function devart_private.admission(
    p_call devart.model_calls, p_model devart.models, p_deployment devart.model_deployments,
    p_has_alternative boolean, p_pin uuid
)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_drops_thinking boolean := false;
begin
    -- Send the option only to a deployment that has accepted it, since another model may reject it.
    if p_call.task_id is not null and p_call.route = 'messages' then
        v_drops_thinking := exists (
            select from devart.model_calls c
            where c.task_id = any (array[p_call.task_id, (
                    select previous.task_id from devart_private.conversation_turns t
                    join devart_private.conversation_turns previous
                        on previous.key_id = t.key_id and previous.turn = t.turn - 1
                    where t.task_id = p_call.task_id and not previous.is_copy)])
              and c.dropped_thinking and c.status_code = 200
              and c.deployment_id = p_deployment.id and c.model_asked = p_call.model_asked);
    end if;
    return jsonb_build_object(
        'drops_thinking', v_drops_thinking, 'has_budget_cap', p_call.budget_cap is not null,
        'verdict', 'admitted', 'call_id', p_call.id, 'output_cap', p_call.output_cap,
        'service_id', p_model.id, 'model', p_call.model_used, 'deployment_id', p_deployment.id,
        'has_alternative', p_has_alternative, 'pin', p_pin, 'provider', p_deployment.provider,
        'upstream', case when strpos(p_deployment.upstream, '*') > 0 then p_model.upstream
            else p_deployment.upstream end);
end
$$;

-- Admits, replays or refuses a request to the gateway. The first three arguments are those of
-- gateway_caller.
-- - p_input_unit, p_input_tokens: the estimated input.
-- - p_most_output: the client's output cap, if any. p_least_output: the lowest useful cap.
-- - p_choices: the number of replies requested.
-- - p_kinds: the gateway's providers and their kinds.
-- - p_failed: the deployments or models that have already failed this call.
-- - p_options: tiers (the requested service tiers), tags, is_retry, conversation, turn, offered,
--   ticket (for release_unsent_calls), objects and other_models (that the request names), test_of
--   (the model under test; a test needs no key and has no fallback), and request (its text after
--   the verdict send_request, and otherwise null). Also named_input, billed_tools (the units of
--   its tools), and withholds_cut_replies (the gateway calls withhold_cut_reply).
--
-- Returns an object whose `verdict` is one of:
-- - admitted: money is held. It has call_id, service_id, model, provider, upstream, output_cap
--   (null: leave the request as it is), deployment_id, has_alternative (another deployment could
--   take over), pin (for finish_model_calls), drops_thinking (the task or the turn before it
--   needed the option to drop thinking blocks) and has_budget_cap.
-- - replay: it has call_id, model, response and stream.
-- - wait_for_holds: retry soon. Only if p_may_wait, or after a lost race.
-- - wait_for_response: retry soon. An identical call or one with a margin is still running, or a
--   user is deciding.
-- - count_input: retry after asking its provider and upstream to count the input.
-- - send_request: retry with the request's text, which differs from the recorded one.
-- - refused: it has code, and for budgets the fields that reserve_charge and dispatch_task return.
create or replace function devart_private.begin_model_call(
    p_task_id uuid, p_key_id text, p_secret bytea, p_model text, p_route text, p_streamed boolean,
    p_digest uuid, p_input_unit text, p_input_tokens bigint, p_least_output int, p_most_output int,
    p_choices int, p_kinds jsonb, p_failed uuid[], p_may_wait boolean, p_hold_seconds float8,
    p_options jsonb default '{}'
)
returns jsonb language plpgsql security definer
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_generic_plan
set enable_seqscan = off set jit = off set max_parallel_workers_per_gather = 0 as $$
declare
    v_is_retry constant boolean := p_options @> '{"is_retry": true}';
    v_test_of constant uuid := p_options ->> 'test_of';
    v_named constant jsonb := nullif(p_options -> 'named_input', 'null');
    v_context bigint;
    v_is_unbounded boolean := false;
    v_is_size_unknown boolean := false;
    v_cut_at bigint;
    v_full_output int;
    v_least_output int;
    v_routing record;
    v_deployment devart.model_deployments;
    v_left int;
    v_over_limit jsonb;
    v_name text;
    v_reason text;
    v_caller record := devart_private.gateway_caller(p_task_id, p_key_id, p_secret);
    v_call devart.model_calls;
    v_plan devart_private.planned_call;
    v_model devart.models;
    v_kind jsonb;
    v_fallbacks uuid[];
    v_answer jsonb;
    v_refusal jsonb;
    v_has_unusable_fallback boolean := false;
begin
    if v_caller.project_id is null then
        perform from devart.model_health h
        where h.id = v_test_of and h.test_started_at is not null and h.test_result is null;
        if not found or p_task_id is not null then
            return '{"verdict": "refused", "code": "unauthenticated"}';
        end if;
        -- The project "default" pays for a test, or else the first one that can use the model.
        select coalesce(s.shared_with[1], s.project_id) into v_caller.project_id
        from devart.service_registry s where s.id = v_test_of;
        perform devart_private.enter_project(v_caller.project_id);
    end if;
    v_plan := devart_private.plan_call(
        v_call, v_caller, p_task_id, p_model, p_route, p_streamed, p_digest, p_options -> 'turn',
        (p_options ->> 'ticket')::uuid, p_options -> 'tags', p_options -> 'named_customer',
        p_options -> 'objects');
    v_call := v_plan.call;
    if p_task_id is not null and p_failed = '{}'
        and (v_is_retry or devart_private.may_replay(v_call)) then
        v_answer := devart_private.replay_model_call(v_call, p_options);
        if v_answer is not null then
            return v_answer;
        end if;
    end if;

    v_answer := coalesce(devart_private.caller_refusal(
        v_call.project_id, v_call.agent_id, v_call.key_id, v_caller.models, v_caller.refusal,
        p_model), v_plan.verdict);
    if v_answer is not null then
        return v_answer;
    end if;
    v_model := devart_private.model_serving(
        coalesce(v_test_of, devart_private.model_id_for(p_model, v_call.project_id)), p_model);
    if v_model.id is null then
        return '{"verdict": "refused", "code": "model_not_found"}';
    end if;
    v_call.service_id := v_model.id;
    v_kind := p_kinds -> v_model.provider;
    if v_kind is null then
        select p_kinds -> d.provider into v_kind from devart.model_deployments d
        where d.model_id = v_model.id and p_kinds ? d.provider order by d.created_at limit 1;
    end if;
    if v_kind is null then
        return jsonb_build_object(
            'verdict', 'refused', 'code', 'provider_not_configured', 'reason', v_model.provider);
    elsif p_task_id is not null and p_failed = '{}' and devart_private.calls_left(v_call) <= 0 then
        return devart_private.refuse_over_call_limit(v_call);
    end if;

    if v_named ->> 'counted' is not null then
        v_context := greatest(0, (v_named ->> 'counted')::bigint - p_input_tokens);
    elsif v_named is not null then
        v_context := devart_private.recorded_context(v_named);
        v_is_unbounded := v_context is null or v_named @> '{"has_other": true}';
        v_is_size_unknown := v_is_unbounded or not v_named @> '{"images": 0, "audio_tokens": 0}';
    end if;
    -- Only money is held for it. A token limit would refuse a long conversation forever.
    v_context := coalesce(v_context, 0);
    v_call.usage := jsonb_build_object('named_input_token', v_context);
    v_cut_at := case when p_task_id is not null then devart_private.cap_of_cut_reply(v_call) end;

    <<models>>
    loop
        -- Repeating a cut call with a similar cap would waste money. It cannot require the full
        -- cap, since parallel calls may have spent some of the approved amount.
        v_full_output := coalesce(p_most_output, devart_private.longest_reply(v_model));
        v_least_output := case when v_cut_at is null then p_least_output
            else least(v_full_output, greatest(2 * v_cut_at, v_full_output / 2)) end;
        v_routing := devart_private.deployments_to_try(
            v_call, v_model, p_kinds, v_kind, p_failed, p_options -> 'conversation');
        v_has_unusable_fallback := v_has_unusable_fallback or not v_routing.is_usable;
        v_left := cardinality(v_routing.deployments);
        select s.name into v_name from devart.service_registry s where s.id = v_model.id;
        foreach v_deployment in array v_routing.deployments loop
            v_left := v_left - 1;
            -- Waiting for a healthy deployment is better than the last resort.
            exit when v_deployment.cooling_until > clock_timestamp() and v_test_of is null
                and v_over_limit ->> 'code' = 'rate_limited';
            v_call.cost_usd := null;
            v_call.deployment_id := v_deployment.id;
            if p_options -> 'other_models' <> '[]' then
                v_reason := devart_private.other_model_refusal(
                    v_call.project_id, v_caller.models, v_deployment.provider,
                    p_options -> 'other_models');
                if v_reason is not null then
                    return jsonb_build_object(
                        'verdict', 'refused', 'code', 'model_not_allowed', 'reason', v_reason);
                end if;
                select max(devart_private.other_model_cost(
                    v_call.project_id, v_deployment.provider, n.name,
                    jsonb_build_object(
                        'input_token', p_input_tokens + v_context, 'output_token', 4096)))
                into v_call.cost_usd
                from jsonb_array_elements_text(p_options -> 'other_models') as n (name);
            end if;
            v_call := devart_private.with_media_costs(
                v_call, v_model, v_deployment.provider, p_options -> 'media');
            if v_named @> '{"may_be_audio": true}' and v_named ->> 'counted' is not null then
                v_call.cost_usd := coalesce(v_call.cost_usd, 0)
                    + (v_named -> 'counted')::bigint * devart_private.audio_surcharge(v_model);
            end if;
            v_answer := devart_private.unpriced_refusal(
                v_call, v_model, p_options -> 'billed_tools', p_options -> 'tiers');
            if v_answer is not null then
                v_refusal := coalesce(v_refusal, v_answer);
                exit;
            elsif not v_is_size_unknown then
                v_answer := devart_private.hold_affordable_call(
                    v_call, v_model, strpos(v_name, '*') > 0, p_options -> 'tiers', p_input_unit,
                    p_input_tokens, v_least_output, p_most_output, p_choices, p_may_wait,
                    p_hold_seconds);
            else
                v_answer := devart_private.hold_unsized_call(
                    v_call, v_model, strpos(v_name, '*') > 0, p_options -> 'tiers', p_input_unit,
                    p_input_tokens, v_least_output, p_most_output, p_choices, p_may_wait,
                    p_hold_seconds, v_named, v_is_unbounded);
                if v_answer ->> 'verdict' = 'count_input' then
                    return devart_private.admission(v_call, v_model, v_deployment, false, null)
                        || v_answer;
                end if;
            end if;
            exit models when (v_answer ->> 'admitted')::boolean;
            if v_answer ? 'verdict' then
                return v_answer;
            elsif not v_answer ? 'rate_limit' then
                v_refusal := coalesce(v_refusal, v_answer);
                exit;
            elsif v_answer ->> 'scope' <> 'deployment' or v_test_of is not null then
                return devart_private.refuse_over_limit(v_call, v_answer, p_may_wait);
            elsif p_may_wait and v_deployment.id = v_routing.pinned_id
                and devart_private.is_brief_refusal(v_answer) then
                return '{"verdict": "wait_for_holds"}';
            elsif v_over_limit ->> 'retry_after' is null or (v_answer ->> 'retry_after')::numeric
                < (v_over_limit ->> 'retry_after')::numeric then
                v_over_limit := v_answer;
            end if;
        end loop;
        if v_routing.retry_after is not null then
            v_refusal := coalesce(v_refusal, jsonb_build_object(
                'code', 'service_deferred', 'cooling_seconds', v_routing.retry_after));
        end if;
        v_fallbacks := coalesce(
            v_fallbacks[2:], devart_private.fallbacks_of(v_call.service_id, p_task_id));
        if v_fallbacks = '{}' or v_test_of is not null or v_routing.is_bound
            or v_refusal ->> 'code' in ('stopped', 'paused', 'price_unknown', 'usage_unpriced')
                and p_failed = '{}'
        then
            -- A request that is too large for one deployment may fit another later.
            if v_over_limit ->> 'code' = 'rate_limited'
                or v_over_limit is not null and v_refusal is null then
                return devart_private.refuse_over_limit(v_call, v_over_limit, p_may_wait);
            end if;
            if v_cut_at is not null
                and v_refusal ->> 'code' in ('budget_exceeded', 'service_suspended') then
                v_refusal := v_refusal || devart_private.cut_reply_refusal();
            end if;
            return case when p_failed = '{}'
                then devart_private.refuse_model_call(v_call, v_refusal, v_has_unusable_fallback)
                else '{"verdict": "refused", "code": "no_fallback"}' end;
        end if;
        v_model := case when devart_private.service_usable(v_fallbacks[1], v_call.project_id)
            then devart_private.model_serving(v_fallbacks[1], p_model) end;
    end loop;

    v_call.id := v_answer ->> 'call_id';
    v_call.output_cap := v_answer ->> 'output_cap';
    v_call.service_id := v_model.id;
    if p_task_id is not null and p_options @> '{"withholds_cut_replies": true}' then
        v_call.budget_cap := v_answer -> 'budget_cap';
    end if;
    v_call.model_used := v_name;
    v_call.provider := v_deployment.provider;
    perform devart_private.record_admitted_calls(array[v_call]);
    return v_answer
        || devart_private.admission(v_call, v_model, v_deployment, v_left > 0, v_routing.pin);
end
$$;
