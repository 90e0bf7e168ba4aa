-- Sandbox billing. Money is reserved ten minutes ahead, settled by the second, and reserved again
-- while the sandbox runs. It is billed from when it starts running until devart ends or suspends
-- it. A sandbox over budget is suspended, and resumes when there is budget again.

-- The number of seconds that one hold covers.
create or replace function devart_private.sandbox_portion()
returns int language sql immutable parallel safe
set search_path = pg_catalog, pg_temp as $$
    select 600
$$;

-- Returns the service that new sandboxes are charged to: the one in the setting sandbox_service, if
-- it has a price for them. Null means that they are free. Errors: 55000.
create or replace function devart_private.service_of_sandboxes()
returns uuid language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_name text := devart_private.setting('sandbox_service') #>> '{}';
    v_id uuid;
begin
    if coalesce(v_name, '') = '' then
        return null;
    end if;
    select s.id into v_id from devart.service_registry s where s.name = v_name;
    if not found then
        perform devart_private.refuse_argument(
            'sandbox_service',
            format('The setting sandbox_service refers to an unknown service: %s',
                   left(v_name, 200)), '55000');
    end if;
    -- If only one unit has a price, the hold is refused for the other.
    if devart_private.has_prices(v_id, '{"cpu_second": 1}')
       or devart_private.has_prices(v_id, '{"gib_second": 1}') then
        return v_id;
    end if;
    return null;
end
$$;

-- Returns a sandbox's usage over p_seconds.
create or replace function devart_private.usage_of_sandbox(
    p_sandbox devart.agent_sandboxes, p_seconds numeric
)
returns jsonb language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select jsonb_build_object(
        'cpu_second', (p_sandbox.resources ->> 'cpu')::numeric * p_seconds,
        'gib_second',
        round((p_sandbox.resources ->> 'memory_mib')::numeric * p_seconds / 1024, 6))
$$;

-- Reserves money for the next period. Returns the result of reserve_charge.
create or replace function devart_private.hold_for_sandbox(p_sandbox devart.agent_sandboxes)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_answer jsonb;
begin
    if not devart_private.service_usable(p_sandbox.service_id, p_sandbox.project_id) then
        return jsonb_build_object(
            'admitted', false, 'code', 'disabled',
            'reason', 'the service that pays for sandboxes is not shared with this project '
                '(use "Share service" in the console)');
    end if;
    v_answer := devart_private.reserve_for_agent(
        p_sandbox.service_id,
        devart_private.usage_of_sandbox(p_sandbox, greatest(1, least(
            devart_private.sandbox_portion(),
            -- Time spent suspended extends the expiry.
            ceil(extract(epoch from p_sandbox.expires_at - case p_sandbox.status
                when 'SUSPENDED' then p_sandbox.changed_at else clock_timestamp() end))))),
        p_sandbox.agent_id, p_sandbox.task_id,
        -- The hold lasts long enough to be renewed even if the sandbox is slow to start.
        make_interval(secs => 3 * devart_private.sandbox_portion()));
    -- Prevents the hold from being released while the sandbox runs (pg_devart/src/money/hold.rs).
    update devart.holds h set for_sandbox = true
    where h.id = (v_answer ->> 'hold_id')::uuid;
    return v_answer;
end
$$;

-- The time of the next reservation: a minute before the current one is used up.
create or replace function devart_private.next_sandbox_payment()
returns timestamptz language sql volatile
set search_path = pg_catalog, pg_temp as $$
    select clock_timestamp() + make_interval(secs => devart_private.sandbox_portion() - 60)
$$;

-- Locks all rows needed to bill these sandboxes, in the global lock order (ARCHITECTURE.md), so
-- that they can then be billed one by one. The caller has locked the sandboxes.
create or replace function devart_private.lock_money_of_sandboxes(p_ids uuid[])
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_holds uuid[] := array(
        select h.id from devart.holds h
        where h.id in (
            select s.charge_id from devart.agent_sandboxes s where s.id = any (p_ids))
        order by h.id for no key update);
begin
    perform devart_private.lock_share_of_agent(a.agent_id, true)
    from (select distinct s.agent_id from devart.agent_sandboxes s where s.id = any (p_ids)
          order by s.agent_id) a;
    perform devart_private.lock_budgets(array(
        select unnest(devart_private.budgets_of(s.agent_id, s.task_id))
        from devart.agent_sandboxes s where s.id = any (p_ids)
        union
        select unnest(h.budget_ids) from devart.holds h where h.id = any (v_holds)), true);
    perform devart_private.lock_services(array(
        select c.id from devart.agent_sandboxes s
        cross join lateral devart_private.substitute_chain(s.service_id) c
        where s.id = any (p_ids)
        union
        select h.service_id from devart.holds h where h.id = any (v_holds)), true);
    perform w.id from devart.budget_windows w
    where w.id in (
        select unnest(h.window_id || h.budget_window_ids) from devart.holds h
        where h.id = any (v_holds))
    order by w.id for no key update;
end
$$;

