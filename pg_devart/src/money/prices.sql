-- The current unit prices of service $1 in US dollars, in the format of devart_core::price::Prices.
-- Null if it has none.
select jsonb_object_agg(
    p.unit, devart_private.price_json(
        p.usd_per_unit, p.above_units, p.usd_per_unit_above, p.above_total_input))
from (
    select distinct on (v.unit)
        v.unit, v.usd_per_unit, v.above_units, v.usd_per_unit_above, v.above_total_input,
        v.effective_to
    from devart.service_prices v
    where v.service_id = $1 and v.effective_from <= clock_timestamp()
    order by v.unit, v.effective_from desc
) p
where coalesce(p.effective_to > clock_timestamp(), true)
