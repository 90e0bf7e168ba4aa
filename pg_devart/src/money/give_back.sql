-- Undoes the claim of the picked task $1, which stays in its queue.
update devart.tasks t
set attempt = t.attempt - 1, agent_id = null, lease_token = null, lease_expires_at = null
where t.id = $1
