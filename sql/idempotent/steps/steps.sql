-- Steps: results that an agent saves within a task. Beginning, completing and failing a step are
-- native functions: pg_devart/src/steps.

-- Deletes a deleted task's steps, logs, tool calls and other dependent rows.
create or replace function devart_private.tasks_after_delete_steps()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
begin
    delete from devart.task_steps s where s.task_id = old.id;
    delete from devart.task_logs l where l.task_id = old.id;
    delete from devart.tool_calls c where c.task_id = old.id;
    delete from devart_private.replay_attempts a where a.task_id = old.id;
    perform devart_private.end_agents_wait(old.id);
    perform devart_private.delete_task_content(old.id);
    delete from devart_private.late_retries r where r.task_id = old.id;
    delete from devart_private.declined_tasks d where d.task_id = old.id;
    return null;
end
$$;
create or replace trigger tasks_after_delete_steps after delete on devart.tasks
    for each row execute function devart_private.tasks_after_delete_steps();

-- Returns a task's estimate minus the cost of its saved steps on the task's service, which are not
-- paid for again. The task's next claim calls this (pg_devart/src/money/claim.rs).
create or replace function devart_private.estimate_left(p_task_id uuid)
returns numeric language sql stable
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
    select greatest(0, t.estimated_cost_usd - coalesce((
        select sum(s.cost_usd)
        from devart.task_steps s join devart.holds h on h.id = s.hold_id
        where s.task_id = t.id and s.status = 'DONE'
          and coalesce(h.delegated_from, h.service_id) = t.service_id), 0))
    from devart.tasks t where t.id = p_task_id
$$;

-- Marks a saved step as external if its agent may have read untrusted input, so that the mark
-- passes to any reader of the step. p_agent_id is null for a task token. Called by
-- pg_devart/src/steps/complete.rs.
create or replace function devart_private.mark_step(p_task_id uuid, p_key text, p_agent_id uuid)
returns void language sql
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
    update devart.task_steps s set trust = 'external', repository = r.repository
    from devart_private.reached_from_outside(array[p_task_id], p_agent_id) r
    where s.task_id = p_task_id and s.key = p_key and r.task_ids is not null
$$;

-- complete_step for a result whose key order matters: the text is also stored, in
-- task_steps.result_json, and a replay over HTTP returns it. As in complete_step, the first result
-- stays. Errors: those of complete_step.
create or replace function devart.complete_step_json(
    task_id uuid, lease_token uuid, key text, result json default null, hold_id uuid default null,
    usage jsonb default null, amount_usd numeric default null
)
returns table (status text, lease_expires_at timestamptz, settlement jsonb)
language plpgsql security definer
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
#variable_conflict use_variable
declare
    v_result jsonb := result::jsonb;
begin
    -- complete_step checks the caller, the lease and the size of the parsed result.
    return query select * from devart.complete_step(
        task_id, lease_token, key, v_result, hold_id, usage, amount_usd);
    if octet_length(result::text) > 4 * 1048576 then
        perform devart_private.refuse_argument('result', 'must not be longer than 4 MiB as text');
    end if;
    if result::text <> v_result::text then
        update devart.task_steps s set result_json = result
        where s.task_id = task_id and s.key = key and s.result_json is null
          and s.result = v_result;
    end if;
end
$$;

-- Editing a task's content invalidates its saved steps. `once` steps are kept, because their
-- effects have already happened.
create or replace function devart_private.tasks_after_edit_steps()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    if (new.title::text, new.description::text, new.payload)
       is not distinct from (old.title::text, old.description::text, old.payload) then
        return null;
    end if;
    delete from devart.task_steps s where s.task_id = new.id and s.effect <> 'once';
    perform devart_private.match_exactly(new.id, new.attempt);
    return null;
end
$$;

-- Records a replay that policies need to know of (replay/reached_calls.sql): that of a step with
-- tool calls, or of the wait that ended the previous attempt. Any replay prolongs wait_for_replays.
create or replace function devart_private.note_replayed_step(
    p_task_id uuid, p_key text, p_attempt int
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_generic_plan
set enable_seqscan = off set jit = off set max_parallel_workers_per_gather = 0 as $$
begin
    insert into devart_private.replayed_steps (task_id, key, attempt)
    select s.task_id, s.key, p_attempt from devart.task_steps s
    where s.task_id = p_task_id and s.key = p_key and s.attempt < p_attempt and exists (
        select from devart.tool_calls c
        where c.task_id = p_task_id and case s.effect
            when 'wait' then s.attempt = p_attempt - 1
            else s.key = any (c.nested_in) or c.created_at between s.started_at and s.finished_at
            end)
    on conflict do nothing;
    update devart_private.replay_attempts a set step_replayed_at = clock_timestamp()
    where a.task_id = p_task_id and a.attempt = p_attempt and a.delayed_calls is not null;
end
$$;

-- Returns the task's steps and waits whose keys follow after_key, for an attempt that replays them.
-- is_replayable says that the attempt may use result without calling begin_step: the step is done,
-- its result has at most 8 KiB, and its replay has no other consequence. The steps of tool calls
-- are left out. Errors: those of lock_lease, 22023.
create or replace function devart.read_steps(
    task_id uuid, lease_token uuid, after_key text default '', max_steps int default 1000
)
returns table (key text, is_replayable boolean, result json, tries int, cost_usd numeric)
language plpgsql security definer
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_generic_plan
set enable_seqscan = off set jit = off set max_parallel_workers_per_gather = 0 as $$
#variable_conflict use_variable
declare
    v_call_times tstzmultirange;
begin
    perform devart_private.lock_lease(task_id, lease_token);
    if coalesce(max_steps, 0) not between 1 and 1000 then
        perform devart_private.refuse_argument('max_steps', 'must be from 1 to 1000');
    end if;
    -- The calls and chunks are read once. A search for each step would take quadratic time.
    select range_agg(tstzrange(c.created_at, c.created_at, '[]')) into v_call_times
    from devart.tool_calls c where c.task_id = task_id;
    return query
    select s.key, r.is_replayable, case when r.is_replayable then
            case when s.result_json::jsonb = s.result then s.result_json else s.result::json end
        end, s.tries, s.cost_usd
    from devart.task_steps s, lateral (
        select case
            when s.status <> 'DONE' or s.effect = 'wait' or s.trust = 'external' then false
            when pg_column_size(s.result) > 8192 then false
            when octet_length(coalesce(s.result_json::text, s.result::text)) > 8192 then false
            when v_call_times && tstzrange(least(s.started_at, s.finished_at), s.finished_at, '[]')
                then false
            when s.key in (
                select unnest(c.nested_in) from devart.tool_calls c where c.task_id = task_id
                union
                select jsonb_array_elements_text(c.scopes)
                from devart_private.stream_chunks c where c.task_id = task_id) then false
            else true end
        offset 0) r (is_replayable)
    where s.task_id = task_id and s.key > coalesce(after_key, '')
      and s.key !~ '^tool:.*:[0-9a-f]{32}:[0-9]+$'
    order by s.key limit max_steps;
end
$$;
