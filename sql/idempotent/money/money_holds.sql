-- Releases and expires holds. An expired hold whose call may have been sent is presumed spent
-- instead. Reserving and settling are native: pg_devart/src/money.

-- Whether a hold can still be used or extended: it is open and has not expired. A claim's hold
-- lasts as long as the lease.
create or replace function devart_private.hold_is_alive(p_hold devart.holds)
returns boolean language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return p_hold.status = 'HELD' and (
        p_hold.expires_at > clock_timestamp()
        or devart_private.lease_keeps_hold(p_hold));
end
$$;

-- Locks the limits of these holds: budgets, services and closed windows, each in id order. The
-- caller has locked the holds.
create or replace function devart_private.lock_scopes_of_holds(p_ids uuid[])
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    perform b.id from devart.budgets b
    where b.id in (select unnest(h.budget_ids) from devart.holds h where h.id = any (p_ids))
    order by b.id for no key update;
    perform s.id from devart.service_registry s
    where s.id in (select h.service_id from devart.holds h where h.id = any (p_ids))
    order by s.id for no key update;
    perform w.id from devart.budget_windows w
    where w.id in (
        select u from devart.holds h, unnest(h.window_id || h.budget_window_ids) u
        where h.id = any (p_ids))
    order by w.id for no key update;
end
$$;

-- Closes holds that the caller has locked and that are still HELD, and releases their money in the
-- windows that admitted them. Resumes the waiting tasks that now fit. Returns the number of holds.
create or replace function devart_private.release_holds(p_ids uuid[], p_status devart.hold_status)
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_scope_id uuid;
    v_task_ids uuid[] := array(select h.task_id from devart.holds h where h.id = any (p_ids));
    v_count int;
begin
    perform devart_private.lock_scopes_of_holds(p_ids);
    update devart.holds h set status = p_status, closed_at = clock_timestamp()
    where h.id = any (p_ids) and h.status = 'HELD';
    get diagnostics v_count = row_count;
    insert into devart.charges (
        service_id, window_id, budget_window_ids, hold_id, task_id, agent_id, attempt, amount_usd,
        kind, delegated_from, project_id, key_id, user_id, tags
    )
    select h.service_id, h.window_id, nullif(h.budget_window_ids, '{}'), h.id, h.task_id,
           h.agent_id, h.attempt, h.amount_usd, 'release', h.delegated_from,
           h.project_id, h.key_id, h.user_id, h.tags
    from devart.holds h where h.id = any (p_ids);
    perform devart_private.unhold(p_ids, false);

    for v_scope_id in
        select distinct u from devart.holds h, unnest(h.service_id || h.budget_ids) u
        where h.id = any (p_ids)
    loop
        perform devart_private.take_back_void_raises(v_scope_id, v_task_ids);
        perform devart_private.wake_waiting(v_scope_id);
    end loop;
    return v_count;
end
$$;

