-- Starts, cancels and lists workflow runs. run_progress.sql advances them.

-- Creates the nodes of a new run: one for each template, and an end node.
create or replace function devart_private.begin_nodes(p_run devart.workflow_runs)
returns void language plpgsql
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_generic_plan
set enable_seqscan = off set jit = off set max_parallel_workers_per_gather = 0 as $$
begin
    insert into devart.run_nodes (run_id, position, template_id, open_predecessors)
    select p_run.id, t.position, t.id, t.predecessors
    from devart.task_templates t where t.workflow_id = p_run.workflow_id
    union all
    select p_run.id, count(*), null, count(*) filter (where t.successors = array[l.templates])
    from devart.task_templates t,
        (select count(*)::int as templates from devart.task_templates t
         where t.workflow_id = p_run.workflow_id) l
    where t.workflow_id = p_run.workflow_id;
end
$$;

-- A version is immutable after its first run (keep_version_after_run). Touching its row enforces
-- that for transactions whose snapshot lacks the run.
create or replace function devart_private.note_first_run(p_run devart.workflow_runs)
returns void language plpgsql
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
begin
    if not exists (
        select from devart.workflow_runs r
        where r.workflow_id = p_run.workflow_id and r.id <> p_run.id
    ) then
        perform devart_private.touch_workflow(p_run.workflow_id);
    end if;
end
$$;

-- Creates a run on behalf of p_started_by. The same key from the same caller returns the existing
-- run with is_new false, which must not be started again. p_as has further columns of the run
-- (forked_from, schedule_id, trust, repository, priority, customer, budget_usd, planned_at,
-- time_zone).
-- Errors: P0002 no such workflow, 55000 it is not active, 22023 variables.<path>, 23505 the key was
-- used for another run.
create or replace function devart_private.start_run(
    p_workflow_id uuid, p_variables jsonb, p_idempotency_key text, p_started_by uuid,
    p_as jsonb default '{}', out run devart.workflow_runs, out is_new boolean
)
language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_workflow devart.workflows;
    v_variables jsonb;
    v_digest bytea;
    v_run devart.workflow_runs;
    v_origin devart.workflow_runs;
