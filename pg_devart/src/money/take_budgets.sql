-- Adds $2 to the spend and $3 to the held amount of the locked budgets $1. Returns each id and
-- whether an alert is due (see take_locked.sql).
update devart.budgets b
set spent_usd = b.spent_usd + $2, held_usd = b.held_usd + $3
where b.id = any ($1)
returning b.id, $2 > 0 and coalesce(b.spent_usd >= b.next_alert_usd, false)