-- Settles holds at the upper bound of their cost, because no cost was reported: an agent that
-- crashed after its call has still spent the money. The caller has locked the holds, which are
-- HELD. The bound is the held amount, or most_usd if that is higher. The difference is first
-- recorded as held, without a budget check, since the provider has already served the call. A late
-- settlement adjusts the cost. A margin for unknown input is released. Returns the number of holds.
create or replace function devart_private.presume_holds(p_ids uuid[])
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_count int;
begin
    perform devart_private.lock_scopes_of_holds(p_ids);
    perform devart_private.resize_hold(h.id, -h.margin_usd)
    from devart.holds h where h.id = any (p_ids) and h.margin_usd > 0;
    -- A presumed cost must not block other projects (excess_reports.sql).
    update devart.holds h set most_usd = h.amount_usd + nullif(greatest(r.usd, 0), 0)
    from (
        select o.id, devart_private.room_to_report(o.project_id) + o.most_usd - o.amount_usd
            - sum(o.most_usd - o.amount_usd) over (partition by o.project_id order by o.id) as usd
        from devart.holds o where o.id = any (p_ids) and o.most_usd > o.amount_usd) r
    where h.id = r.id and h.most_usd > h.amount_usd + r.usd;
    insert into devart.charges (
        service_id, window_id, budget_window_ids, hold_id, task_id, agent_id, attempt, amount_usd,
        kind, delegated_from, reason, project_id, key_id, user_id, tags
    )
    select h.service_id, h.window_id, nullif(h.budget_window_ids, '{}'), h.id, h.task_id,
           h.agent_id, h.attempt, h.most_usd - h.amount_usd, 'hold', h.delegated_from, 'presumed',
           h.project_id, h.key_id, h.user_id, h.tags
    from devart.holds h where h.id = any (p_ids) and h.most_usd > h.amount_usd;
    perform devart_private.unhold(p_ids, true);
    update devart.holds h
    set status = 'SETTLED', presumed = true, closed_at = clock_timestamp(),
        amount_usd = greatest(h.amount_usd, h.most_usd)
    where h.id = any (p_ids) and h.status = 'HELD';
    get diagnostics v_count = row_count;
    insert into devart.charges (
        service_id, window_id, budget_window_ids, hold_id, task_id, agent_id, attempt, amount_usd,
        kind, delegated_from, reason, project_id, key_id, user_id, tags
    )
    select h.service_id, h.window_id, nullif(h.budget_window_ids, '{}'), h.id, h.task_id,
           h.agent_id, h.attempt, h.amount_usd, 'settle', h.delegated_from, 'presumed',
           h.project_id, h.key_id, h.user_id, h.tags
    from devart.holds h where h.id = any (p_ids);
    perform devart_private.lose_model_calls(p_ids);
    perform devart_private.lose_tool_calls(p_ids);
    perform devart_private.apply_spending_thresholds(array(
        select distinct u from devart.holds h, unnest(h.window_id || h.budget_window_ids) u
        where h.id = any (p_ids) and h.amount_usd > 0), p_ids);
    return v_count;
end
$$;

