-- Budget windows and their alerts. A new window is opened by the first charge after the last one
-- has ended. Each rule is written once for the type money_limit, which represents both a service's
-- own limit and a row of devart.budgets. The functions that lock limits check for ended windows
-- (money_scopes.sql). Lock order: ARCHITECTURE.md.

-- A time zone's name for `at time zone`. Without the colon, Postgres reads a name such as CET as an
-- abbreviation, which has no daylight saving time.
create or replace function devart_private.zone(p_time_zone text)
returns text language plpgsql immutable parallel safe
set search_path = pg_catalog, pg_temp as $$
begin
    return case when p_time_zone ~ '^[A-Za-z]{3,4}$' then ':' else '' end || p_time_zone;
end
$$;

-- The window of the local calendar that contains p_at. Windows follow each other without gaps, also
-- where a day begins at a time that the clocks skip or have twice. Weeks begin on Monday.
create or replace function devart_private.budget_window(
    p_period devart.budget_period, p_time_zone text, p_at timestamptz,
    out window_start timestamptz, out window_end timestamptz
)
language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_step interval := case p_period when 'none' then null else '1 ' || p_period::text end;
    v_zone text := devart_private.zone(p_time_zone);
    v_local timestamp := date_trunc(nullif(p_period, 'none')::text, p_at at time zone v_zone);
begin
    if p_period = 'none' then
        window_start := p_at;
        window_end := 'infinity';
        return;
    end if;
    -- If midnight occurs twice, the second one begins the day.
    if v_local at time zone v_zone > p_at then
        v_local := v_local - v_step;
    end if;
    window_start := v_local at time zone v_zone;
    window_end := (v_local + v_step) at time zone v_zone;
end
$$;

-- Rejects an unknown time zone. UTC skips the lookup, because Postgres reads one file per zone to
-- list them (0.1 s). Errors: 22023.
create or replace function devart_private.check_time_zone(p_time_zone text)
returns void language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    if p_time_zone is distinct from 'UTC'
       and not exists (select from pg_timezone_names z where z.name = p_time_zone) then
        perform devart_private.refuse_argument(
            'time_zone', format('is not a known time zone: %s', left(p_time_zone, 100)));
    end if;
end
$$;

-- A service's limit. The functions on limits are PL/pgSQL because it caches plans, whereas an SQL
-- function that cannot be inlined is planned on each call.
create or replace function devart_private.limit_of(p_service devart.service_registry)
returns devart_private.money_limit language plpgsql immutable
set search_path = pg_catalog, pg_temp as $$
begin
    return row(
        p_service.id, 'service', p_service.id, p_service.budget_usd, p_service.period,
        p_service.time_zone, p_service.hard_limit, p_service.alert_thresholds, p_service.window_id,
        p_service.window_start, p_service.window_end, p_service.spent_usd, p_service.held_usd,
        p_service.alerted_percent, p_service.next_alert_usd, p_service.status, p_service.name,
        p_service.substitute_service_id
    )::devart_private.money_limit;
end
$$;

-- The limit of a budgets row.
create or replace function devart_private.limit_of(p_budget devart.budgets)
returns devart_private.money_limit language plpgsql immutable
set search_path = pg_catalog, pg_temp as $$
begin
    return row(
        p_budget.id, p_budget.scope, coalesce(p_budget.user_id, p_budget.scope_id),
        p_budget.budget_usd, p_budget.period,
        p_budget.time_zone, p_budget.hard_limit, p_budget.alert_thresholds, p_budget.window_id,
        p_budget.window_start, p_budget.window_end, p_budget.spent_usd, p_budget.held_usd,
        p_budget.alerted_percent, p_budget.next_alert_usd, null, null, null
    )::devart_private.money_limit;
end
$$;

-- Returns a budget's current state. The stored row is reset only by the first charge after its
-- window has ended.
create or replace function devart_private.budget_now(p_budget devart.budgets)
returns devart.budgets language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    if p_budget.window_end <= now() then
        p_budget.budget_usd := p_budget.budget_usd - p_budget.raised_usd;
        p_budget.spent_usd := 0;
        p_budget.held_usd := 0;
        p_budget.window_end := null;
    end if;
    return p_budget;
end
$$;

