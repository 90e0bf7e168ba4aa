-- Leases the picked tasks to agent $2 for $3 seconds, and returns claimed_columns.sql. $1 has their
-- ctids, which are still valid because the tasks are TODO and locked (tasks/queue.rs). $4 is null,
-- or the claim key from which the sealed lease tokens (lease_token.rs) are derived, so that
-- claim_replay.sql can find them. A task that costs money gets its lease but stays TODO until its
-- money is reserved (money/claim.rs).
update devart.tasks t
set status = case
        when t.service_id is null or t.estimated_cost_usd is null then 'IN_PROGRESS'
        else t.status
    end,
    agent_id = $2,
    attempt = least(t.attempt, 999999999) + 1,
    claimed_at = case
        when t.service_id is null or t.estimated_cost_usd is null then now()
        else t.claimed_at
    end,
    lease_token = coalesce(
        md5($4::text || t.id::text || (least(t.attempt, 999999999) + 1)::text)::uuid,
        gen_random_uuid()),
    lease_expires_at = now() + make_interval(secs => $3)
where t.ctid = any ($1)
returning
