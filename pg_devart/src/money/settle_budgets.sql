-- Settles into those of the locked budgets $4 whose open window is in $1. Adds $2 to the spend
-- (negative for a correction) and subtracts $3 from the held amount. Returns each budget, its
-- window, whether an alert is due (see take_locked.sql), and whether it is raised for a task.
update devart.budgets b
set spent_usd = b.spent_usd + $2, held_usd = b.held_usd - $3
where b.id = any ($4) and b.window_id = any ($1)
returning
    b.id, b.window_id, $2 > 0 and coalesce(b.spent_usd >= b.next_alert_usd, false), b.raised_usd > 0
