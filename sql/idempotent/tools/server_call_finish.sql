-- Finishes a call to a tool server: settles its charge, and updates its record and its step.

-- Ends the call's step, unless a user is deciding about it or it has started again.
create or replace function devart_private.end_tool_step(p_call devart.tool_calls)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_key text := devart_private.tool_step_key(p_call);
begin
    update devart.task_steps s
    set status = case p_call.outcome when 'succeeded' then 'DONE' else 'FAILED' end
            ::devart.step_status,
        error = p_call.error, finished_at = p_call.finished_at, cost_usd = p_call.cost_usd
    where s.task_id = p_call.task_id and s.key = v_key and s.status in ('RUNNING', 'FAILED')
      and s.started_at <= p_call.created_at;
end
$$;

-- p_outcome: succeeded, failed, or unknown if the server did not respond. p_abandoned: the client
-- did not wait for the result. p_had_no_effect: the tool did not start. Needs no lease, so the call
-- of a crashed agent is not lost. Calling it again changes nothing.
create or replace function devart_private.finish_server_call(
    p_id uuid, p_outcome text, p_result text, p_error text, p_abandoned boolean,
    p_had_no_effect boolean default false
)
returns void language plpgsql security definer
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_generic_plan as $$
declare
    v_call devart.tool_calls;
    v_cost_usd numeric;
begin
    select c.* into v_call from devart.tool_calls c where c.id = p_id;
    if v_call.untrusted then
        perform devart_private.mark_external(array[v_call.task_id], null);
    end if;
    perform from devart.tasks t where t.id = v_call.task_id for no key update;
    if p_had_no_effect and v_call.outcome in ('running', 'unknown') then
        perform devart_private.release_counts(p_id);
    end if;
    v_cost_usd := devart_private.settle_model_call(p_id, '{"call": 1}') ->> 'charged_usd';
    perform devart_private.end_limited_calls(array[p_id], array['{}'::jsonb]);
    update devart.tool_calls c
    -- A call that can safely run again needs no user, so its error is replayed like any other.
    set outcome = case when p_outcome = 'unknown' and c.effect <> 'once' then 'failed'
                       else p_outcome end,
        result = case when c.arguments is not null then p_result end,
        error = case when c.key_id is not null and c.arguments is null and p_outcome = 'failed'
            then 'The tool returned an error, which is not stored.' else left(p_error, 10000) end,
        abandoned = p_abandoned and p_outcome <> 'unknown', cost_usd = v_cost_usd,
        had_no_effect = p_had_no_effect, finished_at = clock_timestamp()
    where c.id = p_id and c.outcome in ('running', 'unknown')
    returning c.* into v_call;
    if v_call.task_id is not null then
        perform devart_private.end_tool_step(v_call);
    end if;
end
$$;

-- Withdraws a call that reached no tool, so that it can be retried with the same
-- approval and at no cost. Calling it again changes nothing.
create or replace function devart_private.withdraw_server_call(p_id uuid, p_reason text)
returns void language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_call devart.tool_calls;
begin
    perform from devart.tasks t
    where t.id = (select c.task_id from devart.tool_calls c where c.id = p_id) for no key update;
    update devart.tool_calls c
    set outcome = 'refused', untrusted = false, cost_usd = 0, finished_at = clock_timestamp(),
        error = left(format('The tool %s did not run: %s', c.tool, p_reason), 10000)
    where c.id = p_id and c.outcome in ('running', 'unknown') returning c.* into v_call;
    if not found then
        return;
    end if;
    update devart.approvals a set consumed_at = null, consumed_by = null
    where a.id = v_call.approval_id;
    perform devart_private.release_counts(p_id);
    delete from devart.task_steps s
    where s.task_id = v_call.task_id and s.key = devart_private.tool_step_key(v_call)
      and s.hold_id = p_id and s.tries = 1;
    perform devart_private.end_tool_step(v_call);
    perform devart_private.settle_model_call(p_id, '{"call": 0}');
    perform devart_private.end_limited_calls(array[p_id], array['{}'::jsonb]);
end
$$;

-- Records that the calls of these holds, which were just presumed spent, were never finished.
create or replace function devart_private.lose_tool_calls(p_hold_ids uuid[])
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_call devart.tool_calls;
begin
    for v_call in
        update devart.tool_calls c
        set outcome = 'unknown', cost_usd = h.amount_usd, finished_at = clock_timestamp(),
            error = 'The gateway stopped before the call finished.'
        from devart.holds h
        where h.id = any (p_hold_ids) and h.for_gateway and c.id = h.id and c.outcome = 'running'
        returning c.*
    loop
        perform devart_private.end_tool_step(v_call);
    end loop;
end
$$;
