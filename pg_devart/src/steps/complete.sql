-- Saves result $3 for step $2 of the locked task $1, with cost $5 from hold $4. A step that is
-- already done keeps its values.
update devart.task_steps s
set status = 'DONE',
    result = case s.status when 'DONE' then s.result else $3 end,
    hold_id = case s.status when 'DONE' then s.hold_id else $4 end,
    cost_usd = case s.status when 'DONE' then s.cost_usd else $5 end,
    finished_at = coalesce(s.finished_at, clock_timestamp()),
    error = null
where s.task_id = $1 and s.key = $2 and s.effect <> 'wait' and s.status in ('RUNNING', 'DONE')
returning 1