begin
    is_new := false;
    select w.* into v_workflow from devart.workflows w where w.id = p_workflow_id for key share;
    if not found then
        perform devart_private.refuse_argument(
            'workflow_id', format('No workflow has the id %s.', p_workflow_id), 'P0002');
    end if;
    v_variables := devart_private.fill_variables(
        v_workflow.variables_schema, coalesce(p_variables, '{}'));
    v_digest := sha256(convert_to(
        jsonb_build_array(p_workflow_id, v_variables, p_as)::text, 'UTF8'));
    if p_idempotency_key is not null then
        perform devart_private.check_length('idempotency_key', p_idempotency_key, 200);
        select r.* into v_run from devart.workflow_runs r
        where r.idempotency_key = p_idempotency_key and r.project_id = v_workflow.project_id
          and coalesce(r.started_by, '00000000-0000-0000-0000-000000000000')
              = coalesce(p_started_by, '00000000-0000-0000-0000-000000000000');
    end if;
    if v_run.id is null then
        perform devart_private.require_same_by_now(
            'select w.is_active::text from devart.workflows w where w.id = $1', p_workflow_id);
        perform devart_private.require_active_project(v_workflow.project_id);
        if not v_workflow.is_active then
            perform devart_private.refuse_argument(
                'workflow_id',
                format('Workflow %s, version %s, is not active.',
                       v_workflow.name, v_workflow.version), '55000');
        end if;
        select o.* into v_origin from devart.workflow_runs o
        where o.id = (p_as ->> 'forked_from')::uuid;
        insert into devart.workflow_runs as r (
            workflow_id, variables, idempotency_key, request_digest, started_by, timeout_at,
            forked_from, schedule_id, trust, repository, priority, project_id, customer,
            initial_budget_usd, planned_at, time_zone)
        values (
            p_workflow_id, v_variables, p_idempotency_key, v_digest, p_started_by,
            now() + make_interval(secs => v_workflow.timeout_seconds),
            (p_as ->> 'forked_from')::uuid, (p_as ->> 'schedule_id')::uuid,
            coalesce((p_as ->> 'trust')::devart.task_trust, 'internal'), p_as ->> 'repository',
            (p_as ->> 'priority')::devart.task_priority, v_workflow.project_id,
            coalesce(p_as ->> 'customer', v_origin.customer),
            devart.round_up_usd(coalesce(
                (p_as ->> 'budget_usd')::numeric, v_origin.initial_budget_usd,
                (v_workflow.definition ->> 'budget_usd')::numeric)),
            coalesce((p_as ->> 'planned_at')::timestamptz, v_origin.planned_at),
            coalesce(p_as ->> 'time_zone', v_origin.time_zone))
        on conflict (
            coalesce(started_by, '00000000-0000-0000-0000-000000000000'), idempotency_key,
            project_id
        ) where idempotency_key is not null do nothing
        returning r.* into v_run;
        if found then
            perform devart_private.note_first_run(v_run);
            perform devart_private.begin_nodes(v_run);
            if v_run.initial_budget_usd is not null then
                insert into devart.budgets (
                    project_id, scope, scope_id, budget_usd, alert_thresholds)
                values (v_run.project_id, 'run', v_run.id, v_run.initial_budget_usd, '{}');
            end if;
            run := v_run;
            is_new := true;
            return;
        end if;
        select r.* into v_run from devart.workflow_runs r
        where r.idempotency_key = p_idempotency_key and r.project_id = v_workflow.project_id
          and coalesce(r.started_by, '00000000-0000-0000-0000-000000000000')
              = coalesce(p_started_by, '00000000-0000-0000-0000-000000000000');
    end if;
    if v_run.request_digest is distinct from v_digest then
        perform devart_private.refuse_argument(
            'idempotency_key', 'was used for another run', '23505');
    end if;
    run := v_run;
end
$$;

-- Starts the templates of a new run that have no dependencies.
create or replace function devart_private.begin_run(p_run devart.workflow_runs)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.advance_run(p_run, array(
        select n.position
        from devart.run_nodes n join devart.task_templates t on t.id = n.template_id
        where n.run_id = p_run.id and n.status = 'BLOCKED' and t.depends_on = '{}'
          and not t.compensates and n.open_predecessors > 0));
end
$$;

-- Starts a run of a workflow and returns its id. Validates the variables, fills in their defaults
-- and creates the first tasks. The same idempotency_key from the same caller returns the first run.
-- budget_usd replaces the workflow's own.
-- Errors: P0002, 55000 the workflow is not active, 22023 variables.<path>, 23505, 42501.
create or replace function devart.trigger_workflow(
    workflow_id uuid, variables jsonb default '{}', idempotency_key text default null,
    customer text default null, budget_usd numeric default null
)
returns uuid language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_started record;
begin
    perform devart_private.require_supervisor('tasks');
    if not exists (
        select from devart.workflows w
        where w.id = trigger_workflow.workflow_id and devart_private.in_project(w.project_id)
    ) then
        perform devart_private.refuse_argument(
            'workflow_id', format('No workflow has the id %s.', trigger_workflow.workflow_id),
            'P0002');
    end if;
    perform devart_private.check_length('customer', trigger_workflow.customer, 200);
    select * into v_started from devart_private.start_run(
        trigger_workflow.workflow_id, trigger_workflow.variables,
        trigger_workflow.idempotency_key, devart.my_id(),
        jsonb_strip_nulls(jsonb_build_object(
            'customer', trigger_workflow.customer,
            'budget_usd', case when trigger_workflow.budget_usd is not null then trim_scale(
                devart_private.validated_amount('budget_usd', trigger_workflow.budget_usd)) end)));
    if v_started.is_new then
        perform devart_private.begin_run(v_started.run);
    end if;
    return (v_started.run).id;
