-- Spans from stored records, in OpenTelemetry's GenAI conventions. Ids are derived from the
-- records, so a call can name its attempt before that is exported, and a resent span is the same.

create or replace function devart_private.span_id(p_key text)
returns bytea language sql stable strict
set search_path = pg_catalog, pg_temp as $$
    select substr(sha256(convert_to(p_key, 'UTF8')), 1, 8)
$$;

-- Returns a call's token usage as span attributes. Unlike the ledger, the conventions count cached
-- tokens as input tokens. Their newer name for cache_creation is cache_write, which some versions
-- of Langfuse add to the input again.
create or replace function devart_private.usage_attributes(p_call devart.model_calls)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    select jsonb_build_object(
        'gen_ai.usage.input_tokens', sum(u.value::numeric) filter (
            where u.key in ('input_token', 'cached_input_token') or u.key ^@ 'cache_write_'),
        'gen_ai.usage.output_tokens', p_call.usage -> 'output_token',
        'gen_ai.usage.cache_read.input_tokens', p_call.usage -> 'cached_input_token',
        'gen_ai.usage.cache_creation.input_tokens', sum(u.value::numeric) filter (
            where u.key ^@ 'cache_write_'),
        'gen_ai.usage.reasoning.output_tokens', p_call.reasoning_tokens,
        'gen_ai.usage.cost', p_call.cost_usd + 0.0, 'devart.usage.estimated', p_call.estimated)
    from jsonb_each_text(p_call.usage) u
$$;

create or replace function devart_private.model_call_span(p_call devart.model_calls)
returns devart_private.span language sql stable
set search_path = pg_catalog, pg_temp as $$
    select p_call.id::text, p_call.task_id || ' attempt ' || p_call.attempt,
        concat_ws(' ', o.operation, p_call.model_asked), p_call.created_at,
        p_call.created_at + coalesce(p_call.duration_ms, 0) * interval '1 millisecond',
        nullif(p_call.outcome::text, 'succeeded'),
        jsonb_build_object(
            'gen_ai.operation.name', o.operation,
            'gen_ai.provider.name', coalesce(p_call.provider, m.provider, 'unknown'),
            -- Backends look up prices by the requested model, so use the provider's name for the
            -- model.
            'gen_ai.request.model', coalesce(u.model, p_call.model_asked),
            'gen_ai.response.model', u.model, 'devart.model', p_call.model_asked,
            'http.response.status_code', p_call.status_code, 'user.id', p_call.user_id,
            'devart.call.id', p_call.id, 'devart.key.id', p_call.key_id,
            'devart.tags', p_call.tags, 'devart.replayed', p_call.replay_of is not null)
        || case when p_call.replay_of is null then devart_private.usage_attributes(p_call)
            else '{}' end
    from (select case p_call.route when 'embeddings' then 'embeddings' else 'chat' end)
        as o (operation)
    left join devart.models m on m.id = p_call.service_id
    left join devart.model_deployments d on d.id = p_call.deployment_id
    cross join lateral (
        select case when strpos(m.upstream, '*') > 0 then p_call.model_asked
            else coalesce(d.upstream, m.upstream) end) as u (model)
$$;

-- The stored bodies of a model call. devart.model_call_bodies shows them only to members.
create or replace function devart_private.traced_bodies(p_call_id uuid)
returns table (request text, response text) language sql stable
set search_path = pg_catalog, pg_temp as $$
    select devart_private.read_request(b.call_id, 'messages'), devart_private.read_response(b)
    from devart.model_calls c
    join devart_private.model_bodies b on b.call_id = coalesce(c.replay_of, c.id)
    where c.id = p_call_id
$$;

