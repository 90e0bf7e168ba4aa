-- Completes the tasks in the CTE `finished` (complete.rs), each under its sealed token and with its
-- result. If $4 is not null, they must belong to that agent. complete.rs appends the returned
-- columns. A task already completed under the same lease matches too, so a worker can retry after a
-- lost response. Only a task that replays a record, or whose tool call was delayed, can end in
-- doubt. A scalar subquery is never planned as a scan of the whole table into a hash.
update devart.tasks t
set status = 'DONE',
    result = case t.status when 'DONE' then t.result else f.result end,
    finished_at = coalesce(t.finished_at, now()),
    lease_expires_at = null
from finished f
where t.id = f.task_id and t.lease_token = f.lease_token
  and t.status in ('IN_PROGRESS', 'DONE') and ($4 is null or t.agent_id = $4)
  and (t.attempt <= 1 and t.replay_of is null and (
           select true from devart_private.replay_attempts a
           where a.task_id = t.id and a.attempt = t.attempt) is null
       or t.status = 'DONE' or not devart_private.ends_in_doubt(t.id))
returning
