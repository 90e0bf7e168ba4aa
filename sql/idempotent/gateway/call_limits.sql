-- A project's limit on the paid model calls of one task.

-- How many more calls a locked task may make; null without a limit. Each approval adds the limit.
create or replace function devart_private.calls_left(p_call devart.model_calls)
returns bigint language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return (
        select p.task_call_limit + (
                select coalesce(sum((a.detail ->> 'call_limit')::int), 0) from devart.approvals a
                where a.subject = 'budget' and a.subject_id = p_call.task_id
                  and a.status = 'APPROVED'
            ) - (
                select count(*) from devart.model_calls c
                where c.task_id = p_call.task_id and c.attempt > 0
                  and (c.outcome = 'running' or c.cost_usd > 0))
        from devart.projects p where p.id = p_call.project_id and p.task_call_limit is not null);
end
$$;

-- Refuses the call, and makes its task wait for an approval as if it were over budget.
create or replace function devart_private.refuse_over_call_limit(p_call devart.model_calls)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_refusal jsonb := (
        select jsonb_build_object(
            'code', 'call_limit', 'call_limit', p.task_call_limit, 'scope', 'task',
            'scope_id', p_call.service_id, 'needed_usd', 0, 'reason',
            format('the task has reached its limit on paid model calls (%s)', p.task_call_limit))
        from devart.projects p where p.id = p_call.project_id);
begin
    perform devart_private.record_unsent_call(p_call, 'refused', v_refusal ->> 'reason');
    v_refusal := devart_private.wait_for_budget(
        p_call.task_id, p_call.agent_id, p_call.service_id, null, v_refusal);
    update devart_private.budget_waits w set only_people = true where w.task_id = p_call.task_id;
    update devart.approvals a
    set summary = format('Allow %s more paid model calls', v_refusal ->> 'call_limit')
    where a.id = (v_refusal ->> 'approval_id')::uuid;
    return v_refusal || '{"verdict": "refused"}';
end
$$;