end
$$;

-- Returns a run's status. Errors: P0002 no such run, or none that the caller may see.
create or replace function devart.check_workflow_completion(run_id uuid)
returns devart.run_status language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_status devart.run_status;
begin
    select r.status into v_status from devart.workflow_runs r
    where r.id = check_workflow_completion.run_id;
    if not found then
        raise exception 'No run has the id %.', check_workflow_completion.run_id
            using errcode = 'P0002', detail = '{"field": "run_id"}';
    end if;
    return v_status;
end
$$;

-- Refuses a caller who may not manage this run, before anything is locked. Errors: P0002, 42501.
create or replace function devart_private.require_run_manager(p_run_id uuid)
returns void language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.require_supervisor('tasks');
    if not exists (
        select from devart.workflow_runs r
        where r.id = p_run_id and devart_private.in_project(r.project_id)
    ) then
        perform devart_private.refuse_argument(
            'run_id', format('No run has the id %s.', p_run_id), 'P0002');
    end if;
end
$$;

-- Locks and returns a run for a supervisor, if its status is in p_states. p_verb names the action
-- in the error message. Errors: P0002, 55000, 42501.
create or replace function devart_private.run_in_state(
    p_run_id uuid, p_states devart.run_status[], p_verb text
)
returns devart.workflow_runs language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_run devart.workflow_runs;
begin
    perform devart_private.require_run_manager(p_run_id);
    select r.* into v_run from devart.workflow_runs r where r.id = p_run_id for no key update;
    if not found then
        perform devart_private.refuse_argument(
            'run_id', format('No run has the id %s.', p_run_id), 'P0002');
    end if;
    if v_run.status <> all (p_states) then
        perform devart_private.refuse_argument(
            'run_id', format('The run is %s and cannot be %s.', v_run.status, p_verb), '55000');
    end if;
    return v_run;
end
$$;

-- Cancels a run and its unfinished tasks. An agent learns of it at its next heartbeat.
-- Errors: P0002, 55000 it has ended, 22023 reason is longer than 10,000 characters, 42501.
create or replace function devart.cancel_run(run_id uuid, reason text default null)
returns devart.workflow_runs language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_run devart.workflow_runs;
begin
    perform devart_private.check_length('reason', cancel_run.reason, 10000);
    perform devart_private.require_run_manager(cancel_run.run_id);
    perform devart_private.end_if_due(cancel_run.run_id);
    perform devart_private.run_in_state(cancel_run.run_id, '{RUNNING,PAUSED}', 'cancelled');
    perform devart_private.end_run(
        cancel_run.run_id, 'CANCELLED', coalesce(cancel_run.reason, 'its run was cancelled'));
    select r.* into v_run from devart.workflow_runs r where r.id = cancel_run.run_id;
    return v_run;
end
$$;

-- Returns the cost of each task of a run and of their descendants: own_usd, and total_usd including
-- its descendants. Each task precedes its children. Rows that the caller may not see are omitted.
create or replace function devart.run_costs(run_id uuid)
returns table (task_id uuid, parent_task_id uuid, own_usd numeric, total_usd numeric)
language sql stable
set search_path = pg_catalog, pg_temp as $$
    with recursive work (id, parent_id, path) as (
        select t.id, null::uuid, array[t.id] from devart.tasks t
        where t.workflow_run_id = run_costs.run_id
        union all
        select t.id, w.id, w.path || t.id
        from work w join devart.tasks t on t.parent_task_id = w.id
        where t.workflow_run_id is distinct from run_costs.run_id and cardinality(w.path) < 256
    ), spent as (
        select w.id, w.parent_id, w.path, coalesce((
            select sum(c.amount_usd) from devart.charges c
            where c.task_id = w.id and c.kind in ('settle', 'overage', 'adjustment')), 0) as usd
        from work w
    ), rolled_up as (
        select u.id, sum(s.usd) as usd from spent s, unnest(s.path) as u (id) group by u.id
    )
    select s.id, s.parent_id, s.usd, r.usd
    from spent s join rolled_up r on r.id = s.id
    order by s.path
