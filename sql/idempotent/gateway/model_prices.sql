-- Prices of models: finding them in the catalog, and copying them.

-- The catalog's providers for a provider of the gateway. A suffix such as _eu is ignored.
create or replace function devart_private.catalog_providers(p_provider text)
returns text[] language plpgsql immutable
set search_path = pg_catalog, pg_temp as $$
declare
    v_vendor constant text := split_part(p_provider, '_', 1);
begin
    return case when p_provider is null then '{anthropic,openai}' else p_provider || case
        when v_vendor = 'azure' then '{azure,anthropic,openai}'
        when v_vendor in ('gemini', 'vertex', 'vertexai', 'googleai') then '{google}'
        when v_vendor = 'claude' then '{anthropic}'
        when v_vendor = 'grok' or p_provider = 'x_ai' then '{xai}'
        when v_vendor in ('togetherai', 'mistralai', 'fireworksai') then array[left(v_vendor, -2)]
        else array_remove(array[v_vendor], p_provider) end end;
end
$$;

-- The catalog's entry for a model, also under its name without a date or -latest. Without a
-- provider, looks among the models of OpenAI and Anthropic. All nulls if there is none.
create or replace function devart_private.catalog_entry(p_provider text, p_upstream text)
returns devart.model_catalog language plpgsql stable
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_generic_plan as $$
declare
    v_names constant text[] := array[
        p_upstream, regexp_replace(p_upstream, '-(latest|[0-9]{4}-?[0-9]{2}-?[0-9]{2})$', ''),
        -- claude-sonnet-4-20250514 is listed as claude-sonnet-4-0.
        regexp_replace(p_upstream, '-[0-9]{8}$', '-0'),
        -- Gemini lists its models with this prefix.
        substring(p_upstream from '^models/(.*)')];
    v_providers constant text[] := devart_private.catalog_providers(p_provider);
begin
    return (
        select e.entry from unnest(v_providers) as p (provider), unnest(v_names) as n (model),
            lateral (
                select c as entry from devart.model_catalog c
                where c.provider = p.provider and c.model = n.model limit 1) e
        order by p.provider = p_provider desc, p.provider = 'azure' desc,
            n.model = p_upstream desc, p.provider, n.model
        limit 1);
end
$$;

-- Whether a name matches a pattern, in which * stands for any text.
create or replace function devart_private.matches_model_pattern(p_name text, p_pattern text)
returns boolean language plpgsql immutable
set search_path = pg_catalog, pg_temp as $$
begin
    return p_name like
        replace(replace(replace(replace(p_pattern, '!', '!!'), '%', '!%'), '_', '!_'), '*', '%')
        escape '!';
end
$$;

-- Whether a gateway key's list of models or tools includes a name. Null includes all.
create or replace function devart_private.is_listed(p_name text, p_patterns text[])
returns boolean language plpgsql immutable
set search_path = pg_catalog, pg_temp as $$
begin
    if p_patterns is null or p_name = any (p_patterns) then
        return true;
    end if;
    return exists (
        select from unnest(p_patterns) as p (pattern)
        where devart_private.matches_model_pattern(p_name, p.pattern));
end
$$;

-- The entries that catalog_entry can return for the names that match a pattern.
create or replace function devart_private.catalog_matches(p_provider text, p_pattern text)
returns setof devart.model_catalog language sql stable rows 20
set search_path = pg_catalog, pg_temp as $$
    select distinct on (c.model) c.* from devart.model_catalog c
    where c.provider = any ((select devart_private.catalog_providers(p_provider))::text[])
      and devart_private.matches_model_pattern(c.model, p_pattern)
    order by c.model, c.provider = p_provider desc, c.provider = 'azure' desc
$$;

-- Returns the catalog entry that supplies a model's defaults. A pattern gets the highest prices of
-- its matches, but each of its calls is priced separately (model_call_prices).
create or replace function devart_private.catalog_defaults(p_provider text, p_upstream text)
returns devart.model_catalog language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_entry devart.model_catalog;
begin
    if strpos(p_upstream, '*') = 0 then
        return devart_private.catalog_entry(p_provider, p_upstream);
    end if;
    select case when count(distinct c.provider) = 1 then min(c.provider) end, max(c.input_price),
        max(c.output_price)
    into v_entry.provider, v_entry.input_price, v_entry.output_price
    from devart_private.catalog_matches(p_provider, p_upstream) c;
    return v_entry;
