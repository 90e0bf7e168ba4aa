-- Revises a campaign's instructions.

-- The workflow's only template with assign. Errors: 55000.
create or replace function devart_private.revisable_template(p_workflow devart.workflows)
returns devart.task_templates language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.refuse_argument('name', format('The workflow %s must have exactly one '
        'template with assign to be revised. Change its file instead.', p_workflow.name), '55000')
    from devart.task_templates k where k.workflow_id = p_workflow.id and k.assign is not null
    having count(*) <> 1;
    perform devart_private.refuse_argument('name', 'The assignments of this campaign need approval '
        'to start, and that does not cover a revision. Close it, and start a new run.', '55000')
    from devart.workflows w join devart.workflow_runs r on r.workflow_id = w.id
    where (w.project_id, w.name) = (p_workflow.project_id, p_workflow.name)
      and r.status in ('RUNNING', 'PAUSED') and exists (
          select from devart.tasks t
          where t.workflow_run_id = r.id and t.kind = 'assignment' and t.needs_approval);
    return (
        select k from devart.task_templates k
        where k.workflow_id = p_workflow.id and k.assign is not null);
end
$$;

-- A template of a workflow's definition with these changes.
create or replace function devart_private.revised_template(p_template jsonb, p_changes jsonb)
returns jsonb language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select p_template || jsonb_strip_nulls(jsonb_build_object(
        'max_parallel', p_changes -> 'max_open',
        'assign', (p_template -> 'assign') || (p_changes - 'note' - 'max_open')
            || jsonb_strip_nulls(jsonb_build_object(
                -- A revision's prompt has no placeholders.
                'prompt', replace(replace(
                    p_changes ->> 'prompt', '{{', '{{ ''{{'' }}'), '{%', '{{ ''{%'' }}'),
                'notes', coalesce(p_template #> '{assign,notes}', '[]') || (p_changes -> 'note')))))
$$;

-- changes has any of prompt, goal, only_if, script, environment, pr_title, pr_body, labels,
-- reviewers, max_open and note. An empty text removes its member. It also ends the campaign's hold
-- after failures. Errors: P0002, 22023, 23505 a concurrent change, 55000, 42501.
create or replace function devart.revise_campaign(name text, changes jsonb)
returns jsonb language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
#variable_conflict use_variable
declare
    v_old devart.workflows;
    v_new devart.workflows;
    v_template devart.task_templates;
begin
    perform devart_private.require_supervisor('tasks');
    perform devart_private.check_proposed_json('changes', coalesce(changes, 'null'), '{
        "type": "object", "additionalProperties": false, "properties": {
            "prompt": {"type": "string", "minLength": 1}, "goal": {}, "only_if": {}, "script": {},
            "environment": {}, "pr_title": {}, "pr_body": {}, "labels": {}, "reviewers": {},
            "max_open": {"type": "integer", "minimum": 1, "maximum": 10000},
            "note": {"type": "string", "minLength": 1, "maxLength": 10000}}}');
    select w.* into v_old from devart.workflows w
    where w.project_id = (select devart.current_project()) and w.name = name
    order by w.version desc limit 1;
    if not found then
        perform devart_private.refuse_argument(
            'name', format('No campaign has the name %s.', left(name, 100)), 'P0002');
    end if;
    v_template := devart_private.revisable_template(v_old);
    if changes ? 'prompt' and v_template.assign -> 'has_variable_prompt' = 'true' then
        perform devart_private.refuse_argument('prompt', 'The campaign''s prompt has placeholders, '
            'so it is part of each assignment''s key. Add a note instead.', '55000');
    elsif changes ? 'max_open' and v_template.max_parallel is null then
        perform devart_private.refuse_argument(
            'max_open', 'The campaign has no limit, so all of its assignments have begun.',
            '55000');
    elsif changes ? 'note'
        and coalesce(changes ->> 'prompt', v_template.assign ->> 'prompt') is null
    then
        perform devart_private.refuse_argument('note', 'needs a prompt', '55000');
    end if;
    select coalesce(jsonb_object_agg(e.key, nullif(e.value, '""')), '{}') into changes
    from jsonb_each(changes) e;
    v_new := devart.create_workflow(jsonb_set(v_old.definition - 'version', '{templates}', (
        select jsonb_agg(case when t.value ->> 'assign' is null then t.value
            else devart_private.revised_template(t.value, changes) end order by t.ordinality)
        from jsonb_array_elements(devart_private.with_when_unmet(v_old.definition) -> 'templates')
            with ordinality t
    )), false, v_old.id);
    -- The stored template has the environment in its normal form.
    insert into devart_private.campaign_revisions
    select v_new.id, changes || case when changes ->> 'environment' is null then '{}'
        else jsonb_build_object('environment', jsonb_strip_nulls(k.assign -> 'environment')) end
    from devart.task_templates k
    where k.workflow_id = v_new.id and k.assign is not null and changes <> '{}'
    on conflict (workflow_id) do update
        set changes = campaign_revisions.changes || (excluded.changes - 'note');
    delete from devart_private.campaign_failures f
    where f.project_id = v_new.project_id and f.name = name;
    insert into devart_private.due_runs (run_id)
    select r.id from devart.workflows w join devart.workflow_runs r on r.workflow_id = w.id
    where w.project_id = v_new.project_id and w.name = name and r.status in ('RUNNING', 'PAUSED');
    return jsonb_build_object('revision', v_new.version, 'message', case
        when v_new.id = v_old.id then 'The instructions are unchanged, and the campaign continues.'
        else format('Work that has not begun follows the revision. It is also stored as version %s '
            'of the workflow %s, which later runs and schedules use.', v_new.version, name) end);
end
$$;