-- Marks a hold that a database operator settled as presumed, so that the measured cost replaces
-- that amount. Other callers cannot settle it (pg_devart/src/money/hold.rs). A user's correction is
-- kept.
create or replace function devart_private.mark_hold_presumed(p_hold_id uuid)
returns void language sql
set search_path = pg_catalog, pg_temp as $$
    update devart.holds h
    set settlement = null, presumed = s.said_usd is not null,
        amount_usd = coalesce(s.said_usd, h.amount_usd),
        -- The hold was released before it was settled.
        status = case when s.said_usd is null then 'RELEASED' else h.status end
    from (select (
        select devart_private.corrected_amount(c.id) from devart.charges c
        where c.hold_id = p_hold_id and c.kind = 'settle' limit 1) as said_usd) s
    where h.id = p_hold_id and h.status = 'SETTLED' and not h.presumed
      and not (h.settlement ? 'corrected_usd')
$$;

-- Settles a sandbox's hold at its actual usage, and starts the next metering period.
create or replace function devart_private.settle_sandbox(p_sandbox devart.agent_sandboxes)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_used interval := coalesce(p_sandbox.metered_to, clock_timestamp()) - p_sandbox.metered_from;
    v_seconds numeric := coalesce(greatest(0, ceil(extract(epoch from v_used))), 0);
    v_answer jsonb;
begin
    if p_sandbox.charge_id is null then
        return;
    end if;
    perform devart_private.mark_hold_presumed(p_sandbox.charge_id);
    v_answer := devart_private.as_devart(
        'select devart.settle_charge(($1 ->> ''hold_id'')::uuid, usage => $1 -> ''usage'')',
        jsonb_build_object(
            'hold_id', p_sandbox.charge_id,
            'usage', devart_private.usage_of_sandbox(p_sandbox, v_seconds)));
    update devart.agent_sandboxes s
    set charge_id = null, cost_usd = s.cost_usd + (v_answer ->> 'charged_usd')::numeric,
        metered_from = case when s.status = 'RUNNING'
            then s.metered_from + make_interval(secs => v_seconds::float8) end,
        metered_to = null
    where s.id = p_sandbox.id;
end
$$;

-- Reserves money for a sandbox's next period, or suspends it if that is refused. Resumes a
-- suspended sandbox if there is budget, unless it is stopped or paused.
create or replace function devart_private.fund_sandbox(p_sandbox devart.agent_sandboxes)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_is_suspended boolean := p_sandbox.status = 'SUSPENDED';
    v_answer jsonb := '{"admitted": true}';
    v_is_admitted boolean;
begin
    if p_sandbox.ended_at is not null or p_sandbox.status = 'TERMINATING'
       or not v_is_suspended and p_sandbox.service_id is null then
        update devart.agent_sandboxes s set pay_at = null where s.id = p_sandbox.id;
        return;
    end if;
    if devart_private.sandbox_is_stopped(p_sandbox) then
        v_answer := jsonb_build_object(
            'admitted', false, 'code', 'paused', 'reason', 'a user stopped or paused it');
    elsif p_sandbox.service_id is not null then
        v_answer := devart_private.hold_for_sandbox(p_sandbox);
    else
        perform devart_private.begin_work(p_sandbox.agent_id, null, null, p_sandbox.task_id);
    end if;
    v_is_admitted := v_answer ->> 'admitted';
    update devart.agent_sandboxes s
    set charge_id = (v_answer ->> 'hold_id')::uuid,
        status = case
            when not v_is_admitted then 'SUSPENDED'
            when v_is_suspended then 'PROVISIONING'
            else s.status end,
        reason = case when not v_is_admitted then left(v_answer ->> 'reason', 1000) end,
        pay_at = case
            when not v_is_admitted then clock_timestamp() + interval '10 seconds'
            when s.service_id is not null then devart_private.next_sandbox_payment() end
    where s.id = p_sandbox.id;
    if not (v_is_admitted or v_is_suspended) and v_answer ->> 'code' not in ('stopped', 'paused')
    then
        perform devart_private.alert_sandbox('sandbox_suspended', p_sandbox.id);
    end if;
end
$$;

-- Sends an alert about a sandbox.
create or replace function devart_private.alert_sandbox(p_kind text, p_id uuid)
returns void language sql
set search_path = pg_catalog, pg_temp as $$
    select devart_private.alert(p_kind, s.id::text, jsonb_build_object(
        'sandbox_id', s.id, 'agent_id', s.agent_id, 'agent', a.name, 'task_id', s.task_id,
        'image', s.image, 'reason', s.reason), s.project_id)
    from devart.agent_sandboxes s join devart.agents a on a.id = s.agent_id
    where s.id = p_id
$$;

-- Settles and renews the holds of these sandboxes, which the caller has locked. Returns their
-- number.
create or replace function devart_private.pay_for_these_sandboxes(p_ids uuid[])
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_id uuid;
begin
    perform devart_private.lock_money_of_sandboxes(p_ids);
    foreach v_id in array p_ids loop
        perform devart_private.settle_sandbox(s) from devart.agent_sandboxes s where s.id = v_id;
        perform devart_private.fund_sandbox(s) from devart.agent_sandboxes s where s.id = v_id;
    end loop;
    return cardinality(p_ids);
end
$$;

-- Bills up to p_limit sandboxes that are due.
create or replace function devart_private.pay_for_sandboxes(p_limit int)
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    return devart_private.do_rows('pay_for_these_sandboxes', array(
        select s.id from devart.agent_sandboxes s
        where s.pay_at <= clock_timestamp()
          and s.id <> all ((select devart_private.put_off('pay_for_these_sandboxes'))::uuid[])
        order by s.pay_at limit p_limit
        for no key update skip locked));
end
$$;
