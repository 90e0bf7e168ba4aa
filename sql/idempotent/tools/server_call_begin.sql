-- Admits a call to a tool server. Called by the gateway.

-- Returns the attempt's previous identical call, from which p_call gets its number. With p_resumed
-- the agent continues a session instead of starting over, so all attempts count. A call that was
-- not sent, or whose outcome is unknown, is skipped, so the next call reuses its number.
create or replace function devart_private.previous_tool_call(
    p_call devart.tool_calls, p_resumed boolean
)
returns devart.tool_calls language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return (
        select c from devart.tool_calls c
        where c.task_id = p_call.task_id and c.digest = p_call.digest
          and (p_resumed or c.attempt = p_call.attempt)
          and c.outcome in ('running', 'succeeded', 'failed', 'rejected')
        order by case when p_resumed then c.occurrence else c.attempt_occurrence end
            desc nulls last, c.created_at desc limit 1);
end
$$;

-- Answers a client that repeats a call which is still running, or whose result it did not wait for.
-- The repetition becomes a step of its own, so that no later attempt sends it either. Null if this
-- call is not a repetition.
create or replace function devart_private.repeat_tool_call(
    p_call devart.tool_calls, p_previous devart.tool_calls, p_awaited_id uuid
)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    if p_previous.outcome = 'running' then
        return jsonb_build_object('verdict', 'running', 'call_id', p_previous.id);
    elsif p_previous.abandoned or p_awaited_id in (p_previous.id, p_previous.replay_of) then
        return devart_private.reuse_tool_run(p_call, devart_private.last_tool_run(p_previous));
    end if;
    return null;
end
$$;

-- Records a refusal, bounded so that a client in a loop cannot fill the disk: without large
-- arguments, and only the latest 1,000 of a task, agent or key.
create or replace function devart_private.refuse_server_call(
    p_call devart.tool_calls, p_reason text
)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    if octet_length(p_call.arguments) > 8192 then
        p_call.arguments := null;
    end if;
    delete from devart.tool_calls c where c.id = any (array(
        select l.id from devart.tool_calls l
        where l.id = any (array(
            select o.id from devart.tool_calls o
            where o.outcome = 'refused' and coalesce(o.task_id, o.agent_id, o.key_id)
                = coalesce(p_call.task_id, p_call.agent_id, p_call.key_id)
            order by o.id desc offset 999 limit 10))
        for update skip locked));
    return devart_private.record_tool_call(
        p_call, case when p_call.approval_id is null then 'refused' else 'waiting' end, 'refused',
        format('The tool %s did not run: %s', p_call.tool, p_reason));
end
$$;

-- Reserves the price of the call and starts it. Over budget, its task waits as for a model call.
drop function if exists devart_private.pay_for_tool_call(devart.tool_calls, jsonb, uuid, float8);
create or replace function devart_private.pay_for_tool_call(
    p_call devart.tool_calls, p_decision jsonb, p_service_id uuid, p_hold_seconds float8,
    p_may_wait boolean
)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_hold jsonb := devart_private.hold_within_server_limit(p_call, p_service_id, p_hold_seconds);
begin
    if (v_hold ->> 'admitted')::boolean then
        p_call.id := v_hold ->> 'call_id';
        return devart_private.start_tool_call(p_call, p_decision);
    elsif v_hold ? 'rate_limit' then
        perform devart_private.note_rate_limited(
            p_call.task_id, p_call.attempt, p_call.digest, v_hold);
        if p_may_wait and devart_private.is_brief_refusal(v_hold) then
            return '{"verdict": "wait_for_limit"}';
        end if;
        return devart_private.refuse_server_call(
            p_call, format('%s. Retry in %s s.', v_hold ->> 'reason', v_hold ->> 'retry_after'));
    end if;
    if p_call.task_id is not null
       and v_hold ->> 'code' in ('budget_exceeded', 'service_suspended', 'too_much_held') then
        p_call.approval_id := devart_private.wait_for_budget(
            p_call.task_id, p_call.agent_id, p_service_id, null,
            devart_private.with_headroom(p_call.task_id, v_hold - 'least_usd')) ->> 'approval_id';
        -- A tool call cannot use a fallback service, so that service's budget must not resume the
        -- task.
        update devart_private.budget_waits w set only_people = true
        from devart.service_registry s
        where w.task_id = p_call.task_id and s.id = p_service_id
          and s.substitute_service_id is not null;
    end if;
    return devart_private.refuse_server_call(p_call, v_hold ->> 'reason');
