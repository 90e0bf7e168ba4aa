-- The record of tool calls. A task's call is also a step, named by the tool, a digest of its
-- arguments, and its number among identical calls. The step has the state and the record has the
-- result.

-- These three are PL/pgSQL because a SQL function with a SET clause is planned at every call.
create or replace function devart_private.tool_name(p_call devart.tool_calls)
returns text language plpgsql immutable
set search_path = pg_catalog, pg_temp as $$
begin
    return coalesce(p_call.server || '/', '') || p_call.tool;
end
$$;

create or replace function devart_private.tool_digest(p_call devart.tool_calls)
returns uuid language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return left(encode(sha256(convert_to(
        devart_private.tool_name(p_call) || ' ' || p_call.arguments, 'UTF8')), 'hex'), 32)::uuid;
end
$$;

create or replace function devart_private.tool_step_key(p_call devart.tool_calls)
returns text language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return format('tool:%s:%s:%s', replace(left(devart_private.tool_name(p_call), 140), '/', ':'),
        replace(p_call.digest::text, '-', ''), p_call.occurrence);
end
$$;

-- The latest run of the call's step, or the call whose result the step was given.
create or replace function devart_private.last_tool_run(p_call devart.tool_calls)
returns devart.tool_calls language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return (
        select o from devart.tool_calls o where o.id = (
            select case when c.result is null then coalesce(c.replay_of, c.id) else c.id end
            from devart.tool_calls c
            where c.task_id = p_call.task_id and c.digest = p_call.digest
              and c.occurrence = p_call.occurrence
              and c.outcome in ('running', 'succeeded', 'failed', 'unknown')
            order by c.created_at desc limit 1));
end
$$;

-- Whether the task was suspended inside this run. The call's next run continues it, and is neither
-- checked nor counted again.
create or replace function devart_private.was_suspended(p_run devart.tool_calls)
returns boolean language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return p_run.yielded is true and p_run.outcome = 'unknown' and exists (
        select from devart.task_events e
        where e.task_id = p_run.task_id and e.attempt = p_run.attempt
          and e.to_status in ('AWAITING_APPROVAL', 'WAITING'));
end
$$;

-- Inserts the call, and returns the verdict with call_id, error and approval_id.
create or replace function devart_private.record_tool_call(
    p_call devart.tool_calls, p_verdict text, p_outcome text, p_error text default null
)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    p_call.id := coalesce(p_call.id, devart.uuid_v7());
    p_call.outcome := p_outcome;
    p_call.error := p_error;
    p_call.untrusted := p_outcome = 'running' and p_call.untrusted is true;
    p_call.abandoned := false;
    p_call.created_at := clock_timestamp();
    p_call.finished_at := case when p_outcome <> 'running' then p_call.created_at end;
    if not devart_private.key_stores_prompts(p_call.key_id)
       or p_call.task_id is null and devart_private.setting('record_model_bodies') <> 'true' then
        p_call.arguments := null;
    end if;
    p_call.full_arguments := case when p_call.arguments is not null then p_call.full_arguments end;
    insert into devart.tool_calls values (p_call.*);
    return jsonb_build_object(
        'verdict', p_verdict, 'call_id', p_call.id, 'error', p_error,
        'approval_id', p_call.approval_id);
end
$$;

-- Answers a call with the outcome of an earlier one.
create or replace function devart_private.replay_tool_call(
    p_call devart.tool_calls, p_original devart.tool_calls
)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    p_call.replay_of := p_original.id;
    p_call.arguments := case when p_call.digest <> p_original.digest then p_call.arguments end;
    p_call.effect := coalesce(p_original.effect, p_call.effect);
    return devart_private.record_tool_call(p_call, 'replay', p_original.outcome, p_original.error)
        || jsonb_build_object('result', p_original.result, 'extra', p_original.extra);
end
$$;

-- Writes the step of a call whose task is locked. At this point only a call with a hold has an id.
create or replace function devart_private.write_tool_step(
    p_call devart.tool_calls, p_status devart.step_status
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    insert into devart.task_steps as s (task_id, key, effect, status, attempt, hold_id, finished_at)
    values (p_call.task_id, devart_private.tool_step_key(p_call), p_call.effect, p_status,
            p_call.attempt, p_call.id, case when p_status <> 'RUNNING' then clock_timestamp() end)
    on conflict (task_id, key) do update
        set effect = excluded.effect, status = excluded.status, attempt = excluded.attempt,
            tries = least(s.tries, 999999999) + 1, started_at = excluded.started_at,
            hold_id = excluded.hold_id, finished_at = excluded.finished_at,
            trust = 'internal', repository = null;
end
$$;

-- Gives a call the outcome of another one, and a step of its own, so that no later attempt runs it.
create or replace function devart_private.reuse_tool_run(
    p_call devart.tool_calls, p_run devart.tool_calls
)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.write_tool_step(p_call, case p_run.outcome
        when 'succeeded' then 'DONE' else 'FAILED' end::devart.step_status);
    return devart_private.replay_tool_call(p_call, p_run);
end
$$;

-- Deletes up to p_limit calls without a task that are older than retention_days_model_bodies or
-- retention_days_tasks, and returns their number. A task's calls stay as long as the task, which
-- may replay them.
create or replace function devart_private.forget_old_tool_calls(p_limit int)
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_count int;
begin
    if not devart_private.clock_is_steady() then
        return 0;
    end if;
    delete from devart.tool_calls c where c.id = any (array(
        select o.id from devart.tool_calls o
        where o.task_id is null and o.id < devart_private.first_id_at(greatest(
            devart_private.retention_begin('retention_days_tasks'),
            devart_private.retention_begin('retention_days_model_bodies'), 'epoch'))
        order by o.id limit p_limit));
    get diagnostics v_count = row_count;
    return v_count;
end
$$;
