-- Questions that a task asks its customer.

-- Errors: those of await_event.
create or replace function devart.ask_question(
    task_id uuid, lease_token uuid, question text, schema jsonb default null,
    expires_at timestamptz default now() + interval '1 day', step text default null
)
returns jsonb language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
#variable_conflict use_variable
declare
    v_outcome jsonb;
begin
    perform devart_private.lock_lease(task_id, lease_token);
    perform devart_private.check_length('question', coalesce(question, ''), 10000);
    step := devart_private.wait_key(step, 'question ' || md5(question), expires_at);
    v_outcome := devart_private.outcome_of_wait(task_id, step);
    if v_outcome is null then
        perform devart_private.check_answer_schema(schema);
        perform devart_private.commit_calls(task_id);
        perform devart_private.withdraw_tool_request(task_id, null);
        perform devart_private.begin_wait(task_id, lease_token, 'time', step, expires_at);
        update devart.task_waits w
        set question_id = devart.uuid_v7(), question = question, answer_schema = schema
        where w.task_id = task_id;
    end if;
    return v_outcome;
end
$$;

-- The question or confirmation that can be answered now. It is json, not jsonb, to keep a
-- tool's arguments exactly.
create or replace function devart_private.open_question(p_task_id uuid)
returns json language plpgsql stable
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
begin
    return (
        select to_json(q) from (
            select w.question_id as id, w.task_id,
                case when w.connection_id is null then 'question' else 'connection' end as kind,
                w.question as text, w.answer_schema as schema, null as tool,
                null::json as arguments, w.expires_at,
                devart_private.asked_connection(w.connection_id) as connection
            from devart.task_waits w where w.task_id = p_task_id and w.question_id is not null
            union all
            select a.id, a.subject_id, 'approval', a.summary, '{"type": "boolean"}',
                a.detail ->> 'tool', (
                    select coalesce(c.full_arguments, c.arguments)::json from devart.tool_calls c
                    where c.id = (a.detail ->> 'tool_call_id')::uuid), a.expires_at, null
            from devart.approvals a
            where a.subject = 'command' and a.subject_id = p_task_id and a.status = 'PENDING'
              and a.detail ? 'approver' and devart_private.approval_is_current_action(a)
        ) q limit 1);
end
$$;

-- Like open_question, but returns null if the task is asking a user or an admin to connect an
-- account.
create or replace function devart_private.customers_question(p_task_id uuid)
returns json language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_account constant text := (
        select devart_private.asked_connection(w.connection_id) ->> 'account'
        from devart.task_waits w where w.task_id = p_task_id);
begin
    return case when coalesce(v_account, 'customer') = 'customer'
        then devart_private.open_question(p_task_id) end;
end
$$;

-- Errors: 22023 the answer does not match the schema, 55000 the question is not open.
create or replace function devart_private.record_answer(
    p_task_id uuid, p_id uuid, p_answer jsonb, p_by text
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_wait devart.task_waits;
    v_approval devart.approvals;
    v_reason text;
    v_misfit jsonb;
begin
    p_answer := coalesce(p_answer, 'null');
    perform devart_private.check_json(p_answer, 'answer', 65536);
    perform from devart.tasks t where t.id = p_task_id for no key update;
    select a.* into v_approval from devart.approvals a
    where a.id = p_id and a.subject_id = p_task_id and a.detail ? 'approver' for update;
    if v_approval.status = 'PENDING' and v_approval.expires_at > clock_timestamp()
       and devart_private.approval_is_current_action(v_approval) then
        perform devart_private.decide_as_customer(p_id, p_answer, p_by);
        return;
    end if;
    select w.* into v_wait from devart.task_waits w
    where w.task_id = p_task_id and w.question_id = p_id
      and (p_by <> 'customer' or devart_private.customers_question(p_task_id) is not null);
    if not found or v_wait.expires_at <= clock_timestamp() then
        select s.result ->> 'reason' into v_reason from devart.task_steps s
        where s.task_id = p_task_id and s.effect = 'wait'
          and s.result ->> 'question_id' = p_id::text;
        perform devart_private.refuse_argument('question_id', case
            when v_reason = 'answer' or v_approval.detail ? 'decided_by'
                then 'The question has already been answered.'
            when v_reason = 'expired'
                or least(v_wait.expires_at, v_approval.expires_at) <= clock_timestamp()
                then 'The question has expired.'
            else 'The task is not waiting for an answer to this question.' end, '55000');
    end if;
    if v_wait.connection_id is not null then
        if p_answer <> 'false' then
            perform devart_private.refuse_argument(
                'answer', 'Connect the account, or answer false to decline.');
        end if;
        perform devart_private.wake_task(
            p_task_id, jsonb_build_object('reason', 'declined', 'by', p_by));
        return;
    end if;
    v_misfit := devart_private.answer_misfit(
        coalesce(v_wait.answer_schema, '{"type": "string"}'), p_answer);
    if v_misfit is not null then
        perform devart_private.refuse_argument('answer', format(
            'The answer%s %s', ' at ' || nullif(ltrim(v_misfit ->> 'path', '.'), ''),
            v_misfit ->> 'problem'));
    end if;
    perform devart_private.wake_task(p_task_id, jsonb_build_object(
        'reason', 'answer', 'question_id', p_id, 'text', v_wait.question, 'answer', p_answer,
        'by', p_by, 'at', clock_timestamp()));
end
$$;

-- Errors: those of record_answer, P0002 no such task, 42501.
create or replace function devart.answer_question(task_id uuid, question_id uuid, answer jsonb)
returns void language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.require_supervisor('tasks');
    perform devart_private.visible_task(task_id);
    perform devart_private.record_answer(task_id, question_id, answer, devart_private.actor());
end
$$;
