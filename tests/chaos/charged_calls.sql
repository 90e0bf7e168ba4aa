-- Each model call with its hold and what the ledger has for it. A call without a hold, or a hold
-- without a call, has nulls.
select id, c.tags ->> 'request' as request, c.outcome::text as outcome, c.cost_usd,
    h.amount_usd as held_usd, l.settlements, l.charged_usd
from devart.model_calls c
full join (select o.id, o.amount_usd from devart.holds o where o.for_gateway) h using (id)
cross join lateral (
    select count(*) filter (where e.kind = 'settle') as settlements,
        coalesce(sum(e.amount_usd) filter (where e.kind in ('settle', 'overage', 'adjustment')), 0)
            as charged_usd
    from devart.charges e where e.hold_id = h.id) l
