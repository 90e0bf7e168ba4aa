-- Limits come down again when what they were raised by for a task is void (352_money_grants.sql):
-- at once by what is free, and later by what comes back of calls that were made meanwhile. The
-- callers have locked the limits.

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

-- Lowers a limit by what a task left unused of its raise, by p_most_usd at most, and as far as the
-- money is free and nobody has set the limit since. Returns by how much.
create or replace function devart_private.take_back_raise(
    p_raise devart_private.void_raises, p_most_usd numeric
)
returns numeric language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_usd numeric := greatest(0, (
        select least(p_most_usd, p_raise.raised_usd, p_raise.unused_usd, l.usd) from (
            select least(b.raised_usd, b.budget_usd - b.spent_usd - b.held_usd)
            from devart.budgets b where b.id = p_raise.limit_id
            union all
            select least(s.raised_usd, s.budget_usd - s.spent_usd - s.held_usd)
            from devart.service_registry s where s.id = p_raise.limit_id) l (usd)));
begin
    if v_usd > 0 then
        perform devart_private.raise_limit(p_raise.limit_id, -v_usd);
    end if;
    update devart_private.void_raises r
    set raised_usd = r.raised_usd - v_usd, unused_usd = p_raise.unused_usd - v_usd
    where r.id = p_raise.id;
    delete from devart_private.void_raises r where r.id = p_raise.id and r.raised_usd = 0;
    return v_usd;
end
$$;

-- Of these limits, the windows that are open. Their rows are written: a transaction that cannot see
-- which raises are void then fails with 40001 when it gives money back.
create or replace function devart_private.touch_limits(p_ids uuid[])
returns uuid[] language sql
set search_path = pg_catalog, pg_temp as $$
    with budgets as (
        update devart.budgets b set held_usd = b.held_usd where b.id = any (p_ids)
        returning b.window_id
    ), services as (
        update devart.service_registry s set held_usd = s.held_usd where s.id = any (p_ids)
        returning s.window_id
    )
    select array(table budgets union all table services)
$$;

-- Voids what limits were raised by for these tasks, and takes back what is free of it.
create or replace function devart_private.take_back_raises(p_task_ids uuid[])
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_open uuid[] := devart_private.touch_limits(array(
        select r.limit_id from devart_private.granted_raises r where r.task_id = any (p_task_ids)));
    v_raise devart_private.void_raises;
begin
    for v_raise in
        with gone as (
            delete from devart_private.granted_raises r where r.task_id = any (p_task_ids)
            returning r.*)
        insert into devart_private.void_raises (
            task_id, limit_id, window_id, raised_usd, unused_usd, granted_at)
        select r.task_id, r.limit_id, r.window_id, sum(r.raised_usd),
            greatest(0, sum(r.granted_usd)
                - devart_private.used_by_task(r.task_id, r.window_id, min(r.granted_at))),
            min(r.granted_at)
        from gone r where r.window_id = any (v_open)
        group by r.task_id, r.limit_id, r.window_id
        returning *
    loop
        perform devart_private.take_back_raise(v_raise, v_raise.raised_usd);
    end loop;
end
$$;

-- A call that began at p_began_at has given p_usd back to these windows. If it had the money of a
-- raise that is void by now, their limits come down: it was a call of that task, or it took what
-- that left. What people granted another task stays. Called before waiting tasks are let go.
create or replace function devart_private.take_back_returned(
    p_window_ids uuid[], p_task_id uuid, p_began_at timestamptz, p_usd numeric
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_window_id uuid;
    v_left_usd numeric;
    v_raise devart_private.void_raises;
begin
    foreach v_window_id in array p_window_ids loop
        v_left_usd := p_usd;
        for v_raise in
            select r.* from devart_private.void_raises r
            where r.window_id = v_window_id and p_began_at between r.granted_at and r.voided_at
              and (r.task_id = p_task_id or r.unused_usd > 0 and not exists (
                  select from devart_private.granted_raises g
                  where g.task_id = p_task_id and g.window_id = v_window_id))
            order by r.task_id = p_task_id desc, r.id
        loop
            if v_raise.task_id = p_task_id then
                v_raise.unused_usd := v_raise.unused_usd + p_usd;
            end if;
            v_left_usd := v_left_usd - devart_private.take_back_raise(v_raise, v_left_usd);
        end loop;
    end loop;
end
$$;
