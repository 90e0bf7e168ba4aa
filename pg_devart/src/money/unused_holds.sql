-- What a claim or an approval holds for the task $1 on the service $2 and no call has used, locked.
select h.id, h.amount_usd
from devart.holds h
where h.task_id = $1 and h.status = 'HELD' and h.follows_lease and not h.dispatched
  and $2 in (h.service_id, h.delegated_from)
order by h.id for no key update
