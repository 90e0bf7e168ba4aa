-- Locks task $1 under lease $2 and returns its retry count and limit. If $3 is not null, the task
-- must belong to that agent.
select t.retry_count, t.max_retries
from devart.tasks t
where t.id = $1 and t.lease_token = devart_private.seal_lease_token($2)
  and t.status = 'IN_PROGRESS' and ($3 is null or t.agent_id = $3)
for no key update of t
