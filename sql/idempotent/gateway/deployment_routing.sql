-- Chooses the deployment for a call, by weights, cool-downs, and pins that keep a conversation on
-- one deployment.

-- The key of a pin. p_owner_id owns the conversation or response that p_digest identifies.
create or replace function devart_private.pin_digest(
    p_model_id uuid, p_owner_id uuid, p_digest uuid
)
returns uuid language plpgsql immutable strict
set search_path = pg_catalog, pg_temp as $$
begin
    return left(encode(sha256(
        uuid_send(p_model_id) || uuid_send(p_owner_id) || uuid_send(p_digest)), 'hex'), 32)::uuid;
end
$$;

create or replace function devart_private.pinned_deployment(p_digest uuid)
returns devart.model_deployments language plpgsql stable strict
set search_path = pg_catalog, pg_temp as $$
begin
    return (
        select d from devart_private.deployment_pins p
        join devart.model_deployments d on d.id = p.deployment_id where p.digest = p_digest);
end
$$;

-- The id that a task's calls are pinned under: its conversation's, or else its own.
create or replace function devart_private.pinned_work(p_task_id uuid)
returns uuid language plpgsql stable strict
set search_path = pg_catalog, pg_temp as $$
begin
    return coalesce((
        select t.key_id from devart_private.conversation_turns t where t.task_id = p_task_id
    ), p_task_id);
end
$$;

-- The deployments of p_model to try, in order: the pinned one, the other healthy ones by weight,
-- and as a last resort those that cool down after an error. Their providers are of p_kind.
-- p_conversation has the digests of services/gateway/src/conversation.rs. A model test tries all.
-- - is_usable: the gateway can call at least one deployment.
-- - pin: the digest to pin if the call succeeds.
-- - pinned_id: the deployment that the conversation is pinned to.
-- - is_bound: the call continues a response that no other provider has.
-- - retry_after: the seconds until a deployment that was skipped after a 429 is available.
-- - has_several: the model has several deployments, so the result can differ between calls.
create or replace function devart_private.deployments_to_try(
    p_call devart.model_calls, p_model devart.models, p_kinds jsonb, p_kind jsonb, p_failed uuid[],
    p_conversation jsonb,
    out deployments devart.model_deployments[], out is_usable boolean, out pin uuid,
    out pinned_id uuid, out is_bound boolean, out retry_after numeric, out has_several boolean
)
language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_caller_id constant uuid := coalesce(p_call.key_id, p_call.agent_id);
    v_now constant timestamptz := clock_timestamp();
    v_opening uuid;
    v_work_id uuid;
    v_seed uuid;
    v_provider text;
begin
    is_bound := false;
    deployments := array(select d from devart.model_deployments d where d.model_id = p_model.id);
    has_several := cardinality(deployments) > 1;
    if not has_several then
        is_usable := (p_kinds -> p_model.provider) is not distinct from p_kind;
        if not is_usable or p_failed && array[p_model.id, (deployments[1]).id] then
            deployments := '{}';
        end if;
        return;
    end if;

    v_opening := devart_private.pin_digest(
        p_model.id, v_caller_id, (p_conversation ->> 'opening')::uuid);
    -- Parallel calls without a pin choose the same deployment, since they draw from the same seed.
    v_work_id := devart_private.pinned_work(p_call.task_id);
    v_seed := coalesce(
        devart_private.pin_digest(
            p_model.id, case when v_work_id is null then v_caller_id else p_call.project_id end,
            (p_conversation ->> 'thread')::uuid),
        devart_private.pin_digest(p_model.id, v_work_id, v_work_id));
    pin := coalesce(v_seed, v_opening);
    if p_conversation ->> 'previous_response' is not null then
        select d.id, d.id is not null, coalesce(d.provider, p_model.provider)
        into pinned_id, is_bound, v_provider
        from devart_private.pinned_deployment(devart_private.pin_digest(
            p_model.id, p_call.project_id, (p_conversation ->> 'previous_response')::uuid)) d;
        -- A response without a pin is assumed to come from the primary deployment, from when that
        -- was the only one.
        v_provider := case when p_kinds -> v_provider = p_kind then v_provider end;
    elsif v_work_id is not null then
        -- A task that has used its prompt_cache_key keeps its deployment, even if other tasks with
        -- that key move.
        pinned_id := coalesce(
            (devart_private.pinned_deployment(
                devart_private.pin_digest(p_model.id, v_work_id, v_seed))).id,
            (devart_private.pinned_deployment(v_seed)).id,
            (devart_private.pinned_deployment(
                devart_private.pin_digest(p_model.id, v_work_id, v_work_id))).id,
            (devart_private.pinned_deployment(
                devart_private.pin_digest(p_model.id, p_call.task_id, p_call.task_id))).id);
    elsif v_seed is not null then
        pinned_id := coalesce(
            (devart_private.pinned_deployment(v_seed)).id,
            (devart_private.pinned_deployment(v_opening)).id);
    end if;
    v_seed := coalesce(v_seed, gen_random_uuid());

    select
        coalesce(array_agg(d order by c.until nulls first, d.id is distinct from pinned_id, c.draw)
            filter (where (c.until is null or not d.is_rate_limited)
                and not p_failed && array[d.model_id, d.id]), '{}'),
        count(*) > 0,
        ceil(extract(epoch from min(c.until) filter (where d.is_rate_limited) - v_now))
    into deployments, is_usable, retry_after
    from unnest(deployments) d
    cross join lateral (
        select
            case when d.cooling_until > v_now and v_caller_id is not null then d.cooling_until end
                as until,
            -- Weighted rendezvous hashing: each draw is the lowest in proportion to its weight.
            -ln(((hashtextextended(v_seed::text || d.id::text, 0) & 4294967295) + 1)::float8
                / 4294967296) / d.weight as draw) c
    where p_kinds -> d.provider = p_kind and d.provider = coalesce(v_provider, d.provider);
