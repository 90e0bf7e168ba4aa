-- Limits are raised for single tasks (431_approval_budget.sql), and come down again when that is
-- void (352_money_grants.sql): at once by what is free, and by the rest whenever money comes back.
-- Nobody asks whose money that is. The callers have locked the limits.

drop function if exists devart_private.take_back_raises(uuid[]);

-- How a service or a budgets row stands: what it is without its raises, and what is free.
create or replace function devart_private.standing_of_limit(
    p_id uuid, out window_id uuid, out base_usd numeric, out raised_usd numeric,
    out free_usd numeric
)
language sql stable
set search_path = pg_catalog, pg_temp as $$
    select b.window_id, b.budget_usd - b.raised_usd, b.raised_usd,
        b.budget_usd - b.spent_usd - b.held_usd
    from devart.budgets b where b.id = p_id
    union all
    select s.window_id, s.budget_usd - s.raised_usd, s.raised_usd,
        s.budget_usd - s.spent_usd - s.held_usd
    from devart.service_registry s where s.id = p_id
$$;

-- What calls that a task has begun since then have spent in the window of a limit, or hold there.
create or replace function devart_private.used_by_task(
    p_task_id uuid, p_window_id uuid, p_since timestamptz
)
returns numeric language sql stable
set search_path = pg_catalog, pg_temp as $$
    select coalesce(sum(u.usd), 0) from (
        select sum(case c.kind when 'release' then -c.amount_usd else c.amount_usd end)
            -- What is settled out of a hold is counted with that.
            filter (where c.kind <> 'settle' or c.hold_id is null) as usd
        from devart.charges c
        where c.task_id = p_task_id and p_window_id = any (c.window_id || c.budget_window_ids)
        group by coalesce(c.hold_id, c.corrects, c.id)
        having min(c.created_at) >= p_since) u
$$;

-- What tasks that have not ended have left of their grants in a window.
create or replace function devart_private.unused_grants(p_window_id uuid)
returns table (id bigint, usd numeric) language sql stable
set search_path = pg_catalog, pg_temp as $$
    select r.id, greatest(
        0, r.granted_usd - devart_private.used_by_task(r.task_id, r.window_id, r.granted_at))
    from devart_private.granted_raises r join devart.tasks t on t.id = r.task_id
    where r.window_id = p_window_id and not r.is_void
      and t.status not in ('DONE', 'SKIPPED', 'FAILED', 'CANCELLED')
$$;

-- Raises a limit by p_missing_usd, if anything is missing, so that a task has p_granted_usd.
create or replace function devart_private.raise_for_task(
    p_limit_id uuid, p_task_id uuid, p_missing_usd numeric, p_granted_usd numeric
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_limit record := devart_private.standing_of_limit(p_limit_id);
begin
    if p_missing_usd > 0 then
        -- What others had left is gone, or this task's now. Who has a row locked is voiding it.
        update devart_private.granted_raises r set granted_usd = r.granted_usd - u.usd
        from (
            select u.id, u.usd from devart_private.unused_grants(v_limit.window_id) u
            join devart_private.granted_raises l on l.id = u.id
            where u.usd > 0 for no key update of l skip locked) u
        where r.id = u.id;
        perform devart_private.raise_limit(p_limit_id, p_missing_usd);
    end if;
    if p_missing_usd > 0 or v_limit.raised_usd > 0 then
        insert into devart_private.granted_raises (
            task_id, limit_id, window_id, raised_usd, granted_usd, base_usd)
        values (p_task_id, p_limit_id, v_limit.window_id, greatest(p_missing_usd, 0),
                p_granted_usd, v_limit.base_usd);
    end if;
end
$$;

-- The void raises in a window, the newest first, with what the limit has of each: p_raised_usd of
-- all raises, as older ones ended when somebody set it.
create or replace function devart_private.void_raises(p_window_id uuid, p_raised_usd numeric)
returns table (id bigint, usd numeric, base_usd numeric) language sql stable
set search_path = pg_catalog, pg_temp as $$
    select v.id, v.usd, v.base_usd from (
        select r.id, r.is_void, r.base_usd, r.raised_usd
            + least(0, p_raised_usd - sum(r.raised_usd) over (order by r.id desc)) as usd
        from devart_private.granted_raises r where r.window_id = p_window_id) v
    where v.is_void and v.usd > 0 order by v.id desc
$$;

-- Lowers a limit by its void raises, as far as money is free. What people have granted other tasks
-- stays free, and so does what they have added to the limit since a raise.
create or replace function devart_private.take_back_void_raises(p_limit_id uuid)
returns void language plpgsql
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_limit record;
    v_raise record;
    v_free_usd numeric;
    v_usd numeric;
    v_taken_usd numeric := 0;
begin
    -- All null for a budget that was deleted.
    select * into v_limit from devart_private.standing_of_limit(p_limit_id);
    if not coalesce(v_limit.raised_usd > 0 and v_limit.free_usd > 0, false) or not exists (
        select from devart_private.granted_raises r
        where r.window_id = v_limit.window_id and r.is_void
          and v_limit.base_usd - r.base_usd < v_limit.free_usd
    ) then
        return;
    end if;
    select v_limit.free_usd - coalesce(sum(u.usd), 0) into v_free_usd
    from devart_private.unused_grants(v_limit.window_id) u;
    for v_raise in
        select * from devart_private.void_raises(v_limit.window_id, v_limit.raised_usd)
    loop
        v_usd := least(v_raise.usd,
            v_free_usd - v_taken_usd - greatest(0, v_limit.base_usd - v_raise.base_usd));
        exit when v_usd <= 0;
        update devart_private.granted_raises r set raised_usd = r.raised_usd - v_usd
        where r.id = v_raise.id;
        v_taken_usd := v_taken_usd + v_usd;
    end loop;
    if v_taken_usd > 0 then
        delete from devart_private.granted_raises r
        where r.window_id = v_limit.window_id and r.is_void and r.raised_usd = 0;
        perform devart_private.raise_limit(p_limit_id, -v_taken_usd);
    end if;
end
$$;

-- Voids what these limits were raised by for these tasks, and takes back what is free of it.
create or replace function devart_private.void_raises_of(p_task_ids uuid[], p_limit_ids uuid[])
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    delete from devart_private.granted_raises r
    where r.task_id = any (p_task_ids) and not r.is_void and (r.raised_usd = 0
        or r.window_id is distinct from (devart_private.standing_of_limit(r.limit_id)).window_id);
    update devart_private.granted_raises r set is_void = true, is_due = false
    where r.task_id = any (p_task_ids) and not r.is_void;
    -- So a transaction that cannot see this fails with 40001 when it gives money back.
    update devart.budgets b set held_usd = b.held_usd where b.id = any (p_limit_ids);
    update devart.service_registry s set held_usd = s.held_usd where s.id = any (p_limit_ids);
    perform devart_private.take_back_void_raises(l.id) from unnest(p_limit_ids) l (id);
end
$$;
