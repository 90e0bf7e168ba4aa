-- Begins step $2 of the locked task $1, with effect $3 in attempt $4. Returns the number of tries.
-- Repeating the call for a running step in the same attempt, after a lost response, does not count
-- as a try.
insert into devart.task_steps as s (task_id, key, effect, attempt)
values ($1, $2, $3::devart.step_effect, $4)
on conflict (task_id, key) do update
set effect = excluded.effect,
    tries = least(s.tries, 999999999)
        + (s.status <> 'RUNNING' or s.attempt <> excluded.attempt)::int,
    attempt = excluded.attempt, status = 'RUNNING', started_at = excluded.started_at,
    finished_at = null, trust = 'internal', repository = null
returning s.tries
