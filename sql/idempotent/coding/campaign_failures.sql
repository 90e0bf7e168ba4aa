-- A campaign gives out no more places after five paid assignments in a row have ended badly.

create or replace function devart_private.why_campaign_holds(p_project_id uuid, p_name text)
returns text language sql stable
set search_path = pg_catalog, pg_temp as $$
    select format('Five paid assignments in a row have failed or were rejected, so no more start. '
        'Correct the instructions, or continue without an option: devart campaign revise %s',
        p_name)
    from devart_private.campaign_failures f
    where f.project_id = p_project_id and f.name = p_name and f.failures >= 5
$$;

-- Called before an assignment ends. Rejections within ten seconds are one decision.
create or replace function devart_private.count_campaign_failure(
    p_task devart.tasks, p_outcome text
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_issue constant devart_private.coding_conversations :=
        devart_private.issue_of_assignment(p_task.id);
    v_turn constant devart.tasks := devart_private.last_finished_turn(v_issue.id);
    v_rejected_at constant timestamptz := case when p_outcome = 'declined'
        and (devart_private.last_proposal(v_turn.id)).state = 'rejected'
            then v_turn.finished_at end;
    v_name constant text := (
        select w.name from devart.task_templates k join devart.workflows w on w.id = k.workflow_id
        where k.id = p_task.template_id and k.max_parallel is not null);
    v_failures int;
begin
    if v_name is null or devart_private.cost_of_issue(v_issue.id) = 0 then
        return;
    elsif p_outcome = 'merged' then
        delete from devart_private.campaign_failures f
        where f.project_id = p_task.project_id and f.name = v_name and f.failures < 5;
    elsif p_outcome is null or v_rejected_at is not null then
        insert into devart_private.campaign_failures as f
        values (p_task.project_id, v_name, 1, v_rejected_at)
        on conflict (project_id, name) do update
            set rejected_at = coalesce(v_rejected_at, f.rejected_at), failures = f.failures
                + (abs(extract(epoch from v_rejected_at - f.rejected_at)) < 10 is not true)::int
            where f.failures < 5
        returning f.failures into v_failures;
        perform devart_private.alert('campaign_held', 'campaign ' || v_name, jsonb_build_object(
            'run_id', p_task.workflow_run_id, 'workflow', v_name, 'message',
            format('Campaign %s: %s',
                v_name, devart_private.why_campaign_holds(p_task.project_id, v_name))),
            p_task.project_id)
        where v_failures = 5;
    end if;
end
$$;
