-- A task's record: its numbered model calls, and its export.

-- Numbers a task's successful model calls. A replay has the same number as its original.
create or replace function devart.call_numbers(task_id uuid)
returns table (call_id uuid, number int) language sql stable
set search_path = pg_catalog, pg_temp as $$
    select n.id, (dense_rank() over (order by n.first_at, n.response_id))::int from (
        select c.id, coalesce(c.replay_of, c.id) as response_id,
            min(c.created_at) over (partition by coalesce(c.replay_of, c.id)) as first_at
        from devart.model_calls c
        where c.task_id = call_numbers.task_id and c.attempt > 0 and c.outcome = 'succeeded') n
$$;

-- Returns the latest row of each model call that leads to an attempt: the attempt's own calls,
-- those from its checkpoint and, with p_with_steps, those inside saved steps.
create or replace function devart_private.calls_leading_to(
    p_task_id uuid, p_attempt int, p_with_steps boolean
)
returns table (number int, call devart.model_calls) language sql stable
set search_path = pg_catalog, pg_temp as $$
    select distinct on (n.number) n.number, c
    from devart.call_numbers(p_task_id) n join devart.model_calls c on c.id = n.call_id
    where c.attempt = p_attempt or c.attempt < p_attempt and (
        coalesce(c.replay_of, c.id) = any ((
            select devart_private.resumed_responses(p_task_id, p_attempt))::uuid[])
        or p_with_steps and exists (
            select from devart.task_steps s
            where s.task_id = p_task_id and s.status = 'DONE' and s.attempt = c.attempt
              and c.created_at between s.started_at and s.finished_at))
    order by n.number, c.created_at desc
$$;

-- The last outcome of each tool call before a time, with the texts of the run that produced it.
create or replace function devart_private.tool_outcomes(p_task_id uuid, p_before timestamptz)
returns setof devart.tool_calls language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_call devart.tool_calls;
begin
    for v_call in
        select distinct on (c.digest, c.occurrence) c.* from devart.tool_calls c
        where c.task_id = p_task_id and c.created_at < p_before
          and c.outcome not in ('waiting', 'refused')
        order by c.digest, c.occurrence, c.created_at desc
    loop
        if v_call.replay_of is not null then
            select o.result, o.extra into v_call.result, v_call.extra from devart.tool_calls o
            where o.id = case when v_call.result is null then v_call.replay_of else v_call.id end;
            select o.arguments, o.full_arguments into v_call.arguments, v_call.full_arguments
            from devart.tool_calls o
            where o.task_id = p_task_id and o.digest = v_call.digest and o.arguments is not null
            order by o.id = v_call.replay_of desc limit 1;
        elsif v_call.outcome = 'running' then
            v_call.outcome := 'unknown';
        end if;
        return next v_call;
    end loop;
end
$$;

-- The steps and waits of a task that are not tool calls.
create or replace function devart_private.plain_steps(p_task_id uuid)
returns setof devart.task_steps language sql stable
set search_path = pg_catalog, pg_temp as $$
    select s.* from devart.task_steps s
    where s.task_id = p_task_id and s.key !~ '^tool:.*:[0-9a-f]{32}:[0-9]+$'
$$;

-- An expired wait for children can be recognized only by its default key.
create or replace function devart_private.is_children_wait(p_step devart.task_steps)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    select p_step.effect = 'wait'
        and (p_step.result @> '{"reason": "children"}' or p_step.key ~ '^children($|#| in )')
$$;

-- Errors: P0002 no such task, 42501.
create or replace function devart_private.task_with_prompts(p_task_id uuid)
returns devart.tasks language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_task devart.tasks := devart_private.visible_task(p_task_id);
begin
    if not devart.reads_prompts() then
        perform devart_private.refuse_argument('prompt_role', format(
            'Your role may not read prompts in this project. That needs the role %s.',
            (select p.prompt_role from devart.projects p where p.id = v_task.project_id)), '42501');
    end if;
    return v_task;
end
$$;

