-- Adds $2 to what is spent and $3 to what is held of the service $1: in its open window, within its
-- limit (what is free always is), and when nobody must be told. $6 false: only if nothing else has
-- a say, so no substitute and no budget that applies to agent $4 or task $5. $7: only while the
-- service is not deferred. $8: only while all that is held is no more than this share of the limit,
-- so that no single agent has more; null: however much it is. $9: the project that pays. $4 can be
-- a gateway key too.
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
