-- Assigns the approved hold $1 to agent $2 and attempt $3. It expires in $4 seconds.
update devart.holds h
set agent_id = $2, attempt = $3, expires_at = clock_timestamp() + make_interval(secs => $4)
where h.id = $1