-- Triggers the alerts and suspensions that are due after spending in these windows, if they are
-- still open. Budgets come before services, and the caller has locked both. p_hold_ids are the
-- holds that were presumed spent, if any. A service's alert names the agent of the largest one.
create or replace function devart_private.apply_spending_thresholds(
    p_window_ids uuid[], p_hold_ids uuid[] default '{}'
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.limit_reached(devart_private.limit_of(b)) from devart.budgets b
    where b.window_id = any (p_window_ids) and b.spent_usd >= b.next_alert_usd;
    perform devart_private.limit_reached(devart_private.limit_of(s), (
        select h.agent_id from devart.holds h
        where h.id = any (p_hold_ids) and h.window_id = s.window_id
        order by h.amount_usd desc limit 1))
    from devart.service_registry s
    where s.window_id = any (p_window_ids) and s.spent_usd >= s.next_alert_usd;
end
$$;

-- Subtracts these holds from held_usd in their windows, open or closed. If p_spent, it also adds
-- the upper bound of their cost to spent_usd. The caller has locked all of the rows.
create or replace function devart_private.unhold(p_ids uuid[], p_spent boolean)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    update devart.budgets b
    set held_usd = b.held_usd - f.freed, spent_usd = b.spent_usd + f.most * p_spent::int
    from (select u.window_id, sum(h.amount_usd) as freed,
                 sum(greatest(h.amount_usd, h.most_usd)) as most
          from devart.holds h, unnest(h.budget_window_ids) as u (window_id)
          where h.id = any (p_ids) group by u.window_id) f
    where b.window_id = f.window_id;
    update devart.service_registry s
    set held_usd = s.held_usd - f.freed, spent_usd = s.spent_usd + f.most * p_spent::int
    from (select h.window_id, sum(h.amount_usd) as freed,
                 sum(greatest(h.amount_usd, h.most_usd)) as most
          from devart.holds h
          where h.id = any (p_ids) group by h.window_id) f
    where s.window_id = f.window_id;
    update devart.budget_windows w
    set held_usd = w.held_usd - f.freed, spent_usd = w.spent_usd + f.most * p_spent::int
    from (select u.window_id, sum(h.amount_usd) as freed,
                 sum(greatest(h.amount_usd, h.most_usd)) as most
          from devart.holds h, unnest(h.window_id || h.budget_window_ids) as u (window_id)
          where h.id = any (p_ids) group by u.window_id) f
    where w.id = f.window_id;
end
$$;

-- Releases the expired holds of these services and budgets, because a reservation needs the money
-- now. It considers only holds that were not dispatched, since the others free no money. It never
-- waits for a lock, and leaves the rest to maintain(). A hold that causes an error is postponed, so
-- that it does not fail the unrelated reservation. It skips p_except, which the caller is about to
-- extend.
create or replace function devart_private.expire_holds_of(
    p_service_ids uuid[], p_budget_ids uuid[], p_except uuid default null
)
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_due uuid[];
    v_services uuid[];
    v_budgets uuid[];
begin
    perform devart_private.keep_holds_of_live_leases(100);
    v_due := array(
        select h.id from devart.holds h
        where h.status = 'HELD' and not h.dispatched and h.expires_at <= clock_timestamp()
          and h.id <> all ((select devart_private.put_off('expire_these_holds'))::uuid[])
          and h.id is distinct from p_except
          and not devart_private.lease_keeps_hold(h)
          and (h.service_id = any (p_service_ids) or h.budget_ids && p_budget_ids)
        order by h.expires_at limit 100
        for no key update skip locked);
    if v_due = '{}' then
        return 0;
    end if;
    v_budgets := array(
        select b.id from devart.budgets b
        where b.id in (select unnest(h.budget_ids) from devart.holds h where h.id = any (v_due))
        for no key update skip locked);
    v_services := array(
        select s.id from devart.service_registry s
        where s.id in (select h.service_id from devart.holds h where h.id = any (v_due))
        for no key update skip locked);
    v_due := array(
        select h.id from devart.holds h
        where h.id = any (v_due) and h.service_id = any (v_services) and h.budget_ids <@ v_budgets);
    return devart_private.do_rows('expire_these_holds', v_due);
end
$$;

-- The latest time until which a lease can keep a hold alive: max_hold_seconds after the hold was
-- made, or after the claim if that is later, as it is for an approved hold.
create or replace function devart_private.longest_end_of(
    p_hold devart.holds, p_claimed_at timestamptz
)
returns timestamptz language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return greatest(p_hold.created_at, p_claimed_at) + make_interval(
        secs => devart_private.setting_number('max_hold_seconds')::float8);
end
$$;

-- Whether a live lease keeps a claim's hold alive. It does so while the attempt runs, up to
-- longest_end_of.
create or replace function devart_private.lease_keeps_hold(p_hold devart.holds)
returns boolean language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return p_hold.follows_lease and exists (
        select from devart.tasks t
        where t.id = p_hold.task_id and t.status = 'IN_PROGRESS' and t.attempt = p_hold.attempt
          and t.lease_expires_at > clock_timestamp()
          and devart_private.longest_end_of(p_hold, t.claimed_at) > clock_timestamp());
end
$$;

-- Moves the expiry of these holds to a minute after their leases, up to longest_end_of.
create or replace function devart_private.keep_holds(p_ids uuid[])
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_count int;
begin
    update devart.holds h
    set expires_at = least(
        least(t.lease_expires_at, '2999-12-31 00:00+00') + interval '1 minute',
        devart_private.longest_end_of(h, t.claimed_at))
    from devart.tasks t
    where h.id = any (p_ids) and t.id = h.task_id;
    get diagnostics v_count = row_count;
    return v_count;
end
$$;

-- Extends the expired holds that a live lease keeps, so that expiry does not scan them repeatedly.
create or replace function devart_private.keep_holds_of_live_leases(p_limit int)
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    return devart_private.do_rows('keep_holds', array(
        select h.id from devart.holds h
        where h.status = 'HELD' and h.dispatched = any ('{false,true}') and h.follows_lease
          and h.expires_at <= clock_timestamp()
          and h.id <> all ((select devart_private.put_off('keep_holds'))::uuid[])
          and devart_private.lease_keeps_hold(h)
        order by h.expires_at limit p_limit
        for no key update skip locked));
end
$$;

-- Closes these expired holds. Dispatched ones are presumed spent, and the others are released. It
-- first locks the budgets, services and windows of all of them, in the lock order.
create or replace function devart_private.expire_these_holds(p_ids uuid[])
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_dispatched uuid[] := array(
        select h.id from devart.holds h where h.id = any (p_ids) and h.dispatched);
    v_others uuid[] := array(
        select h.id from devart.holds h where h.id = any (p_ids) and not h.dispatched);
    v_count int := 0;
begin
    perform devart_private.lock_scopes_of_holds(p_ids);
    if v_dispatched <> '{}' then
        v_count := devart_private.presume_holds(v_dispatched);
    end if;
    if v_others <> '{}' then
        v_count := v_count + devart_private.release_holds(v_others, 'EXPIRED');
    end if;
    return v_count;
end
$$;

-- Locks and returns up to p_limit expired holds, skipping those that are already locked.
create or replace function devart_private.due_holds(p_dispatched boolean, p_limit int)
returns uuid[] language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    return array(
        select h.id from devart.holds h
        where h.status = 'HELD' and h.dispatched = p_dispatched
          and h.expires_at <= clock_timestamp()
          and h.id <> all ((select devart_private.put_off('expire_these_holds'))::uuid[])
          and not devart_private.lease_keeps_hold(h)
        order by h.expires_at limit p_limit
        for no key update skip locked);
end
$$;

-- Closes up to p_limit expired holds that were dispatched, and up to p_limit that were not.
create or replace function devart_private.expire_holds(p_limit int)
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.keep_holds_of_live_leases(p_limit);
    return devart_private.do_rows(
        'expire_these_holds',
        devart_private.due_holds(true, p_limit) || devart_private.due_holds(false, p_limit));
end
$$;

-- Sets the expiry of these holds to now.
create or replace function devart_private.end_holds(p_ids uuid[])
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_count int;
begin
    update devart.holds h set expires_at = clock_timestamp() where h.id = any (p_ids);
    get diagnostics v_count = row_count;
    return v_count;
end
$$;

-- Sets the expiry of orphaned holds to now: those of a deactivated agent, or of an attempt that has
-- ended. The transaction that ended the agent or the attempt could not see a hold that was being
-- made concurrently. It skips holds that expire within ten minutes anyway, approved holds (which
-- have no attempt), and an operator's holds for a task without an agent. Returns how many.
create or replace function devart_private.end_orphaned_holds(p_limit int)
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    return devart_private.do_rows('end_holds', array(
        select o.id from devart.holds o
        where o.status = 'HELD' and o.expires_at > clock_timestamp() + interval '10 minutes'
          and o.id <> all ((select devart_private.put_off('end_holds'))::uuid[])
          and not (o.follows_lease and o.attempt is null)
          and (
              exists (
                  select from devart.agents a
                  where a.id = o.agent_id and a.status = 'DEACTIVATED')
              or o.agent_id is not null and o.attempt is not null and not exists (
                  select from devart.tasks t
                  where t.id = o.task_id and t.status = 'IN_PROGRESS' and t.attempt = o.attempt))
        order by o.id limit p_limit
        for no key update skip locked));
end
$$;

-- Sets the expiry of a task's holds to now when the task leaves its worker. expire_holds, or a
-- reserve_charge that needs the money, closes them later. Closing them here would make each
-- completion lock the service's row, which is contended. Locked holds are skipped, since the caller
-- may have services locked; they are being settled, or will expire normally. The holds of the
-- gateway are skipped too: its calls outlive their worker, and it settles them.
create or replace function devart_private.end_holds_of_task(p_task_id uuid)
returns void language plpgsql
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
begin
    update devart.holds h set expires_at = clock_timestamp()
    where h.id = any (array(
        select o.id from devart.holds o
        where o.task_id = p_task_id and o.status = 'HELD' and o.expires_at > clock_timestamp()
          and not o.for_gateway
        for no key update skip locked));
end
$$;
