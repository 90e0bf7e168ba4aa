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

-- The entry that lists a name, itself or as an alias. All nulls if there is none. As in
-- genai-prices, the first id in order wins, and a date may lack its dashes. An alias for many
-- names does not hide a later provider's entry with exactly this name.
create or replace function devart_private.listed_entry(p_providers text[], p_name text)
returns devart.model_catalog language plpgsql stable
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_generic_plan as $$
declare
    v_dashed constant text := regexp_replace(
        lower(p_name), '-(20[0-9]{2})([01][0-9])([0-3][0-9])(?=[-:]|$)',
        e'-\\1-\\2-\\3', 'g');
    v_has_entry constant boolean := exists (
        select from devart.model_catalog c
        where c.provider = any (p_providers) and c.model = lower(p_name));
    v_provider text;
    v_name text;
    v_entry devart.model_catalog;
begin
    foreach v_name in array lower(p_name) || array_remove(array[v_dashed], lower(p_name)) loop
        foreach v_provider in array p_providers loop
            select c.* into v_entry from devart.model_catalog c
            where c.provider = v_provider and c.model in (p_name, v_name)
            order by c.model <> p_name limit 1;
            exit when found;
            select c.* into v_entry
            from devart.model_catalog c, jsonb_array_elements(c.aliases) as a (clause)
            where c.provider = v_provider and c.aliases is not null and coalesce(
                lower(a.clause ->> 'equals') = v_name,
                not v_has_entry and devart_private.genai_matches(a.clause, v_name))
            order by c.model collate "C" limit 1;
            exit when found;
        end loop;
        exit when v_entry.model is not null;
    end loop;
    return v_entry;
end
$$;

-- Whether the name is one that an entry spells out, or a version or date of one. An alias for all
-- names that begin with a text also matches variants that may have other prices.
create or replace function devart_private.is_spelled_out(p_entry devart.model_catalog, p_name text)
returns boolean language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return exists (
        select from (
            select p_entry.model
            union all
            select lower(t #>> '{}')
            from jsonb_path_query(p_entry.aliases, 'strict $.** ? (@.type() == "string")') t
        ) s (text)
        where strpos(p_name, s.text) > 0 and substr(
            p_name, strpos(p_name, s.text) + length(rtrim(s.text, '-'))
        ) ~ ('^([-:@]+(preview|latest|exp|customtools|[0-9]{3,}|[0-9]{2,4}(-[0-9]{2,4})+|v[0-9:]+'
            '|$))*$')
    ) or exists (
        select from jsonb_array_elements(p_entry.aliases) a (clause)
        where a.clause ->> 'regex' like '%$' and devart_private.genai_matches(a.clause, p_name));
end
$$;

-- The catalog's entry for a model, with all nulls if there is none. Without a provider, looks among
-- the models of OpenAI and Anthropic. is_guess: the name is not listed, but is without its date or
-- -latest, or is a variant of a listed name.
create or replace function devart_private.catalog_lookup(
    p_provider text, p_upstream text, out entry devart.model_catalog, out is_guess boolean
)
language plpgsql stable
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_generic_plan as $$
declare
    -- Gemini lists its models with this prefix.
    v_name constant text := regexp_replace(p_upstream, '^models/', '');
    v_providers constant text[] := devart_private.catalog_providers(p_provider);
    v_listed devart.model_catalog;
begin
    is_guess := false;
    select e.* into entry
    from unnest(v_providers) with ordinality as p (provider, place), unnest(array[
            p_upstream, v_name,
            regexp_replace(v_name, '-(latest|[0-9]{4}-?[0-9]{2}-?[0-9]{2})$', ''),
            -- claude-sonnet-4-20250514 is listed as claude-sonnet-4-0.
            regexp_replace(v_name, '-[0-9]{8}$', '-0')]) with ordinality as n (model, place),
        lateral (
            select c.* from devart.model_catalog c
            where c.provider = p.provider and c.model = n.model limit 1) e
    order by p.place, n.place limit 1;
    if v_name is null or entry.provider = v_providers[1] and entry.model in (p_upstream, v_name)
    then
        return;
    end if;
    v_listed := devart_private.listed_entry(v_providers, v_name);
    -- An admin's entry for one provider, such as openai_eu, also covers its vendor's other names.
    if v_listed.model is not null and (
        entry.provider = p_provider and p_provider not in (v_listed.provider, 'azure')) is not true
    then
        -- An alias, such as that of a preview's release, outlives the name that the date is for.
        if v_listed.model not in (coalesce(entry.model, ''), lower(v_name)) then
            v_listed.retires_on := null;
        end if;
        entry := v_listed;
    end if;
    is_guess := entry.model is not null and entry.model not in (p_upstream, v_name)
        and (v_listed.model is null or not devart_private.is_spelled_out(v_listed, lower(v_name)));
end
$$;

create or replace function devart_private.catalog_entry(p_provider text, p_upstream text)
returns devart.model_catalog language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return (devart_private.catalog_lookup(p_provider, p_upstream)).entry;
end
$$;

-- Whether a name matches a pattern, in which * stands for any text.
create or replace function devart_private.matches_model_pattern(p_name text, p_pattern text)
returns boolean language plpgsql immutable
set search_path = pg_catalog, pg_temp as $$
begin
    return p_name like devart_private.star_to_like(p_pattern);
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
-- list price is quoted for. The surcharges for media and Maps come last, from the seventh place.
create or replace function devart_private.listed_prices(p_entry devart.model_catalog)
returns table (
    place bigint, unit text, usd numeric, above_units numeric, usd_above numeric, quoted_per numeric
)
language plpgsql immutable rows 15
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
        p_entry.tier_prices[:5]) with ordinality as u (unit, listed, tier, place)
    union all
    select 6 + m.place, m.unit, round((p_entry.media_prices ->> m.unit)::numeric / q.per, 12),
        null, null, q.per
    from unnest(array[
        'audio_input_token', 'audio_cached_token', 'audio_output_token', 'image_input_token',
        'image_output_token', 'video_input_token', 'video_output_token', 'image_cached_token',
        'maps_search'
    ]) with ordinality as m (unit, place),
        lateral (select case m.unit when 'maps_search' then 1e3 else 1e6 end) as q (per);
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
-- write). If p_reset, the catalog's prices replace all of the others, except an admin's
-- surcharges for media, which no argument could set again.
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
        continue when v_price.place > 6 and exists (
            select from devart_private.current_prices(p_id) p
            where p.unit = v_price.unit
              and p.usd_per_unit is distinct from (v_copied ->> p.unit)::numeric);
        v_copied := v_copied - v_price.unit;
        if v_price.place > 6 and v_price.usd is not null and p_given[1] = 0 and p_given[2] = 0 then
            -- A free model has no surcharges.
            perform devart.set_service_price(p_id, v_price.unit, 0);
        elsif p_given[v_price.place] is not null then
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

-- A warning if a model has the prices of a similar name, because the catalog lacks its own.
create or replace function devart_private.model_price_warning(p_model_id uuid)
returns text language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
begin
    return (
        select format('The catalog does not list %s, so it has the prices of %s. Check them.',
            m.upstream, (l.entry).model)
        from devart.models m, devart_private.catalog_lookup(m.provider, m.upstream) l
        where m.id = p_model_id and m.catalog_prices ?| '{input_token,output_token}'
          and l.is_guess);
end
$$;
