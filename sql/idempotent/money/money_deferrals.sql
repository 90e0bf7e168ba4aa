-- Defers a service until the time that its provider names (a 429 with Retry-After, or a quota
-- reset). Its tasks are SCHEDULED until then, so that claims do not look at them. A task is
-- deferred when it would enter its queue (pg_devart/src/tasks/runnable.rs), when a claim finds it,
-- or in batches by maintain().

-- Invalidates each session's cache of deferred services (pg_devart/src/money/deferrals.rs). The
-- column list keeps charges from firing the trigger. "enable always" covers replicated changes too.
create or replace trigger service_registry_forget_cached_update
    after update of deferred_until, substitute_service_id on devart.service_registry
    for each statement execute function devart_private.forget_cached();
create or replace trigger service_registry_forget_cached
    after insert or delete on devart.service_registry
    for each statement execute function devart_private.forget_cached();
alter table devart.service_registry
    enable always trigger service_registry_forget_cached_update,
    enable always trigger service_registry_forget_cached;

-- This service and all services that fall back to it, directly or indirectly.
create or replace function devart_private.services_served_by(p_service_id uuid)
returns setof uuid language sql stable
set search_path = pg_catalog, pg_temp as $$
    with recursive above (id, depth) as (
        select p_service_id, 0
        union
        select s.id, a.depth + 1
        from above a join devart.service_registry s on s.substitute_service_id = a.id
        where a.depth < 5
    )
    select distinct a.id from above a
$$;

-- Removes these tasks from their queues until their services' deferrals end. Returns how many.
create or replace function devart_private.defer_tasks(p_ids uuid[])
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_count int;
begin
    update devart.tasks t
    set status = 'SCHEDULED', run_at = devart_private.service_waits_until(t.service_id)
    where t.id = any (p_ids) and t.status = 'TODO'
      and devart_private.service_waits_until(t.service_id) is not null;
    get diagnostics v_count = row_count;
    return v_count;
end
$$;

-- Calls defer_tasks for at most p_limit queued tasks of deferred services.
create or replace function devart_private.defer_waiting_tasks(p_limit int)
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    return devart_private.do_rows('defer_tasks', array(
        select w.id from devart.service_registry s
        cross join lateral (
            select t.id from devart.tasks t
            where t.service_id = s.id and t.status = 'TODO'
              and t.id <> all ((select devart_private.put_off('defer_tasks'))::uuid[])
            limit p_limit
            for no key update skip locked) w
        where s.deferred_until > clock_timestamp()
          and devart_private.service_waits_until(s.id) is not null
        limit p_limit));
end
$$;

-- Requeues these deferred tasks. Returns how many.
create or replace function devart_private.resume_deferred(p_ids uuid[])
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_count int;
begin
    update devart.tasks t set status = 'TODO', run_at = now()
    where t.id = any (p_ids) and t.status = 'SCHEDULED';
    get diagnostics v_count = row_count;
    return v_count;
end
$$;

-- Requeues at most p_limit tasks whose deferral ended early. Locked tasks are left for the next
-- call.
create or replace function devart_private.resume_deferred_tasks(p_limit int)
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    if not exists (select from devart_private.deferral_times e where e.has_ended) then
        return 0;
    end if;
    return devart_private.do_rows('resume_deferred', array(
        select w.id from devart_private.deferral_times e
        cross join lateral (
            select t.id from devart.tasks t
            where t.status = 'SCHEDULED' and t.run_at = e.held_until
              and t.service_id = e.service_id
              and t.id <> all ((select devart_private.put_off('resume_deferred'))::uuid[])
            limit p_limit
            for no key update skip locked) w
        where e.has_ended
        limit p_limit));
end
$$;

-- Deletes the deferral times that have passed, or that ended early and have no task left. Returns
-- how many. A concurrent deferral until the same time waits for this, with its service locked.
create or replace function devart_private.forget_deferral_times()
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_count int;
begin
    delete from devart_private.deferral_times e
    where (e.service_id, e.held_until) in (
        select o.service_id, o.held_until from devart_private.deferral_times o
        where o.held_until <= now() or o.has_ended and not exists (
            select from devart.tasks t
            where t.status = 'SCHEDULED' and t.run_at = o.held_until
              and t.service_id = o.service_id)
        for update skip locked);
    get diagnostics v_count = row_count;
    return v_count;
end
$$;

-- Whether the calling agent uses this service: it has an open hold on it, or a running task that
-- names it or has reserved money on it (even if since released). Always false with a task token: a
-- sandbox may defer its own task with retry_after, but not all other tasks.
create or replace function devart_private.works_with_service(p_service_id uuid)
returns boolean language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return exists (
        select from devart.tasks t
        where t.status = 'IN_PROGRESS' and t.agent_id = devart.my_agent_id()
          and (t.service_id = p_service_id or exists (
              select from devart.charges c
              where c.task_id = t.id and c.service_id = p_service_id and c.amount_usd > 0)))
    or exists (
        select from devart.holds h
        where h.service_id = p_service_id and h.status = 'HELD' and h.amount_usd > 0
          and h.agent_id = devart.my_agent_id());
end
$$;

