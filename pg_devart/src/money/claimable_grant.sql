-- Locks the approved hold of task $1, if it covers the task's current cost: at least $4 US dollars
-- on service $3. A hold approved for a specific call is left for that call (granted.sql). Returns
-- its id, its amount, whether it counts against the budget of agent $2 and no other agent's, and
-- its service.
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
