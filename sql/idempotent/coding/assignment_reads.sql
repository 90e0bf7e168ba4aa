-- An assignment as users see it.

-- The agent's last words in a turn that is DONE or has proposed a change.
create or replace function devart_private.reply_of_turn(p_task devart.tasks)
returns text language sql stable
set search_path = pg_catalog, pg_temp as $$
    select nullif(case when p.id is not null then coalesce(p.reply, p.body)
        when p_task.status = 'DONE' then coalesce(
            devart_private.reply_in(p_task.result), devart_private.uploaded_reply(p_task.id),
            left(devart.readable_json(p_task.result) #>> '{}', 60000)) end, '')
    from devart_private.last_proposal(p_task.id) l
    left join devart_private.proposals p on p.id = l.id
$$;

-- The turns of its conversation, and its own in an earlier one. Their texts are as in turn_texts.
create or replace function devart_private.turns_of_assignment(p_task_id uuid, p_issue_id uuid)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_turns jsonb;
begin
    select coalesce(jsonb_agg(jsonb_build_object(
        'task_id', t.id, 'assignment_id', t.parent_task_id, 'kind', u.kind, 'sender', u.sender,
        'status', t.status, 'created_at', t.created_at, 'cost_usd', coalesce(c.total_usd, 0),
        'proposal_id', p.id, 'proposal_state', p.state,
        'approval_id', (
            select a.id from devart.approvals a where a.subject_id = t.id and a.status = 'PENDING'
            order by a.created_at desc limit 1),
        'message', (case when r.has_texts then w else t end).description,
        'reply', case when r.has_texts then devart_private.reply_of_turn(w) end,
        'error', case when t.status in ('FAILED', 'CANCELLED', 'SCHEDULED')
            then (case when r.has_output then w else t end).last_error end
    ) order by u.created_at), '[]') into v_turns
    from devart_private.coding_turns u join devart.tasks t on t.id = u.task_id
    cross join devart_private.whole_turn(t) w cross join devart_private.last_proposal(t.id) p
    left join devart.task_costs(t.id) c on true,
        lateral (select not h, not h or devart.may_write('people') from devart.is_withheld(t.id) h)
            r (has_output, has_texts)
    where u.subject is not null and u.task_id = any (array(
        select o.task_id from devart_private.coding_turns o where o.issue_id = p_issue_id
        union
        select o.id from devart.tasks o where o.parent_task_id = p_task_id));
    return v_turns;
end
$$;

-- Null for any other task. Errors: those of visible_task.
create or replace function devart.assignment(id uuid)
returns jsonb language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
#variable_conflict use_variable
declare
    v_task constant devart.tasks := devart_private.visible_task(id);
    v_issue constant devart_private.coding_conversations := devart_private.issue_of_assignment(id);
    v_told constant jsonb := devart_private.instructions_of(v_issue.id, null);
    v_turns jsonb;
begin
    if v_issue.id is null then
        return null;
    end if;
    v_turns := devart_private.turns_of_assignment(id, v_issue.id);
    return (
        select v.summary || jsonb_build_object(
            'title', v_task.title, 'prompt', coalesce(
                case when v_told ? 'revised' then v_told ->> 'prompt' end, v_task.description,
                v_task.title),
            'base', v_issue.base, 'branch', v_issue.branch,
            'error', case when v_task.status not in ('FAILED', 'CANCELLED', 'SKIPPED') then null
                when strpos(v_task.last_error, devart_private.withheld_mark()) > 0
                    then coalesce(v_turns #>> '{-1,error}', v_task.last_error)
                else v_task.last_error end,
            'has_environment', v_told ? 'environment', 'goal', v_told -> 'goal',
            'dry_run', v_task.payload ? 'dry_run', 'run_id', v_task.workflow_run_id,
            'campaign', (
                select w.name from devart.workflow_runs r
                join devart.workflows w on w.id = r.workflow_id
                where r.id = v_task.workflow_run_id),
            'budget_usd', (
                select b.budget_usd from devart.budgets b
                where b.scope = 'task' and b.scope_id = id),
            'cost_usd', (
                select coalesce(sum((u -> 'cost_usd')::numeric), 0)
                from jsonb_array_elements(v_turns) u),
            'created_at', v_task.created_at, 'finished_at', v_task.finished_at,
            'gets_webhooks', devart_private.gets_webhooks(v_issue),
            'can_continue', n.id is null and v.summary #>> '{actions,message,refusal}' is null,
            'next_id', n.id, 'turns', v_turns)
        from devart_private.views_of_assignments(array[id]) v
        left join lateral (
            select a.task_id from devart_private.assignments a
            where a.issue_id = v_issue.id and a.task_id > id order by a.task_id limit 1) n (id)
            on true);
end
$$;