create or replace function devart_private.tool_call_span(
    p_call devart.tool_calls, p_with_content boolean
)
returns devart_private.span language sql stable
set search_path = pg_catalog, pg_temp as $$
    select p_call.id::text, p_call.task_id || ' attempt ' || p_call.attempt,
        'execute_tool ' || devart_private.tool_name(p_call), p_call.created_at,
        coalesce(p_call.finished_at, p_call.created_at),
        case p_call.outcome
            when 'succeeded' then null when 'waiting' then null
            when 'failed' then 'tool_error' when 'running' then 'unknown' else p_call.outcome end,
        jsonb_build_object(
            'gen_ai.operation.name', 'execute_tool',
            'gen_ai.tool.name', devart_private.tool_name(p_call), 'gen_ai.tool.call.id', p_call.id,
            'gen_ai.tool.call.arguments', case when p_with_content then p_call.arguments end,
            'gen_ai.tool.call.result', case when p_with_content then p_call.result end,
            'gen_ai.usage.cost', case when p_call.replay_of is null then p_call.cost_usd + 0.0 end,
            'user.id', p_call.user_id, 'devart.outcome', p_call.outcome,
            'devart.approval.id', p_call.approval_id, 'devart.key.id', p_call.key_id,
            'devart.tags', p_call.tags, 'devart.replayed', p_call.replay_of is not null)
$$;

-- One span for each status that a task was in between two events, the latest 1000.
create or replace function devart_private.phase_spans(
    p_task_id uuid, p_first_id bigint, p_last_id bigint, p_parent_key text
)
returns setof devart_private.span language sql stable
set search_path = pg_catalog, pg_temp as $$
    select
        p_task_id || case when e.is_attempt then ' attempt ' || e.attempt else ' ' || e.id end,
        p_parent_key,
        case when e.is_attempt then concat_ws(' ', 'invoke_agent', a.name)
            when e.to_status = 'TODO' then 'queued' else lower(e.to_status::text) end,
        e.at, e.ended_at,
        case when e.is_attempt and (e.next_status = 'FAILED' or e.next_detail ? 'error')
            then 'attempt_failed' end,
        case when e.is_attempt then jsonb_build_object(
            'gen_ai.operation.name', 'invoke_agent', 'gen_ai.agent.name', a.name,
            'gen_ai.agent.id', e.agent_id, 'devart.attempt', e.attempt,
            'devart.error', left(e.next_detail ->> 'error', 1000),
            'devart.task.status', e.next_status) else '{}' end
    from (
        select h.*, h.to_status = 'IN_PROGRESS' as is_attempt, lead(h.at) over w as ended_at,
            lead(h.to_status) over w as next_status, lead(h.detail) over w as next_detail
        from devart.task_events h
        where h.task_id = p_task_id and h.id between p_first_id and p_last_id
        window w as (order by h.id)
    ) e
    left join devart.agents a on a.id = e.agent_id
    where e.ended_at is not null
    order by e.id desc limit 1000
$$;

create or replace function devart_private.approval_span(
    p_approval devart.approvals, p_parent_key text, p_task_ended_at timestamptz
)
returns devart_private.span language sql stable
set search_path = pg_catalog, pg_temp as $$
    select p_approval.id::text, p_parent_key,
        'approval ' || coalesce(p_approval.detail ->> 'tool', p_approval.subject::text),
        p_approval.created_at, coalesce(p_approval.decided_at, p_task_ended_at), null::text,
        jsonb_build_object(
            'devart.approval.id', p_approval.id, 'devart.approval.status', p_approval.status)
$$;

-- Returns a task's spans, from its creation or last manual retry to its first final status at or
-- after the event p_event_id. Calls are exported when they end, so this includes only the tool
-- calls that never ended.
create or replace function devart_private.task_spans(
    p_task devart.tasks, p_event_id bigint, p_with_content boolean
)
returns setof devart_private.span language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_final constant devart.task_status[] := '{DONE,SKIPPED,FAILED,CANCELLED}';
    v_first devart.task_events;
    v_last devart.task_events;
    v_began timestamptz;
    v_key text;
