-- Holding and settling calls whose prices are not their service's: those of a pattern, those in a
-- service tier, and those whose provider states the cost. Prices have the form of price_json.

-- The prices of a call to p_upstream. For a pattern these are the catalog's, and any overrides.
create or replace function devart_private.model_call_prices(p_model_id uuid, p_upstream text)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    return (
        select coalesce((
            select jsonb_object_agg(l.unit, case
                -- A free model has no surcharges.
                when l.place > 6 and 2 = (
                    select count(*) from devart_private.current_prices(m.id) f
                    where f.unit in ('input_token', 'output_token') and f.usd_per_unit = 0) then '0'
                else devart_private.price_json(l.usd, l.above_units, l.usd_above, true) end)
            from devart_private.listed_prices(
                devart_private.catalog_entry(m.provider, p_upstream)) l
            where l.usd is not null and p_upstream <> m.upstream), '{}') || coalesce((
            select jsonb_object_agg(p.unit, devart_private.price_json(
                p.usd_per_unit, p.above_units, p.usd_per_unit_above, p.above_total_input))
            from devart_private.current_prices(m.id) p
            where (p_upstream <> m.upstream
                   and p.usd_per_unit = (m.catalog_prices ->> p.unit)::numeric) is not true
        ), '{}')
        from devart.models m where m.id = p_model_id);
end
$$;

-- Resolves a model for the requested name p_asked. A pattern gets the upstream name and the output
-- limit of its match. Returns all nulls if the pattern does not match, or has no price for the
-- name.
create or replace function devart_private.model_serving(p_model_id uuid, p_asked text)
returns devart.models language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_model devart.models;
begin
    select m.* into v_model from devart.models m where m.id = p_model_id;
    if strpos(v_model.upstream, '*') > 0 then
        if strpos(p_asked, '*') > 0
            or not devart_private.matches_model_pattern(p_asked, v_model.upstream)
            or not devart_private.model_call_prices(p_model_id, p_asked)
                ?& '{input_token,output_token}' then
            return null;
        end if;
        v_model.upstream := p_asked;
        v_model.max_output_tokens := least(
            v_model.max_output_tokens,
            (devart_private.catalog_entry(v_model.provider, p_asked)).max_output_tokens);
    end if;
    return v_model;
end
$$;

-- The prices in these service tiers, and the tiers that the catalog has no factors for. An admin's
-- price for priority_request takes the place of the factors of the faster tiers.
create or replace function devart_private.prices_in_tiers(
    p_model devart.models, p_tiers jsonb, inout prices jsonb, out unknown_tiers text[]
)
language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_known jsonb := coalesce(
        (devart_private.catalog_entry(p_model.provider, p_model.upstream)).service_tiers,
        (devart_private.catalog_entry(null, p_model.upstream)).service_tiers);
    v_tier text;
begin
    for v_tier in select jsonb_array_elements_text(p_tiers) loop
        if v_known -> v_tier is null
            or prices ? 'priority_request' and v_tier not in ('flex', 'us') then
            unknown_tiers := unknown_tiers || v_tier;
            continue;
        end if;
        select jsonb_object_agg(p.key, devart_private.price_json(
            round(coalesce(p.value -> 'usd', p.value)::numeric * f.factor, 15),
            (p.value -> 'above_units')::numeric,
            round((p.value -> 'usd_above')::numeric * f.factor, 15), p.value ? 'total_input'))
        into prices
        from jsonb_each(prices) p, lateral (
            select coalesce((v_known -> v_tier -> case
                when p.key like '%output_token' then 1
                when p.key like '%cached%token' then 2
                when p.key like '%token' then 0 end)::numeric, 1) as factor) f;
    end loop;
end
$$;

-- The price of one token in a call with p_input input tokens. The factor for the 12-hour cache is
-- that of pg_devart/core/src/price.rs.
create or replace function devart_private.token_price(p_prices jsonb, p_unit text, p_input bigint)
returns numeric language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select (case when p_input > (p.price -> 'above_units')::numeric then p.price -> 'usd_above'
        else coalesce(p.price -> 'usd', p.price) end)::numeric
        * case when p_unit = 'cache_write_12h_token' and not p_prices ? p_unit then 2.5 else 1 end
    from coalesce(p_prices -> p_unit, p_prices -> 'input_token') as p (price)
$$;

-- The price of the first of these units that has one, or 0.
create or replace function devart_private.first_price(p_prices jsonb, p_units text[])
returns numeric language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select coalesce((
        select devart_private.token_price(p_prices, u.unit, 0)
        from unnest(p_units) with ordinality as u (unit, place)
        where p_prices ? u.unit order by u.place limit 1), 0)
$$;

-- The highest surcharge that an output token can have on Gemini's own API, where a request need not
-- ask for media.
create or replace function devart_private.output_surcharge(p_route text, p_model devart.models)
returns numeric language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    if p_route <> 'generate_content' then
        return 0;
    end if;
    return (
        select coalesce(max(devart_private.token_price(p, u, 0)), 0)
        from devart_private.model_call_prices(p_model.id, p_model.upstream) p,
            unnest('{audio_output_token,image_output_token,video_output_token}'::text[]) u
        where p ? u);
end
$$;

