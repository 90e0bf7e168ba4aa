-- Usage that a provider bills and that has no price. No budget sees it, so after the first such
-- call a hard limit admits no further one.

-- Alerts once for each model and unit that has no price.
create or replace function devart_private.alert_unpriced(p_call devart.model_calls, p_units jsonb)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_unit text;
begin
    for v_unit in
        insert into devart_private.unpriced_units as n (service_id, unit)
        select m.id, u.unit from devart.models m, jsonb_array_elements_text(p_units) as u (unit)
        where m.id = p_call.service_id
        on conflict do nothing
        returning n.unit
    loop
        perform devart_private.alert('usage_unpriced', p_call.service_id::text, jsonb_build_object(
            'service_id', p_call.service_id, 'service', p_call.model_used, 'unit', v_unit,
            'call_id', p_call.id));
    end loop;
end
$$;

-- A unit of a request's tools or service tiers that this model has used, and that has no price.
create or replace function devart_private.unpriced_unit(
    p_model devart.models, p_tools jsonb, p_tiers jsonb
)
returns text language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_prices jsonb;
    v_tiers text[];
begin
    if not exists (select from devart_private.unpriced_units u where u.service_id = p_model.id) then
        return null;
    end if;
    v_prices := devart_private.model_call_prices(p_model.id, p_model.upstream);
    v_tiers := (devart_private.prices_in_tiers(p_model, p_tiers - 'flex', v_prices)).unknown_tiers;
    return (
        select min(u.unit) from devart_private.unpriced_units u
        where u.service_id = p_model.id and not v_prices ? u.unit and case u.unit
            when 'regional_request' then 'us' = any (v_tiers)
            when 'priority_request' then 'us' <> any (v_tiers)
            when 'maps_search' then p_tools ? u.unit and not v_prices ? 'web_search'
            else p_tools ? u.unit end);
end
$$;

-- The refusal of a call that has such a unit under a hard limit, or null.
create or replace function devart_private.unpriced_refusal(
    p_call devart.model_calls, p_model devart.models, p_tools jsonb, p_tiers jsonb
)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_unit constant text := case when p_tools <> '[]' or p_tiers <> '[]'
        then devart_private.unpriced_unit(p_model, p_tools, p_tiers) end;
begin
    if v_unit is null then
        return null;
    end if;
    return case when devart_private.has_hard_limit(p_call, p_model.id) then jsonb_build_object(
        'code', 'usage_unpriced', 'reason', format(
            'its unit %1$s has no price, so no budget can limit it. An admin sets one, which may '
            'be 0, on the model''s page under Services, or with: '
            'select devart.set_service_price(%2$L, %1$L, USD)', v_unit, p_model.id)) end;
end
$$;