create or replace function devart_private.project_of_limit(p_id uuid)
returns uuid language sql stable
set search_path = pg_catalog, pg_temp as $$
    select s.project_id from devart.service_registry s where s.id = p_id
    union all
    select b.project_id from devart.budgets b where b.id = p_id
$$;

-- Writes the open window of a limit, and the status that follows from it. The row is locked.
create or replace function devart_private.write_limit(p_limit devart_private.money_limit)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    if p_limit.scope = 'service' then
        update devart.service_registry s
        set window_id = p_limit.window_id, window_start = p_limit.window_start,
            window_end = p_limit.window_end, spent_usd = p_limit.spent_usd,
            held_usd = p_limit.held_usd, alerted_percent = p_limit.alerted_percent,
            next_alert_usd = p_limit.next_alert_usd, status = p_limit.status
        where s.id = p_limit.id;
    else
        update devart.budgets b
        set window_id = p_limit.window_id, window_start = p_limit.window_start,
            window_end = p_limit.window_end, spent_usd = p_limit.spent_usd,
            held_usd = p_limit.held_usd, alerted_percent = p_limit.alerted_percent,
            next_alert_usd = p_limit.next_alert_usd
        where b.id = p_limit.id;
    end if;
end
$$;

-- Whether the spending has reached a hard limit.
create or replace function devart_private.is_exhausted(p_limit devart_private.money_limit)
returns boolean language plpgsql immutable
set search_path = pg_catalog, pg_temp as $$
begin
    return p_limit.hard_limit and coalesce(p_limit.spent_usd >= p_limit.budget_usd, false);
end
$$;

-- The value of spent_usd that triggers the next alert: the lowest threshold not yet alerted in this
-- window, or the limit itself if reaching it suspends the service.
create or replace function devart_private.next_alert(p_limit devart_private.money_limit)
returns numeric language plpgsql immutable
set search_path = pg_catalog, pg_temp as $$
begin
    return least(
        (select min(p_limit.budget_usd * t / 100)
         from unnest(p_limit.alert_thresholds) t where t > p_limit.alerted_percent),
        case when p_limit.hard_limit and p_limit.status <> 'SUSPENDED' then p_limit.budget_usd end);
end
$$;

-- The highest threshold that was reached without an alert; null when there is none.
create or replace function devart_private.reached_threshold(p_limit devart_private.money_limit)
returns int language plpgsql immutable
set search_path = pg_catalog, pg_temp as $$
begin
    return (
        select max(t) from unnest(p_limit.alert_thresholds) t
        where t > p_limit.alerted_percent and p_limit.spent_usd * 100 >= p_limit.budget_usd * t);
end
$$;

-- Alerts that spending crossed a threshold (p_percent) or suspended a service. If both happen at
-- once, there is one alert. For a service it names the agent whose charge caused it, if known,
-- which helps to find a wrong charge.
create or replace function devart_private.alert_limit(
    p_limit devart_private.money_limit, p_percent int, p_suspended boolean, p_agent_id uuid
)
returns void language sql
set search_path = pg_catalog, pg_temp as $$
    select devart_private.alert(
        case when p_suspended then 'service_suspended' else 'budget_threshold' end,
        p_limit.id::text,
        jsonb_build_object(
            'scope', p_limit.scope, 'scope_id', p_limit.scope_id, 'threshold_percent', p_percent,
            'spent_usd', p_limit.spent_usd, 'budget_usd', p_limit.budget_usd,
            'window_start', p_limit.window_start, 'window_end', p_limit.window_end
        ) || case p_limit.scope
            when 'service' then jsonb_build_object(
                'service_id', p_limit.id, 'service', p_limit.name,
                'substitute_service_id', p_limit.substitute_service_id,
                'substitute', (select s.name from devart.service_registry s
                               where s.id = p_limit.substitute_service_id),
                'agent', (select a.name from devart.agents a
                          where a.id = p_agent_id and a.project_id = p.id))
            else jsonb_strip_nulls(jsonb_build_object('budget_id', p_limit.id, 'name', coalesce(
                (select n.name from devart.projects n where n.id = p_limit.scope_id),
                (select k.name from devart.gateway_keys k where k.id = p_limit.scope_id),
                (select b.customer from devart.budgets b where b.id = p_limit.id))))
        end,
        p.id)
    from devart_private.project_of_limit(p_limit.id) p (id)
