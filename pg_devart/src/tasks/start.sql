-- Leases task $1 to agent $2 for $3 seconds, and returns claimed_columns.sql. $5 is the claim key,
-- like $4 of claim.sql.
--
-- The task must be in one of the lanes $4, its service must not be deferred, and its run must not
-- have ended. It must be TODO, or SCHEDULED and due, because a delayed message can arrive before
-- maintain() runs. A scheduled task that costs money or awaits its turn (workflows/run_turns.sql)
-- must wait for maintain() instead.
--
-- A task that costs money gets its lease but stays TODO until its money is reserved
-- (money/claim.rs).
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
        md5($5::text || t.id::text || (least(t.attempt, 999999999) + 1)::text)::uuid,
        gen_random_uuid()),
    lease_expires_at = now() + make_interval(secs => $3)
where t.id = $1 and t.lane_id = any ($4)
  and not (t.template_id is not null
           and devart_private.is_over(t.workflow_run_id, t.template_id))
  and (t.service_id is null or devart_private.service_waits_until(t.service_id) is null)
  and (
      t.status = 'TODO'
      or (
          t.status = 'SCHEDULED' and t.run_at <= now() and t.open_dependencies = 0
          and (t.service_id is null or t.estimated_cost_usd is null)
      )
  )
returning
