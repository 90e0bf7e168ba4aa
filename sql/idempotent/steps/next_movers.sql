-- Every unfinished task must have something that will advance it. That is either in the task's row,
-- which the constraint tasks_after_update enforces (pg_devart/src/tasks/next_mover.rs), or
-- in a wait or approval row. These triggers prevent deleting the last such row of a waiting task.

-- The trigger argument names the column with the task's id. devart's own functions are exempt: they
-- can end one wait just before they begin the next, and maintain() makes constraints immediate.
-- Errors: 23514.
create or replace function devart_private.keep_next_mover()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_task_id uuid := to_jsonb(old) ->> tg_argv[0];
begin
    if exists (
        select from devart.tasks t
        where t.id = v_task_id and t.status in ('WAITING', 'AWAITING_APPROVAL')
    ) and not exists (
        select from devart.task_waits w where w.task_id = v_task_id
        union all
        select from devart_private.budget_waits w where w.task_id = v_task_id
        union all
        select from devart.approvals a where a.subject_id = v_task_id and a.status = 'PENDING'
    ) then
        raise exception 'task % would wait for nothing', v_task_id
            using errcode = '23514', constraint = tg_name, table = tg_table_name,
                schema = tg_table_schema;
    end if;
    return null;
end
$$;

drop trigger if exists task_waits_next_mover on devart.task_waits;
create constraint trigger task_waits_next_mover after delete on devart.task_waits
    deferrable initially deferred for each row when (current_user <> 'devart_owner')
    execute function devart_private.keep_next_mover('task_id');

drop trigger if exists budget_waits_next_mover on devart_private.budget_waits;
create constraint trigger budget_waits_next_mover after delete on devart_private.budget_waits
    deferrable initially deferred for each row when (current_user <> 'devart_owner')
    execute function devart_private.keep_next_mover('task_id');

drop trigger if exists approvals_next_mover on devart.approvals;
create constraint trigger approvals_next_mover after delete on devart.approvals
    deferrable initially deferred
    for each row when (old.status = 'PENDING' and current_user <> 'devart_owner')
    execute function devart_private.keep_next_mover('subject_id');
