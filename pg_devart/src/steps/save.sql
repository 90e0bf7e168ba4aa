-- Saves finished steps of tasks $1, under leases $2, with keys $3, effects $4 and results $5, which
-- took $6 seconds. If $7 is not null, the tasks must belong to that agent. Extends the leases as
-- keep_task.sql does, to $8 seconds from now. Returns the task and the key of each saved step.
with held as materialized (
    select i.*, t.attempt, t.lease_expires_at
    from rows from (unnest($1), unnest($2), unnest($3), unnest($4), unnest($5), unnest($6))
        as i (task_id, lease_token, key, effect, result, seconds), lateral (
        select t.attempt, t.lease_expires_at from devart.tasks t
        where t.id = i.task_id and t.lease_token = devart_private.seal_lease_token(i.lease_token)
          and t.status = 'IN_PROGRESS' and ($7 is null or t.agent_id = $7)
        for no key update skip locked) t
), extended as (
    update devart.tasks t set lease_expires_at = now() + make_interval(secs => $8)
    where t.id = any (array(
        select h.task_id from held h
        where h.lease_expires_at < now() + make_interval(secs => $8 - least(1, $8 / 2))))
)
insert into devart.task_steps (
    task_id, key, effect, status, attempt, result, result_json, started_at, finished_at)
select h.task_id, h.key, h.effect::devart.step_effect, 'DONE', h.attempt, r.value,
    nullif(h.result, r.value::text)::json, clock_timestamp() - make_interval(secs => h.seconds),
    clock_timestamp()
from held h, lateral (select h.result::jsonb offset 0) r (value)
on conflict (task_id, key) do nothing
returning task_id, key