end
$$;

-- Returns the verdict connect, which makes the gateway open a session, or another verdict of
-- require_connection.
create or replace function devart_private.connect_for_call(p_call devart.tool_calls, p_state jsonb)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_verdict constant jsonb := case when p_state ->> 'account' is null
        then '{"verdict": "connect"}' else devart_private.require_connection(p_call, p_state) end;
begin
    return case when v_verdict ->> 'verdict' = 'refused'
        then devart_private.refuse_server_call(p_call, v_verdict ->> 'error') else v_verdict end;
end
$$;

-- Decides about a call. The first three arguments are those of gateway_caller. p_state has tags,
-- hold_seconds, resumed, connected (the gateway has a session with the server), connect_error (it
-- failed to open one), may_wait and awaited_id (the call_id of an earlier verdict running). For a
-- server with OAuth it also has account, public_url, url_digest and the session's grant_id.
--
-- Returns an object whose verdict is one of those of begin_tool_call, or:
--   connect          open a session and ask again, so that a server that is down uses no approval
--   running          ask again soon
--   awaiting_connection   the task is suspended until an account is connected
--   wait_for_limit   ask again soon; only if may_wait
--   refused          with error
--   unauthenticated
-- The object has the member denied if a policy has just denied the call.
create or replace function devart_private.begin_server_call(
    p_task_id uuid, p_key_id text, p_secret bytea, p_server text, p_tool text, p_arguments text,
    p_state jsonb
)
returns jsonb language plpgsql security definer
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_generic_plan set jit = off
as $$
declare
    v_caller record := devart_private.gateway_caller(p_task_id, p_key_id, p_secret);
    v_tool record;
    v_call devart.tool_calls;
    v_previous devart.tool_calls;
    v_decision jsonb := '{"verdict": "run"}';
    v_changed jsonb;
    v_connect jsonb;
    v_unknown constant text := format('the server %s has no such tool.', p_server);
    v_problem text;
    v_is_under_policy boolean;
