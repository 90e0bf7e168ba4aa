-- A schedule starts the newest active version of its workflow. These rules apply when that changes.

-- Refuses a version that would become the newest active one, if an active schedule could not start
-- it. Errors: 22023 for a new version, 55000 for one that is activated.
create or replace function devart_private.refuse_broken_schedules()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_schedule devart.schedules;
begin
    for v_schedule in
        select s.* from devart.schedules s
        where s.project_id = new.project_id and s.workflow = new.name and s.is_active
          and new.id = devart_private.newest_workflow(new.name, new.project_id)
        order by s.name
    loop
        begin
            perform devart_private.fill_variables(new.variables_schema, v_schedule.variables);
        exception when invalid_parameter_value then
            perform devart_private.refuse_argument('variables_schema', format(
                'The schedule "%s" could not start this version: %s. Pause the schedule first, '
                'and correct its variables afterwards.', v_schedule.name, sqlerrm),
                case tg_op when 'INSERT' then '22023' else '55000' end);
        end;
    end loop;
    return null;
end
$$;
create or replace trigger workflows_after_insert after insert on devart.workflows
    for each row execute function devart_private.refuse_broken_schedules();
create or replace trigger workflows_after_activation after update of is_active on devart.workflows
    for each row when (new.is_active and not old.is_active)
    execute function devart_private.refuse_broken_schedules();

-- Pauses the schedules that would go back to an older version, and sends an alert for each. A user
-- who wants that version resumes them.
create or replace function devart_private.pause_schedules_of_version()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_reason text;
    v_schedule devart.schedules;
begin
    select format('version %s of its workflow was deactivated, so it would start version %s',
        new.version, w.version)
    into v_reason from devart.workflows w
    where w.id = devart_private.newest_workflow(new.name, new.project_id)
      and w.version < new.version;
    if not found then
        return null;
    end if;
    for v_schedule in
        update devart.schedules s set is_active = false, reason = v_reason
        where s.project_id = new.project_id and s.workflow = new.name and s.is_active
        returning s.*
    loop
        perform devart_private.alert('schedule_paused', 'schedule ' || v_schedule.id,
            jsonb_build_object(
                'schedule', v_schedule.name, 'workflow', new.name, 'reason', v_reason),
            new.project_id);
    end loop;
    return null;
end
$$;
create or replace trigger workflows_after_deactivation
    after update of is_active on devart.workflows
    for each row when (old.is_active and not new.is_active)
    execute function devart_private.pause_schedules_of_version();
