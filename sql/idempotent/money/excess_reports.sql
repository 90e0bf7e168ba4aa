-- A cost that an agent reports beyond its project's budget counts against the project's own limits
-- only, so that one project cannot stop the others.

-- The remainder of the project's hard budget, or null if it has none or is the only project.
create or replace function devart_private.room_to_report(p_project_id uuid)
returns numeric language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return (
        select greatest(devart_private.limit_room(devart_private.limit_of(b)), 0)
        from devart.budgets b
        where b.scope = 'project' and b.scope_id = p_project_id and b.hard_limit
          and not devart_private.has_one_project());
end
$$;

-- Adds p_usd to the windows that limit no other project, and returns the windows for its ledger
-- entry. A shared service's window is replaced by a closed window without a budget.
create or replace function devart_private.count_excess(
    p_service_id uuid, p_window_id uuid, p_budget_window_ids uuid[], p_task_id uuid, p_usd numeric,
    out window_id uuid, out budget_window_ids uuid[]
)
language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_budget_ids uuid[];
begin
    budget_window_ids := array_remove(p_budget_window_ids, (
        select b.window_id from devart.budgets b where b.scope = 'total' and b.hard_limit));
    v_budget_ids := devart_private.lock_windows(p_service_id, p_window_id || budget_window_ids);
    insert into devart.budget_windows as w (
        id, scope, scope_id, spent_usd, held_usd, window_start, window_end, project_id)
    select md5(s.window_id::text || 'excess')::uuid, 'service', s.id, 0, 0, s.window_start,
        clock_timestamp(), s.project_id
    from devart.service_registry s
    where s.id = p_service_id and s.window_id = p_window_id and s.shared and s.hard_limit
      and s.budget_usd is not null
    on conflict (id) do update set window_end = excluded.window_end
    returning w.id into window_id;
    window_id := coalesce(window_id, p_window_id);
    perform devart_private.adjust_windows(
        p_service_id, v_budget_ids, window_id || budget_window_ids, p_task_id, p_usd);
end
$$;
