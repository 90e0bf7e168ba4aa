-- Models: services with a provider and an upstream name, which the gateway can call.

create or replace trigger models_audit after insert or update or delete on devart.models
    for each row execute function devart_private.audit();

-- Prices are US dollars per million tokens.
create or replace view devart.model_status with (security_invoker = true) as
select
    m.id, s.name, m.provider, m.upstream, m.max_output_tokens, s.status, s.budget_usd, s.period,
    s.spent_usd, s.held_usd, f.name as fallback, p.input_price, p.output_price,
    p.cached_input_price, p.cache_write_price, m.created_at,
    strpos(m.upstream, '*') > 0 as is_pattern,
    case
        when not g.is_online then 'no_gateway'
        when m.provider <> all (g.providers) then 'no_provider'
        when h.is_working then 'ok'
        when not h.is_working then 'failing'
        else 'untested'
    end as health,
    case when g.is_online and m.provider <> all (g.providers) then format(
        'The gateway has no provider named %s (it has: %s). Correct the name, or set %s and '
        'restart the gateway.',
        m.provider, coalesce(nullif(array_to_string(g.providers, ', '), ''), 'none'),
        case when m.provider in ('openai', 'anthropic') then upper(m.provider) || '_API_KEY'
            else 'GATEWAY_PROVIDER_' || upper(m.provider) || '_URL' end)
        else h.last_error
    end as last_error,
    case when not g.is_online or m.provider = any (g.providers) then h.last_error_at end
        as last_error_at,
    devart_private.model_retirement(m.id) as retirement,
    devart_private.model_price_warning(m.id) as price_warning
from devart.models m
join devart.service_status s on s.id = m.id
left join devart.service_status f on f.id = s.substitute_service_id
left join devart.model_health h on h.id = m.id
cross join (
    select count(*) > 0 as is_online, array_remove(array_agg(distinct k.name), null) as providers
    from devart.gateways w left join jsonb_object_keys(w.providers) as k (name) on true
    where w.online_until > now()
) g
cross join lateral (
    select
        max(n.price) filter (where n.unit = 'input_token') as input_price,
        max(n.price) filter (where n.unit = 'output_token') as output_price,
        max(n.price) filter (where n.unit = 'cached_input_token') as cached_input_price,
        max(n.price) filter (where n.unit = 'cache_write_token') as cache_write_price
    from (
        select c.unit, trim_scale(c.usd_per_unit * 1e6) as price from devart.service_prices c
        where c.service_id = m.id and c.effective_from <= clock_timestamp()
          and coalesce(c.effective_to > clock_timestamp(), true)) n
) p;

-- Errors: 22023 a price is negative, too small to store, or a million dollars or more.
create or replace function devart_private.check_model_prices(p_prices numeric[])
returns void language plpgsql immutable
set search_path = pg_catalog, pg_temp as $$
declare
    v_fields constant text[] :=
        array['input_price', 'output_price', 'cached_input_price', 'cache_write_price'];
begin
    for v_index in 1..4 loop
        perform devart_private.check_amount(v_fields[v_index], p_prices[v_index], 1e6);
        if p_prices[v_index] <> 0 and p_prices[v_index] < 0.000001 then
            perform devart_private.refuse_argument(
                v_fields[v_index], 'must be 0 or at least 0.000001 dollars per million tokens');
        end if;
    end loop;
end
$$;

-- Errors: P0002 no model has this name.
create or replace function devart_private.fallback_named(p_name text)
returns uuid language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_id uuid := (
        select m.id from devart.models m join devart.service_registry s on s.id = m.id
        where s.name = p_name);
begin
    if v_id is null and p_name is not null then
        perform devart_private.refuse_argument(
            'fallback', format('%s is not a model. Add that model first', left(p_name, 200)),
            'P0002');
    end if;
    return v_id;
end
$$;

-- The id of the service for the model with this name, which is created if necessary. The service
-- of a removed model is enabled again, without its budget and fallback.
-- Errors: 23505 the name belongs to another service.
create or replace function devart_private.service_of_model(p_name text)
returns uuid language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_id uuid;
begin
    insert into devart.service_registry as s (name, project_id, shared)
    values (p_name, devart.default_project(), true)
    on conflict (name) do nothing returning s.id into v_id;
    if found then
        return v_id;
    end if;
    select s.id into v_id from devart.service_registry s where s.name = p_name;
    if exists (select from devart.models m where m.id = v_id) then
        return v_id;
    end if;
    delete from devart_private.removed_models r using devart.service_registry s
    where r.id = v_id and s.id = v_id and s.status = 'DISABLED';
    if found then
        perform devart.update_service(v_id, '{"status": "ACTIVE", "budget_usd": null,
            "period": "none", "hard_limit": true, "substitute_service_id": null}');
    -- A concurrent call may have added the model again.
    elsif not exists (select from devart.models m where m.id = v_id) then
        perform devart_private.refuse_argument('name', format(
            'A service named "%s" already exists. Choose another name, or rename that service.',
            p_name), '23505');
    end if;
    return v_id;
end
$$;

