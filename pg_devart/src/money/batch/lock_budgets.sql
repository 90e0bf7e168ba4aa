-- The budgets $1, locked in id order, with the columns of lock_services.sql.
select
    b.id, 'ACTIVE', b.spent_usd, b.held_usd, case when b.hard_limit then b.budget_usd end,
    b.next_alert_usd, b.window_end <= clock_timestamp(), false, null::timestamptz,
    b.scope::text, b.window_id, b.raised_usd > 0
from devart.budgets b
where b.id = any ($1)
order by b.id for no key update
