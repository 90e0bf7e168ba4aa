-- Workflows: graphs of task templates. devart_private.check_workflow (pg_devart/core/src/workflow)
-- validates one when it is created. A version that has run is immutable. run_progress.sql advances
-- runs.

create or replace trigger workflows_audit after insert or delete on devart.workflows
    for each row execute function devart_private.audit();
create or replace trigger workflows_update_audit after update on devart.workflows
    for each row when (new.* is distinct from old.*) execute function devart_private.audit();

-- Updates a workflow's row without changing it, so that a transaction with an older snapshot fails
-- with 40001 if it changes the workflow or starts its first run.
create or replace function devart_private.touch_workflow(p_workflow_id uuid)
returns void language sql
set search_path = pg_catalog, pg_temp as $$
    update devart.workflows w set created_at = w.created_at where w.id = p_workflow_id
$$;

-- Refuses any change to a version that has run, because its runs depend on its templates. The
-- trigger's argument names the column with the workflow's id.
-- Errors: 55000; 40001 its first run is newer than the transaction's snapshot.
create or replace function devart_private.keep_version_after_run()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_ids uuid[] := array[to_jsonb(old) ->> tg_argv[0], to_jsonb(new) ->> tg_argv[0]];
    v_version int;
begin
    -- Wait for transactions that are starting a run, so that the next statement sees it.
    perform from devart.workflows w where w.id = any (v_ids) order by w.id for update;
    select w.version into v_version
    from devart.workflows w
    where w.id = any (v_ids)
      and exists (select from devart.workflow_runs r where r.workflow_id = w.id);
    if found then
        perform devart_private.refuse_argument(
            'version', format('%s has already run and cannot be changed', v_version), '55000');
    end if;
    -- A template change does not update the workflow's row, so touch it, unless this transaction
    -- created it.
    perform devart_private.touch_workflow(w.id)
    from devart.workflows w
    where tg_table_name = 'task_templates' and w.id = any (v_ids) and w.created_at <> now();
    return coalesce(new, old);
end
$$;
create or replace trigger workflows_before_update before update on devart.workflows
    for each row when (
        to_jsonb(new) - '{is_active,item_id}'::text[]
        is distinct from to_jsonb(old) - '{is_active,item_id}'::text[])
    execute function devart_private.keep_version_after_run('id');
create or replace trigger workflows_before_delete before delete on devart.workflows
    for each row execute function devart_private.keep_version_after_run('id');
create or replace trigger task_templates_before_change
    before insert or update or delete on devart.task_templates
    for each row execute function devart_private.keep_version_after_run('workflow_id');

-- The service that a template names by its id or its name. Errors: 22023.
create or replace function devart_private.service_of_template(p_template jsonb)
returns uuid language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_field text := case when p_template ->> 'service' is null then 'service_id' else 'service' end;
    v_named text := p_template ->> v_field;
    v_service_id uuid;
begin
    if v_named is null then
        return null;
    end if;
    select s.id into v_service_id from devart.service_registry s
    where case v_field when 'service' then s.name = v_named else s.id::text = lower(v_named) end
      and devart_private.service_usable(s.id, (select devart.current_project()));
    if not found then
        perform devart_private.refuse_argument(
            format('templates.%s.%s', p_template ->> 'key', v_field),
            format('refers to an unknown service: %s', left(v_named, 100)));
    end if;
    return v_service_id;
end
$$;

