-- What people granted the task $1 with the service $2 (approvals/approval_budget.sql) and no claim has
-- taken up, locked.
select h.id, h.amount_usd
from devart.holds h
where h.task_id = $1 and h.status = 'HELD' and h.follows_lease and h.attempt is null
  and not h.dispatched and h.expires_at > clock_timestamp()
  and coalesce(h.delegated_from, h.service_id) = $2
order by h.id for no key update
