-- Prices of models: finding them in the catalog, copying them, and keeping them up to date.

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

-- What a model copies from the catalog. A pattern gets the highest prices of its matches; its calls
-- are priced one by one (model_call_prices).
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

-- Sets a model's prices: those given (per million tokens: input, output, cached input, cache write)
-- and, if p_reset, the catalog's for the rest, in place of all that it had.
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

-- The prices of models that differ from the catalog's. is_override: an admin has set, ended or
-- scheduled the price.
create or replace function devart_private.model_price_differences()
returns table (
    model_id uuid, model text, unit text, old_usd numeric, usd numeric, above_units numeric,
    usd_above numeric, quoted_per numeric, is_override boolean
)
language sql
set search_path = pg_catalog, pg_temp set jit = off as $$
    select m.id, s.name::text, l.unit, p.usd_per_unit, l.usd, l.above_units, l.usd_above,
        l.quoted_per,
        p.usd_per_unit is distinct from (m.catalog_prices ->> l.unit)::numeric or exists (
            select from devart.service_prices f
            where f.service_id = m.id and f.unit = l.unit and f.effective_from > clock_timestamp())
    from devart.models m
    join devart.service_registry s on s.id = m.id
    cross join devart_private.listed_prices(
        devart_private.catalog_defaults(m.provider, m.upstream)) l
    left join devart_private.current_prices(m.id) p on p.unit = l.unit
    where l.usd is not null and (p.usd_per_unit, p.above_units, p.usd_per_unit_above)
        is distinct from (l.usd, l.above_units, l.usd_above)
    order by m.id, l.place
$$;

-- Adds entries to the catalog, or replaces them. Most are unchanged, and are skipped.
-- Errors: 22023.
create or replace function devart_private.load_model_catalog(p_entries jsonb)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_json jsonb;
    v_entry devart.model_catalog;
begin
    if jsonb_typeof(p_entries) <> 'array' then
        perform devart_private.refuse_argument('catalog', 'must be an array of catalog entries');
    end if;
    begin
        for v_json in
            select e.entry from jsonb_array_elements(p_entries) as e (entry)
            left join devart.model_catalog c
                on c.provider = e.entry ->> 'provider' and c.model = e.entry ->> 'model'
            where (to_jsonb(c) || jsonb_build_object('as_of', e.entry -> 'as_of'))
                is distinct from e.entry
        loop
            v_json := v_json || jsonb_build_object(
                'provider', replace(lower(btrim(v_json ->> 'provider')), '-', '_'),
                'model', btrim(v_json ->> 'model'));
            select c.* into v_entry from devart.model_catalog c
            where c.provider = v_json ->> 'provider' and c.model = v_json ->> 'model';
            if (v_json ->> 'as_of')::date < v_entry.as_of then
                perform devart_private.refuse_argument(
                    'as_of', format('is older than the current entry, of %s', v_entry.as_of));
            end if;
            -- Omitted columns keep their values.
            v_entry := jsonb_populate_record(v_entry, v_json);
            v_entry.as_of := least((v_json ->> 'as_of')::date, current_date);
            perform devart_private.check_length('provider', v_entry.provider, 64);
            perform devart_private.check_length('model', v_entry.model, 200);
            perform devart_private.check_price(l.usd, l.above_units, l.usd_above)
            from devart_private.listed_prices(v_entry) l where l.usd is not null;
            if not to_jsonb(v_entry) ?& array(select jsonb_object_keys(v_json)) then
                perform devart_private.refuse_argument(
                    'catalog', 'Its members must be columns of devart.model_catalog.');
            elsif v_entry.max_output_tokens < 1 or not isfinite(v_entry.as_of) or exists (
                select from jsonb_each(v_entry.service_tiers) t, generate_series(0, 2) n
                where ((t.value -> n)::numeric between 0.01 and 100) is not true
            ) then
                perform devart_private.refuse_argument(
                    'catalog', 'Its max_output_tokens, as_of or service_tiers is out of range.');
            end if;
            delete from devart.model_catalog c
            where c.provider = v_entry.provider and c.model = v_entry.model;
            insert into devart.model_catalog select (v_entry).*;
        end loop;
    exception when data_exception or not_null_violation or check_violation then
        perform devart_private.refuse_argument('catalog', format(
            'has an invalid entry for the model "%s": %s', left(v_json ->> 'model', 200),
            left(sqlerrm, 200)));
    end;
end
$$;

-- Copies the catalog's prices and output limits to all models, except where an admin has overridden
-- them. `catalog`: newer entries to load first, as objects with the columns of
-- devart.model_catalog. Returns the prices that differed, per million tokens or thousand searches.
-- Errors: 22023 an invalid catalog, 42501 not an admin.
create or replace function devart.update_model_prices(
    catalog jsonb default null, dry_run boolean default false
)
returns table (model text, unit text, old_price numeric, new_price numeric, is_override boolean)
language plpgsql security definer
set search_path = pg_catalog, pg_temp set jit = off as $$
declare
    v_price record;
begin
    perform devart_private.require_installation_admin('money');
    perform devart_private.load_model_catalog(coalesce(update_model_prices.catalog, '[]'));
    for v_price in select * from devart_private.model_price_differences() loop
        return query select v_price.model, v_price.unit,
            trim_scale(v_price.old_usd * v_price.quoted_per),
            trim_scale(v_price.usd * v_price.quoted_per), v_price.is_override;
        continue when v_price.is_override;
        perform devart.set_service_price(
            v_price.model_id, v_price.unit, v_price.usd, null, v_price.above_units,
            v_price.usd_above);
        update devart.models m
        set catalog_prices = m.catalog_prices || jsonb_build_object(v_price.unit, v_price.usd)
        where m.id = v_price.model_id;
    end loop;
    update devart.models m set max_output_tokens = e.max_output_tokens
    from devart.models o, devart_private.catalog_entry(o.provider, o.upstream) e
    where o.id = m.id and not m.enforces_max_output
      and e.max_output_tokens <> coalesce(m.max_output_tokens, 0);
    if update_model_prices.dry_run then
        raise sqlstate 'DVDRY';
    end if;
exception when sqlstate 'DVDRY' then
    -- The changes are rolled back, and the rows are still returned.
    return;
end
$$;
