-- The hold that people granted the task $1, locked, if they granted it for what the task costs now:
-- service $3, and at least $4 US dollars. What they granted for a call stays for that
-- (granted.sql). With its amount, whether it counts in the budget of agent $2 and in no other
-- agent's, and the service that it is held at.
select h.id, h.amount_usd, not exists (
    select from devart.budgets b
    where b.scope = 'agent' and b.scope_id in ($2, h.agent_id)
      and (b.scope_id = $2) <> (b.id = any (h.budget_ids))
), h.service_id
from devart.holds h
where h.task_id = $1 and h.status = 'HELD' and h.follows_lease and h.attempt is null
  and not h.dispatched and not h.for_call and h.expires_at > clock_timestamp()
  and coalesce(h.delegated_from, h.service_id) = $3 and h.amount_usd >= $4
limit 1
for no key update of h