-- Stores a workflow's templates, as returned by check_workflow. Errors: 22023.
create or replace function devart_private.put_templates(p_workflow_id uuid, p_templates jsonb)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.refuse_argument(
        format('templates.%s.required_capabilities', t.key), 'must be 20 at most')
    from jsonb_to_recordset(p_templates) as t (key text, required_capabilities text[])
    where cardinality(t.required_capabilities) > 20;
    perform devart_private.checked_environment(
        nullif(e #> '{assign,environment}', 'null'),
        format('templates.%s.assign.environment', e ->> 'key'))
    from jsonb_array_elements(p_templates) e;
    -- Validate here, so that the error does not wait until a run reaches the template.
    perform devart_private.lane_of(
        devart_private.canonical_capabilities(c.required_capabilities),
        format('templates.%s.required_capabilities', c.key))
    from (
        select distinct on (t.required_capabilities) t.required_capabilities, t.key
        from jsonb_to_recordset(p_templates) as t (key text, required_capabilities text[])
        where t.required_capabilities <> '{}'
    ) c;
    insert into devart.task_templates (
        workflow_id, key, title_template, description_template, payload_template, priority,
        required_capabilities, service_id, estimated_cost_usd, depends_on, condition, when_unmet,
        for_each, max_items, max_parallel, min_success, needs_approval, max_retries,
        timeout_seconds, when_exhausted, compensate_with, position, level, predecessors,
        successors, reads, compensates, concurrency_key, concurrency_limit, assign)
    select
        p_workflow_id, t.key, t.title_template, t.description_template, t.payload_template,
        t.priority, t.required_capabilities, devart_private.service_of_template(e.template),
        ceil(t.estimated_cost_usd * 1e6) / 1e6, t.depends_on, t.condition,
        coalesce(t.when_unmet, 'skip'), t.for_each, t.max_items, t.max_parallel, t.min_success,
        t.needs_approval, t.max_retries, t.timeout_seconds, t.when_exhausted, t.compensate_with,
        t.position, t.level, t.predecessors, t.successors, t.reads, t.compensates,
        t.concurrency_key, t.concurrency_limit, t.assign
    from jsonb_array_elements(p_templates) as e (template)
    cross join lateral jsonb_to_record(e.template) as t (
        key text, title_template text, description_template text, payload_template jsonb,
        priority devart.task_priority, required_capabilities text[], estimated_cost_usd numeric,
        depends_on text[], condition text, when_unmet text, for_each text, max_items int,
        max_parallel int, min_success int, needs_approval boolean, max_retries int,
        timeout_seconds int, when_exhausted text, compensate_with text, "position" int, level int,
        predecessors int, successors int[], reads int[], compensates boolean,
        concurrency_key text, concurrency_limit int, assign jsonb);
end
$$;

-- Prepares a stored definition for create_workflow. One that was stored before 0.13.0 may omit a
-- when_unmet that check_workflow requires, and means skip by that.
create or replace function devart_private.with_when_unmet(p_definition jsonb)
returns jsonb language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select jsonb_set(p_definition, '{templates}', jsonb_agg(
        case when t.value ->> 'condition' is not null and p_definition -> 'templates' @>
                jsonb_build_array(jsonb_build_object('depends_on', array[t.value -> 'key']))
            then '{"when_unmet": "skip"}' || t.value else t.value end
        order by t.ordinality))
    from jsonb_array_elements(p_definition -> 'templates') with ordinality t
$$;

-- The newest version with this name in the current project, active or not.
create or replace function devart_private.newest_version_of(p_name text)
returns devart.workflows language sql stable
set search_path = pg_catalog, pg_temp as $$
    select w.* from devart.workflows w
    where w.project_id = (select devart.current_project()) and w.name = p_name
    order by w.version desc limit 1
$$;

-- Creates a workflow, or a new version of one. definition has name, version (null for the next
-- one), description, variables_schema, timeout_seconds, budget_usd and templates
-- (docs/guides/workflows.md). An identical definition returns the existing version. A version that
-- has not run yet is replaced. Without overwrite, no version is replaced, and a name that is taken
-- is refused unless based_on is the id of its newest version.
-- Errors: 22023 with a path such as templates.review.condition, 55000 this version has already run,
-- 23505 it would overwrite, 42501.
create or replace function devart.create_workflow(
    definition jsonb, overwrite boolean default true, based_on uuid default null
)
returns devart.workflows language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_project_id uuid := devart.current_project();
    v_templates jsonb;
    v_name text;
    v_version int;
    v_workflow devart.workflows;
begin
    perform devart_private.require_supervisor('tasks');
    perform devart_private.require_active_project(v_project_id);
    if create_workflow.definition is null then
        perform devart_private.refuse_argument('definition', 'must be given');
    end if;
    -- check_workflow limits the definition's size, so call it before converting any part to text.
    v_templates := devart_private.check_workflow(create_workflow.definition);
    perform devart_private.require_known_exceptions(
        format('templates.%s.assign.repositories.except', t ->> 'key'),
        t #> '{assign,repositories}', devart_private.project_of_viewer())
    from jsonb_array_elements(v_templates) t where t #> '{assign,repositories,except}' <> '[]';
    v_name := create_workflow.definition ->> 'name';
    v_version := (create_workflow.definition ->> 'version')::int;
    -- The lock keeps concurrent calls from choosing the same version number.
    perform devart_private.take_lock(
        hashtextextended('devart workflow ' || v_project_id || v_name, 0));
    select w.* into v_workflow from devart.workflows w
    where w.project_id = v_project_id and w.name = v_name
      and (v_version is null or w.version = v_version)
    order by w.version desc limit 1;
    if v_workflow.definition - 'version' = create_workflow.definition - 'version' then
        return v_workflow;
    end if;
    if not create_workflow.overwrite then
        perform devart_private.refuse_argument('name', case
            when v_workflow.version = v_version
                then format('The workflow "%s" already has a version %s.', v_name, v_version)
            else format('The workflow "%s" exists, and this is not based on its newest version, '
                '%s.', v_name, n.version) end, '23505')
        from devart_private.newest_version_of(v_name) n
        where n.id is not null
          and (n.id is distinct from create_workflow.based_on or v_workflow.version = v_version);
    end if;
    if v_workflow.id is not null and v_version is not null then
        delete from devart.workflows w where w.id = v_workflow.id;
    end if;
    insert into devart.workflows (
        name, version, description, variables_schema, timeout_seconds, definition, created_by)
    values (
        v_name, coalesce(v_version, v_workflow.version + 1, 1),
        create_workflow.definition ->> 'description',
        coalesce(nullif(create_workflow.definition -> 'variables_schema', 'null'), '{}'),
        (create_workflow.definition ->> 'timeout_seconds')::int, create_workflow.definition,
        devart.my_id())
    returning * into v_workflow;
    perform devart_private.put_templates(v_workflow.id, v_templates);
    return v_workflow;
end
$$;

-- Activates or deactivates a version. Runs in progress continue. Schedules that would go back to
-- an older version are paused.
-- Errors: P0002, 55000 an active schedule could not start this version, 42501.
create or replace function devart.set_workflow_activation(workflow_id uuid, active boolean)
returns devart.workflows language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_workflow devart.workflows;
begin
    perform devart_private.require_supervisor('tasks');
    update devart.workflows w set is_active = coalesce(set_workflow_activation.active, true)
    where w.id = set_workflow_activation.workflow_id and devart_private.in_project(w.project_id)
    returning w.* into v_workflow;
    if not found then
        perform devart_private.refuse_argument(
            'workflow_id',
            format('No workflow has the id %s.', set_workflow_activation.workflow_id), 'P0002');
    end if;
    return v_workflow;
end
$$;
