-- The tasks that agent $1 still holds from its claim with key $2: claimed_columns.sql and the hold.
-- They are found by their lease tokens, which claim.sql and start.sql derive from the key. An
-- expired lease counts until the task is requeued.
    (
        select h.id
        from devart.holds h
        where h.task_id = t.id and h.status = 'HELD' and h.follows_lease and h.attempt = t.attempt
        limit 1
    )
from devart.tasks t
where t.agent_id = $1 and t.status = 'IN_PROGRESS'
  and t.lease_token = md5($2::text || t.id::text || t.attempt::text)::uuid
order by t.priority, t.ready_at
