-- Admits a call to a tool server. Called by the gateway.

-- Reserves the price of the call and starts it. Over budget, its task waits as for a model call.
create or replace function devart_private.pay_for_tool_call(
    p_call devart.tool_calls, p_decision jsonb, p_verdicts jsonb, p_service_id uuid,
    p_hold_seconds float8, p_may_wait boolean, p_options jsonb
)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_hold jsonb := devart_private.hold_within_server_limit(p_call, p_service_id, p_hold_seconds);
begin
    if (v_hold ->> 'admitted')::boolean then
        p_call.id := v_hold ->> 'call_id';
        return devart_private.write_tool_decision(p_call, p_decision, p_verdicts, p_options);
    elsif v_hold ? 'rate_limit' then
        perform devart_private.note_rate_limited(
            p_call.task_id, p_call.attempt, p_call.digest, v_hold);
        if p_may_wait and devart_private.is_brief_refusal(v_hold) then
            return '{"verdict": "wait_for_limit"}';
        end if;
        return devart_private.refuse_server_call(
            p_call, format('%s. Retry in %s s.', v_hold ->> 'reason', v_hold ->> 'retry_after'));
    elsif devart_private.is_behind_margin(v_hold) and devart_private.only_holds_refuse(
        jsonb_populate_record(null::devart.model_calls, jsonb_build_object(
            'task_id', p_call.task_id, 'agent_id', p_call.agent_id, 'key_id', p_call.key_id)),
        p_service_id, v_hold
    ) then
        return '{"verdict": "wait_for_limit"}';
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
-- failed to open one), may_wait, awaited_id (the call_id of an earlier verdict running),
-- identified_by, abandoned (the client has left), timed_out (the gateway waits no longer) and
-- within (like nested_in of begin_tool_call, or null if the client does not say). For a server with
-- OAuth it also has account, public_url, url_digest and the session's grant_id.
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
    v_decided record;
    v_decision jsonb;
    v_connect jsonb;
    v_options jsonb;
    v_written jsonb;
    v_unknown constant text := format('the server %s has no such tool.', p_server);
    v_problem text;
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

    if p_task_id is not null and p_state ->> 'url_digest' is not null then
        perform devart_private.void_approvals_of_other_urls(v_call, p_state ->> 'url_digest');
    end if;
    v_options := jsonb_strip_nulls(jsonb_build_object(
        'needs_approval', v_tool.action = 'ask', 'replay', v_tool.replay,
        'resumed', p_state -> 'resumed', 'awaited_id', p_state -> 'awaited_id',
        'identified_by', p_state -> 'identified_by'));
    v_decided := devart_private.decide_tool_call(v_call, v_options);
    v_call := v_decided.tool_call;
    v_decision := v_decided.decision;
    if p_state ->> 'account' is not null and v_decision ->> 'verdict' in ('run', 'ask')
       and not v_decision ? 'changes' then
        v_connect := devart_private.connect_for_call(v_call, p_state);
        if v_connect ->> 'verdict' = 'busy' then
            if devart_private.interrupt_enclosing_steps(v_call, p_state) then
                v_connect := devart_private.connect_for_call(v_call, p_state);
            end if;
        end if;
        if v_connect ->> 'verdict' <> 'connect' or v_decision ->> 'verdict' = 'run'
           and v_connect -> 'grant_id' is distinct from p_state -> 'grant_id' then
            return v_connect;
        end if;
        -- The server's entry may have changed since name_account.
        if exists (
            select from devart.approvals a
            where a.subject_id = p_task_id and v_decision -> 'consumes' ? a.id::text
              and split_part(a.detail ->> 'account', ' ', 1) <> p_state ->> 'account'
        ) then
            return devart_private.refuse_server_call(
                v_call, 'it was approved for another account than the server now uses.');
        end if;
        v_call.connection_id := v_connect ->> 'connection_id';
    end if;
    if v_decision ->> 'verdict' = 'ask' then
        if devart_private.wait_for_replays(v_call, v_decision)
           and not p_state @> '{"timed_out": true}' and not p_state @> '{"abandoned": true}' then
            return '{"verdict": "busy"}';
        end if;
        loop
            v_written := devart_private.as_devart(
                'select devart_private.write_tool_decision(
                     jsonb_populate_record(null::devart.tool_calls, $1 -> 0), $1 -> 1, null)',
                jsonb_build_array(v_call, v_decision));
            exit when v_written ->> 'verdict' <> 'busy';
            exit when not devart_private.interrupt_enclosing_steps(v_call, p_state);
        end loop;
        return v_written;
    elsif v_decision ->> 'verdict' <> 'run' then
        return devart_private.write_tool_decision(v_call, v_decision, v_decided.verdicts);
    elsif not p_state @> '{"connected": true}' then
        return '{"verdict": "connect"}';
    end if;
    return devart_private.pay_for_tool_call(
        v_call, v_decision, v_decided.verdicts, v_tool.id, (p_state ->> 'hold_seconds')::float8,
        p_state @> '{"may_wait": true}', v_options);
end
$$;