-- Calls reserve_model_call at the call's own prices. That function knows only the service's prices,
-- so the token counts are scaled to cost the same. The flex discount is ignored, since the provider
-- may not grant it. p_call.cost_usd is held in addition, for other models and media. All output is
-- held with its highest surcharge, or with that of audio if p_call.usage names it. Its
-- named_input_token is added to the input.
create or replace function devart_private.hold_model_call(
    p_call devart.model_calls, p_model devart.models, p_is_pattern boolean, p_tiers jsonb,
    p_input_unit text, p_input_tokens bigint, p_least int, p_most int, p_choices int,
    p_hold_seconds float8
)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_is_spoken constant boolean := p_call.usage ? 'audio_output_token';
    v_input_usd numeric;
    v_input bigint;
    v_threshold numeric;
    v_output_factor numeric := 1;
    v_surcharge numeric := devart_private.output_surcharge(p_call.route, p_model);
    v_of_service jsonb;
    v_prices jsonb;
    v_in_tiers jsonb;
    v_answer jsonb;
    v_cap int;
begin
    p_input_tokens := p_input_tokens + coalesce((p_call.usage -> 'named_input_token')::bigint, 0);
    v_input := p_input_tokens;
    if p_is_pattern or p_tiers <> '[]' or p_call.cost_usd > 0 or v_surcharge > 0 or v_is_spoken
    then
        v_of_service := devart_private.model_call_prices(p_model.id, null);
        v_prices := devart_private.model_call_prices(p_model.id, p_model.upstream);
        v_in_tiers := (devart_private.prices_in_tiers(p_model, p_tiers - 'flex', v_prices)).prices;
        if v_is_spoken then
            v_surcharge := greatest(v_surcharge,
                devart_private.first_price(v_in_tiers, '{audio_token,audio_output_token}'));
        end if;
        v_input_usd := coalesce(p_call.cost_usd, 0)
            + p_input_tokens * devart_private.token_price(v_in_tiers, p_input_unit, p_input_tokens);
        v_input := coalesce(ceil(v_input_usd / nullif(
            devart_private.token_price(v_of_service, p_input_unit, p_input_tokens), 0)), v_input);
        -- Fewer tokens are needed if scaling has made the input long enough for a higher price.
        v_threshold := coalesce(v_of_service -> p_input_unit, v_of_service -> 'input_token')
            ->> 'above_units';
        if p_input_tokens <= v_threshold and v_input > v_threshold then
            v_input := greatest(floor(v_threshold) + 1, ceil(v_input_usd / nullif(
                devart_private.token_price(v_of_service, p_input_unit, v_input), 0)));
        end if;
        v_output_factor := greatest(1e-9, coalesce(
            (devart_private.token_price(v_in_tiers, 'output_token', p_input_tokens) + v_surcharge)
            / nullif(devart_private.token_price(v_of_service, 'output_token', v_input), 0), 1));
    end if;
    v_answer := devart_private.reserve_model_call(
        p_model.id, p_call.service_id, p_call.agent_id, p_call.task_id, p_call.attempt,
        p_input_unit, v_input,
        least(ceil(p_least * v_output_factor), 2147483647)::int,
        least(ceil(p_most * v_output_factor), 2147483647)::int, p_choices, p_hold_seconds,
        p_call.key_id, p_call.tags);
    if v_prices is null or not (v_answer ->> 'admitted')::boolean then
        return v_answer;
    end if;
    v_cap := least(p_most, floor((v_answer ->> 'output_cap')::int / v_output_factor));
    update devart.holds h
    set prices = v_prices, usage = jsonb_build_object(
        p_input_unit, p_input_tokens, 'output_token', v_cap::bigint * p_choices)
    where h.id = (v_answer ->> 'call_id')::uuid;
    return v_answer || jsonb_build_object('output_cap', nullif(v_cap, 0));
end
$$;

-- Stores the prices that the provider applied on a call's hold, and returns the usage to settle. If
-- the provider states the cost, it becomes the unit billed_usd and all other units are free. A
-- surcharge that the catalog does not know also becomes a unit, so that the call is marked as
-- partly priced unless an admin has priced that unit.
create or replace function devart_private.reprice_model_call(
    p_call devart.model_calls, p_usage jsonb, p_tiers jsonb, p_billed_usd numeric
)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_prices jsonb;
    v_unknown text[];
begin
    if p_billed_usd is not null then
        select jsonb_object_agg(u.unit, 0) || '{"billed_usd": 1}' into v_prices
        from jsonb_object_keys(p_usage) as u (unit);
        p_usage := p_usage || jsonb_build_object('billed_usd', p_billed_usd);
    else
        select t.prices, t.unknown_tiers into v_prices, v_unknown
        from devart.holds h, devart_private.prices_in_tiers(
            devart_private.model_serving(p_call.service_id, p_call.model_asked), p_tiers,
            h.prices) t
        where h.id = p_call.id;
        p_usage := p_usage || coalesce((
            select jsonb_object_agg(
                case u.tier when 'us' then 'regional_request' else 'priority_request' end, 1)
            from unnest(v_unknown) as u (tier) where u.tier <> 'flex'), '{}');
    end if;
    update devart.holds h set prices = v_prices where h.id = p_call.id;
    return p_usage;
end
$$;

-- Adds the unit unlisted_model_request to the usage of a call that a pattern has priced by a
-- similar name, so that the call is marked as partly priced and an admin is alerted.
create or replace function devart_private.mark_guessed_price(
    p_call devart.model_calls, p_usage jsonb
)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return p_usage || coalesce((
        select jsonb '{"unlisted_model_request": 1}'
        from devart.models m, devart_private.catalog_lookup(m.provider, p_call.model_asked) l
        where m.id = p_call.service_id and m.catalog_prices ?| '{input_token,output_token}'
          and l.is_guess), '{}');
end
$$;
