-- Settles into window $2 of service $1, if it is open. Adds $3 to the spend (negative for a
-- correction) and subtracts $4 from the held amount. The last two columns are whether an alert is
-- due (see take_locked.sql) and whether the limit is raised for a task.
update devart.service_registry s
set spent_usd = s.spent_usd + $3, held_usd = s.held_usd - $4
where s.id = $1 and s.window_id = $2
returning
    s.status = 'SUSPENDED', case when s.hard_limit then s.budget_usd - s.spent_usd - s.held_usd end,
    $3 > 0 and coalesce(s.spent_usd >= s.next_alert_usd, false), s.raised_usd > 0
