-- Records the calls that do not run, and tells the agent and users.

-- The start of the error for a task's call that must not run. A policy can also stop a second run.
create or replace function devart_private.not_run_in_words(p_call devart.tool_calls)
returns text language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_run constant devart.tool_calls := devart_private.last_tool_run(p_call);
begin
    return format(case when v_run.outcome = 'unknown'
        or v_run.outcome = 'failed' and v_run.effect = 'once' and v_run.had_no_effect is not true
        then 'The outcome of this call of %s is unknown, and it did not run again'
        when v_run.outcome = 'succeeded' then 'The tool %s did not run again'
        else 'The tool %s did not run' end, p_call.tool);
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

-- Fails a running task permanently. The caller has locked it.
create or replace function devart_private.fail_denied_task(p_task_id uuid, p_error text)
returns jsonb language sql
set search_path = pg_catalog, pg_temp as $$
    select to_jsonb(devart.report_task_failure(
        t.id, devart_private.unseal_lease_token(t.lease_token), p_error, false))
    from devart.tasks t where t.id = p_task_id
$$;

-- Records that the call is denied because of p_call.policies, and returns the verdict. The
-- twentieth denial of an attempt fails the task.
create or replace function devart_private.deny_tool_call(p_call devart.tool_calls)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_is_denied constant boolean := p_call.policies @> '[{"action": "deny"}]';
    -- The model gets the policies' messages, but neither their names nor their reasons.
    v_reason constant text := concat_ws(' ',
        case when v_is_denied then 'a policy denies this call.'
            when p_call.task_id is null
                then 'a policy requires approval, and only a task can wait for that.'
            else 'a policy requires approval, and a task cannot wait for that inside a step.' end,
        (select string_agg(distinct o ->> 'message', ' ')
         from jsonb_array_elements(p_call.policies) o
         where o ->> 'action' = 'deny' or not v_is_denied));
    v_decision jsonb;
    v_error text;
begin
    p_call.id := devart.uuid_v7();
    p_call.denied := true;
    perform devart_private.emit_webhook_event(
        p_call.project_id, 'tool.denied', coalesce('/tasks/' || p_call.task_id, '/tools'),
        jsonb_build_object(
            'message', format('A policy denied a call of %s.', devart_private.tool_name(p_call)),
            'tool_call_id', p_call.id, 'tool', devart_private.tool_name(p_call),
            'policies', jsonb_path_query_array(p_call.policies, '$[*].name'),
            'task_id', p_call.task_id,
            'title', (select t.title from devart.tasks t where t.id = p_call.task_id),
            'agent', (select a.name from devart.agents a where a.id = p_call.agent_id)));
    if p_call.task_id is null then
        return devart_private.refuse_server_call(p_call, v_reason) || '{"denied": true}';
    end if;
    v_decision := devart_private.record_tool_call(p_call, 'rejected', 'rejected',
        devart_private.not_run_in_words(p_call) || ': ' || v_reason) || '{"denied": true}';
    if (select count(*) from devart.tool_calls c
        where c.task_id = p_call.task_id and c.attempt = p_call.attempt and c.denied
          and c.replay_of is null) < 20
       -- The task of a proposal has no attempt to fail.
       or exists (select from devart.task_waits w where w.task_id = p_call.task_id) then
        return v_decision;
    end if;
    v_error := format('Policies denied 20 tool calls in this attempt, the last of them a call of '
        '%s. `devart why` lists the reasons.', devart_private.tool_name(p_call));
    if p_call.server is null then
        perform devart_private.fail_denied_task(p_call.task_id, v_error);
        -- Every SDK ends its attempt at the verdict waiting.
        return v_decision || jsonb_build_object('verdict', 'waiting', 'error', v_error);
    end if;
    perform devart_private.as_devart(
        'select devart_private.fail_denied_task(($1 ->> 0)::uuid, $1 ->> 1)',
        jsonb_build_array(p_call.task_id, v_error));
    return v_decision || jsonb_build_object('error', v_error);
end
$$;

-- Writes the decision deny.
create or replace function devart_private.write_refusal(p_call devart.tool_calls, p_decision jsonb)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_error text;
begin
    case p_decision ->> 'kind'
    when 'policies' then
        return devart_private.deny_tool_call(p_call);
    when 'denied' then
        select c.id, c.policies, true, null, c.error
        into p_call.replay_of, p_call.policies, p_call.denied, p_call.arguments, v_error
        from devart.tool_calls c where c.id = (p_decision ->> 'call_id')::uuid;
    when 'rejected' then
        select a.detail -> 'policies', format(case a.decision
                when 'expire' then '%s: the approval request expired.'
                when 'revise' then '%s. The approver asked for a change: %s'
                else '%s. The approver rejected the call: %s' end,
            devart_private.not_run_in_words(p_call), a.note)
        into p_call.policies, v_error from devart.approvals a where a.id = p_call.approval_id;
    when 'sent_back' then
        v_error := format('The outcome of this call of %s is unknown, and the approver did not let '
            'it run again: %s', p_call.tool, p_decision ->> 'note');
    end case;
    return devart_private.record_tool_call(p_call, 'rejected', 'rejected', v_error);
end
$$;

-- A task's ten latest denials, oldest first, for devart.why. Null if it has none. An agent is not
-- told the reasons.
create or replace function devart_private.denials_of_task(p_task devart.tasks)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    select jsonb_agg(jsonb_build_object(
        'call_id', d.id, 'tool', coalesce(d.server || '/' || d.tool, d.tool), 'attempt', d.attempt,
        'at', d.created_at, 'policies', (
            select jsonb_agg(jsonb_build_object('name', o -> 'name', 'reason',
                case when devart_private.sees_project(p_task.project_id) then o -> 'reason' end))
            from jsonb_array_elements(d.policies) o
            where o ->> 'action' = 'deny' or not d.policies @> '[{"action": "deny"}]'))
        order by d.created_at)
    from (
        select c.id, c.server, c.tool, c.attempt, c.created_at, c.policies from devart.tool_calls c
        where c.task_id = p_task.id and c.denied and c.replay_of is null
        order by c.created_at desc limit 10) d
$$;
