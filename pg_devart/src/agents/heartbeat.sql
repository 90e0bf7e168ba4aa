-- Records a heartbeat of agent $1, stores its detail $2, and extends its leases to $3 seconds from
-- now. If $2 has lease_tokens, only those leases are extended. A restarted agent thereby lets the
-- leases of its crashed process expire, instead of renewing them forever.
with listed as (
    select devart_private.seal_lease_token(token::uuid) as token
    from jsonb_array_elements_text($2 -> 'lease_tokens') token
),
-- Lock in id order, as a concurrent batch completion does.
held as (
    select t.id
    from devart.tasks t
    where t.agent_id = $1 and t.status = 'IN_PROGRESS'
      -- A subquery is hashed, whereas an array would be searched for each task.
      and (($2 ? 'lease_tokens') is not true or t.lease_token in (select l.token from listed l))
    order by t.id
    for no key update of t
),
extended as (
    update devart.tasks t
    set lease_expires_at = now() + make_interval(secs => $3)
    from held h
    where t.id = h.id
    returning t.id
),
active as (
    select count(*)::int as tasks
    from devart.tasks t
    where t.agent_id = $1 and t.status = 'IN_PROGRESS'
)
update devart.agents a
set last_heartbeat_at = now(),
    detail = coalesce($2 - 'lease_tokens', a.detail),
    active_task_count = active.tasks,
    status = case
        when a.status = 'DEACTIVATED' then a.status
        when active.tasks > 0 then 'BUSY'
        else 'IDLE'
    end::devart.agent_status
from active
where a.id = $1
returning jsonb_build_object(
    'status', a.status,
    'leases_extended', (select count(*) from extended),
    'active_task_count', a.active_task_count,
    'stop', a.status = 'DEACTIVATED',
    'stops', devart_private.stops_of_agent(a.id),
    'queues', devart_private.queues_of(a.project_id, a.capabilities, a.takes_general_tasks))
