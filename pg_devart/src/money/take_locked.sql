-- Adds $2 to the spend and $3 to the held amount of service $1, which the caller has locked and
-- checked. The last column is whether an alert is due. Spending zero crosses no threshold, so free
-- calls still work with a limit of 0.
update devart.service_registry s
set spent_usd = s.spent_usd + $2, held_usd = s.held_usd + $3
where s.id = $1
returning
    s.window_id, s.spent_usd,
    case when s.hard_limit then s.budget_usd - s.spent_usd - s.held_usd end,
    s.status = 'SUSPENDED',
    $2 > 0 and coalesce(s.spent_usd >= s.next_alert_usd, false)
