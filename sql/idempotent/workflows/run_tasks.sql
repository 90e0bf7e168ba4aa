-- Creates a run's tasks from a template: builds the context that the template may read, inserts the
-- tasks, and initializes the node that counts them (run_progress.sql).
--
-- As in tasks/dependencies.sql, queries are planned once and forced to use index lookups, so that a
-- plan made for a small run does not scan a large one. This applies to all functions for runs.
--
-- Functions called for every finishing task are PL/pgSQL, which a session plans once. A SQL
-- function that pins its path is parsed and planned again in each transaction, which costs more
-- than its work.

-- A time in RFC 3339 with the zone's offset, so that its first ten characters are the local date.
create or replace function devart_private.local_time(p_at timestamptz, p_zone text)
returns text language sql stable strict
set search_path = pg_catalog, pg_temp as $$
    select to_char(p_at at time zone p_zone, 'YYYY-MM-DD"T"HH24:MI:SS')
        || case when o < '0' then to_char(-o, '"-"HH24:MI') else to_char(o, '"+"HH24:MI') end
    from (select (p_at at time zone p_zone) - (p_at at time zone 'UTC')) s (o)
$$;

-- Returns the tasks of a node. They form a range of ids, since they were created consecutively.
create or replace function devart_private.tasks_of_node(p_node devart.run_nodes)
returns setof devart.tasks language sql stable
set search_path = pg_catalog, pg_temp
set enable_seqscan = off set enable_hashjoin = off set enable_mergejoin = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
    select t.* from devart.tasks t
    where t.workflow_run_id = p_node.tasks_of and t.id between p_node.first_task_id
        and p_node.last_task_id and t.template_id = p_node.template_id
$$;

-- Returns a node's outcome as template expressions see it: status, result and, for a fan-out, items
-- in list order. Only DONE tasks have a result.
create or replace function devart_private.outcome_of_node(p_node devart.run_nodes)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp set enable_hashjoin = on as $$
declare
    v_outcome jsonb;
    v_bytes bigint;
begin
    if p_node.items is null then
        select jsonb_build_object(
            'status', p_node.status, 'items', null,
            'result', case when p_node.status = 'DONE' then t.result end)
        into v_outcome
        from devart.tasks t where t.id = p_node.first_task_id;
        if not found and p_node.status = 'DONE' then
            raise exception 'a task whose result it reads was deleted' using errcode = 'P0002';
        end if;
        return coalesce(v_outcome, jsonb_build_object(
            'status', p_node.status, 'items', null, 'result', null));
    end if;
    -- Check the size first, since all results are held in memory together.
    select sum(octet_length(t.result::text)) into v_bytes
    from devart_private.tasks_of_node(p_node) t;
    if v_bytes > 16777216 then
        raise exception 'the results of its tasks take more than 16 MiB together'
            using errcode = '54000';
    end if;
    -- Each item keeps its index, even if another item's task was deleted.
    select jsonb_build_object(
        'status', p_node.status,
        'result', coalesce(jsonb_agg(
            case when t.status = 'DONE' then t.result end order by i.item_index), '[]'),
        'items', coalesce(jsonb_agg(jsonb_build_object(
            'status', coalesce(t.status, 'CANCELLED'),
            'result', case when t.status = 'DONE' then t.result end)
            order by i.item_index), '[]'))
    into v_outcome
    from generate_series(0, p_node.items - 1) i (item_index)
    left join devart_private.tasks_of_node(p_node) t on t.item_index = i.item_index;
    return v_outcome;
end
$$;

-- Returns the context that a template may read, whether any of it is untrusted, and the repository
-- that the untrusted input came from (null if there are several).
create or replace function devart_private.context_of_template(
    p_run devart.workflow_runs, p_template devart.task_templates,
    out context jsonb, out trust devart.task_trust, out repository text
)
language plpgsql stable
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_generic_plan
set enable_seqscan = off set enable_hashjoin = off set enable_mergejoin = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_tasks jsonb := '{}';
    v_repositories text[] := array[]::text[];
