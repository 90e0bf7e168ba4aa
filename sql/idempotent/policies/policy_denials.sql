-- Denials: recording and replaying them, and telling the agent and users.

-- Replays the denial of this call, or returns null. Deciding again could run a call that the rest
-- of the record was made without. So a manual retry decides again only if the task has had no
-- effect since.
create or replace function devart_private.replay_denial(p_call devart.tool_calls)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_generic_plan
set enable_seqscan = off set jit = off set max_parallel_workers_per_gather = 0 as $$
declare
    v_denial devart.tool_calls;
begin
    select c.* into v_denial from devart.tool_calls c
    where c.task_id = p_call.task_id and c.digest = p_call.digest
      and c.occurrence = p_call.occurrence and (c.replay_of is null or c.denied is not true)
      and c.outcome <> 'refused'
    order by c.created_at desc limit 1;
    if v_denial.denied is not true or v_denial.asked_by is distinct from p_call.asked_by then
        return null;
    elsif not devart_private.has_not_finished_since(p_call.task_id, v_denial.created_at)
        and not exists (
            select from devart.tool_calls c
            where c.task_id = p_call.task_id and c.created_at > v_denial.created_at
              and c.effect <> 'pure' and c.replay_of is null
              and c.outcome in ('running', 'succeeded', 'failed', 'unknown')) then
        return null;
    end if;
    p_call.replay_of := v_denial.id;
    p_call.policies := v_denial.policies;
    p_call.denied := true;
    p_call.arguments := null;
    return devart_private.record_tool_call(p_call, 'rejected', 'rejected', v_denial.error);
end
$$;

-- What the model is told: the policies' messages, but neither their names nor their reasons.
create or replace function devart_private.denial_in_words(p_call devart.tool_calls)
returns text language sql stable
set search_path = pg_catalog, pg_temp as $$
    select concat_ws(' ',
        case when d.is_denied then 'a policy denies this call.'
            when p_call.task_id is null
                then 'a policy requires approval, and only a task can wait for that.'
            else 'a policy requires approval, and a task cannot wait for that inside a step.' end,
        (select string_agg(distinct o ->> 'message', ' ')
         from jsonb_array_elements(p_call.policies) o
         where o ->> 'action' = 'deny' or not d.is_denied))
    from (select p_call.policies @> '[{"action": "deny"}]') d (is_denied)
$$;

-- Fails a running task permanently. The caller has locked it.
create or replace function devart_private.fail_denied_task(p_task_id uuid, p_error text)
returns jsonb language sql
set search_path = pg_catalog, pg_temp as $$
    select to_jsonb(devart.report_task_failure(
        t.id, devart_private.unseal_lease_token(t.lease_token), p_error, false))
    from devart.tasks t where t.id = p_task_id
$$;

create or replace function devart_private.emit_denial(p_call devart.tool_calls)
returns void language sql
set search_path = pg_catalog, pg_temp as $$
    select devart_private.emit_webhook_event(
        p_call.project_id, 'tool.denied', coalesce('/tasks/' || p_call.task_id, '/tools'),
        jsonb_build_object(
            'message', format('A policy denied a call of %s.', devart_private.tool_name(p_call)),
            'tool_call_id', p_call.id, 'tool', devart_private.tool_name(p_call),
            'policies', jsonb_path_query_array(p_call.policies, '$[*].name'),
            'task_id', p_call.task_id,
            'title', (select t.title from devart.tasks t where t.id = p_call.task_id),
            'agent', (select a.name from devart.agents a where a.id = p_call.agent_id)))
$$;

-- Records that the call is denied because of p_call.policies, and returns the verdict. The
-- twentieth denial of an attempt fails the task.
create or replace function devart_private.deny_tool_call(p_call devart.tool_calls)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_reason constant text := devart_private.denial_in_words(p_call);
    v_decision jsonb;
    v_error text;
begin
    p_call.id := devart.uuid_v7();
    p_call.denied := true;
    perform devart_private.emit_denial(p_call);
    if p_call.task_id is null then
        return devart_private.refuse_server_call(p_call, v_reason) || '{"denied": true}';
    end if;
    v_decision := devart_private.record_tool_call(p_call, 'rejected', 'rejected',
        devart_private.not_run_in_words(p_call) || ': ' || v_reason) || '{"denied": true}';
    if (select count(*) from devart.tool_calls c
        where c.task_id = p_call.task_id and c.attempt = p_call.attempt and c.denied
          and c.replay_of is null) < 20 then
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

-- Turns the verdict rejected into a replayed error, which every SDK raises, unless a model will
-- read the rejection. Code that did not expect one would otherwise continue as if the call had run.
create or replace function devart_private.raise_for_code(p_call devart.tool_calls, p_decision jsonb)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    select case when exists (
            select from devart.model_calls m
            where m.id = p_call.asked_by and (m.outcome = 'running'
                or devart_private.times_called(m.turn, null, p_call.tool) > 0)
        ) and not exists (select from unnest(p_call.nested_in) n where n like 'tool:%')
        then p_decision
        else p_decision || jsonb_build_object('verdict', 'replay', 'result', jsonb_build_object(
            -- The TypeScript SDK reads the name, and the Python SDK the other members.
            'name', 'ToolRejected', 'classes', jsonb '[["devart", "ToolRejected"]]',
            'args', jsonb_build_array(p_decision -> 'error'),
            'repr', format('ToolRejected(%s)', p_decision -> 'error'))::text) end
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
