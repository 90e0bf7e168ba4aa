-- Single-round-trip wrappers for the API's most frequent calls. Each function assumes the caller's
-- role and claims, then calls the function of the same name in the schema devart. The wrappers make
-- no decisions: the inner call checks permissions under the caller's role.
--
-- The role and claims are transaction-local. Outside BEGIN and COMMIT they end with the statement,
-- even if it fails or the client disconnects, so the connection's next user never inherits them.
-- Inside a transaction they last until it ends. Use one caller per transaction, because PL/pgSQL
-- checks a function's execute privilege only once per transaction.
--
-- Errors: those of the wrapped function; 42501 or 22023 for a role that the login cannot assume.

-- Priorities are text here: a login without rights on the schema devart cannot name its types.
create or replace function devart_private.create_task_as(
    caller_role text, caller_claims text, title text, description text, priority text,
    payload jsonb, parent_task_id uuid, service_id uuid, required_capabilities text[],
    run_at timestamptz, max_retries int, estimated_cost_usd numeric, depends_on uuid[],
    needs_approval boolean,
    traceparent text, idempotency_key text, timeout_seconds int,
    concurrency_key text default null, concurrency_limit int default null,
    customer text default null, conversation text default null, budget_usd numeric default null,
    files uuid[] default null, replaces uuid default null, on_question text default null,
    lease_seconds int default null, untrusted boolean default false, last_turn uuid default null
)
returns devart.tasks language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    caller_claims := set_config('request.jwt.claims', caller_claims, true);
    caller_role := set_config('role', caller_role, true);
    return devart.create_task(
        title => title, description => description, priority => priority::devart.task_priority,
        payload => payload, parent_task_id => parent_task_id, service_id => service_id,
        required_capabilities => required_capabilities, run_at => run_at,
        max_retries => max_retries, estimated_cost_usd => estimated_cost_usd,
        depends_on => depends_on, needs_approval => needs_approval, traceparent => traceparent,
        idempotency_key => idempotency_key, timeout_seconds => timeout_seconds,
        concurrency_key => concurrency_key, concurrency_limit => concurrency_limit,
        customer => customer, conversation => conversation, budget_usd => budget_usd,
        files => files, replaces => replaces, on_question => on_question,
        lease_seconds => lease_seconds, untrusted => untrusted, last_turn => last_turn);
end
$$;

create or replace function devart_private.complete_task_as(
    caller_role text, caller_claims text, task_id uuid, lease_token uuid, result jsonb
)
returns table (status text, run_at timestamptz, lease_expires_at timestamptz) language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    caller_claims := set_config('request.jwt.claims', caller_claims, true);
    caller_role := set_config('role', caller_role, true);
    return query select * from devart.complete_task(
        task_id => task_id, lease_token => lease_token, result => result);
    if pg_current_xact_id_if_assigned() is null then
        -- Makes a repeated request wait for the standbys, as in begin_idempotent.
        perform pg_logical_emit_message(true, 'devart.repeated', '');
    end if;
end
$$;

create or replace function devart_private.report_task_failure_as(
    caller_role text, caller_claims text, task_id uuid, lease_token uuid, error text,
    retryable boolean, retry_after interval, cause text default null
)
returns table (status text, run_at timestamptz, lease_expires_at timestamptz) language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    caller_claims := set_config('request.jwt.claims', caller_claims, true);
    caller_role := set_config('role', caller_role, true);
    return query select * from devart.report_task_failure(
        task_id => task_id, lease_token => lease_token, error => error, retryable => retryable,
        retry_after => retry_after, cause => cause);
end
$$;

create or replace function devart_private.extend_lease_as(
    caller_role text, caller_claims text, task_id uuid, lease_token uuid, seconds int
)
returns table (status text, run_at timestamptz, lease_expires_at timestamptz) language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    caller_claims := set_config('request.jwt.claims', caller_claims, true);
    caller_role := set_config('role', caller_role, true);
    return query select * from devart.extend_lease(
        task_id => task_id, lease_token => lease_token, seconds => seconds);
end
$$;

create or replace function devart_private.release_task_as(
    caller_role text, caller_claims text, task_id uuid, lease_token uuid
)
returns table (status text, run_at timestamptz, lease_expires_at timestamptz) language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    caller_claims := set_config('request.jwt.claims', caller_claims, true);
    caller_role := set_config('role', caller_role, true);
    return query select * from devart.release_task(task_id => task_id, lease_token => lease_token);
end
$$;

-- begin_step with the result in the key order in which it was saved.
create or replace function devart_private.begin_step_json_as(
    caller_role text, caller_claims text, task_id uuid, lease_token uuid, key text, effect text
)
returns table (status text, result json, tries int, cost_usd numeric, approval_id uuid)
language plpgsql
set search_path = pg_catalog, pg_temp as $$
#variable_conflict use_variable
declare
    v_result jsonb;