begin
    if v_caller.project_id is null then
        return '{"verdict": "unauthenticated"}';
    end if;
    perform devart_private.enter_project(v_caller.project_id),
        devart_private.note_key_use(v_caller.key_id);
    select s.id, s.untrusted, s.replay, t.effect, t.action into v_tool
    from devart.tools t join devart.tool_servers s on s.name = t.server
    where t.server = p_server and t.name = p_tool
      and devart_private.service_usable(s.id, v_caller.project_id);
    v_call.project_id := v_caller.project_id;
    v_call.key_id := v_caller.key_id;
    v_call.user_id := v_caller.user_id;
    v_call.tags := devart_private.with_customer(p_state -> 'tags', v_caller.customer);
    v_call.task_id := p_task_id;
    v_call.attempt := v_caller.attempt;
    v_call.retry_count := v_caller.retry_count;
    v_call.agent_id := v_caller.agent_id;
    v_call.server := p_server;
    v_call.tool := left(p_tool, 128);
    v_call.arguments := case when octet_length(p_arguments) <= 8 << 20 then p_arguments end;
    v_call.effect := case v_tool.action when 'allow' then v_tool.effect else 'once' end;
    v_call.untrusted := v_tool.untrusted;
    v_problem := case
        when p_state ->> 'connect_error' is not null then p_state ->> 'connect_error'
        when v_tool.id is null then v_unknown
        when v_tool.action = 'deny' then 'a rule denies it.'
        when v_tool.action = 'ask' and p_task_id is null
            then 'it needs approval, and only a task can wait for that. Use a task''s token.'
        when v_call.arguments is null then 'its arguments are larger than 8 MiB.' end;
    v_problem := coalesce(
        devart_private.archive_refusal(v_call.project_id, v_call.agent_id) || '.',
        v_caller.refusal || '.', v_problem,
        devart_private.customer_refusal(
            p_state -> 'tags', v_caller.customer, v_call.key_id, v_call.user_id) || '.',
        devart_private.key_tool_refusal(
            v_caller.tools, v_caller.role, p_server || '/' || p_tool, v_tool.effect));
    if v_tool.id is null and p_state @> '{"connected": false, "connect_error": null}' then
        -- The server's tools may not have been reported yet.
        if devart_private.gateway_tool_servers(p_task_id, p_key_id, p_secret, array[p_server])
            <> '{}' and (v_problem = v_unknown or p_state ->> 'account' is null) then
            return devart_private.connect_for_call(v_call, p_state);
        end if;
    end if;
    if v_problem is not null then
        return devart_private.refuse_server_call(v_call, v_problem);
    end if;

    v_call.digest := case when p_task_id is not null then devart_private.tool_digest(v_call) end;
    v_is_under_policy := devart_private.is_under_policy(
        v_call.project_id, p_server, v_call.tool, p_task_id, v_call.digest);
    if p_task_id is not null then
        if v_call.effect = 'once' then
            perform devart_private.inherit_effects(p_task_id);
        end if;
        if p_state ->> 'url_digest' is not null then
            perform devart_private.void_approvals_of_other_urls(v_call, p_state ->> 'url_digest');
        end if;
        v_previous := devart_private.previous_tool_call(v_call, p_state @> '{"resumed": true}');
        v_call.asked_by := devart_private.asking_response(v_call);
        v_call.occurrence := coalesce(v_previous.occurrence, 0) + 1;
        if not p_state @> '{"resumed": true}' then
            v_call.attempt_occurrence :=
                coalesce(v_previous.attempt_occurrence, v_previous.occurrence, 0) + 1;
            if v_previous.id is null then
                v_call.occurrence := devart_private.occurrence_in_task(v_call, 1, null);
            end if;
            select p.occurrence, p.changed into v_call.occurrence, v_changed
            from devart_private.place_tool_call(v_call, null, null) p;
        end if;
        if v_changed is not null then
            return devart_private.ask_about_changes_for_gateway(p_task_id, v_changed, false);
        end if;
        v_decision := coalesce(
            devart_private.repeat_tool_call(v_call, v_previous, (p_state ->> 'awaited_id')::uuid),
            case when v_is_under_policy then devart_private.replay_denial(v_call) end,
            devart_private.decide_tool_call(v_call, v_tool.action = 'ask', jsonb_build_object(
                'replay', v_tool.replay, 'resumed', p_state -> 'resumed')));
    end if;
    if v_is_under_policy then
        v_decision := devart_private.apply_policies(v_call, v_decision, v_tool.replay);
    end if;
    if p_task_id is not null then
        v_decision := devart_private.doubt_restored_call(v_call, v_decision);
    end if;
    if p_state ->> 'account' is not null
       and v_decision ->> 'verdict' in ('run', 'ask', 'ask_again') then
        v_connect := devart_private.connect_for_call(v_call, p_state);
        if v_connect ->> 'verdict' <> 'connect' or v_decision ->> 'verdict' = 'run'
           and v_connect -> 'grant_id' is distinct from p_state -> 'grant_id' then
            return v_connect;
        end if;
        -- The server's entry may have changed since name_account.
        if exists (
            select from devart.approvals a
            where a.id in (
                (v_decision ->> 'approval_id')::uuid, (v_decision #>> '{policy,approval_id}')::uuid)
              and split_part(a.detail ->> 'account', ' ', 1) <> p_state ->> 'account'
        ) then
            return devart_private.refuse_server_call(
                v_call, 'it was approved for another account than the server now uses.');
        end if;
        v_call.connection_id := v_connect ->> 'connection_id';
    end if;
    if v_decision ->> 'verdict' in ('ask', 'ask_again') then
        return devart_private.as_devart(
            'select devart_private.ask_about_tool_call(
                 jsonb_populate_record(null::devart.tool_calls, $1 -> 0), $1 -> 1, null)',
            jsonb_build_array(v_call, v_decision));
    elsif v_decision ->> 'verdict' <> 'run' then
        return v_decision;
    elsif not p_state @> '{"connected": true}' then
        return '{"verdict": "connect"}';
    end if;
    return devart_private.pay_for_tool_call(
        v_call, v_decision, v_tool.id, (p_state ->> 'hold_seconds')::float8,
        p_state @> '{"may_wait": true}');
end
$$;
