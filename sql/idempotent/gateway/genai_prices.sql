-- Converts the JSON that genai-prices publishes into entries of devart.model_catalog, for
-- update_model_prices and for services/gateway/catalog/generate.py.

-- Whether a name satisfies a model's `match` clause.
create or replace function devart_private.genai_matches(p_clause jsonb, p_name text)
returns boolean language plpgsql immutable
set search_path = pg_catalog, pg_temp as $$
begin
    if p_clause ?| '{or,and}' then
        return (
            select case when p_clause ? 'or' then bool_or(m.is_match) else bool_and(m.is_match) end
            from jsonb_array_elements(coalesce(p_clause -> 'or', p_clause -> 'and')) as c (clause),
                devart_private.genai_matches(c.clause, p_name) as m (is_match));
    end if;
    return coalesce(
        p_name = lower(p_clause ->> 'equals'),
        starts_with(p_name, lower(p_clause ->> 'starts_with')),
        starts_with(reverse(p_name), reverse(lower(p_clause ->> 'ends_with'))),
        strpos(p_name, lower(p_clause ->> 'contains')) > 0,
        p_name ~ (p_clause ->> 'regex'), false);
end
$$;

-- The prices on a day. The last entry of the list whose constraint holds applies. If prices depend
-- on the time of day, the highest is used.
create or replace function devart_private.genai_prices_on(p_conditions jsonb, p_day date)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    with begun as (
        select c.place, c.entry -> 'prices' as prices,
            coalesce(nullif(c.entry -> 'constraint', 'null'), '{}') - 'start_date' = '{}' as all_day
        from jsonb_array_elements(p_conditions) with ordinality as c (entry, place)
        where c.place = 1 or coalesce((c.entry #>> '{constraint,start_date}')::date <= p_day, true))
    select b.prices from begun b
    where b.place >= (select coalesce(max(a.place), 1) from begun a where a.all_day)
    order by coalesce(b.prices #>> '{output_mtok,base}', b.prices ->> 'output_mtok')::numeric
        desc nulls last, b.place desc
    limit 1
$$;

-- The catalog's price columns, without those that p_prices lacks. Null for prices that the catalog
-- cannot express: none for input tokens, or several thresholds.
create or replace function devart_private.genai_price_columns(p_prices jsonb)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    with prices as (
        select k.place, k.name, p_prices -> k.key -> 'tiers' as tiers, trim_scale(round(
            coalesce(p_prices -> k.key ->> 'base', p_prices ->> k.key)::numeric, 6)) as usd
        from unnest(
            array['input_mtok', 'output_mtok', 'cache_read_mtok', 'cache_write_mtok',
                  'cache_write_1h_mtok', 'web_searches_kcount'],
            array['input_price', 'output_price', 'cached_input_price', 'cache_write_price',
                  'cache_write_1h_price', 'web_search_price']
        ) with ordinality as k (key, name, place)
    ), thresholds as (
        select distinct (t.tier ->> 'start')::int as tokens
        from prices p, jsonb_array_elements(p.tiers) as t (tier) where p.place <= 5)
    select '{"output_price": 0}' || jsonb_strip_nulls(jsonb_object_agg(p.name, p.usd))
        || jsonb_build_object(
            'tier_tokens', (select min(t.tokens) from thresholds t),
            'tier_prices', jsonb_agg(
                trim_scale(round((p.tiers -> 0 ->> 'price')::numeric, 6)) order by p.place
            ) filter (where p.place <= 5 and exists (select from thresholds)))
    from prices p
    having p_prices ->> 'input_mtok' is not null and (select count(*) from thresholds) <= 1
$$;

-- The catalog's column media_prices, or {} if the model has none. Gemini's audio without a price of
-- its own costs as much as text.
create or replace function devart_private.genai_media_column(p_id text, p_prices jsonb)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    with prices as (
        select jsonb_object_agg(p.key, coalesce(p.value -> 'base', p.value)) as usd
        from jsonb_each(jsonb_strip_nulls(p_prices)) p
    ), units (unit, media, text) as (
        select u.* from prices p, lateral (values
            ('audio_input_token', p.usd -> 'input_audio_mtok', p.usd -> 'input_mtok'),
            ('audio_cached_token', p.usd -> 'cache_audio_read_mtok', p.usd -> 'cache_read_mtok'),
            ('audio_output_token', p.usd -> 'output_audio_mtok', p.usd -> 'output_mtok'),
            ('image_input_token', p.usd -> 'input_image_mtok', p.usd -> 'input_mtok'),
            ('image_cached_token', p.usd -> 'cache_image_read_mtok', p.usd -> 'cache_read_mtok'),
            ('image_output_token', p.usd -> 'output_image_mtok', p.usd -> 'output_mtok'),
            ('video_input_token', p.usd -> 'input_video_mtok', p.usd -> 'input_mtok'),
            ('video_output_token', p.usd -> 'output_video_mtok', p.usd -> 'output_mtok')) u)
    select case when count(*) > 0 then jsonb_build_object(
        'media_prices', jsonb_object_agg(u.unit, trim_scale(round(
            greatest(u.media::numeric - coalesce(u.text::numeric, 0), 0), 6)))) else '{}' end
    from units u
    where u.media is not null or starts_with(p_id, 'gemini') and starts_with(u.unit, 'audio')
$$;

-- The clauses that give a model other names than its id, or null.
create or replace function devart_private.genai_aliases(p_model jsonb)
returns jsonb language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select jsonb_agg(c.clause)
    from jsonb_array_elements(coalesce(
        p_model #> '{match,or}', jsonb_build_array(p_model -> 'match'))) as c (clause)
    where c.clause not in ('null', jsonb_build_object('equals', lower(p_model ->> 'id')))
$$;

-- A model's catalog columns for today, with its announced price changes. Returns null in the same
-- cases as genai_price_columns.
create or replace function devart_private.genai_columns(p_model jsonb)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_today constant date := now() at time zone 'UTC';
    v_prices constant jsonb := p_model -> 'prices';
    v_id constant text := p_model ->> 'id';
    v_current jsonb := v_prices;
    v_changes jsonb;
begin
    if jsonb_typeof(v_prices) = 'array' then
        v_current := devart_private.genai_prices_on(v_prices, v_today);
        select jsonb_object_agg(
            d.day, c.columns || devart_private.genai_media_column(v_id, p.prices))
        into v_changes
        from (
            select distinct (e.entry #>> '{constraint,start_date}')::date as day
            from jsonb_array_elements(v_prices) as e (entry)) d,
            devart_private.genai_prices_on(v_prices, d.day) as p (prices),
            devart_private.genai_price_columns(p.prices) as c (columns)
        where d.day > v_today and c.columns is not null;
    elsif jsonb_typeof(v_prices) is distinct from 'object' then
        perform devart_private.refuse_argument('prices', 'must be an object or an array');
    end if;
    return devart_private.genai_price_columns(v_current)
        || devart_private.genai_media_column(v_id, v_current)
        || jsonb_build_object(
            'price_changes', coalesce(v_changes, '{}'),
            'deprecated', nullif((p_model ->> 'deprecated')::boolean, false));
end
$$;

-- Entries for the providers that the gateway can call. p_names: objects with a provider and a
-- model. genai-prices lists several models of OpenAI and Anthropic under one id, although their
-- limits differ, so each of these names gets an entry with the prices of the first model that
-- matches it. Errors: 22023.
create or replace function devart_private.entries_of_genai_prices(p_providers jsonb, p_names jsonb)
returns setof jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_provider text;
    v_models jsonb;
    v_name text;
    v_model jsonb;
    v_columns jsonb;
begin
    for v_provider, v_models in
        select replace(p.entry ->> 'id', '-', ''), p.entry -> 'models'
        from jsonb_array_elements(p_providers) as p (entry)
        where p.entry ->> 'id' in (
            'anthropic', 'azure', 'cerebras', 'deepseek', 'fireworks', 'google', 'groq', 'mistral',
            'openai', 'openrouter', 'together', 'x-ai')
    loop
        v_name := null;
        for v_name, v_model in
            with models as (
                select m.entry ->> 'id' as id, m.entry, m.place
                from jsonb_array_elements(v_models) with ordinality as m (entry, place))
            select m.id, m.entry from models m
            union all
            select n.model, f.entry
            from jsonb_to_recordset(p_names) as n (provider text, model text), lateral (
                select m.entry from models m
                where devart_private.genai_matches(m.entry -> 'match', lower(n.model))
                order by m.place limit 1) f
            where n.provider = v_provider and v_provider in ('anthropic', 'openai')
              and not exists (select from models m where m.id = n.model)
        loop
            v_columns := devart_private.genai_columns(v_model);
            continue when v_columns is null;
            return next v_columns || jsonb_build_object(
                'provider', v_provider, 'model', v_name, 'aliases',
                case when v_name = v_model ->> 'id' then devart_private.genai_aliases(v_model) end);
        end loop;
    end loop;
exception when data_exception then
    perform devart_private.refuse_argument('catalog', format(
        'has invalid data of genai-prices for %s: %s',
        concat_ws(' at ', 'the model "' || left(v_name, 200) || '"', v_provider),
        left(sqlerrm, 200)));
end
$$;