$$;

-- Handles spending that has reached next_alert_usd: sends the alert, and suspends a service at a
-- hard limit. Budgets of other scopes refuse at their limit, but are never suspended. The caller
-- has locked the row.
create or replace function devart_private.limit_reached(
    p_limit devart_private.money_limit, p_agent_id uuid default null
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_percent int := devart_private.reached_threshold(p_limit);
    v_suspends boolean := coalesce(p_limit.status = 'ACTIVE', false)
        and devart_private.is_exhausted(p_limit);
begin
    if v_suspends then
        p_limit.status := 'SUSPENDED';
    end if;
    p_limit.alerted_percent := coalesce(v_percent, p_limit.alerted_percent);
    p_limit.next_alert_usd := devart_private.next_alert(p_limit);
    perform devart_private.write_limit(p_limit);
    if v_suspends or v_percent is not null then
        perform devart_private.alert_limit(p_limit, v_percent, v_suspends, p_agent_id);
    end if;
end
$$;

-- Ends a service's suspension if its spending has dropped below the limit. Alerts already sent in
-- this window are not repeated. The caller has locked the row.
create or replace function devart_private.limit_relieved(p_limit devart_private.money_limit)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    if p_limit.status = 'SUSPENDED' and not devart_private.is_exhausted(p_limit) then
        p_limit.status := 'ACTIVE';
        p_limit.next_alert_usd := devart_private.next_alert(p_limit);
        perform devart_private.write_limit(p_limit);
    end if;
end
$$;

-- Calls limit_relieved for a service id, for late settlements (pg_devart/src/money/settle.rs).
create or replace function devart_private.service_relieved(p_service_id uuid)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.limit_relieved(devart_private.limit_of(s))
    from devart.service_registry s where s.id = p_service_id;
end
$$;

-- Calls limit_reached for a service id, for charges (pg_devart/src/money/gate.rs).
create or replace function devart_private.service_reached(p_service_id uuid)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.limit_reached(devart_private.limit_of(s), devart.my_id())
    from devart.service_registry s where s.id = p_service_id;
end
$$;

-- Calls limit_reached for a budget id, for charges (pg_devart/src/money/budgets.rs).
create or replace function devart_private.budget_reached(p_budget_id uuid)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.limit_reached(devart_private.limit_of(b))
    from devart.budgets b where b.id = p_budget_id;
end
$$;

-- Copies the open window to devart.budget_windows, and deletes its revoked raises.
create or replace function devart_private.archive_window(p_limit devart_private.money_limit)
returns void language sql
set search_path = pg_catalog, pg_temp as $$
    delete from devart_private.granted_raises r
    where r.window_id = p_limit.window_id and r.voided_at is not null;
    insert into devart.budget_windows (
        id, scope, scope_id, budget_usd, spent_usd, held_usd, window_start, window_end, project_id
    ) values (
        p_limit.window_id, p_limit.scope, p_limit.id, p_limit.budget_usd, p_limit.spent_usd,
        p_limit.held_usd, p_limit.window_start, least(p_limit.window_end, clock_timestamp()),
        devart_private.project_of_limit(p_limit.id)
    )
$$;

-- Returns the limit in a new window for the current time, with no spending, holds or alerts.
create or replace function devart_private.in_new_window(p_limit devart_private.money_limit)
returns devart_private.money_limit language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    p_limit.window_id := devart.uuid_v7();
    p_limit.spent_usd := 0;
    p_limit.held_usd := 0;
    p_limit.alerted_percent := 0;
    return devart_private.with_window_of_now(p_limit);
end
$$;

create or replace function devart_private.with_window_of_now(p_limit devart_private.money_limit)
returns devart_private.money_limit language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    select w.window_start, w.window_end into p_limit.window_start, p_limit.window_end
    from devart_private.budget_window(p_limit.period, p_limit.time_zone, clock_timestamp()) w;
    return p_limit;
end
$$;

-- Archives the ended window and opens the current one, which also ends a suspension. The caller has
-- locked the row.
create or replace function devart_private.open_window(p_limit devart_private.money_limit)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.archive_window(p_limit);
    p_limit := devart_private.in_new_window(p_limit);
    if p_limit.status = 'SUSPENDED' then
        p_limit.status := 'ACTIVE';
    end if;
    p_limit.next_alert_usd := devart_private.next_alert(p_limit);
    perform devart_private.write_limit(p_limit);
    perform devart_private.end_raise(p_limit.id);
    perform devart_private.wake_waiting(p_limit.id);
end
$$;

-- Raises the limit of a service or a budget for this window; a negative amount takes that back.
create or replace function devart_private.raise_limit(p_id uuid, p_usd numeric)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    update devart.service_registry s
    set budget_usd = s.budget_usd + p_usd, raised_usd = s.raised_usd + p_usd where s.id = p_id;
    update devart.budgets b
    set budget_usd = b.budget_usd + p_usd, raised_usd = b.raised_usd + p_usd where b.id = p_id;
end
$$;

-- Removes a limit's temporary raises when their window has ended.
create or replace function devart_private.end_raise(p_id uuid)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    update devart.service_registry s set budget_usd = s.budget_usd - s.raised_usd, raised_usd = 0
    where s.id = p_id and s.raised_usd > 0;
    update devart.budgets b set budget_usd = b.budget_usd - b.raised_usd, raised_usd = 0
    where b.id = p_id and b.raised_usd > 0;
end
$$;

-- Keeps the window, alerts and status consistent when the limit of a service or a budget is
-- written. A new period or time zone begins a new window. A sufficient budget ends a suspension,
-- and an insufficient one begins it.
create or replace function devart_private.limit_before_write()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_limit devart_private.money_limit := devart_private.limit_of(new);
    v_new_calendar boolean := tg_op = 'UPDATE'
        and (new.period, new.time_zone) is distinct from (old.period, old.time_zone);
    v_new_limit boolean := v_new_calendar or tg_op = 'UPDATE'
        and (new.budget_usd, new.hard_limit) is distinct from (old.budget_usd, old.hard_limit);
begin
    -- A budget that is set explicitly is permanent, so none of it counts as a temporary raise.
    if tg_op = 'UPDATE' and new.budget_usd is distinct from old.budget_usd
       and new.raised_usd = old.raised_usd then
        new.raised_usd := 0;
    end if;
    if tg_op = 'INSERT' or v_new_calendar then
        perform devart_private.check_time_zone(new.time_zone);
    end if;
    if tg_op = 'INSERT' then
        v_limit := devart_private.with_window_of_now(v_limit);
    elsif v_new_calendar then
        perform devart_private.archive_window(devart_private.limit_of(old));
        new.budget_usd := new.budget_usd - new.raised_usd;
        new.raised_usd := 0;
        v_limit := devart_private.in_new_window(devart_private.limit_of(new));
    end if;
    if v_new_limit and v_limit.status = 'SUSPENDED'
        and not devart_private.is_exhausted(v_limit) then
        v_limit.status := 'ACTIVE';
    elsif v_new_limit and v_limit.status = 'ACTIVE' and devart_private.is_exhausted(v_limit) then
        v_limit.status := 'SUSPENDED';
        perform devart_private.alert_limit(v_limit, null, true, null);
    end if;
    new.window_id := v_limit.window_id;
    new.window_start := v_limit.window_start;
    new.window_end := v_limit.window_end;
    new.spent_usd := v_limit.spent_usd;
    new.held_usd := v_limit.held_usd;
    new.alerted_percent := v_limit.alerted_percent;
    new.next_alert_usd := devart_private.next_alert(v_limit);
    if v_limit.scope = 'service' then
        new.status := v_limit.status;
    end if;
    return new;
end
$$;

-- The column list keeps charges from firing the trigger.
create or replace trigger service_registry_budget
    before insert or update of budget_usd, hard_limit, alert_thresholds, period, time_zone
    on devart.service_registry
    for each row execute function devart_private.limit_before_write();
create or replace trigger budgets_before_write
    before insert or update of budget_usd, hard_limit, alert_thresholds, period, time_zone
    on devart.budgets
    for each row execute function devart_private.limit_before_write();

-- Archives the window of a deleted budget, so that its holds can still settle and the ledger still
-- balances.
create or replace function devart_private.budgets_before_delete()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.archive_window(devart_private.limit_of(old));
    return old;
end
$$;

create or replace trigger budgets_before_delete before delete on devart.budgets
    for each row execute function devart_private.budgets_before_delete();