end
$$;

-- Pins a conversation for a day, and a task or a response for the 30 days that providers keep one.
create or replace function devart_private.pin_deployment(
    p_call devart.model_calls, p_pin uuid, p_response uuid
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_work_id constant uuid := devart_private.pinned_work(p_call.task_id);
    v_work constant uuid :=
        nullif(devart_private.pin_digest(p_call.service_id, v_work_id, v_work_id), p_pin);
begin
    insert into devart_private.deployment_pins (digest, deployment_id, expires_at)
    select n.digest, p_call.deployment_id, now() + n.lifetime
    from (values
        (p_pin, interval '1 day' * case when p_call.task_id is null then 1 else 30 end),
        (v_work, '30 days'),
        (case when v_work is not null
            then devart_private.pin_digest(p_call.service_id, v_work_id, p_pin) end, '30 days'),
        (devart_private.pin_digest(p_call.service_id, p_call.project_id, p_response), '30 days')
    ) as n (digest, lifetime)
    where n.digest is not null and not exists (
        select from devart_private.deployment_pins p
        where p.digest = n.digest and p.deployment_id = p_call.deployment_id
          and p.expires_at > now() + n.lifetime - interval '1 hour')
    order by n.digest
    on conflict (digest) do update
        set deployment_id = excluded.deployment_id, expires_at = excluded.expires_at;
end
$$;

-- Deletes up to p_limit expired pins. Returns how many.
create or replace function devart_private.forget_deployment_pins(p_limit int)
returns int language sql
set search_path = pg_catalog, pg_temp as $$
    with gone as (
        delete from devart_private.deployment_pins p where p.digest = any (array(
            select o.digest from devart_private.deployment_pins o where o.expires_at < now()
            order by o.expires_at limit p_limit for update skip locked))
        returning 1
    )
    select count(*)::int from gone
$$;

-- Records how a call to one of several deployments ended; p_result is as in finish_model_calls.
-- A failure cools the deployment down, unless the request may have caused it. Returns the seconds
-- for which to defer the model: null unless all deployments cool down, and one of them after a 429.
create or replace function devart_private.note_deployment_health(
    p_call devart.model_calls, p_result jsonb
)
returns float8 language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_status constant int := p_result ->> 'status_code';
    v_is_limited constant boolean := v_status is not distinct from 429;
    v_is_pattern constant boolean := strpos(p_call.model_used, '*') > 0;
    v_cools constant boolean := v_status is null or v_status >= 500
        or v_status in (401, 402, 408, 429) or p_result ->> 'outcome' = 'interrupted';
    v_now constant timestamptz := clock_timestamp();
begin
    if p_result ->> 'outcome' = 'succeeded' then
        -- A call that began before the 429 says nothing about the quota.
        update devart.model_deployments d set failures = 0, cooling_until = null
        where d.id = (
            select o.id from devart.model_deployments o
            where o.id = p_call.deployment_id and o.failures is distinct from 0
              and (o.is_rate_limited and o.cooling_until > v_now) is not true
            for no key update skip locked);
        return null;
    elsif p_result ->> 'error' is null or v_status in (400, 413, 422)
        or v_is_pattern and v_status in (404, 429) then
        return null;
    end if;
    perform from devart.service_registry s where s.id = p_call.service_id for no key update;
    update devart.model_deployments d
    set failures = coalesce(d.failures, 0) + case when d.cooling_until > v_now then 0 else 1 end,
        last_error = left(p_result ->> 'error', 1000),
        is_rate_limited = v_is_limited or (d.is_rate_limited and d.cooling_until > v_now) is true,
        cooling_until = greatest(d.cooling_until, case when v_cools then
            v_now + make_interval(secs => least(
                coalesce(
                    (p_result ->> 'defer_seconds')::float8, (p_result ->> 'retry_after')::float8,
                    case when d.cooling_until > v_now then 0
                        else least(60, 5 * 2 ^ least(coalesce(d.failures, 0), 4)) end),
                devart_private.setting_number('max_agent_defer_seconds')::float8)) end)
    where d.id = p_call.deployment_id;
    return (
        select extract(epoch from min(d.cooling_until) - clock_timestamp())
        from devart.model_deployments d where d.model_id = p_call.service_id
        having bool_and(coalesce(d.cooling_until > v_now, false)) and bool_or(d.is_rate_limited));
end
$$;
