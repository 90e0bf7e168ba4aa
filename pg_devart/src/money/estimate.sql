-- The default estimate for a call to service $1 for the optional task $2: the recent p95 cost of
-- such calls, and at least the service's floor. Null if there is neither.
select greatest(s.estimate_floor_usd, (
    select e.p95_usd
    from devart_private.kinds_of_call($2) with ordinality as k (kind, "position")
    join devart_private.cost_estimates e on e.service_id = s.id and e.kind = k.kind
    order by k."position" limit 1
))
from devart.service_registry s
where s.id = $1