end
$$;

-- An entry's prices in US dollars per unit, null where it has none. quoted_per: how many units a
-- list price is quoted for.
create or replace function devart_private.listed_prices(p_entry devart.model_catalog)
returns table (
    place bigint, unit text, usd numeric, above_units numeric, usd_above numeric, quoted_per numeric
)
language plpgsql immutable rows 6
set search_path = pg_catalog, pg_temp as $$
begin
    return query
    select u.place, u.unit, round(u.listed * 1e-6, 12),
        case when u.tier > u.listed then p_entry.tier_tokens::numeric end,
        case when u.tier > u.listed then round(u.tier * 1e-6, 12) end,
        case u.unit when 'web_search' then 1e3 else 1e6 end
    from unnest(
        array['input_token', 'output_token', 'cached_input_token', 'cache_write_token',
              'cache_write_1h_token', 'web_search'],
        array[p_entry.input_price, p_entry.output_price, p_entry.cached_input_price,
              p_entry.cache_write_price, p_entry.cache_write_1h_price,
              p_entry.web_search_price * 1000],
        p_entry.tier_prices[:5]) with ordinality as u (unit, listed, tier, place);
end
$$;

create or replace function devart_private.current_prices(p_service_id uuid)
returns setof devart.service_prices language plpgsql rows 6
set search_path = pg_catalog, pg_temp as $$
begin
    return query
    select p.* from devart.service_prices p
    where p.service_id = p_service_id and p.effective_from <= clock_timestamp()
      and coalesce(p.effective_to > clock_timestamp(), true);
end
$$;

-- Sets the model's prices in p_given (per million tokens: input, output, cached input, cache
-- write). If p_reset, the catalog's prices replace all of the others.
create or replace function devart_private.set_model_prices(
    p_id uuid, p_given numeric[], p_entry devart.model_catalog, p_reset boolean
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_price record;
    v_copied jsonb := (select m.catalog_prices from devart.models m where m.id = p_id);
begin
    for v_price in select * from devart_private.listed_prices(p_entry) loop
        continue when p_given[v_price.place] is null and not p_reset;
        v_copied := v_copied - v_price.unit;
        if p_given[v_price.place] is not null then
            perform devart.set_service_price(p_id, v_price.unit, p_given[v_price.place] * 1e-6);
        elsif v_price.usd is not null then
            perform devart.set_service_price(
                p_id, v_price.unit, v_price.usd, null, v_price.above_units, v_price.usd_above);
            v_copied := v_copied || jsonb_build_object(v_price.unit, v_price.usd);
        else
            perform devart.end_service_price(p.id) from devart.service_prices p
            where p.service_id = p_id and p.unit = v_price.unit and p.effective_to is null;
        end if;
    end loop;
    update devart.models m set catalog_prices = v_copied
    where m.id = p_id and m.catalog_prices <> v_copied;
end
$$;

-- The catalog's retirement or deprecation notice for a model's deployments, from 90 days before the
-- date, or null. Azure has its own dates, even for models that it sells at their vendor's prices.
create or replace function devart_private.model_retirement(p_model_id uuid)
returns text language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_today constant date := now() at time zone 'UTC';
begin
    return (
        select string_agg(format('%s at %s %s.', d.upstream, d.provider, case
            when e.retires_on <= v_today then 'was retired on ' || t.day
            when e.retires_on is not null then 'will be retired on ' || t.day
            else 'is deprecated' end), ' ' order by d.created_at)
        from devart.model_deployments d, devart_private.catalog_entry(d.provider, d.upstream) e,
            to_char(e.retires_on, 'YYYY-MM-DD') as t (day)
        where d.model_id = p_model_id and (e.retires_on <= v_today + 90 or e.deprecated)
          and (split_part(d.provider, '_', 1) <> 'azure' or e.provider like 'azure%'));
end
$$;
