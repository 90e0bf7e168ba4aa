-- The steps of maintain() for tasks, agents and idempotency keys.

-- Queues these tasks, which have nothing left to wait for.
create or replace function devart_private.promote_tasks(p_ids uuid[])
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_count int;
begin
    update devart.tasks t set status = 'TODO' where t.id = any (p_ids);
    get diagnostics v_count = row_count;
    return v_count;
end
$$;

-- Queues scheduled tasks that are due.
create or replace function devart_private.promote_due_tasks(p_limit int)
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    return devart_private.do_rows('promote_tasks', array(
        select d.id from devart.tasks d
        where d.status = 'SCHEDULED' and d.run_at <= now()
          and d.id <> all ((select devart_private.put_off('promote_tasks'))::uuid[])
        order by d.run_at limit p_limit
        for no key update skip locked));
end
$$;

-- Queues BLOCKED tasks that have no unfinished dependency. They were inserted without their
-- dependencies. A direct insert has one minute to add them.
create or replace function devart_private.promote_stuck_tasks(p_limit int)
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    return devart_private.do_rows('promote_tasks', array(
        select s.id from devart.tasks s
        where s.status = 'BLOCKED' and s.open_dependencies = 0
          and s.ready_at < now() - interval '1 minute'
          and s.id <> all ((select devart_private.put_off('promote_tasks'))::uuid[])
        order by s.ready_at limit p_limit
        for no key update skip locked));
end
$$;

-- Requeues these tasks, whose leases have expired. A task that has already been requeued
-- max_rescues times fails instead.
create or replace function devart_private.rescue_tasks(p_ids uuid[])
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_max_rescues int := devart_private.setting_number('max_rescues');
    v_count int;
begin
    perform devart_private.lock_runs_to_complete(array(
        select t.id from devart.tasks t
        where t.id = any (p_ids) and t.rescue_count >= v_max_rescues));
    update devart.tasks t
    set status = case when t.rescue_count < v_max_rescues then 'TODO' else 'FAILED' end
            ::devart.task_status,
        rescue_count = least(t.rescue_count, 999999999) + 1,
        finished_at = case when t.rescue_count < v_max_rescues then null else now() end,
        agent_id = case when t.rescue_count < v_max_rescues then null else t.agent_id end,
        lease_token = null, lease_expires_at = null,
        last_error = format('lease of attempt %s expired', t.attempt)
    where t.id = any (p_ids);
    get diagnostics v_count = row_count;
    return v_count;
end
$$;

create or replace function devart_private.rescue_expired_leases(p_limit int)
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    return devart_private.do_rows('rescue_tasks', array(
        select e.id from devart.tasks e
        where e.status = 'IN_PROGRESS' and e.lease_expires_at < now()
          and e.id <> all ((select devart_private.put_off('rescue_tasks'))::uuid[])
        order by e.id limit p_limit
        for no key update skip locked));
end
$$;

-- Returns the agents whose actual status or task count differs from the stored one. An agent
-- without a recent heartbeat is OFFLINE.
create or replace function devart_private.changed_agents()
returns table (id uuid, tasks int, status devart.agent_status) language plpgsql stable
set search_path = pg_catalog, pg_temp
set enable_seqscan = off set enable_nestloop = off set enable_mergejoin = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
begin
    return query
    with offline as (
        select make_interval(
            secs => devart_private.setting_number('agent_offline_seconds')::float8) as after
    ), busy as (
        select t.agent_id, count(*)::int as tasks from devart.tasks t
        where t.status = 'IN_PROGRESS' group by t.agent_id
    ), actual as (
        select a.id, coalesce(b.tasks, 0) as tasks, a.active_task_count, a.status as stored,
            case
                when a.last_heartbeat_at < now() - (select o.after from offline o) then 'OFFLINE'
                when b.tasks > 0 then 'BUSY'
                else 'IDLE'
            end::devart.agent_status as status
        from devart.agents a left join busy b on b.agent_id = a.id
        where a.status in ('IDLE', 'BUSY')
    )
    select c.id, c.tasks, c.status from actual c
    where (c.stored, c.active_task_count) is distinct from (c.status, c.tasks);
end
$$;

-- Updates the status and task count of these agents. Skips locked agents: the lock usually belongs
-- to a heartbeat, which writes the same values.
create or replace function devart_private.refresh_agents(p_ids uuid[])
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_free uuid[] := array(
        select a.id from devart.agents a where a.id = any (p_ids) for no key update skip locked);
    v_count int;
begin
    update devart.agents a set status = c.status, active_task_count = c.tasks
    from devart_private.changed_agents() c
    where a.id = c.id and a.id = any (v_free) and a.status in ('IDLE', 'BUSY');
    get diagnostics v_count = row_count;
    return v_count;
end
$$;

create or replace function devart_private.refresh_agent_status()
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    return devart_private.do_rows('refresh_agents', array(
        select c.id from devart_private.changed_agents() c
        where c.id <> all ((select devart_private.put_off('refresh_agents'))::uuid[])));
end
$$;

-- Deletes old idempotency keys: those of HTTP requests after a day, and those of charges after 31
-- days, when no hold made under them can still be open. Also deletes stale put_off_rows.
create or replace function devart_private.forget_old_requests()
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_count int;
    v_charges int;
begin
    delete from devart_private.charge_keys k
    where (k.principal, k.key) in (
        select o.principal, o.key from devart_private.charge_keys o
        where o.created_at < now() - interval '31 days' limit 1000
    );
    get diagnostics v_charges = row_count;
    delete from devart_private.idempotency i
    where (i.principal, i.key) in (
        select o.principal, o.key from devart_private.idempotency o
        where o.created_at < now() - interval '1 day' limit 1000
    );
    get diagnostics v_count = row_count;
    delete from devart_private.put_off_rows p where p.retry_at < now() - interval '1 day';
    return v_count + v_charges;
end
$$;

-- Returns the seconds since maintain() last completed all steps. It can be up to five too high.
create or replace function devart_private.seconds_since_maintenance()
returns float8 language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return (
        select greatest(extract(epoch from clock_timestamp() - m.succeeded_at), 0)::float8
        from devart_private.maintenance m);
end
$$;
