-- Undoes the claim of the picked task $1 and schedules it for $2, when its service's deferral ends.
update devart.tasks t
set status = 'SCHEDULED', run_at = $2::timestamptz,
    attempt = t.attempt - 1, agent_id = null, lease_token = null, lease_expires_at = null
where t.id = $1
