-- Lets an agent read the budgets that limit it.

-- The budgets that apply to the calling agent's spending: with a task token, for that task;
-- otherwise for all tasks that it is working on. No rows for other callers.
create or replace function devart.my_budgets()
returns table (
    scope text, budget_usd numeric, spent_usd numeric, held_usd numeric, remaining_usd numeric,
    hard_limit boolean, window_end timestamptz
)
language sql stable security definer
set search_path = pg_catalog, pg_temp as $$
    select b.scope::text, w.budget_usd, w.spent_usd, w.held_usd,
           greatest(0, w.budget_usd - w.spent_usd - w.held_usd), b.hard_limit,
           nullif(w.window_end, 'infinity')
    from unnest(devart_private.budgets_of(devart.my_id(), devart.my_task_id())) mine (id)
    join devart.budgets b on b.id = mine.id
    cross join devart_private.budget_now(b) w
    where coalesce(devart.my_agent_id(), devart.my_task_id()) is not null
      and (b.scope <> 'total' or devart.reads_shared_costs())
    order by 5, b.id
$$;
