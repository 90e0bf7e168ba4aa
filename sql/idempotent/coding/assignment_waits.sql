-- What an open assignment waits for, on whom, and since when.

-- Why the campaign of an assignment gives out no more places, or null.
create or replace function devart_private.why_held_back(p_task devart.tasks)
returns text language sql stable
set search_path = pg_catalog, pg_temp as $$
    select devart_private.why_campaign_holds(w.project_id, w.name)
    from devart.workflow_runs r join devart.workflows w on w.id = r.workflow_id
    where r.id = p_task.workflow_run_id
$$;

create or replace function devart_private.wait_json(
    p_state text, p_reason text, p_waits_for text, p_since timestamptz
)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    select jsonb_build_object(
        'state', p_state, 'reason', p_reason, 'waits_for', p_waits_for, 'since', p_since)
$$;

-- Refines p_state, the result of state_of_issue, in the form of pull_status. p_turn_id is the
-- current turn. Null while an agent works, and after the end.
create or replace function devart_private.wait_of_assignment(
    p_task devart.tasks, p_issue devart_private.coding_conversations, p_turn_id uuid, p_state text
)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_status jsonb;
begin
    if p_task.status = 'BLOCKED' and p_task.template_id is not null then
        return coalesce((
            select devart_private.wait_json(
                'screening', 'It checks whether the change is needed.', 'a runner', t.created_at)
            from devart_private.assignments a join devart.tasks t on t.id = a.screening_id
            where a.task_id = p_task.id and t.status <> all (devart_private.finished_statuses())
        ), devart_private.wait_json('waiting',
            case when devart_private.is_known_needed(p_issue.id) then 'The change is needed.' end,
            'a place under --max-open', p_task.created_at));
    elsif p_state = 'in_review' or p_state = 'failed' and p_issue.pull_state = 'open'
        and p_task.status = 'WAITING'
    then
        v_status := devart_private.pull_status(p_issue);
        return v_status || jsonb_strip_nulls(jsonb_build_object(
            'state', case v_status ->> 'state' when 'unread' then 'in_review' end,
            'waits_for', case v_status ->> 'waits_for' when 'update' then 'an update'
                when 'merge' then 'a merge' end));
    elsif p_state = 'needs_approval' then
        return (
            select devart_private.wait_json(
                case a.subject when 'budget' then 'needs_budget' else 'needs_approval' end, null,
                case a.subject when 'budget' then 'more budget' else 'an approver' end,
                a.created_at)
            from devart.approvals a
            where a.subject_id in (p_task.id, p_turn_id) and a.status = 'PENDING'
            order by a.created_at desc limit 1);
    elsif p_state = 'working'
        and (devart_private.last_proposal(p_turn_id)).state = 'publishing'
    then
        return devart_private.wait_json('publishing', null, 'devart''s pacing',
            (select w.waiting_since from devart.task_waits w where w.task_id = p_turn_id));
    elsif p_state = 'queued' then
        return (
            select devart_private.wait_json('queued', null, 'a runner', t.ready_at)
            from devart.tasks t where t.id = p_turn_id and t.status = 'TODO');
    end if;
    return null;
end
$$;

-- The open pull requests of the current project's assignments on which no agent works, those that
-- have waited longest first. Errors: 22023 max_rows out of range.
create or replace function devart.waiting_pull_requests(max_rows int default 1000)
returns table (
    assignment_id uuid, campaign text, repository text, number int, url text, state text,
    reason text, waits_for text, since timestamptz
)
language plpgsql stable security definer
set search_path = pg_catalog, pg_temp set jit = off as $$
#variable_conflict use_column
declare
    v_project_id constant uuid := devart.current_project();
begin
    perform devart_private.check_max_rows(max_rows);
    if not devart_private.sees_project(v_project_id) then
        return;
    end if;
    return query
    select a.id, w.name, i.name, i.pull_number, i.pull_url, s ->> 'state', s ->> 'reason',
        s ->> 'waits_for', (s ->> 'since')::timestamptz
    from (
        select o from devart_private.coding_conversations o
        where o.number is null and o.pull_state = 'open' and o.project_id = v_project_id
          and not exists (select from devart_private.open_turns(o.id))
        offset 0) p (issue)
    cross join lateral (select (p.issue).*) i
    cross join devart_private.assignment_of_issue(i.id) a
    cross join devart_private.wait_of_assignment(a, p.issue, null, 'in_review') s
    left join devart.workflow_runs r on r.id = a.workflow_run_id
    left join devart.workflows w on w.id = r.workflow_id
    where a.status = 'WAITING' and s is not null
    order by 9, a.id limit max_rows;
end
$$;
