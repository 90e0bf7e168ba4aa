-- Extends an open hold, for work that takes longer or costs more than estimated. Authorization,
-- pricing and the result are in pg_devart/src/money/extend.rs.

-- The budgets that apply to an extension. If the agent has left the hold's task, the budgets of its
-- running tasks apply too, so that an old hold cannot bypass them.
create or replace function devart_private.budgets_of_more(p_agent_id uuid, p_task_id uuid)
returns uuid[] language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    if p_task_id is null or exists (
        select from devart.tasks t
        where t.id = p_task_id and t.agent_id = p_agent_id and t.status = 'IN_PROGRESS'
    ) then
        return devart_private.budgets_of(p_agent_id, p_task_id);
    end if;
    return array(
        select unnest(devart_private.budgets_of(p_agent_id, p_task_id))
        union select unnest(devart_private.budgets_of(p_agent_id, null)) order by 1);
end
$$;

-- Returns why a hold cannot be extended, or nulls if it can: its service is disabled or suspended,
-- a window that admitted it has ended, or a new hard limit applies. The caller has locked its
-- limits. While the service is deferred, a dispatched call can still be extended, since the
-- provider is serving it. A call that has not been sent must wait like a new one.
create or replace function devart_private.extension_hindrance(
    p_hold devart.holds, out code text, out reason text
)
language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_service devart.service_registry;
begin
    select s.* into v_service from devart.service_registry s where s.id = p_hold.service_id;
    if v_service.status = 'DISABLED' then
        code := 'service_disabled';
        reason := 'service is disabled';
    elsif v_service.status = 'SUSPENDED' and v_service.window_id = p_hold.window_id then
        code := 'service_suspended';
        reason := 'service is suspended';
    elsif not p_hold.dispatched and v_service.deferred_until > clock_timestamp() then
        code := 'service_deferred';
        reason := 'service is deferred: its provider asked to wait';
    elsif v_service.window_id <> p_hold.window_id or exists (
        select from devart.budgets b
        where b.id = any (p_hold.budget_ids) and b.window_id <> all (p_hold.budget_window_ids)
    ) then
        code := 'reserve_anew';
        reason := 'the window that admitted the hold has ended: reserve again';
    elsif exists (
        select from devart.budgets b
        where b.id = any (devart_private.budgets_of_more(p_hold.agent_id, p_hold.task_id))
          and b.hard_limit and b.id <> all (p_hold.budget_ids)
    ) then
        code := 'reserve_anew';
        reason := 'a limit now applies that the hold was not counted against: reserve again';
    end if;
end
$$;

-- The hold's limit with the least room, and that room (infinity without a hard limit). is_share
-- means that it is the agent's cap on held money. The caller has locked the limits.
create or replace function devart_private.tightest_limit_of(
    p_hold devart.holds, out scope devart.budget_scope, out scope_id uuid, out room numeric,
    out is_share boolean
)
language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    select l.scope, l.id, l.room, l.is_share into scope, scope_id, room, is_share
    from devart_private.rooms_for_call(p_hold.service_id, p_hold.agent_id, p_hold.budget_ids) l
    order by l.room, l.is_share, l.scope limit 1;
end
$$;

-- Adds p_more to held_usd in the hold's windows, which the caller has locked. The window of a
-- deleted budget is in budget_windows.
create or replace function devart_private.hold_more(p_hold devart.holds, p_more numeric)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    update devart.budgets b set held_usd = b.held_usd + p_more
    where b.id = any (p_hold.budget_ids) and b.window_id = any (p_hold.budget_window_ids);
    update devart.service_registry s set held_usd = s.held_usd + p_more
    where s.id = p_hold.service_id and s.window_id = p_hold.window_id;
    update devart.budget_windows w set held_usd = w.held_usd + p_more
    where w.id = any (p_hold.budget_window_ids);
end
$$;

-- Locks an open hold's limits in the lock order, and opens their current windows. Returns whether a
-- budget window that admitted the hold is closed.
create or replace function devart_private.lock_limits_of(p_hold devart.holds)
returns boolean language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.lock_share_of_agent(p_hold.agent_id, true);
    perform devart_private.lock_budgets(p_hold.budget_ids, true);
    perform devart_private.lock_services(array[p_hold.service_id], true);
    perform w.id from devart.budget_windows w where w.id = any (p_hold.budget_window_ids)
    order by w.id for no key update;
    return found;
end
$$;

-- Locks an open hold's limits and checks whether it can grow by p_more US dollars. Returns code and
-- reason, both null if it can, and the tightest limit.
create or replace function devart_private.judge_extension(
    p_hold devart.holds, p_more numeric,
    out code text, out reason text, out scope devart.budget_scope, out scope_id uuid,
    out room numeric
)
language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_has_closed boolean;
    v_is_share boolean;
