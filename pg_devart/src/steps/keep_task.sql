-- Locks task $1 under lease $2 and extends the lease to $4 seconds from now. If $3 is not null, the
-- task must belong to that agent. Returns the lease's expiry time. The lease is extended at most
-- about once a second, because updating the task costs more than saving a step.
with held as materialized (
    select t.id, t.lease_expires_at
    from devart.tasks t
    where t.id = $1 and t.lease_token = devart_private.seal_lease_token($2)
      and t.status = 'IN_PROGRESS' and ($3 is null or t.agent_id = $3)
    for no key update
), extended as (
    update devart.tasks t set lease_expires_at = now() + make_interval(secs => $4)
    from held h
    where t.id = h.id and h.lease_expires_at < now() + make_interval(secs => $4 - least(1, $4 / 2))
    returning t.lease_expires_at
)
select coalesce((select e.lease_expires_at from extended e), h.lease_expires_at) from held h
