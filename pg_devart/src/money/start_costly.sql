-- Starts the picked task $1, whose money is reserved.
update devart.tasks t set status = 'IN_PROGRESS', claimed_at = now() where t.id = $1
