-- The services $1, locked in id order. The first columns are those of ../candidates.sql.
select
    s.id, s.status::text, s.spent_usd, s.held_usd, case when s.hard_limit then s.budget_usd end,
    s.next_alert_usd, s.window_end <= clock_timestamp(), false,
    case when s.deferred_until > clock_timestamp() then s.deferred_until end,
    'service', s.window_id, s.raised_usd > 0
from devart.service_registry s
where s.id = any ($1)
order by s.id for no key update