-- Adds a model, or updates the one with this name, in which case omitted arguments keep their
-- values. Clients ask the gateway for `name`, and it calls `upstream` (default: the name) at
-- `provider`. Prices are US dollars per million tokens. Provider, prices and max_output_tokens
-- default to devart.model_catalog. budget_usd resets each `period` (default: never). `fallback`
-- names the model that is called when this one is over budget or its provider fails. A name with *
-- is a pattern, which serves every matching model of the catalog at that model's prices.
-- Errors: 22023 the catalog does not have the model and provider or prices are missing, or an
-- argument is out of range, 23514 an invalid name, 23505 a service that is not a model has the
-- name, P0002 no such fallback, 42501 not an admin.
create or replace function devart.add_model(
    name text, provider text default null, upstream text default null,
    input_price numeric default null, output_price numeric default null,
    cached_input_price numeric default null, cache_write_price numeric default null,
    max_output_tokens int default null, budget_usd numeric default null,
    period devart.budget_period default null, fallback text default null
)
returns uuid language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_given numeric[] := array[
        add_model.input_price, add_model.output_price, add_model.cached_input_price,
        add_model.cache_write_price];
    v_id uuid;
    v_old devart.models;
    v_provider text;
    v_upstream text;
    v_entry devart.model_catalog;
    v_is_new boolean;
    v_changes jsonb;
begin
    perform devart_private.require_installation_admin('money');
    if add_model.name is null then
        perform devart_private.refuse_argument('name', 'is required');
    end if;
    perform devart_private.check_length('name', add_model.name, 200);
    perform devart_private.check_length('upstream', add_model.upstream, 200);
    perform devart_private.check_length('provider', add_model.provider, 64);
    perform devart_private.check_model_prices(v_given);
    perform devart_private.check_amount('budget_usd', add_model.budget_usd, 1e12);
    v_changes := jsonb_strip_nulls(jsonb_build_object(
        'budget_usd', add_model.budget_usd, 'period', add_model.period,
        'substitute_service_id', devart_private.fallback_named(add_model.fallback)));
    if v_changes ->> 'substitute_service_id' = (
        select s.id::text from devart.service_registry s where s.name = add_model.name) then
        perform devart_private.refuse_argument('fallback', 'must be another model');
    elsif strpos(add_model.name, '*') = 0 and exists (
        select from devart.models m
        where m.id = (v_changes ->> 'substitute_service_id')::uuid and strpos(m.upstream, '*') > 0
          and not devart_private.matches_model_pattern(add_model.name, m.upstream)) then
        perform devart_private.refuse_argument(
            'fallback', 'is a pattern that does not match this name. Add and use a single model');
    end if;

    v_id := devart_private.service_of_model(add_model.name);
    select m.* into v_old from devart.models m where m.id = v_id;
    v_upstream := coalesce(add_model.upstream, v_old.upstream, add_model.name);
    v_provider := coalesce(replace(lower(add_model.provider), '-', '_'), v_old.provider);
    if strpos(v_upstream, '*') > 0 and v_upstream not in (add_model.name, coalesce(
        v_old.upstream, '')) then
        perform devart_private.refuse_argument(
            'upstream', 'cannot be a pattern. Use the pattern as the name of the model');
    end if;
    v_entry := devart_private.catalog_defaults(v_provider, v_upstream);
    v_provider := coalesce(v_provider, v_entry.provider);
    if v_provider is null then
        perform devart_private.refuse_argument('provider', format(
            'is required: the catalog has no OpenAI or Anthropic model %s. Run: devart model add '
            '%s --provider PROVIDER --input-price USD --output-price USD',
            v_upstream, add_model.name));
    end if;
    v_is_new := (v_provider, v_upstream) is distinct from (v_old.provider, v_old.upstream);

    if v_changes <> '{}' then
        perform devart.update_service(v_id, v_changes);
    end if;
    insert into devart.models as m (id, provider, upstream, max_output_tokens, enforces_max_output)
    values (v_id, v_provider, v_upstream, coalesce(
        add_model.max_output_tokens,
        case when v_is_new then v_entry.max_output_tokens else v_old.max_output_tokens end),
        add_model.max_output_tokens is not null or not v_is_new and v_old.enforces_max_output)
    on conflict (id) do update
        set provider = excluded.provider, upstream = excluded.upstream,
            max_output_tokens = excluded.max_output_tokens,
            enforces_max_output = excluded.enforces_max_output;
    delete from devart.model_health h where h.id = v_id and v_is_new;
    perform devart_private.set_model_prices(v_id, v_given, v_entry, v_is_new);
    if not devart_private.has_prices(v_id, '{"input_token": 1, "output_token": 1}') then
        perform devart_private.refuse_argument('input_price', format(
            'and output_price are required: the catalog has no price for %s at %s. Run: devart '
            'model add %s --provider %2$s --upstream %1$s --input-price USD --output-price USD '
            '(dollars per million tokens; 0 for a local model)%4$s',
            v_upstream, v_provider, add_model.name,
            '. Or did you mean --provider '
                || (devart_private.catalog_defaults(null, v_upstream)).provider || '?'));
    end if;
    return v_id;
end
$$;

-- Removes a model from the gateway and from the fallbacks of other models. Its service is disabled
-- and keeps its ledger. add_model enables it again, without its budget and fallback.
-- Errors: P0002 no such model, 42501 not an admin.
create or replace function devart.remove_model(model_id uuid)
returns void language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_served uuid[] := array(
        select s.id from devart.service_registry s join devart.models m on m.id = s.id
        where s.substitute_service_id = remove_model.model_id order by s.id);
begin
    perform devart_private.require_installation_admin('money');
    perform devart_private.lock_services(v_served || remove_model.model_id, true);
    delete from devart.models m where m.id = remove_model.model_id;
    if not found then
        perform devart_private.refuse_argument(
            'model_id', format('%s is not the id of a model', remove_model.model_id), 'P0002');
    end if;
    insert into devart_private.removed_models (id) values (remove_model.model_id)
    on conflict do nothing;
    perform devart.update_service(u.id, '{"substitute_service_id": null}')
    from unnest(v_served) as u (id);
    perform devart.update_service(remove_model.model_id, '{"status": "DISABLED"}');
end
$$;
