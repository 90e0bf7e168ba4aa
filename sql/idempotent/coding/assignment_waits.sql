-- What the open assignments of a project wait for.

-- Why the campaign of an assignment gives out no more places, or null.
create or replace function devart_private.why_held_back(p_task devart.tasks)
returns text language sql stable
set search_path = pg_catalog, pg_temp as $$
    select devart_private.why_campaign_holds(w.project_id, w.name)
    from devart.workflow_runs r join devart.workflows w on w.id = r.workflow_id
    where r.id = p_task.workflow_run_id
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
    select v.id, w.name, i.name, i.pull_number, i.pull_url, s ->> 'state', s ->> 'reason',
        s ->> 'waits_for', (s ->> 'since')::timestamptz
    from devart_private.views_of_assignments(array(
        select a.id
        from devart_private.coding_conversations o, devart_private.assignment_of_issue(o.id) a
        where o.number is null and o.pull_state = 'open' and o.project_id = v_project_id
          and a.status = 'WAITING' and not exists (select from devart_private.open_turns(o.id)))) v
    join devart.tasks t on t.id = v.id
    join devart_private.coding_conversations i on i.id = v.issue_id
    cross join coalesce(v.summary -> 'waiting') s
    left join devart.workflow_runs r on r.id = t.workflow_run_id
    left join devart.workflows w on w.id = r.workflow_id
    order by 9, v.id limit max_rows;
end
$$;