begin
    if p_template.reads <> '{}' then
        select jsonb_object_agg(t.key, devart_private.outcome_of_node(n)),
               array_agg(distinct o.repository) filter (where o.repository is not null)
        into v_tasks, v_repositories
        from devart.run_nodes n
        join devart.task_templates t on t.id = n.template_id
        -- Null for trusted input, and empty if the repository is unknown or there are several.
        cross join lateral (
            select case count(distinct coalesce(k.repository, ''))
                when 0 then null when 1 then coalesce(min(k.repository), '') else '' end
            from devart_private.tasks_of_node(n) k where k.trust = 'external'
        ) o (repository)
        where n.run_id = p_run.id and n.position = any (p_template.reads);
    end if;
    if p_run.trust = 'external' then
        v_repositories := coalesce(v_repositories, '{}') || coalesce(p_run.repository, '');
    end if;
    trust := case when v_repositories <> '{}' then 'external' else 'internal' end;
    if cardinality(array(select distinct u from unnest(v_repositories) u)) = 1 then
        repository := nullif(v_repositories[1], '');
    end if;
    context := jsonb_build_object(
        'variables', p_run.variables,
        'tasks', v_tasks,
        'run', (select jsonb_build_object(
                    'id', p_run.id, 'workflow', w.name, 'version', w.version,
                    'started_at', p_run.started_at, 'planned_at', coalesce(
                        devart_private.local_time(p_run.planned_at, p_run.time_zone),
                        to_jsonb(p_run.started_at) #>> '{}'))
                from devart.workflows w where w.id = p_run.workflow_id));
end
$$;

-- Inserts an already finished placeholder task, which shows users a template's outcome and reason.
create or replace function devart_private.note_in_run(
    p_run devart.workflow_runs, p_template devart.task_templates, p_status devart.task_status,
    p_reason text
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_task_id uuid;
begin
    insert into devart.tasks as t (
        title, status, last_error, finished_at, workflow_run_id, template_id, created_by, trust,
        repository, project_id)
    values (
        p_template.key, p_status, left(p_reason, 10000), now(), p_run.id, p_template.id,
        coalesce(p_run.started_by, p_run.id), p_run.trust, p_run.repository, p_run.project_id)
    returning t.id into v_task_id;
    update devart.run_nodes n
    set tasks_of = p_run.id, first_task_id = v_task_id, last_task_id = v_task_id
    where n.run_id = p_run.id and n.position = p_template.position;
end
$$;

-- Returns the number of slot rows that count a large fan-out's open tasks, or null for a small one.
create or replace function devart_private.run_slot_count(p_items int)
returns int language plpgsql immutable parallel safe
set search_path = pg_catalog, pg_temp as $$
begin
    return case when p_items > 64 then 32 end;
end
$$;

-- Sets up the counting of a node's open tasks. Returns the number of slots, or of tasks if the node
-- has no slots.
create or replace function devart_private.open_parts(
    p_run_id uuid, p_template devart.task_templates, p_tasks int
)
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_slots int := devart_private.run_slot_count(p_tasks);
begin
    -- With max_parallel, slots would not help: each finishing task locks the node anyway. Only
    -- maintenance finishes assignments.
    if v_slots is null or p_template.max_parallel is not null or p_template.assign is not null then
        return p_tasks;
    end if;
    insert into devart_private.run_slots (run_id, position, slot, open)
    select p_run_id, p_template.position, i % v_slots, count(*)
    from generate_series(0, p_tasks - 1) i
    group by i % v_slots;
    return v_slots;
end
$$;

-- The concurrency keys of a template's tasks, as a JSON array. A key is rendered as a description
-- is. Errors: 22023.
create or replace function devart_private.render_concurrency_keys(
    p_template devart.task_templates, p_context jsonb
)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_keys jsonb;
    v_problem text;
begin
    select jsonb_agg(p.description order by p.item_index), min(p.reason) into v_keys, v_problem
    from devart_private.plan_tasks(jsonb_build_object(
        'title_template', '', 'description_template', p_template.concurrency_key,
        'for_each', p_template.for_each, 'max_items', p_template.max_items), p_context) p;
    if v_problem is not null then
        perform devart_private.refuse_argument(
            'concurrency_key', regexp_replace(v_problem, '^description_template ', ''));
    end if;
    return v_keys;
end
$$;

-- Renders and inserts a template's tasks, of which the first p_turns get a turn. outcome is null,
-- or unmet or failed with a reason.
create or replace function devart_private.insert_tasks(
    p_run devart.workflow_runs, p_template devart.task_templates, p_turns int,
    out outcome text, out reason text, out made uuid[]
)
language plpgsql
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_generic_plan
set enable_seqscan = off set enable_hashjoin = off set enable_mergejoin = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_from record;
begin
    select * into v_from from devart_private.context_of_template(p_run, p_template);
    with planned as materialized (
        select p.* from devart_private.plan_tasks(to_jsonb(p_template), v_from.context) p
    ), inserted as (
        insert into devart.tasks as t (
            title, description, payload, item_index, status, open_dependencies, priority,
            service_id, required_capabilities, max_retries, estimated_cost_usd, needs_approval,
            timeout_seconds, workflow_run_id, template_id, created_by, trust, repository,
            project_id, concurrency_key, concurrency_limit)
        select
            p.title, p.description, p.payload, p.item_index,
            -- Blocked until an earlier task passes on its turn (release_next).
            case when p.item_index >= p_turns then 'BLOCKED' end::devart.task_status,
            coalesce((p.item_index >= p_turns)::int, 0),
            coalesce(p_template.priority, p_run.priority), p_template.service_id,
            p_template.required_capabilities, p_template.max_retries,
            p_template.estimated_cost_usd, p_template.needs_approval, p_template.timeout_seconds,
            p_run.id, p_template.id,
            -- The creator is the run's starter, not the agent that finished the previous task.
            coalesce(p_run.started_by, p_run.id), v_from.trust, v_from.repository, p_run.project_id,
            case when p_template.concurrency_key is not null then (
                select devart_private.render_concurrency_keys(p_template, v_from.context)
            ) ->> coalesce(p.item_index, 0) end,
            p_template.concurrency_limit
        from planned p where p.outcome = 'task' order by p.item_index
        returning t.id, t.item_index
    )
    select p.outcome, p.reason, array(select m.id from inserted m order by m.id)
    into outcome, reason, made
    from (values (1)) one left join planned p on p.outcome <> 'task';
end
$$;

-- Creates the tasks of a template that is ready, or requeues its existing ones in a retried run.
-- outcome is waits (there are tasks), done (the list was empty), later (some tasks are locked), or
-- another outcome for end_node with a reason.
create or replace function devart_private.make_tasks(
    p_run devart.workflow_runs, p_template devart.task_templates,
    out outcome text, out reason text
)
language plpgsql
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_generic_plan
set enable_seqscan = off set enable_hashjoin = off set enable_mergejoin = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_node devart.run_nodes;
    v_needs_approval constant boolean :=
        p_template.needs_approval or p_template.assign is not null and p_run.trust = 'external';
    v_made uuid[];
    -- The number of a fan-out's tasks that get a turn immediately: none if they need approval.
    v_turns int := case when p_template.max_parallel is null then null
                        when v_needs_approval then 0
                        else p_template.max_parallel end;
begin
    select n.* into v_node from devart.run_nodes n
    where n.run_id = p_run.id and n.position = p_template.position and n.tasks_of = p_run.id;
    if found and p_template.assign is null then
        outcome := devart_private.take_up_tasks(v_node, p_template);
        return;
    elsif found then
        outcome := devart_private.take_up_assignments(v_node, p_template);
        if outcome = 'ended' then
            select * into outcome, reason
            from devart_private.outcome_of_assignments(v_node, p_template);
        end if;
        return;
    end if;
    if p_template.assign is null then
        select * into outcome, reason, v_made
        from devart_private.insert_tasks(p_run, p_template, v_turns);
    else
        select * into outcome, reason, v_made
        from devart_private.make_assignments(p_run, p_template, v_turns);
    end if;
    if outcome is not null then
        return;
    end if;
    outcome := case when v_made = '{}' then 'done' else 'waits' end;
    update devart.run_nodes n
    set status = 'IN_PROGRESS', tasks_of = p_run.id, first_task_id = v_made[1],
        last_task_id = v_made[cardinality(v_made)],
        items = case when coalesce(p_template.for_each, p_template.assign ->> 'repositories')
            is not null then cardinality(v_made) end,
        failed_items = 0, released_to = v_made[v_turns],
        open_parts = devart_private.open_parts(p_run.id, p_template, cardinality(v_made))
    where n.run_id = p_run.id and n.position = p_template.position;
    -- The run starts waiting for approval, which its check run must show.
    if v_needs_approval then
        perform devart_private.look_at_check_of_run(p_run.id);
    end if;
end
$$;

-- Calls make_tasks and turns a non-transient error into the outcome failed. Raising it would abort
-- the transaction that ends the previous task, which could then never end. A statement timeout
-- returns later, and failed the third time.
create or replace function devart_private.try_make_tasks(
    p_run devart.workflow_runs, p_template devart.task_templates,
    out outcome text, out reason text
)
language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_overruns int;
begin
    select * into outcome, reason from devart_private.make_tasks(p_run, p_template);
exception
    when query_canceled then
        if not devart_private.is_out_of_time() then
            raise;
        end if;
        update devart.run_nodes n set overruns = n.overruns + 1
        where n.run_id = p_run.id and n.position = p_template.position
        returning n.overruns into v_overruns;
        outcome := case when v_overruns < 3 then 'later' else 'failed' end;
        reason := format('creating its tasks took longer than %s, %s times',
                         current_setting('statement_timeout'), v_overruns);
    when others then
        if devart_private.is_transient_error(sqlstate) then
            raise;
        end if;
        outcome := 'failed';
        reason := sqlerrm;
end
$$;
