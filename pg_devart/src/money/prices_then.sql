-- The unit prices of service $1 as they were recorded at time $2, ignoring later corrections. A
-- unit that had no price then gets the price since recorded for that time. The format is that of
-- prices.sql.
select jsonb_object_agg(p.unit, p.price)
from (
    select distinct on (v.unit) v.unit, v.price
    from (
        select o.unit, o.price, o.effective_from, true as is_past
        from devart_private.past_prices o
        where o.service_id = $1 and o.known_from <= $2 and o.known_until > $2
          and o.effective_from <= $2 and coalesce(o.effective_to > $2, true)
        union all
        select n.unit,
            devart_private.price_json(
                n.usd_per_unit, n.above_units, n.usd_per_unit_above, n.above_total_input),
            n.effective_from, false
        from devart.service_prices n
        where n.service_id = $1 and n.effective_from <= $2 and coalesce(n.effective_to > $2, true)
    ) v
    order by v.unit, v.is_past desc, v.effective_from desc
) p
