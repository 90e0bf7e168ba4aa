-- Adds $2 to the spend and $3 to the held amount of service $1, if its window is open, its limit
-- has room (zero always fits) and no alert is due. Further conditions:
-- - If $6 is false, the service must have no fallback, and no budget may apply to the agent or
--   gateway key $4 or the task $5.
-- - If $7 is true, the service must not be deferred.
-- - Unless $8 is null, the total held must stay within that fraction of the limit, so that no
--   single agent can exceed its share.
-- - The paying project $9 must be able to use the service.
update devart.service_registry s
set spent_usd = s.spent_usd + $2, held_usd = s.held_usd + $3
where s.id = $1 and devart_private.serves(s, $9)
  and (s.status = 'ACTIVE' or s.status = 'SUSPENDED' and $2 + $3 = 0)
  and (not $7 or s.deferred_until is null or s.deferred_until <= clock_timestamp())
  and s.window_end > clock_timestamp()
  and (s.next_alert_usd is null or s.spent_usd + $2 < s.next_alert_usd)
  and (
      s.budget_usd is null or not s.hard_limit
      or s.spent_usd + s.held_usd + $2 + $3 <= s.budget_usd
          and ($8 is null or s.held_usd + $3 <= s.budget_usd * $8)
      or $2 + $3 = 0
  )
  and ($6 or (
      s.substitute_service_id is null
      and not exists (select from devart_private.applicable_budgets($9, $4, $5))
  ))
returning
    s.window_id, s.spent_usd,
    case when s.hard_limit then s.budget_usd - s.spent_usd - s.held_usd end,
    s.status = 'SUSPENDED'
