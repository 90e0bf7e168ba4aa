-- Tool calls whose clients were told to ask again before a user is asked. Such a call holds no
-- lock, has no step, and is not in the record yet.

-- Notes that a call is delayed, and returns since when.
create or replace function devart_private.delay_call(p_call devart.tool_calls)
returns timestamptz language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_key constant text := devart_private.tool_step_key(p_call);
    v_since timestamptz := (
        select a.delayed_calls -> v_key ->> 'since' from devart_private.replay_attempts a
        where a.task_id = p_call.task_id and a.attempt = p_call.attempt);
begin
    if v_since is null then
        v_since := clock_timestamp();
        insert into devart_private.replay_attempts as a (task_id, attempt, delayed_calls)
        values (p_call.task_id, p_call.attempt, jsonb_build_object(v_key, jsonb_build_object(
            'since', v_since, 'digest', p_call.digest, 'tool', devart_private.tool_name(p_call),
            'is_of_server', p_call.server is not null)))
        on conflict (task_id, attempt) do update
            set delayed_calls = coalesce(a.delayed_calls, '{}') || excluded.delayed_calls;
    end if;
    return v_since;
end
$$;

-- Delays the question about a call by code, which may only have overtaken the replay of a parallel
-- one. Returns false once five seconds have passed without a replay, or a user has been asked.
create or replace function devart_private.wait_for_replays(
    p_call devart.tool_calls, p_decision jsonb
)
returns boolean language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    if not p_decision @> '{"verdict": "ask", "reason": "by_code"}' then
        return false;
    elsif exists (
        select from devart.approvals a
        where a.subject_id = p_call.task_id and a.status = 'PENDING'
          and a.key = devart_private.tool_step_key(p_call)
    ) then
        return false;
    end if;
    return clock_timestamp() - interval '5 seconds' < greatest(
        devart_private.delay_call(p_call),
        (select a.step_replayed_at from devart_private.replay_attempts a
         where a.task_id = p_call.task_id and a.attempt = p_call.attempt),
        (select max(c.created_at) from devart.tool_calls c
         where c.task_id = p_call.task_id and c.attempt = p_call.attempt
           and c.replay_of is not null),
        (select max(m.created_at) from devart.model_calls m
         where m.task_id = p_call.task_id and m.attempt = p_call.attempt and m.replayed));
end
$$;

-- Returns, as differences (change_questions.sql), the attempt's delayed calls to tool servers about
-- which nobody was asked. Their clients have timed out, and the model has continued without them.
create or replace function devart_private.dropped_calls(p_task devart.tasks)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return (
        select jsonb_agg(jsonb_build_object(
            'kind', 'unmade', 'key', 'dropped:' || d.key, 'tool', d.value -> 'tool'))
        from devart_private.replay_attempts a, jsonb_each(a.delayed_calls) d
        where a.task_id = p_task.id and a.attempt = p_task.attempt
          and (d.value -> 'is_of_server')::boolean and not exists (
              select from devart.tool_calls c
              where c.task_id = p_task.id and c.digest = (d.value ->> 'digest')::uuid
                and c.created_at > (d.value ->> 'since')::timestamptz));
end
$$;
