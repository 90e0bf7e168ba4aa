-- Committed calls: the model calls that led to an effect or to an approval request. Later attempts
-- replay them instead of asking the model again (docs/design/replay.md).

create or replace function devart_private.commit_calls(p_task_id uuid)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    insert into devart_private.replay_attempts (task_id, attempt, committed_at)
    select t.id, t.attempt, clock_timestamp() from devart.tasks t
    where t.id = p_task_id and t.status = 'IN_PROGRESS'
    on conflict (task_id, attempt) do update set committed_at = excluded.committed_at;
end
$$;

create or replace function devart_private.commit_calls_of_row()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    if tg_table_name = 'approvals' then
        perform devart_private.commit_calls(new.subject_id);
    else
        perform devart_private.commit_calls(new.task_id);
    end if;
    return null;
end
$$;

-- Starting a step, or asking about it, sets its effect. Finishing it does not.
create or replace trigger task_steps_commit_calls
    after insert or update of effect on devart.task_steps
    for each row when (new.effect = 'once' and new.attempt > 0)
    execute function devart_private.commit_calls_of_row();

create or replace trigger approvals_commit_calls after insert on devart.approvals
    for each row when (new.action is not null)
    execute function devart_private.commit_calls_of_row();

-- Restricts the replay of this attempt and all earlier ones to identical requests.
create or replace function devart_private.match_exactly(p_task_id uuid, p_attempt int)
returns void language sql
set search_path = pg_catalog, pg_temp as $$
    insert into devart_private.replay_attempts (task_id, attempt, is_exact)
    select p_task_id, p_attempt, true where p_attempt > 0
    on conflict do nothing;
    update devart_private.replay_attempts a set is_exact = true
    where a.task_id = p_task_id and not a.is_exact;
$$;

-- Returns a task's committed model calls, including replays. response_id is the call that was paid
-- for. A streamed call counts from its start, since clients run its tool calls before it ends.
create or replace function devart_private.committed_calls(p_task_id uuid)
returns table (id uuid, response_id uuid, attempt int, created_at timestamptz, is_exact boolean)
language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return query
    select c.id, coalesce(c.replay_of, c.id), c.attempt, c.created_at, a.is_exact
    from devart.model_calls c cross join lateral (
        select r.committed_at, r.is_exact from devart_private.replay_attempts r
        where r.task_id = c.task_id and r.attempt = c.attempt limit 1) a
    where c.task_id = p_task_id and c.outcome in ('running', 'succeeded')
      and a.committed_at >= c.created_at
          + case when c.streamed then 0 else c.duration_ms end * interval '1 millisecond';
end
$$;

-- Whether a committed model call came after this tool call or a replay of it, and so may depend on
-- its outcome.
create or replace function devart_private.is_committed(p_run devart.tool_calls)
returns boolean language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return exists (
        select from devart.tool_calls c
        join devart_private.committed_calls(p_run.task_id) m
            on m.attempt = c.attempt and m.created_at > c.finished_at
        where c.task_id = p_run.task_id and c.digest = p_run.digest
          and p_run.id in (c.id, c.replay_of));
end
$$;
