-- Locks the approved holds of task $1 on service $2 that no claim has adopted
-- (approvals/approval_budget.sql).
select h.id, h.amount_usd
from devart.holds h
where h.task_id = $1 and h.status = 'HELD' and h.follows_lease and h.attempt is null
  and not h.dispatched and h.expires_at > clock_timestamp()
  and coalesce(h.delegated_from, h.service_id) = $2
order by h.id for no key update
