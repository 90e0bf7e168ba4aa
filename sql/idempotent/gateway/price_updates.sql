-- Keeping the catalog and the prices of models up to date: on request, and on announced dates.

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
      -- A free model has no surcharges.
      and not (l.place > 6 and 2 = (
          select count(*) from devart_private.current_prices(m.id) f
          where f.unit in ('input_token', 'output_token') and f.usd_per_unit = 0))
    order by m.id, l.place
$$;

-- Gives a model one of the catalog's prices from now on.
create or replace function devart_private.copy_listed_price(
    p_model_id uuid, p_unit text, p_usd numeric, p_above_units numeric, p_usd_above numeric
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.begin_price(
        p_model_id, p_unit, p_usd, clock_timestamp(), p_above_units, p_usd_above);
    update devart.models m
    set catalog_prices = m.catalog_prices || jsonb_build_object(p_unit, p_usd)
    where m.id = p_model_id;
end
$$;

-- The catalog's entries with a price change whose date has come.
create or replace function devart_private.due_catalog_entries()
returns setof devart.model_catalog language plpgsql stable rows 5
set search_path = pg_catalog, pg_temp as $$
begin
    return query
    select c.* from devart.model_catalog c
    where c.price_changes <> '{}' and exists (
        select from jsonb_object_keys(c.price_changes) as k (day)
        where k.day::date <= (now() at time zone 'UTC')::date);
end
$$;

-- Adds the media prices that p_columns lacks from p_earlier, since genai-prices has only some.
create or replace function devart_private.keep_media_prices(p_columns jsonb, p_earlier jsonb)
returns jsonb language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select coalesce(jsonb_set(
        p_columns, '{media_prices}', p_earlier || nullif(p_columns -> 'media_prices', 'null')
    ), p_columns)
$$;

-- Applies the due price changes to the columns of their catalog entries. Returns the number of
-- entries.
create or replace function devart_private.advance_model_catalog()
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_entry devart.model_catalog;
    v_day text;
    v_count int := 0;
begin
    for v_entry in
        select c.* from devart.model_catalog c
        where (c.provider, c.model) in (
            select d.provider, d.model from devart_private.due_catalog_entries() d)
        for update skip locked
    loop
        for v_day in select jsonb_object_keys(v_entry.price_changes) order by 1 loop
            exit when v_day::date > (now() at time zone 'UTC')::date;
            v_entry := jsonb_populate_record(v_entry, devart_private.keep_media_prices(
                v_entry.price_changes -> v_day, v_entry.media_prices));
            v_entry.price_changes := v_entry.price_changes - v_day;
        end loop;
        delete from devart.model_catalog c
        where c.provider = v_entry.provider and c.model = v_entry.model;
        insert into devart.model_catalog select (v_entry).*;
        v_count := v_count + 1;
    end loop;
    return v_count;
end
$$;

-- Applies the price changes whose date has come, to the catalog and to models. Overrides stay, and
-- so does a price that differs from the catalog's for another reason, such as an upgrade. Returns
-- the number of entries that changed.
create or replace function devart_private.apply_price_changes()
returns int language plpgsql
set search_path = pg_catalog, pg_temp set jit = off as $$
declare
    v_earlier jsonb[];
    v_count int;
begin
    if not exists (select from devart_private.due_catalog_entries()) then
        return 0;
    end if;
    v_earlier := array(select to_jsonb(d) from devart_private.model_price_differences() d);
    v_count := devart_private.advance_model_catalog();
    perform devart_private.copy_listed_price(d.model_id, d.unit, d.usd, d.above_units, d.usd_above)
    from devart_private.model_price_differences() d
    where not d.is_override and to_jsonb(d) <> all (v_earlier);
    return v_count;
end
$$;

-- Checks an entry's prices, now and after each of its changes. Errors: 22023 and other data
-- exceptions.
create or replace function devart_private.check_listed_prices(p_entry devart.model_catalog)
returns void language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_day text;
    v_change jsonb;
begin
    if jsonb_typeof(p_entry.price_changes) <> 'object' then
        perform devart_private.refuse_argument('price_changes', 'must be an object');
    end if;
    for v_day, v_change in
        select null, '{}' union all select * from jsonb_each(p_entry.price_changes)
        order by 1 nulls first
    loop
        if to_char(v_day::date, 'YYYY-MM-DD') is distinct from v_day
            or jsonb_typeof(v_change) <> 'object' or v_change - array[
                'input_price', 'output_price', 'cached_input_price', 'cache_write_price',
                'cache_write_1h_price', 'web_search_price', 'tier_tokens', 'tier_prices',
                'media_prices'] <> '{}'
        then
            perform devart_private.refuse_argument(
                'price_changes', 'must map dates such as 2027-01-01 to objects of price columns');
        end if;
        p_entry := jsonb_populate_record(p_entry, v_change);
        if p_entry.input_price is null or p_entry.output_price is null then
            perform devart_private.refuse_argument('input_price', 'and output_price are required');
        end if;
        if jsonb_typeof(p_entry.media_prices) <> 'object' or p_entry.media_prices - array(
            select l.unit from devart_private.listed_prices(null) l where l.place > 6) <> '{}'
        then
            perform devart_private.refuse_argument(
                'media_prices', 'must map units such as audio_input_token to prices');
        end if;
        perform devart_private.check_price(l.usd, l.above_units, l.usd_above)
        from devart_private.listed_prices(p_entry) l where l.usd is not null;
    end loop;
end
$$;

-- The entries in update_model_prices' argument, which has either entries or genai-prices' data.
-- Errors: 22023.
create or replace function devart_private.catalog_entries_in(p_catalog jsonb)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_list constant jsonb := coalesce(p_catalog -> 'providers', p_catalog);
    v_entries jsonb;
begin
    if jsonb_typeof(v_list) <> 'array' then
        perform devart_private.refuse_argument(
            'catalog', 'must be an array of catalog entries, or the data of genai-prices');
    elsif not (p_catalog ? 'providers' or v_list @? '$[*].models') then
        return v_list;
    end if;
    select jsonb_agg(devart_private.keep_media_prices(e.entry, o.media_prices)) into v_entries
    from devart_private.entries_of_genai_prices(v_list, (
        select jsonb_agg(jsonb_build_object('provider', c.provider, 'model', c.model))
        from devart.model_catalog c)) as e (entry)
    left join devart.model_catalog o
        on o.provider = e.entry ->> 'provider' and o.model = e.entry ->> 'model';
    if v_entries is null then
        perform devart_private.refuse_argument(
            'catalog', 'has no token prices of a provider that the gateway can call');
    end if;
    return v_entries;
end
$$;

-- Adds entries to the catalog, or replaces them. Most are unchanged, and only get a newer as_of.
-- Errors: 22023.
create or replace function devart_private.load_model_catalog(p_entries jsonb)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_json jsonb;
    v_entry devart.model_catalog;
begin
    begin
        for v_json in
            select e.entry from jsonb_array_elements(p_entries) as e (entry)
            left join devart.model_catalog c
                on c.provider = e.entry ->> 'provider' and c.model = e.entry ->> 'model'
            where (to_jsonb(c) || (e.entry - 'as_of') = to_jsonb(c)) is not true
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
            perform devart_private.check_listed_prices(v_entry);
            -- An invalid clause would otherwise fail every later lookup.
            perform devart_private.genai_matches(a.clause, '')
            from jsonb_array_elements(v_entry.aliases) as a (clause);
            if not to_jsonb(v_entry) ?& array(select jsonb_object_keys(v_json)) then
                perform devart_private.refuse_argument(
                    'catalog', 'Its members must be columns of devart.model_catalog.');
            elsif v_entry.max_output_tokens < 1 or not isfinite(v_entry.as_of)
                or not isfinite(v_entry.retires_on) or exists (
                select from jsonb_each(v_entry.service_tiers) t, generate_series(0, 2) n
                where ((t.value -> n)::numeric between 0.01 and 100) is not true
            ) then
                perform devart_private.refuse_argument(
                    'catalog', 'Its max_output_tokens, service_tiers or a date is out of range.');
            end if;
            delete from devart.model_catalog c
            where c.provider = v_entry.provider and c.model = v_entry.model;
            insert into devart.model_catalog select (v_entry).*;
        end loop;
        v_json := null;
        update devart.model_catalog c set as_of = least(e.as_of, current_date)
        from jsonb_to_recordset(p_entries) as e (provider text, model text, as_of date)
        where c.provider = e.provider and c.model = e.model
          and c.as_of < least(e.as_of, current_date);
    exception when data_exception or not_null_violation or check_violation then
        perform devart_private.refuse_argument('catalog', format(
            'has an invalid entry for the model "%s": %s', left(v_json ->> 'model', 200),
            left(sqlerrm, 200)));
    end;
end
$$;

-- Copies the catalog's prices and output limits to all models, except where an admin has overridden
-- them. `catalog`: newer entries to load first, as objects with the columns of
-- devart.model_catalog or as genai-prices publishes them. Returns the prices that differed, per
-- million tokens or thousand searches.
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
    -- Advance before loading, so that a due change does not overwrite a loaded price, and again
    -- afterwards for the loaded changes.
    perform devart_private.advance_model_catalog();
    perform devart_private.load_model_catalog(
        devart_private.catalog_entries_in(coalesce(update_model_prices.catalog, '[]')));
    perform devart_private.advance_model_catalog();
    for v_price in select * from devart_private.model_price_differences() loop
        return query select v_price.model, v_price.unit,
            trim_scale(v_price.old_usd * v_price.quoted_per),
            trim_scale(v_price.usd * v_price.quoted_per), v_price.is_override;
        continue when v_price.is_override;
        perform devart_private.copy_listed_price(
            v_price.model_id, v_price.unit, v_price.usd, v_price.above_units, v_price.usd_above);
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
