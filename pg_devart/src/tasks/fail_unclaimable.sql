-- Fails the unclaimable task $1 with reason $2. Clears the agent, which never received the task.
update devart.tasks t
set status = 'FAILED', finished_at = now(), last_error = $2, agent_id = null, lease_token = null,
    lease_expires_at = null
where t.id = $1
