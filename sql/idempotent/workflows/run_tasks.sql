-- The tasks that a run makes of a template: what the template may read, what becomes of it, and the
-- node that counts them (run_progress.sql).
--
-- Planned once and for single look-ups, as tasks/dependencies.sql: a plan that was made for a small
-- run must not read a large one row by row. So it is with all that runs do.
--
-- What each task that ends calls is PL/pgSQL, which a session plans once: a function in SQL that
-- pins its path is parsed and planned again in each transaction, for more than its work costs.

-- The tasks of a node. They lie together, since they were made one after the other.
create or replace function devart_private.tasks_of_node(p_node devart.run_nodes)
returns setof devart.tasks language sql stable
set search_path = pg_catalog, pg_temp
set enable_seqscan = off set enable_hashjoin = off set enable_mergejoin = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
    select t.* from devart.tasks t
    where t.workflow_run_id = p_node.tasks_of and t.id between p_node.first_task_id
        and p_node.last_task_id and t.template_id = p_node.template_id
$$;

-- What a node has come to, as its templates' expressions see it: status, result and, of a fan-out,
-- items, in the order of its list. What was not done has no result.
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
    -- Asked first, since all of them together are held in memory.
    select sum(octet_length(t.result::text)) into v_bytes
    from devart_private.tasks_of_node(p_node) t;
    if v_bytes > 16777216 then
        raise exception 'the results of its tasks take more than 16 MiB together'
            using errcode = '54000';
    end if;
    -- Each at its place, also beside one that was deleted.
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

-- What a template may read, and whether any of it comes from outside, and from which repository
-- (null: several).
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
               array_agg(distinct coalesce(o.repository, '')) filter (where o.trust = 'external')
        into v_tasks, v_repositories
        from devart.run_nodes n
        join devart.task_templates t on t.id = n.template_id
        left join lateral (
            select k.trust, k.repository from devart_private.tasks_of_node(n) k
            where k.trust = 'external' limit 1
        ) o on true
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
                    'started_at', p_run.started_at)
                from devart.workflows w where w.id = p_run.workflow_id));
end
$$;

-- A task that nobody works on, so that people see what became of the template, and why.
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

-- How many tasks a fan-out has before its open tasks are counted in several rows, and in how many.
create or replace function devart_private.run_slot_count(p_items int)
returns int language plpgsql immutable parallel safe
set search_path = pg_catalog, pg_temp as $$
begin
    return case when p_items > 64 then 32 end;
end
$$;

-- Begins to count the open tasks of a node: gives in how many parts.
create or replace function devart_private.open_parts(
    p_run_id uuid, p_template devart.task_templates, p_tasks int
)
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_slots int := devart_private.run_slot_count(p_tasks);
begin
    -- With max_parallel each task that ends needs the node all the same.
    if v_slots is null or p_template.max_parallel is not null then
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

-- Makes the tasks of a template whose turn has come; in a run that is retried it may have some.
-- What became of it: waits (there are tasks), done (an empty list), later (somebody has some of
-- them locked), unmet or failed, with the reason.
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
    v_from record;
    v_made uuid[];
    -- So many of a fan-out have their turn now: none that waits for people first.
    v_turns int := case when p_template.max_parallel is null then null
                        when p_template.needs_approval then 0
                        else p_template.max_parallel end;
begin
    select n.* into v_node from devart.run_nodes n
    where n.run_id = p_run.id and n.position = p_template.position and n.tasks_of = p_run.id;
    if found then
        outcome := devart_private.take_up_tasks(v_node, p_template);
        return;
    end if;
    select * into v_from from devart_private.context_of_template(p_run, p_template);
    with planned as materialized (
        select p.* from devart_private.plan_tasks(to_jsonb(p_template), v_from.context) p
    ), made as (
        insert into devart.tasks as t (
            title, description, payload, item_index, status, open_dependencies, priority,
            service_id, required_capabilities, max_retries, estimated_cost_usd, needs_approval,
            timeout_seconds, workflow_run_id, template_id, created_by, trust, repository,
            project_id, concurrency_key, concurrency_limit)
        select
            p.title, p.description, p.payload, p.item_index,
            -- Until one of those before it ends (release_next).
            case when p.item_index >= v_turns then 'BLOCKED' end::devart.task_status,
            coalesce((p.item_index >= v_turns)::int, 0),
            coalesce(p_template.priority, p_run.priority), p_template.service_id,
            p_template.required_capabilities, p_template.max_retries,
            p_template.estimated_cost_usd, p_template.needs_approval, p_template.timeout_seconds,
            p_run.id, p_template.id,
            -- Not the agent that ends the task before it, whose matter this is not.
            coalesce(p_run.started_by, p_run.id), v_from.trust, v_from.repository, p_run.project_id,
            case when p_template.concurrency_key is not null then (
                select devart_private.render_concurrency_keys(p_template, v_from.context)
            ) ->> coalesce(p.item_index, 0) end,
            p_template.concurrency_limit
        from planned p where p.outcome = 'task' order by p.item_index
        returning t.id, t.item_index
    )
    select p.outcome, p.reason, array(select m.id from made m order by m.id)
    into outcome, reason, v_made
    from (values (1)) one left join planned p on p.outcome <> 'task';
    if outcome is not null then
        return;
    end if;
    outcome := case when v_made = '{}' then 'done' else 'waits' end;
    update devart.run_nodes n
    set status = 'IN_PROGRESS', tasks_of = p_run.id, first_task_id = v_made[1],
        last_task_id = v_made[cardinality(v_made)],
        items = case when p_template.for_each is not null then cardinality(v_made) end,
        failed_items = 0, released_to = v_made[v_turns],
        open_parts = devart_private.open_parts(p_run.id, p_template, cardinality(v_made))
    where n.run_id = p_run.id and n.position = p_template.position;
    -- People are asked from now on.
    if p_template.needs_approval then
        perform devart_private.look_at_check_of_run(p_run.id);
    end if;
end
$$;

-- The same, but what cannot be made fails for itself: an error here would be one of whoever ended
-- the task before it, and that task would never end. later: the time was over before the tasks were
-- made; the third time that is a failure.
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
        if devart_private.is_of_the_moment(sqlstate) then
            raise;
        end if;
        outcome := 'failed';
        reason := sqlerrm;
end
$$;
