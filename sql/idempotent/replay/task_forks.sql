-- Forks of tasks. A fork inherits a part of the original's record as its attempt 0, and replays it
-- by the usual rules.

-- Copies a step's changes to workspaces from one task to the step p_to_key of another.
create or replace function devart_private.inherit_changes(
    p_from uuid, p_key text, p_to uuid, p_to_key text
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_row record;
begin
    for v_row in
        select f as file, c.linked_at,
            case when c.step_started_at = s.started_at then t.started_at end as step_started_at
        from devart_private.step_changes c
        join devart_private.files f on f.upload_id = c.upload_id
        join devart.task_steps s on s.task_id = p_from and s.key = p_key
        join devart.task_steps t on t.task_id = p_to and t.key = p_to_key
        where c.task_id = p_from and c.key = p_key for key share of f
    loop
        insert into devart_private.step_changes
        values (p_to, p_to_key, coalesce((
            select f.upload_id from devart_private.files f
            where f.task_id = p_to and f.id = (v_row.file).id
        ), devart_private.copy_file(v_row.file, p_to)), v_row.step_started_at, v_row.linked_at)
        on conflict (task_id, key, upload_id) do update
            set step_started_at = excluded.step_started_at;
    end loop;
end
$$;

-- Copies a tool call into a fork, unless the fork has that call already.
create or replace function devart_private.inherit_tool_call(
    p_fork_id uuid, p_call devart.tool_calls
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_original_id constant uuid := p_call.id;
begin
    if exists (
        select from devart.tool_calls c
        where c.task_id = p_fork_id and c.digest = p_call.digest
          and c.occurrence = p_call.occurrence and c.outcome not in ('waiting', 'refused')
    ) then
        return;
    end if;
    insert into devart.task_steps (
        task_id, key, effect, status, attempt, trust, repository, started_at, finished_at)
    select p_fork_id, s.key, s.effect,
        case p_call.outcome when 'succeeded' then 'DONE' else 'FAILED' end::devart.step_status,
        0, s.trust, s.repository, s.started_at, coalesce(s.finished_at, now())
    from devart.task_steps s
    where s.task_id = p_call.task_id and s.key = devart_private.tool_step_key(p_call)
    on conflict do nothing;
    perform devart_private.inherit_changes(p_call.task_id, k, p_fork_id, k)
    from devart_private.tool_step_key(p_call) k;
    p_call.id := devart.uuid_v7();
    p_call.task_id := p_fork_id;
    p_call.attempt := 0;
    p_call.retry_count := 0;
    p_call.replay_of := null;
    p_call.cost_usd := null;
    p_call.abandoned := false;
    insert into devart.tool_calls values (p_call.*);
    insert into devart_private.tool_contexts
    select p_call.id, x.fields, x.changed_fields from devart_private.tool_contexts x
    where x.call_id = v_original_id;
    insert into devart_private.call_files (call_id, files)
    select p_call.id, f.files from devart_private.call_files f where f.call_id = v_original_id;
end
$$;

-- Returns the task from which a chain of forks started, or the task itself if it is not a fork.
create or replace function devart_private.root_of_forks(p_task_id uuid)
returns uuid language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return coalesce((
        select a.root_task_id from devart_private.replay_attempts a
        where a.task_id = p_task_id and a.attempt = 0), p_task_id);
end
$$;

-- Returns the root task and all its forks, except p_task_id.
create or replace function devart_private.related_tasks(p_task_id uuid)
returns uuid[] language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_root uuid := devart_private.root_of_forks(p_task_id);
begin
    return array_remove(v_root || array(
        select a.task_id from devart_private.replay_attempts a where a.root_task_id = v_root
    ), p_task_id);
end
$$;

-- Like related_tasks, but first waits for any of them that is starting an effect.
create or replace function devart_private.lock_related_tasks(p_task_id uuid)
returns uuid[] language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_related constant uuid[] := devart_private.related_tasks(p_task_id);
begin
    if v_related <> '{}' then
        perform from devart_private.replay_attempts a
        where a.root_task_id = devart_private.root_of_forks(p_task_id)
        order by a.task_id limit 1 for no key update;
    end if;
    return v_related;
end
$$;

-- Copies a `once` step that a related task has begun (pg_devart/src/steps/begin.rs). One that has
-- not finished there counts as failed, so a user decides about it.
create or replace function devart_private.inherit_step(p_task_id uuid, p_key text)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_related constant uuid[] := devart_private.lock_related_tasks(p_task_id);
begin
    perform devart_private.doubt_moved_step(p_task_id, p_key);
    if v_related = '{}' then
        perform devart_private.doubt_restored_step(p_task_id, p_key);
        return;
    end if;
    insert into devart.task_steps as own (
        task_id, key, effect, status, attempt, result, result_json, error, trust, repository,
        started_at, finished_at)
    select p_task_id, s.key, s.effect, case s.status when 'DONE' then s.status else 'FAILED' end,
        0, s.result, s.result_json, s.error, s.trust, s.repository, now(), now()
    from devart.task_steps s
    where s.task_id = any (v_related) and s.key = p_key and s.effect = 'once' and s.tries > 0
    order by s.status = 'DONE' desc, s.task_id limit 1
    on conflict (task_id, key) do update
        set started_at = excluded.started_at,
            (status, attempt, tries, result, result_json, error, trust, repository, finished_at) = (
            excluded.status, 0, 1, excluded.result, excluded.result_json, excluded.error,
            excluded.trust, excluded.repository, excluded.finished_at)
        where own.status not in ('DONE', 'RUNNING') and (own.tries = 0 or excluded.status = 'DONE');
    if found then
        perform devart_private.inherit_changes(o.task_id, p_key, p_task_id, p_key) from (
            select s.task_id from devart.task_steps s
            where s.task_id = any (v_related) and s.key = p_key and s.status = 'DONE'
            order by s.task_id limit 1) o;
    end if;
    perform devart_private.doubt_restored_step(p_task_id, p_key);
end
$$;

-- Copies the `once` runs of related tasks, which may still be running, so that none is repeated.
create or replace function devart_private.inherit_effects(p_task_id uuid)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_related uuid[] := devart_private.lock_related_tasks(p_task_id);
    v_run devart.tool_calls;
begin
    if v_related = '{}' then
        return;
    end if;
    for v_run in
        select c.* from devart.tool_calls c
        where c.task_id = any (v_related) and c.effect = 'once' and c.replay_of is null
          and c.outcome in ('running', 'succeeded', 'failed', 'unknown')
        order by c.created_at desc, c.attempt desc
    loop
        v_run.outcome := replace(v_run.outcome, 'running', 'unknown');
        perform devart_private.inherit_tool_call(p_task_id, v_run);
    end loop;
end
$$;

-- Copies the model calls before p_from, which has the number p_number. They refer to the original's
-- stored responses. Errors: 55000 one of those is gone.
create or replace function devart_private.inherit_model_calls(
    p_fork_id uuid, p_from devart.model_calls, p_number int
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_row record;
begin
    for v_row in
        select l.*, count(*) over (
            partition by (l.call).turn -> 'position', (l.call).turn #> '{after,-1}'
        ) > 1 as is_ambiguous
        from devart_private.calls_leading_to(p_from.task_id, p_from.attempt, false) l
        order by l.number
    loop
        exit when v_row.number >= p_number;
        perform devart_private.require_bodies(v_row.call, v_row.number);
        -- client_left marks a response that even a first attempt can replay.
        insert into devart.model_calls (
            task_id, attempt, retry_count, service_id, model_asked, model_used, route, streamed,
            request_digest, outcome, replay_of, replayed, cost_usd, cut_by_cap, status_code,
            duration_ms, project_id, client_left, created_at, finish_reason, turn)
        select p_fork_id, 0, 0, o.service_id, o.model_asked, o.model_used, o.route, o.streamed,
            o.request_digest, o.outcome, o.id, true, 0, o.cut_by_cap, o.status_code, 0,
            o.project_id, true, (v_row.call).created_at, o.finish_reason,
            case when v_row.is_ambiguous then o.turn - 'position' else o.turn end
        from devart.model_calls o where o.id = coalesce((v_row.call).replay_of, (v_row.call).id);
    end loop;
end
$$;

-- Errors: P0002 no such task, 22023 from_call or capabilities, 55000 the prompts are not stored,
-- 42501.
create or replace function devart.fork_task(
    task_id uuid, from_call int, capabilities text[] default null
)
returns devart.tasks language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_id uuid;
    v_from devart.model_calls;
    v_fork devart.tasks;
begin
    perform devart_private.require_supervisor('tasks');
    v_id := (devart_private.task_with_prompts(fork_task.task_id)).id;
    perform devart_private.check_list('capabilities', fork_task.capabilities);
    select c.* into v_from
    from devart.call_numbers(v_id) n join devart.model_calls c on c.id = n.call_id
    where n.number = fork_task.from_call order by c.created_at limit 1;
    if not found then
        perform devart_private.refuse_argument('from_call', coalesce(
            'must be from 1 to ' || max(n.number) || ', the number of the task''s last model call',
            'The task has no model call to fork from.'))
        from devart.call_numbers(v_id) n;
    end if;
    v_fork := devart_private.copy_task(v_id, null, fork_task.capabilities, null);
    insert into devart_private.replay_attempts (
        task_id, attempt, root_task_id, committed_at, is_exact)
    values (v_fork.id, 0, devart_private.root_of_forks(v_id), clock_timestamp(), exists (
        select from devart_private.replay_attempts a
        where a.task_id = v_id and a.attempt >= v_from.attempt and a.is_exact));
    perform devart_private.inherit_model_calls(v_fork.id, v_from, fork_task.from_call);
    perform devart_private.inherit_effects(v_fork.id);
    perform devart_private.inherit_tool_call(v_fork.id, c)
    from devart_private.tool_outcomes(v_id, v_from.created_at) c;
    insert into devart.task_steps (
        task_id, key, effect, status, attempt, result, result_json, error, trust, repository,
        started_at, finished_at)
    select v_fork.id, s.key, s.effect, case s.status when 'DONE' then s.status else 'FAILED' end,
        0, s.result, s.result_json, s.error, s.trust, s.repository,
        -- The times show which calls were made inside the step.
        s.started_at, coalesce(s.finished_at, now())
    from devart_private.plain_steps(v_id) s
    where s.effect = 'once' and s.tries > 0
       or s.status = 'DONE' and s.finished_at < v_from.created_at
          -- A fork has children of its own.
          and not devart_private.is_children_wait(s);
    perform devart_private.inherit_changes(v_id, s.key, v_fork.id, s.key)
    from devart_private.plain_steps(v_fork.id) s;
    insert into devart_private.workspaces (task_id, name, path)
    select v_fork.id, w.name, w.path from devart_private.workspaces w where w.task_id = v_id;
    return v_fork;
end
$$;
