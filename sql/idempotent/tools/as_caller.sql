-- Single-round-trip wrappers for tool calls and replay. system/as_caller.sql explains them.

create or replace function devart_private.read_steps_as(
    caller_role text, caller_claims text, task_id uuid, lease_token uuid, after_key text,
    max_steps int
)
returns table (key text, is_replayable boolean, result json, tries int, cost_usd numeric)
language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    caller_claims := set_config('request.jwt.claims', caller_claims, true);
    caller_role := set_config('role', caller_role, true);
    return query select * from devart.read_steps(task_id, lease_token, after_key, max_steps);
end
$$;

-- Also returns whether read_steps has any rows, which saves a first attempt that request.
create or replace function devart_private.use_unique_names_as(
    caller_role text, caller_claims text, task_id uuid, lease_token uuid, repeated text,
    out naming text, out has_steps boolean
)
language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    caller_claims := set_config('request.jwt.claims', caller_claims, true);
    caller_role := set_config('role', caller_role, true);
    naming := devart.use_unique_names(task_id, lease_token, repeated);
    has_steps := naming = 'waiting'
        or exists (select from devart.read_steps(task_id, lease_token, max_steps => 1));
end
$$;

create or replace function devart_private.begin_tool_call_as(
    caller_role text, caller_claims text, task_id uuid, lease_token uuid, tool text, arguments text,
    occurrence int, effect text, approval boolean, wait int, replay boolean, nested_in text[],
    replayed_steps text[], approver text, context jsonb, untrusted boolean, question text,
    full_arguments text, files jsonb, identified_by text[]
)
returns table (
    verdict text, call_id uuid, result text, error text, approval_id uuid, extra text,
    task_occurrence int, streamed boolean, denied boolean, by_code boolean
)
language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    caller_claims := set_config('request.jwt.claims', caller_claims, true);
    caller_role := set_config('role', caller_role, true);
    return query select * from devart.begin_tool_call(
        task_id, lease_token, tool, arguments, occurrence, effect, approval, wait, replay,
        nested_in, replayed_steps, approver, context, untrusted, question, full_arguments, files,
        identified_by);
end
$$;

create or replace function devart_private.finish_tool_call_as(
    caller_role text, caller_claims text, task_id uuid, lease_token uuid, call_id uuid, result text,
    error text, extra text, context jsonb, had_no_effect boolean
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    caller_claims := set_config('request.jwt.claims', caller_claims, true);
    caller_role := set_config('role', caller_role, true);
    perform devart.finish_tool_call(
        task_id, lease_token, call_id, result, error, extra, context, had_no_effect);
end
$$;