-- Errors: 55000.
create or replace function devart_private.require_bodies(p_call devart.model_calls, p_number int)
returns void language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    if not exists (
        select from devart_private.model_bodies b
        where b.call_id = coalesce(p_call.replay_of, p_call.id)
          and (b.response is not null or b.deflated_response is not null)
    ) then
        perform devart_private.refuse_argument('task_id', format(
            'The prompt and response of call %s are not stored. They have expired (the setting '
            'retention_days_model_bodies) or were deleted, or record_model_bodies was off.',
            p_number), '55000');
    end if;
end
$$;

-- Errors: P0002 no such task, 55000 its prompts are not stored or too large, 42501.
create or replace function devart.export_task(task_id uuid)
returns json language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_task devart.tasks := devart_private.task_with_prompts(export_task.task_id);
    v_row record;
    v_json json;
    v_calls json[] := '{}';
    v_bytes bigint := 0;
begin
    for v_row in
        select l.* from devart_private.calls_leading_to(v_task.id, (
            select max(c.attempt) from devart.model_calls c
            where c.task_id = v_task.id and c.outcome = 'succeeded'), true) l
    loop
        perform devart_private.require_bodies(v_row.call, v_row.number);
        select json_build_object(
            'number', v_row.number, 'attempt', c.attempt, 'route', c.route, 'streamed', c.streamed,
            'request', b.request, 'response', b.response, 'stream', devart_private.read_stream(s))
        into v_json
        from (select (v_row.call).*) c cross join lateral devart.model_call_bodies(c.id) b
        join devart_private.model_bodies s on s.call_id = coalesce(c.replay_of, c.id);
        v_calls := v_calls || v_json;
        v_bytes := v_bytes + octet_length(v_json::text);
        exit when v_bytes > 128 << 20;
    end loop;
    if v_bytes + (
        select coalesce(sum(octet_length(t.text)), 0) from devart.tool_calls c
        cross join lateral (values (c.arguments), (c.result), (c.extra)) as t (text)
        where c.task_id = v_task.id) > 128 << 20 then
        perform devart_private.refuse_argument(
            'task_id', 'The record is larger than 128 MiB. Fork the task instead.', '55000');
    end if;
    return json_build_object(
        'format', 'devart-task-record', 'version', 1,
        'task', json_build_object(
            'id', v_task.id, 'title', v_task.title, 'description', v_task.description,
            'payload', v_task.payload, 'status', v_task.status, 'result', v_task.result,
            'required_capabilities', v_task.required_capabilities, 'customer', v_task.customer,
            'conversation', v_task.conversation),
        'history', array(
            select to_jsonb(e) - 'turn' from devart_private.earlier_turns(v_task.id, null, null) e),
        'transcripts', devart_private.transcript_page(
            devart_private.turns_before(v_task.id, null, 1001), 1000, true),
        'model_histories', devart_private.histories_read(v_task.id),
        'files', devart_private.files_of(v_task.id, 'input'),
        'model_calls', v_calls,
        'tool_calls', array(
            select json_build_object(
                'server', c.server, 'tool', c.tool, 'arguments', c.arguments,
                'occurrence', c.occurrence, 'effect', c.effect, 'outcome', c.outcome,
                'result', c.result, 'error', c.error, 'extra', c.extra)
            from devart_private.tool_outcomes(v_task.id, 'infinity') c
            where c.attempt > 0 order by c.created_at),
        'unique_names', devart_private.has_unique_names(v_task.id),
        'steps', array(
            select json_build_object(
                'key', s.key, 'effect', s.effect, 'result', coalesce(s.result_json, case
                    when devart_private.is_children_wait(s)
                    then s.result || devart_private.children_in_short(s.task_id)
                    else s.result end::json))
            from devart_private.plain_steps(v_task.id) s
            where s.status = 'DONE' order by s.started_at),
        'approvals', array(
            select json_build_object(
                'subject', a.subject, 'key', a.key, 'action', coalesce(
                    to_json(devart_private.as_text(a.action)),
                    json_build_object('base64', replace(encode(a.action, 'base64'), e'\n', ''))),
                'decision', a.decision, 'note', a.note)
            from devart.approvals a
            where a.subject_id = v_task.id and a.action is not null and a.decision is not null
              and a.detail -> 'tool' is null
            order by a.id));
end
$$;