begin
    caller_claims := set_config('request.jwt.claims', caller_claims, true);
    caller_role := set_config('role', caller_role, true);
    select * into status, v_result, tries, cost_usd, approval_id
    from devart.begin_step(task_id, lease_token, key, effect);
    if v_result is not null then
        select s.result_json into result from devart.task_steps s
        where s.task_id = task_id and s.key = key and s.result_json::jsonb = v_result;
        result := coalesce(result, v_result::json);
    end if;
    return next;
end
$$;

create or replace function devart_private.complete_step_json_as(
    caller_role text, caller_claims text, task_id uuid, lease_token uuid, key text, result json,
    hold_id uuid, usage jsonb, amount_usd numeric
)
returns table (status text, lease_expires_at timestamptz, settlement jsonb) language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    caller_claims := set_config('request.jwt.claims', caller_claims, true);
    caller_role := set_config('role', caller_role, true);
    return query select * from devart.complete_step_json(
        task_id => task_id, lease_token => lease_token, key => key, result => result,
        hold_id => hold_id, usage => usage, amount_usd => amount_usd);
end
$$;

create or replace function devart_private.save_steps_as(
    caller_role text, caller_claims text, task_ids uuid[], lease_tokens uuid[], keys text[],
    effects text[], results text[], seconds float8[]
)
returns boolean[] language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    caller_claims := set_config('request.jwt.claims', caller_claims, true);
    caller_role := set_config('role', caller_role, true);
    return devart.save_steps(task_ids, lease_tokens, keys, effects, results, seconds);
end
$$;

create or replace function devart_private.agent_heartbeat_as(
    caller_role text, caller_claims text, detail jsonb
)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    caller_claims := set_config('request.jwt.claims', caller_claims, true);
    caller_role := set_config('role', caller_role, true);
    return devart.agent_heartbeat(detail => detail);
end
$$;

create or replace function devart_private.charge_service_as(
    caller_role text, caller_claims text, service_id uuid, amount_usd numeric, task_id uuid,
    idempotency_key text, spent boolean default true
)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    caller_claims := set_config('request.jwt.claims', caller_claims, true);
    caller_role := set_config('role', caller_role, true);
    return devart.charge_service(
        service_id => service_id, amount_usd => amount_usd, task_id => task_id,
        idempotency_key => idempotency_key, spent => spent);
end
$$;

create or replace function devart_private.dispatch_task_as(
    caller_role text, caller_claims text, service_id uuid, estimate_usd numeric, usage jsonb,
    task_id uuid, lease_token uuid, idempotency_key text, ask boolean, ttl interval,
    dispatched boolean default true
)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    caller_claims := set_config('request.jwt.claims', caller_claims, true);
    caller_role := set_config('role', caller_role, true);
    return devart.dispatch_task(
        service_id => service_id, estimate_usd => estimate_usd, usage => usage, task_id => task_id,
        lease_token => lease_token, idempotency_key => idempotency_key, ask => ask, ttl => ttl,
        dispatched => dispatched);
end
$$;

create or replace function devart_private.mark_dispatched_as(
    caller_role text, caller_claims text, hold_id uuid, lease_token uuid, first boolean
)
returns boolean language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    caller_claims := set_config('request.jwt.claims', caller_claims, true);
    caller_role := set_config('role', caller_role, true);
    return devart.mark_dispatched(
        hold_id => hold_id, lease_token => lease_token, first => first);
end
$$;

create or replace function devart_private.extend_charge_as(
    caller_role text, caller_claims text, hold_id uuid, more_usd numeric, usage jsonb,
    ttl_seconds int, idempotency_key text
)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    caller_claims := set_config('request.jwt.claims', caller_claims, true);
    caller_role := set_config('role', caller_role, true);
    return devart.extend_charge(
        hold_id => hold_id, more_usd => more_usd, usage => usage, ttl_seconds => ttl_seconds,
        idempotency_key => idempotency_key);
end
$$;

create or replace function devart_private.settle_charge_as(
    caller_role text, caller_claims text, hold_id uuid, amount_usd numeric, usage jsonb
)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    caller_claims := set_config('request.jwt.claims', caller_claims, true);
    caller_role := set_config('role', caller_role, true);
    return devart.settle_charge(hold_id => hold_id, amount_usd => amount_usd, usage => usage);
end
$$;

-- With `unused`, releases the hold only if no call was dispatched with it. Marking it as
-- dispatched, which excludes other callers, and releasing it happen in one transaction, so a caller
-- that is killed between the two is not charged.
create or replace function devart_private.release_charge_as(
    caller_role text, caller_claims text, hold_id uuid, unused boolean default false
)
returns boolean language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    caller_claims := set_config('request.jwt.claims', caller_claims, true);
    caller_role := set_config('role', caller_role, true);
    -- A separate IF, because only agents can execute mark_dispatched, and Postgres checks that
    -- privilege even if a combined condition would short-circuit.
    if unused then
        if not devart.mark_dispatched(hold_id => hold_id, first => true) then
            return false;
        end if;
    end if;
    return devart.release_charge(hold_id => hold_id);
end
$$;
