-- Locks the claim and approval holds of task $1 on service $2 that no call has used.
select h.id, h.amount_usd
from devart.holds h
where h.task_id = $1 and h.status = 'HELD' and h.follows_lease and not h.dispatched
  and $2 in (h.service_id, h.delegated_from)
order by h.id for no key update
