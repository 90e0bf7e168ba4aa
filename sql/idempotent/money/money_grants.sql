-- Revokes a task's approved budget increase (approvals/approval_budget.sql): its holds, and the
-- raises of its limits (money_raises.sql).

-- Locks and returns these tasks' claim holds and approved holds that no call has used and no lease
-- keeps alive.
create or replace function devart_private.lock_unused_holds(p_task_ids uuid[])
returns setof devart.holds language sql
set search_path = pg_catalog, pg_temp as $$
    select h.* from devart.holds h
    where h.task_id = any (p_task_ids) and h.status = 'HELD' and h.follows_lease
      and not h.dispatched and not devart_private.lease_keeps_hold(h)
    order by h.id for no key update
$$;

-- Releases a task's approved holds that no claim has taken over. The limits stay raised.
create or replace function devart_private.release_grants(p_task_id uuid)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_granted uuid[];
begin
    v_granted := array(
        select h.id from devart_private.lock_unused_holds(array[p_task_id]) h
        where h.attempt is null);
    if v_granted <> '{}' then
        perform devart_private.release_holds(v_granted, 'RELEASED');
    end if;
end
$$;

-- Revokes the unused part of these tasks' approved increases, and releases the holds of ended
-- claims.
create or replace function devart_private.void_grants(p_task_ids uuid[])
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_holds uuid[];
    v_limits uuid[];
begin
    v_holds := array(select h.id from devart_private.lock_unused_holds(p_task_ids) h);
    v_limits := array(
        select r.limit_id from devart_private.granted_raises r
        where r.task_id = any (p_task_ids) and r.voided_at is null
        union
        select unnest(h.service_id || h.budget_ids) from devart.holds h where h.id = any (v_holds));
    if v_limits <> '{}' then
        perform devart_private.lock_budgets(v_limits, true);
        perform devart_private.lock_services(v_limits, true);
        perform devart_private.release_holds(v_holds, 'RELEASED');
        perform devart_private.void_raises_of(p_task_ids, v_limits);
    end if;
end
$$;

-- Marks a task's raises to be revoked at commit. A transaction that retries or deletes many tasks
-- then locks their limits once, in order, and only briefly.
create or replace function devart_private.void_grants_at_commit(p_task_id uuid)
returns void language plpgsql
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
begin
    update devart_private.granted_raises r set is_due = true
    where r.task_id = p_task_id and r.voided_at is null;
end
$$;

-- Revokes the marked raises. It runs at commit, or earlier if the transaction spends money
-- (pg_devart/src/money/retried.rs).
create or replace function devart_private.void_due_grants()
returns void language sql
set search_path = pg_catalog, pg_temp as $$
    select devart_private.void_grants(array(
        select r.task_id from devart_private.granted_raises r where r.is_due))
$$;

-- Every kind of retry revokes the task's approved budget increase.
create or replace function devart_private.retried_tasks_after_insert()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.void_grants_at_commit(new.task_id);
    return null;
end
$$;

create or replace trigger retried_tasks_after_insert after insert on devart_private.retried_tasks
    for each row execute function devart_private.retried_tasks_after_insert();

create or replace function devart_private.granted_raises_after_void()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    if exists (select from devart_private.granted_raises r where r.id = new.id and r.is_due) then
        perform devart_private.void_due_grants();
    end if;
    return null;
end
$$;

drop trigger if exists granted_raises_after_void on devart_private.granted_raises;
create constraint trigger granted_raises_after_void
    after update of is_due on devart_private.granted_raises deferrable initially deferred
    for each row when (new.is_due) execute function devart_private.granted_raises_after_void();
