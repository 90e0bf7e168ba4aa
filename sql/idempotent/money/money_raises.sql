-- Temporary raises of limits for single tasks (approvals/approval_budget.sql). When a raise is
-- revoked (money_grants.sql), the limit drops by the part that the task has not used: at once as
-- far as money is free, and by the rest as more becomes free. The callers have locked the limits.

-- The window, raised amount and free amount of a service or a budgets row. Nulls if it was deleted.
create or replace function devart_private.standing_of_limit(
    p_id uuid, out window_id uuid, out raised_usd numeric, out free_usd numeric
)
language sql stable
set search_path = pg_catalog, pg_temp as $$
    select b.window_id, b.raised_usd, b.budget_usd - b.spent_usd - b.held_usd
    from devart.budgets b where b.id = p_id
    union all
    select s.window_id, s.raised_usd, s.budget_usd - s.spent_usd - s.held_usd
    from devart.service_registry s where s.id = p_id
$$;

-- The amount spent or held in a raise's window by the calls that its task began while the raise was
-- in force.
create or replace function devart_private.used_of_raise(p_raise devart_private.granted_raises)
returns numeric language sql stable
set search_path = pg_catalog, pg_temp as $$
    select greatest(0, sum(u.usd)) from (
        select sum(case c.kind when 'release' then -c.amount_usd else c.amount_usd end)
            -- A settlement of a hold is already counted through the hold's row.
            filter (where c.kind <> 'settle' or c.hold_id is null) as usd
        from devart.charges c
        where c.task_id = p_raise.task_id
          and p_raise.window_id = any (c.window_id || c.budget_window_ids)
        group by coalesce(c.hold_id, c.corrects, c.id)
        having min(c.created_at) >= p_raise.granted_at
           and min(c.created_at) < coalesce(p_raise.voided_at, 'infinity')) u
$$;

-- Records that this raise relies on the unused part of earlier raises, which is then not taken back
-- while this one is in force. Raises of DONE tasks are skipped, since those tasks cannot be
-- retried.
create or replace function devart_private.lend_to(p_raise devart_private.granted_raises)
returns void language sql
set search_path = pg_catalog, pg_temp as $$
    with unused as materialized (
        select e.id, least(p_raise.granted_usd, e.raised_usd,
            e.granted_usd - devart_private.used_of_raise(e)) as usd
        from devart_private.granted_raises e left join devart.tasks t on t.id = e.task_id
        where e.window_id = p_raise.window_id and e.id < p_raise.id
          and (e.voided_at is not null or t.status <> 'DONE'))
    insert into devart_private.lent_raises (raise_id, lent_to, lent_usd)
    select u.id, p_raise.id, u.usd from unused u where u.usd > 0
$$;

-- Records that a task was approved p_granted_usd, and raises the limit by p_missing_usd if that is
-- positive.
create or replace function devart_private.raise_for_task(
    p_limit_id uuid, p_task_id uuid, p_missing_usd numeric, p_granted_usd numeric
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_raise devart_private.granted_raises;
begin
    if p_missing_usd > 0 then
        perform devart_private.raise_limit(p_limit_id, p_missing_usd);
    end if;
    insert into devart_private.granted_raises (
        task_id, limit_id, window_id, raised_usd, granted_usd)
    select p_task_id, p_limit_id, l.window_id, greatest(p_missing_usd, 0), p_granted_usd
    from devart_private.standing_of_limit(p_limit_id) l where l.raised_usd > 0
    returning * into v_raise;
    if found then
        perform devart_private.lend_to(v_raise);
    end if;
end
$$;

-- The amount to take back for each revoked raise in a window. Only the newest raises, up to a total
-- of p_raised_usd, are still part of the limit. Older ones ended when a user set the budget.
create or replace function devart_private.void_raises(p_window_id uuid, p_raised_usd numeric)
returns table (id bigint, usd numeric) language sql stable
set search_path = pg_catalog, pg_temp as $$
    select r.id, least(r.standing_usd, r.granted_usd - r.used_usd) - (
        select coalesce(sum(l.lent_usd), 0) from devart_private.lent_raises l
        where l.raise_id = r.id)
    from (
        select a.*, a.raised_usd
            + least(0, p_raised_usd - sum(a.raised_usd) over (order by a.id desc)) as standing_usd
        from devart_private.granted_raises a where a.window_id = p_window_id) r
    where r.voided_at is not null
$$;

-- Lowers a limit by its revoked raises, as far as money is free. p_task_ids are the tasks whose
-- calls have just ended or been corrected.
create or replace function devart_private.take_back_void_raises(p_limit_id uuid, p_task_ids uuid[])
returns void language plpgsql
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_limit record;
    v_raise record;
    v_usd numeric;
    v_taken_usd numeric := 0;
begin
    select l.* into v_limit from devart_private.standing_of_limit(p_limit_id) l
    where l.raised_usd > 0 and exists (
        select from devart_private.granted_raises r
        where r.window_id = l.window_id and r.voided_at is not null);
    if not found then
        return;
    end if;
    update devart_private.granted_raises r set used_usd = devart_private.used_of_raise(r)
    where r.task_id = any (p_task_ids) and r.window_id = v_limit.window_id
      and r.voided_at is not null;
    for v_raise in
        select * from devart_private.void_raises(v_limit.window_id, v_limit.raised_usd) v
        where v.usd > 0 and v_limit.free_usd > 0
    loop
        v_usd := least(v_raise.usd, v_limit.free_usd - v_taken_usd);
        exit when v_usd = 0;
        update devart_private.granted_raises r
        set raised_usd = r.raised_usd - v_usd, granted_usd = r.granted_usd - v_usd
        where r.id = v_raise.id;
        delete from devart_private.granted_raises r where r.id = v_raise.id and r.raised_usd = 0;
        v_taken_usd := v_taken_usd + v_usd;
    end loop;
    if v_taken_usd > 0 then
        perform devart_private.raise_limit(p_limit_id, -v_taken_usd);
    end if;
end
$$;

-- Revokes these tasks' raises of these limits, and takes back the part that is free.
create or replace function devart_private.void_raises_of(p_task_ids uuid[], p_limit_ids uuid[])
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    delete from devart_private.lent_raises l using devart_private.granted_raises r
    where r.id = l.lent_to and r.task_id = any (p_task_ids);
    delete from devart_private.granted_raises r
    where r.task_id = any (p_task_ids) and r.voided_at is null and (r.raised_usd = 0
        or r.window_id is distinct from (devart_private.standing_of_limit(r.limit_id)).window_id);
    update devart_private.granted_raises r
    set voided_at = clock_timestamp(), is_due = false, used_usd = devart_private.used_of_raise(r)
    where r.task_id = any (p_task_ids) and r.voided_at is null;
    -- These no-op updates make a transaction whose snapshot misses the revocation fail with 40001
    -- when it releases money.
    update devart.budgets b set held_usd = b.held_usd where b.id = any (p_limit_ids);
    update devart.service_registry s set held_usd = s.held_usd where s.id = any (p_limit_ids);
    perform devart_private.take_back_void_raises(l.id, '{}') from unnest(p_limit_ids) l (id);
end
$$;