$$;

-- Returns the ids of the runs that the caller may see, newest first: at most max_rows (1 to 1000)
-- with ids below before. Null filters are ignored. It is a function so that it can use an index
-- (see tasks/task_lists.sql).
-- Errors: 22023 max_rows out of range.
create or replace function devart.find_runs(
    status devart.run_status default null, workflow_id uuid default null,
    before uuid default null, max_rows int default 50
)
returns setof uuid language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_project_id uuid := devart.current_project();
    v_before bytea := devart_private.place_before(find_runs.before);
begin
    perform devart_private.check_max_rows(find_runs.max_rows);
    if find_runs.workflow_id is not null then
        v_project_id := w.project_id from devart.workflows w where w.id = find_runs.workflow_id;
    end if;
    if not devart_private.sees_project(v_project_id) then
        return;
    end if;
    if find_runs.status is not null and find_runs.workflow_id is null then
        return query
        select r.id from devart.workflow_runs r
        where r.project_id = v_project_id
          and r.status = find_runs.status and uuid_send(r.id) < v_before
        order by uuid_send(r.id) desc limit find_runs.max_rows;
    elsif find_runs.status is not null then
        return query
        select r.id from devart.workflow_runs r
        where r.workflow_id = find_runs.workflow_id and r.status = find_runs.status
          and uuid_send(r.id) < v_before
        order by uuid_send(r.id) desc limit find_runs.max_rows;
    else
        return query
        select r.id from devart.workflow_runs r
        where (find_runs.workflow_id is null and r.project_id = v_project_id
               or r.workflow_id = find_runs.workflow_id)
          and (find_runs.before is null or r.id < find_runs.before)
        order by r.id desc limit find_runs.max_rows;
    end if;
end
$$;

-- Returns a run's templates in order, with their status, times and cost including descendants. A
-- template that was unfinished when the run ended is shown as CANCELLED.
create or replace function devart.run_templates(run_id uuid)
returns table (
    key text, "position" int, level int, depends_on text[], status devart.task_status, reason text,
    items int, done int, failed int, task_id uuid, started_at timestamptz, finished_at timestamptz,
    cost_usd numeric
)
language sql stable
set search_path = pg_catalog, pg_temp as $$
    with work as (
        select t.template_id, count(*) filter (where t.status = 'DONE')::int as done,
            count(*) filter (where t.status in ('FAILED', 'CANCELLED'))::int as failed,
            (array_agg(t.id order by t.id))[1] as task_id, min(t.claimed_at) as started_at,
            max(t.finished_at) as finished_at, sum(c.total_usd) as usd
        from devart.run_costs(run_templates.run_id) c join devart.tasks t on t.id = c.task_id
        where c.parent_task_id is null
        group by t.template_id
    )
    select
        t.key, t.position, t.level, t.depends_on,
        case when n.status in ('BLOCKED', 'IN_PROGRESS') and r.status not in ('RUNNING', 'PAUSED')
            then 'CANCELLED' else n.status end::devart.task_status,
        n.reason, n.items,
        -- A template whose results a fork reuses has no tasks here, so use its item count.
        coalesce(w.done, case when n.status = 'DONE' then coalesce(n.items, 1) end, 0),
        coalesce(w.failed, 0),
        coalesce(w.task_id, n.first_task_id), w.started_at,
        case when n.status not in ('BLOCKED', 'IN_PROGRESS') then w.finished_at end,
        coalesce(w.usd, 0)
    from devart.run_nodes n
    join devart.workflow_runs r on r.id = n.run_id
    join devart.task_templates t on t.id = n.template_id
    left join work w on w.template_id = n.template_id
    where n.run_id = run_templates.run_id
      -- Hide compensation templates that have not started.
      and (n.status <> 'BLOCKED' or not t.compensates)
    order by t.position
$$;