-- Locks and returns the service, if the caller may defer it. Errors: P0002, 42501.
create or replace function devart_private.service_to_defer(p_service_id uuid, p_manages boolean)
returns devart.service_registry language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_service devart.service_registry;
begin
    if not p_manages and not devart_private.works_with_service(p_service_id) then
        raise exception 'only supervisors and agents that work with this service may do this'
            using errcode = '42501';
    elsif p_manages then
        perform devart_private.require_service_manager(p_service_id);
    end if;
    select s.* into v_service from devart.service_registry s
    where s.id = p_service_id for no key update;
    if not found then
        perform devart_private.refuse_argument(
            'service_id', format('No service has the id %s.', p_service_id), 'P0002');
    end if;
    return v_service;
end
$$;

-- Sets the end of a service's deferral, or ends it if p_until is null. It defers the first 100
-- queued tasks. maintain() defers the rest, and later requeues them all.
create or replace function devart_private.set_service_deferral(
    p_service_id uuid, p_until timestamptz, p_reason text
)
returns devart.service_registry language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_service devart.service_registry;
    v_served uuid[] := array(
        select a from devart_private.services_served_by(p_service_id) a);
begin
    -- Serializes deferrals, because the fallbacks of one service all write that service's rows.
    perform devart_private.take_lock(hashtext('devart deferrals'));
    update devart.service_registry s
    set deferred_until = p_until,
        deferred_reason = case when p_until is not null then p_reason end
    where s.id = p_service_id
    returning s.* into v_service;
    insert into devart_private.deferral_times as e (service_id, held_until)
    select u.id, devart_private.service_waits_until(u.id) from unnest(v_served) as u (id)
    where devart_private.service_waits_until(u.id) is not null
    union
    -- Recorded even if a fallback is available, since a task also waits if the fallback is over
    -- budget.
    select p_service_id, p_until where p_until is not null
    on conflict (service_id, held_until) do update set has_ended = false;
    -- Skips past times, which maintain() may be deleting.
    update devart_private.deferral_times e set has_ended = true
    where e.service_id = any (v_served) and not e.has_ended and e.held_until
        > greatest(devart_private.service_waits_until(e.service_id), now())
      and (e.service_id, e.held_until) is distinct from (p_service_id, p_until);
    -- A small batch, since the service stays locked meanwhile.
    perform devart_private.defer_waiting_tasks(100);
    return v_service;
end
$$;

-- Tracks the deferrals by agents and the gateway. Alerts once when they have continued for an hour
-- with no gap over 15 minutes, which suggests a provider outage or an agent that blocks the others.
create or replace function devart_private.watch_deferrals(p_service devart.service_registry)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_run devart_private.deferral_runs;
begin
    delete from devart_private.deferral_runs r
    where r.service_id = p_service.id and r.held_until < now() - interval '15 minutes';
    insert into devart_private.deferral_runs as r (service_id, held_until)
    values (p_service.id, p_service.deferred_until)
    on conflict (service_id) do update set held_until = excluded.held_until
    returning r.* into v_run;
    if v_run.was_told or v_run.held_until < v_run.began_at + interval '1 hour' then
        return;
    end if;
    update devart_private.deferral_runs r set was_told = true where r.service_id = p_service.id;
    perform devart_private.alert(
        'service_deferred', p_service.id::text,
        jsonb_build_object(
            'service_id', p_service.id, 'service', p_service.name,
            'since', v_run.began_at, 'until', v_run.held_until,
            'reason', p_service.deferred_reason, 'actor', devart_private.actor()),
        p_service.project_id);
end
$$;

-- Defers a service until the given time, and returns the service. Until then its tasks cannot be
-- claimed and no money is reserved on it, unless a fallback is available. Running work continues.
-- The deferral ends by itself, and `until` is capped at max_defer_seconds from now. reason is shown
-- to users, and is truncated to 1000 characters.
-- A supervisor can set any time, and ends a deferral with a past one. An agent that uses the
-- service (with a running task or a hold) can only extend it, to at most max_agent_defer_seconds
-- from now. An agent's call that would extend it by less than a second changes nothing.
-- Errors: P0002 no such service, 22023 until is missing or out of range, 42501 neither a supervisor
-- nor such an agent.
create or replace function devart.defer_service(
    service_id uuid, until timestamptz, reason text default null
)
returns devart.service_registry language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_manages boolean := not devart_private.is_api_caller() or devart.may_write('money');
    v_longest interval := make_interval(secs => least(
        devart_private.setting_number('max_defer_seconds'),
        case when not v_manages then devart_private.setting_number('max_agent_defer_seconds') end
    )::float8);
    v_until timestamptz;
    v_service devart.service_registry;
begin
    if defer_service.until is null then
        perform devart_private.refuse_argument('until', 'must be given');
    end if;
    perform devart_private.check_moment('until', defer_service.until);
    v_service := devart_private.service_to_defer(defer_service.service_id, v_manages);
    -- An agent of one project must not defer a service that other projects share.
    if not v_manages and v_service.shared and not devart_private.has_one_project() then
        return devart_private.as_seen_by_project(v_service);
    end if;
    v_until := least(defer_service.until, clock_timestamp() + v_longest);
    if v_until <= clock_timestamp() then
        v_until := null;
    end if;
    if not v_manages and v_until is null then
        return v_service;
    end if;
    if not v_manages and v_service.deferred_until > clock_timestamp()
        and v_until < v_service.deferred_until + interval '1 second' then
        return v_service;
    end if;
    v_service := devart_private.set_service_deferral(
        defer_service.service_id, v_until, nullif(left(defer_service.reason, 1000), ''));
    if not v_manages then
        perform devart_private.watch_deferrals(v_service);
    end if;
    return v_service;
end
$$;