begin
    perform devart_private.require_same_by_now(
        'select devart_private.budgets_of_more($1, $2)::text', p_hold.agent_id, p_hold.task_id);
    v_has_closed := devart_private.lock_limits_of(p_hold);
    select t.scope, t.scope_id, t.room, t.is_share into scope, scope_id, room, v_is_share
    from devart_private.tightest_limit_of(p_hold) t;
    select h.code, h.reason into code, reason
    from devart_private.extension_hindrance(p_hold) h;
    if code is not null then
        return;
    end if;
    -- Expiring other holds would lock their windows, which is out of order once closed windows are
    -- locked. In that case maintain() expires them.
    if p_more > room and not v_has_closed then
        perform devart_private.expire_holds_of(
            array[p_hold.service_id], p_hold.budget_ids, p_hold.id);
        select t.scope, t.scope_id, t.room, t.is_share into scope, scope_id, room, v_is_share
        from devart_private.tightest_limit_of(p_hold) t;
    end if;
    if p_hold.amount_usd + p_more >= 1e12 then
        code := 'budget_exceeded';
        reason := 'a hold must be less than a trillion dollars';
    elsif p_more > greatest(room, 0) and v_is_share then
        code := 'too_much_held';
        reason := 'the agent has too much reserved already';
    elsif p_more > greatest(room, 0) then
        code := 'budget_exceeded';
        reason := case scope when 'service' then 'budget exceeded'
                  when 'total' then 'total budget exceeded'
                  else format('budget of the %s exceeded', scope) end;
    end if;
end
$$;

-- Records the extension of a hold by p_more in the ledger.
create or replace function devart_private.record_extension(
    p_hold devart.holds, p_more numeric, p_usage jsonb
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    insert into devart.charges (
        service_id, window_id, budget_window_ids, hold_id, task_id, agent_id, attempt, amount_usd,
        usage, kind, delegated_from, reason, project_id, key_id, user_id, tags
    ) values (
        p_hold.service_id, p_hold.window_id, nullif(p_hold.budget_window_ids, '{}'), p_hold.id,
        p_hold.task_id, p_hold.agent_id, p_hold.attempt, p_more, p_usage, 'hold',
        p_hold.delegated_from, 'extended',
        p_hold.project_id, p_hold.key_id, p_hold.user_id, p_hold.tags
    );
end
$$;

-- The upper bound of a hold's cost after an extension by p_more US dollars, whose own upper bound
-- is p_most. Null means no more than the held amount. For a claim's hold that has no call yet,
-- p_most is the whole bound.
create or replace function devart_private.most_when_widened(
    p_hold devart.holds, p_more numeric, p_most numeric
)
returns numeric language plpgsql immutable
set search_path = pg_catalog, pg_temp as $$
begin
    if p_hold.follows_lease and not p_hold.dispatched and p_hold.usage is null then
        return case when p_most > p_hold.amount_usd + p_more then p_most end;
    end if;
    return case when p_hold.most_usd is not null or p_most > p_more
        then least(coalesce(p_hold.most_usd, p_hold.amount_usd) + p_most, 999999999999.999999) end;
end
$$;

-- Extends a hold that the caller has locked by p_more US dollars, and makes it last at least
-- p_ttl_seconds from now, up to max_hold_seconds. p_most is the upper bound of the added cost,
-- p_usage the added usage (null if not given), and p_all_usage the hold's new total usage. Returns
-- code and reason (null on success), the deciding limit, its remainder (null without a hard limit),
-- and the hold's current values. A refusal leaves the hold unchanged.
create or replace function devart_private.extend_hold(
    p_hold_id uuid, p_more numeric, p_most numeric, p_usage jsonb, p_all_usage jsonb,
    p_ttl_seconds int,
    out code text, out reason text, out scope text, out scope_id uuid, out remaining_usd numeric,
    out held_usd numeric, out most_usd numeric, out expires_at timestamptz
)
language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_hold devart.holds;
    v_is_alive boolean;
    v_judged record;
begin
    select h.* into v_hold from devart.holds h where h.id = p_hold_id;
    v_is_alive := devart_private.hold_is_alive(v_hold);
    scope := 'service';
    scope_id := v_hold.service_id;
    held_usd := case when v_hold.status = 'HELD' then v_hold.amount_usd else 0 end;
    most_usd := case when v_hold.status = 'HELD' then v_hold.most_usd end;
    expires_at := v_hold.expires_at;
    if v_is_alive and p_more > 0 then
        select * into v_judged from devart_private.judge_extension(v_hold, p_more);
        -- The hold may have expired while this waited for locks.
        v_is_alive := devart_private.hold_is_alive(v_hold);
    end if;
    if not v_is_alive then
        code := 'hold_over';
        reason := 'the hold has ended: reserve again';
        remaining_usd := devart_private.money_left(
            v_hold.service_id, v_hold.agent_id, v_hold.task_id);
        return;
    end if;
    if p_more > 0 then
        code := v_judged.code;
        reason := v_judged.reason;
        scope := v_judged.scope;
        scope_id := v_judged.scope_id;
        if v_judged.room <> 'infinity' then
            remaining_usd := greatest(v_judged.room, 0);
        end if;
        if code is not null then
            return;
        end if;
        remaining_usd := remaining_usd - p_more;
        perform devart_private.hold_more(v_hold, p_more);
        perform devart_private.record_extension(v_hold, p_more, p_usage);
    end if;
    update devart.holds h
    set amount_usd = h.amount_usd + p_more, usage = coalesce(p_all_usage, h.usage),
        most_usd = devart_private.most_when_widened(h, p_more, p_most),
        expires_at = greatest(
            h.expires_at, least(
                clock_timestamp() + make_interval(secs => p_ttl_seconds),
                h.created_at + make_interval(
                    secs => devart_private.setting_number('max_hold_seconds')::float8)))
    where h.id = p_hold_id
    returning h.amount_usd, h.most_usd, h.expires_at into held_usd, most_usd, expires_at;
end
$$;
