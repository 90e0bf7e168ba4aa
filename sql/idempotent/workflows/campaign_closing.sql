-- Closes a campaign. Maintenance then closes its pull requests one by one, as it gets their locks
-- (coding/pull_actions.sql).

-- Errors: P0002, 42501.
create or replace function devart.close_campaign(name text)
returns jsonb language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
#variable_conflict use_variable
declare
    v_project_id constant uuid := devart_private.require_campaign_manager(name);
    v_run_id uuid;
    v_schedules int;
    v_runs int := 0;
begin
    -- First, so that no schedule starts a run that the loop would miss.
    update devart.schedules s set is_active = false
    where s.project_id = v_project_id and s.workflow = name and s.is_active;
    get diagnostics v_schedules = row_count;
    for v_run_id in
        select r.id from devart.workflows w join devart.workflow_runs r on r.workflow_id = w.id
        where w.project_id = v_project_id and w.name = name and r.status in ('RUNNING', 'PAUSED')
        order by r.id
    loop
        v_runs := v_runs
            + devart_private.end_run(v_run_id, 'CANCELLED', 'its campaign was closed')::int;
    end loop;
    with due as (
        insert into devart_private.abandoned_issues (issue_id, due_for)
        select i.id, devart_private.actor()
        from devart_private.conversations_named(v_project_id, name) i
        where coalesce(i.pull_state, 'open') = 'open'
           or i.pull_state = 'closed' and devart_private.is_abandoned(i.id)
        order by i.id
        on conflict (issue_id) do update set due_for = excluded.due_for returning issue_id
    )
    insert into devart_private.changed_assignments
    select a.task_id from due d join devart_private.assignments a on a.issue_id = d.issue_id;
    insert into devart.audit_log (actor, action, table_name, row_id, after, project_id)
    values (devart_private.actor(), 'close', 'campaigns', name, jsonb_build_object('name', name),
        v_project_id);
    return jsonb_build_object(
        'ended_order', devart_private.end_merge_order(v_project_id, name, null),
        'paused_schedules', v_schedules, 'cancelled_runs', v_runs);
end
$$;
