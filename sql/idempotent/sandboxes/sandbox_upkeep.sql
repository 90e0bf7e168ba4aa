-- Sandbox maintenance, called by maintain(): expiry, silent runners and retention.

-- Returns the sandboxes that must end, with the reason: they have expired or are idle, or their
-- agent or lease has ended without a trigger ending them.
create or replace function devart_private.sandboxes_to_end()
returns table (id uuid, reason text, is_fenced boolean) language sql stable
set search_path = pg_catalog, pg_temp as $$
    select e.id, e.reason, e.is_fenced
    from devart.agent_sandboxes s
    join devart.agents a on a.id = s.agent_id
    cross join lateral (values
        (s.id, s.status <> 'SUSPENDED' and s.expires_at <= now(), 'its time was up', false),
        (s.id, s.status = 'SUSPENDED' and s.changed_at <= now() - interval '7 days',
         'it was suspended for seven days', false),
        (s.id, a.status = 'DEACTIVATED', 'its agent was deactivated', true),
        (s.id, s.task_id is not null and not exists (
            select from devart_private.sandbox_identities i join devart.tasks t
                on t.id = s.task_id and t.lease_token = i.lease_token
            where i.sandbox_id = s.id and t.status = 'IN_PROGRESS'),
         'the lease of its task has ended', true),
        (s.id, s.task_id is null and s.status <> 'SUSPENDED' and greatest(
             s.requested_at, s.changed_at, s.last_used_at, a.last_heartbeat_at)
             <= now() - make_interval(secs => s.idle_seconds),
         'it was idle, and its agent sent no heartbeat', false)
    ) as e (id, applies, reason, is_fenced)
    where s.ended_at is null and s.status <> 'TERMINATING' and e.applies
$$;

-- Terminates these sandboxes, preferring a reason that fences them. Returns the number terminated.
create or replace function devart_private.end_these_sandboxes(p_ids uuid[])
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_count int;
begin
    update devart.agent_sandboxes s
    set status = 'TERMINATING', reason = e.reason, is_fenced = e.is_fenced
    from (select distinct on (t.id) t.* from devart_private.sandboxes_to_end() t
          order by t.id, t.is_fenced desc) e
    where s.id = e.id and s.id = any (p_ids);
    get diagnostics v_count = row_count;
    return v_count;
end
$$;

create or replace function devart_private.end_due_sandboxes(p_limit int)
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    return devart_private.do_rows('end_these_sandboxes', array(
        select s.id from devart.agent_sandboxes s
        where s.id in (select e.id from devart_private.sandboxes_to_end() e)
          and s.id <> all ((select devart_private.put_off('end_these_sandboxes'))::uuid[])
        order by s.id limit p_limit
        for no key update skip locked));
end
$$;

-- Marks these sandboxes as LOST, because no runner confirmed their removal within a day. Sends an
-- alert, since they may still be running. Returns the number marked.
create or replace function devart_private.give_up_sandboxes(p_ids uuid[])
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_lost uuid[];
begin
    with lost as (
        update devart.agent_sandboxes s
        set status = 'LOST', reason = 'no runner confirmed that it ended'
        where s.id = any (p_ids) and s.status = 'TERMINATING'
        returning s.id
    )
    select array_agg(l.id) into v_lost from lost l;
    perform devart_private.alert_sandbox('sandbox_lost', l) from unnest(v_lost) l;
    return coalesce(cardinality(v_lost), 0);
end
$$;

-- Marks sandboxes that have been TERMINATING for a day as LOST, and returns their number. Also
-- alerts once about a runner that has sandboxes and has been silent for five minutes.
create or replace function devart_private.watch_sandbox_runners(p_limit int)
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_runner devart_private.sandbox_runners;
begin
    for v_runner in
        update devart_private.sandbox_runners r set was_told = true
        where r.runner = any (array(
            select o.runner from devart_private.sandbox_runners o
            where not o.was_told and o.seen_at < now() - interval '5 minutes' and exists (
                select from devart.agent_sandboxes s
                where s.ended_at is null and s.runner = o.runner)
            -- A locked row means that the runner is reporting at this moment.
            for no key update skip locked))
        returning r.*
    loop
        perform devart_private.alert('sandbox_runner_silent', v_runner.runner, jsonb_build_object(
            'runner', v_runner.runner, 'since', v_runner.seen_at));
    end loop;
    return devart_private.do_rows('give_up_sandboxes', array(
        select s.id from devart.agent_sandboxes s
        where s.ended_at is null and s.status = 'TERMINATING'
          and s.changed_at < now() - interval '1 day'
          and s.id <> all ((select devart_private.put_off('give_up_sandboxes'))::uuid[])
        order by s.id limit p_limit
        for no key update skip locked));
end
$$;

-- Deletes sandboxes that ended more than retention_days_tasks ago, with their recorded uses.
-- Returns the number deleted.
create or replace function devart_private.forget_old_sandboxes(p_limit int)
returns int language plpgsql
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_before timestamptz := devart_private.retention_begin('retention_days_tasks');
    v_count int;
begin
    if not exists (select from devart.agent_sandboxes s where s.ended_at < v_before)
       or not devart_private.clock_is_steady() then
        return 0;
    end if;
    delete from devart.agent_sandboxes s
    where s.id = any (array(
        select o.id from devart.agent_sandboxes o
        where o.ended_at < v_before and o.charge_id is null
        order by o.ended_at limit p_limit
        for update skip locked));
    get diagnostics v_count = row_count;
    return v_count;
end
$$;
