-- Models that a provider calls within a request to another: advisors, server-side fallbacks and the
-- model of the image tool. Requests and responses use the provider's names for them.

-- The models that serve this provider's name p_name. A model with that exact name wins, as for a
-- direct call. Otherwise the models that the project can use come first, then exact upstream names,
-- then the longest pattern.
create or replace function devart_private.models_with_upstream(
    p_project_id uuid, p_provider text, p_name text
)
returns setof devart.service_registry language plpgsql stable rows 2
set search_path = pg_catalog, pg_temp as $$
begin
    return query
    select s.* from devart.model_deployments d join devart.service_registry s on s.id = d.model_id
    where d.provider = p_provider and (
        devart_private.matches_model_pattern(p_name, d.upstream)
        or (devart_private.catalog_entry(p_provider, d.upstream)).model
            = (devart_private.catalog_entry(p_provider, p_name)).model)
    order by s.name = p_name desc, devart_private.serves(s, p_project_id) desc,
        case when strpos(d.upstream, '*') > 0 then char_length(d.upstream) end desc
    fetch first 1 row with ties;
end
$$;

-- Why the caller may not use one of p_names, or null. p_allowed: the models of its key.
create or replace function devart_private.other_model_refusal(
    p_project_id uuid, p_allowed text[], p_provider text, p_names jsonb
)
returns text language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return (
        select format('the request also names the model %s, which %s', n.name, r.reason)
        from jsonb_array_elements_text(p_names) as n (name)
        cross join lateral (
            select case
                when not devart_private.is_listed(n.name, p_allowed) and bool_or(
                    devart_private.is_listed(s.name, p_allowed)) is not true
                    then 'this key may not call'
                when not bool_or(devart_private.serves(s, p_project_id))
                    then 'this project may not call'
                when not bool_or(s.status <> 'DISABLED'
                    and devart_private.limit_room(devart_private.limit_of(s)) + s.held_usd > 0
                    and not exists (
                        select from devart.stops p where p.scope = 'service' and p.scope_id = s.id))
                    then 'is disabled, paused or over budget' end
            from devart_private.models_with_upstream(p_project_id, p_provider, n.name) s
        ) as r (reason)
        where r.reason is not null limit 1);
end
$$;

-- The cost of another model's tokens, at its own prices or the catalog's. Null if it has neither.
create or replace function devart_private.other_model_cost(
    p_project_id uuid, p_provider text, p_name text, p_tokens jsonb
)
returns numeric language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_input constant bigint := (
        select least(sum(u.value::numeric), 1e15) from jsonb_each(p_tokens - 'output_token') u
        where not starts_with(u.key, 'image_'));
    v_entry devart.model_catalog := devart_private.catalog_entry(p_provider, p_name);
    v_prices jsonb;
begin
    select devart_private.model_call_prices(s.id, p_name) into v_prices
    from devart_private.models_with_upstream(p_project_id, p_provider, p_name) s
    where devart_private.serves(s, p_project_id) order by s.id limit 1;
    if v_prices -> 'input_token' is null then
        select jsonb_object_agg(
            l.unit, devart_private.price_json(l.usd, l.above_units, l.usd_above, true))
        into v_prices
        from devart_private.listed_prices(case when v_entry.model is null
            then devart_private.catalog_entry(null, p_name) else v_entry end) l
        where l.usd is not null;
    end if;
    return (
        select sum(u.value::numeric * devart_private.token_price(v_prices, u.key, v_input))
        -- Image tokens are also counted as text, and may have no surcharge.
        from jsonb_each(p_tokens) u where v_prices ? u.key or not starts_with(u.key, 'image_'));
end
$$;

-- Whether an admin's prices for a model take the place of those of the image tool's model: a price
-- per image, or a model that is free.
create or replace function devart_private.prices_images_itself(p_prices jsonb)
returns boolean language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select p_prices ? 'image_generation' or p_prices @> '{"input_token": 0, "output_token": 0}'
$$;

-- Adds other models to a call's usage: their cost as the unit other_models_usd, and their tokens as
-- other_model_token, which is free unless a price is missing. The unit image_generation becomes
-- free if the tool's tokens are charged. p_used: an array of model, tokens and is_image_tool.
create or replace function devart_private.add_other_models(
    p_call devart.model_calls, p_usage jsonb, p_used jsonb
)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_prices constant jsonb := (select h.prices from devart.holds h where h.id = p_call.id);
    v_used record;
begin
    select trim_scale(round(sum(c.usd), 12)) as usd, sum(t.count) as tokens,
        bool_and(c.usd is not null or t.count is null) as is_priced,
        bool_or(u.is_image_tool) as has_images
    into v_used
    from jsonb_to_recordset(p_used) as u (model text, tokens jsonb, is_image_tool boolean),
        devart_private.other_model_cost(p_call.project_id, p_call.provider, u.model, u.tokens)
            as c (usd),
        lateral (
            select sum(e.value::numeric) from jsonb_each(u.tokens) e
            where not starts_with(e.key, 'image_')) as t (count)
    where u.is_image_tool is not true
       or c.usd is not null and not devart_private.prices_images_itself(v_prices);
    update devart.holds h
    set prices = h.prices || jsonb_strip_nulls(jsonb_build_object(
        'other_models_usd', 1, 'other_model_token', case when v_used.is_priced then 0 end,
        'image_generation', case when v_used.has_images then 0 end))
    where h.id = p_call.id;
    return p_usage || jsonb_strip_nulls(jsonb_build_object(
        'other_models_usd', v_used.usd, 'other_model_token', v_used.tokens));
end
$$;