begin
    select e.* into v_last from devart.task_events e
    where e.task_id = p_task.id and e.id >= coalesce(p_event_id, 0) and e.to_status = any (v_final)
    order by e.id limit 1;
    if not found then
        return;
    end if;
    select e.* into v_first from devart.task_events e
    where e.task_id = p_task.id and e.id <= v_last.id and e.from_status = any (v_final)
    order by e.id desc limit 1;
    v_began := coalesce(v_first.at, p_task.created_at);
    v_key := p_task.id || ' ' || v_last.id;
    return query
    select v_key, null::text, 'task ' || left(p_task.title, 100), v_began, v_last.at,
        case when v_last.to_status = 'FAILED' then 'task_failed' end,
        jsonb_build_object(
            'devart.task.status', v_last.to_status, 'devart.task.parent_id', p_task.parent_task_id,
            'devart.error', left(v_last.detail ->> 'error', 1000),
            'devart.task.cost_usd', (
                select coalesce(sum(c.amount_usd), 0) + 0.0 from devart.charges c
                where c.task_id = p_task.id and c.kind in ('settle', 'overage', 'adjustment')))
    union all
    select * from devart_private.phase_spans(p_task.id, coalesce(v_first.id, 0), v_last.id, v_key)
    union all
    select s.* from devart.approvals a, devart_private.approval_span(a, v_key, v_last.at) s
    where a.subject_id = p_task.id and a.created_at <= v_last.at
      and coalesce(a.decided_at >= v_began, true)
    union all
    select s.* from devart.tool_calls c, devart_private.tool_call_span(c, p_with_content) s
    where c.task_id = p_task.id and c.outcome = 'running'
      and c.created_at between v_began and v_last.at;
end
$$;

-- The spans of the record that a message of notify.trace names; none if it has been deleted. The
-- trace's id is that of the task's traceparent, else the task's id, else the call's id.
-- Errors: 42501.
create or replace function devart_private.trace_spans(
    p_kind text, p_id uuid, p_event_id bigint, p_with_content boolean
)
returns table (
    trace_id uuid, span_id bytea, parent_id bytea, name text, started_at timestamptz,
    ended_at timestamptz, error text, attributes jsonb, request text, response text
)
language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_spans devart_private.span[];
    v_task devart.tasks;
    v_task_id uuid := p_id;
    v_project_id uuid;
    v_shared jsonb;
begin
    perform devart_private.require_bridge_of('notify.trace');
    if p_kind = 'model_call' then
        select array[devart_private.model_call_span(c)], c.task_id, c.project_id
        into v_spans, v_task_id, v_project_id from devart.model_calls c where c.id = p_id;
        if p_with_content then
            select b.request, b.response into request, response
            from devart_private.traced_bodies(p_id) b;
        end if;
    elsif p_kind = 'tool_call' then
        select array[devart_private.tool_call_span(c, p_with_content)], c.task_id, c.project_id
        into v_spans, v_task_id, v_project_id from devart.tool_calls c where c.id = p_id;
    end if;
    select t.* into v_task from devart.tasks t where t.id = v_task_id;
    if p_kind = 'task' then
        v_project_id := v_task.project_id;
        v_spans := array(select devart_private.task_spans(v_task, p_event_id, p_with_content));
    end if;
    v_shared := jsonb_build_object(
        'devart.project', (select p.name from devart.projects p where p.id = v_project_id),
        'devart.task.id', v_task_id,
        'session.id', coalesce(v_task.workflow_run_id::text, v_task.conversation, (
            select t.conversation from devart.tasks t
            where v_task.parent_task_id is not null
              and t.id = (select (devart_private.turn_of_task(v_task.parent_task_id)).task_id))));
    return query
    select coalesce(substr(v_task.traceparent, 4, 32)::uuid, v_task_id, p_id),
        devart_private.span_id(s.key),
        coalesce(devart_private.span_id(s.parent_key),
            decode(substr(v_task.traceparent, 37, 16), 'hex')),
        s.name, s.started_at, greatest(s.started_at, s.ended_at), s.error,
        jsonb_strip_nulls(s.attributes || v_shared || jsonb_build_object('error.type', s.error)),
        request, response
    from unnest(v_spans) s;
end
$$;
