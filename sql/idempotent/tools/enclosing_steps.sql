-- A call to a tool server that needs a user waits for the running steps and function tools. One
-- that encloses the call, as around a sub-agent, would never finish. The SDKs name those. For other
-- clients they are inferred.

-- Notes the work that encloses a delayed call. Returns all that encloses a call which is still
-- blocked, since parallel sub-agents would otherwise wait for each other.
create or replace function devart_private.blocked_work(p_call devart.tool_calls, p_within jsonb)
returns text[] language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_path constant text[] := array[devart_private.tool_step_key(p_call), 'within'];
begin
    update devart_private.replay_attempts a
    set delayed_calls = jsonb_set(
        a.delayed_calls, v_path, coalesce(a.delayed_calls #> v_path, '[]') || p_within)
    where a.task_id = p_call.task_id and a.attempt = p_call.attempt
      and jsonb_typeof(p_within) = 'array'
      and not coalesce(a.delayed_calls #> v_path, '[]') @> p_within;
    return array(
        select jsonb_array_elements_text(d.value -> 'within')
        from devart_private.replay_attempts a, jsonb_each(a.delayed_calls) d
        where a.task_id = p_call.task_id and a.attempt = p_call.attempt
          and (d.key = v_path[1] or not exists (
              select from devart.tool_calls c
              where c.task_id = a.task_id and c.digest = (d.value ->> 'digest')::uuid
                and c.created_at > (d.value ->> 'since')::timestamptz)));
end
$$;

-- Whether a blocked call should stop waiting for a running step that no client has named. p_tool is
-- the step's tool call, if any, and p_state is as for begin_server_call.
create or replace function devart_private.may_interrupt(
    p_call devart.tool_calls, p_since timestamptz, p_state jsonb, p_step devart.task_steps,
    p_tool devart.tool_calls
)
returns boolean language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_request constant devart.model_calls := devart_private.requesting_call(p_call);
begin
    return case
        -- It runs beside the call: it started later, or one response asked for both.
        when p_step.started_at > p_since or v_request.id is not null
            and p_tool.asked_by = p_call.asked_by and p_tool.tool <> p_call.tool then false
        when p_state @> '{"timed_out": true}' then true
        when p_step.effect = 'once' or jsonb_typeof(p_state -> 'within') = 'array' then false
        when p_state @> '{"abandoned": true}' then true
        -- The call's conversation began during the step. Some clients give up after five seconds
        -- without saying so.
        else p_since < clock_timestamp() - interval '3 seconds' and v_request.id is not null
            and (devart_private.turn_start(v_request)).created_at > p_step.started_at end;
end
$$;

-- Lets the task be suspended for a blocked call, if all running steps may be interrupted. Returns
-- whether it did. The next attempt treats those steps as it would after a crash.
create or replace function devart_private.interrupt_enclosing_steps(
    p_call devart.tool_calls, p_state jsonb
)
returns boolean language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_since constant timestamptz := devart_private.delay_call(p_call);
    v_blocked constant text[] := devart_private.blocked_work(p_call, p_state -> 'within');
    v_calls uuid[];
    v_steps text[];
begin
    select array_agg(c.id), array_agg(s.key) filter (where c.id is null) into v_calls, v_steps
    from devart.task_steps s
    left join devart.tool_calls c on c.task_id = s.task_id and c.attempt = s.attempt
        and c.outcome = 'running' and devart_private.tool_step_key(c) = s.key
    where s.task_id = p_call.task_id and s.attempt = p_call.attempt and s.status = 'RUNNING'
      and s.hold_id is null and c.yielded is not true
    having bool_and(coalesce(c.id::text, s.key) = any (v_blocked)
        or devart_private.may_interrupt(p_call, v_since, p_state, s, c));
    if not found then
        return false;
    end if;
    update devart.tool_calls c set yielded = true where c.id = any (v_calls);
    update devart.task_steps s
    set status = 'FAILED', finished_at = clock_timestamp(), error = format(
        'The step was interrupted, because a call of %s needed a user.',
        devart_private.tool_name(p_call))
    where s.task_id = p_call.task_id and s.key = any (v_steps);
    perform devart_private.commit_calls(p_call.task_id);
    return true;
end
$$;
