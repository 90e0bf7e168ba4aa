-- Committed calls: the model calls that led to an effect, an approval request or a saved step.
-- Later attempts replay them instead of asking the model again (docs/design/replay.md).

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

-- For each attempt, the end of the last step that commits the model calls before it, since its
-- saved result may answer them. After a failure that a response may have caused, a step counts only
-- if a model call followed it, so that a retry gets past a bad last response.
create or replace function devart_private.step_commits(p_task_id uuid)
returns table (attempt int, committed_at timestamptz) language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_retry_count constant int := (select t.retry_count from devart.tasks t where t.id = p_task_id);
begin
    return query
    with steps as materialized (
        select s.attempt, s.finished_at from devart_private.plain_steps(p_task_id) s
        where s.status = 'DONE' and s.effect <> 'wait' and s.attempt > 0
    ), calls as materialized (
        select coalesce(c.replay_of, c.id) as id, c.attempt, c.retry_count, c.created_at,
            c.created_at = max(c.created_at) over (partition by c.attempt) as is_last
        from devart.model_calls c
        where c.task_id = p_task_id and c.outcome <> 'refused' and c.route <> 'embeddings'
          and exists (select from steps)
    ), last_calls as materialized (
        select l.attempt, l.created_at,
            l.attempt > (select devart_private.last_suspect_attempt(p_task_id, v_retry_count))
                and l.retry_count <= v_retry_count
                and devart_private.has_not_finished_since(p_task_id, l.created_at)
            or l.id in (select c.id from calls c where not c.is_last) as is_trusted
        from calls l where l.is_last
    )
    select s.attempt, max(s.finished_at) from steps s join last_calls l on l.attempt = s.attempt
    where l.is_trusted or s.finished_at < l.created_at
    group by s.attempt;
end
$$;

-- Returns a task's committed model calls, including replays. response_id is the call that was paid
-- for. A streamed call counts from its start, since clients run its tool calls before it ends.
create or replace function devart_private.committed_calls(p_task_id uuid)
returns table (id uuid, response_id uuid, attempt int, created_at timestamptz, is_exact boolean)
language plpgsql stable
set search_path = pg_catalog, pg_temp set jit = off as $$
declare
    v_last_exact constant int := (
        select coalesce(max(r.attempt), -1) from devart_private.replay_attempts r
        where r.task_id = p_task_id and r.is_exact);
    -- The latest time of each attempt: of equal keys, the last one stays.
    v_commits constant jsonb := (
        select jsonb_object_agg(a.attempt, a.committed_at order by a.committed_at) from (
            select r.attempt, r.committed_at from devart_private.replay_attempts r
            where r.task_id = p_task_id and r.committed_at is not null
            union all
            select s.attempt, s.committed_at from devart_private.step_commits(p_task_id) s) a);
begin
    return query
    select c.id, coalesce(c.replay_of, c.id), c.attempt, c.created_at, c.attempt <= v_last_exact
    from devart.model_calls c
    where c.task_id = p_task_id and c.outcome in ('running', 'succeeded')
      and (v_commits ->> c.attempt::text)::timestamptz >= c.created_at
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
