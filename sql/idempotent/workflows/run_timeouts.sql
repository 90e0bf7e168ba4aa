-- Run timeouts. Time spent paused, stopped or waiting for approval does not count.

-- A run is PAUSED while there is a stop for it (tasks/stops.sql). That time does not count for its
-- timeout.
create or replace function devart_private.stops_after_change_of_run()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    if tg_op = 'INSERT' then
        update devart.workflow_runs r set status = 'PAUSED'
        where r.id = new.scope_id and r.status = 'RUNNING';
    else
        update devart.workflow_runs r
        set status = 'RUNNING', timeout_at = r.timeout_at + (now() - old.stopped_at),
            pauses = r.pauses || tstzrange(least(old.stopped_at, now()), now())
        where r.id = old.scope_id and r.status = 'PAUSED';
    end if;
    return null;
end
$$;
create or replace trigger stops_after_insert_for_run after insert on devart.stops
    for each row when (new.scope = 'run')
    execute function devart_private.stops_after_change_of_run();
create or replace trigger stops_after_delete_for_run after delete on devart.stops
    for each row when (old.scope = 'run')
    execute function devart_private.stops_after_change_of_run();

-- Returns the time since the run started or was retried during which it was paused, all work was
-- stopped, or one of its tasks or their descendants awaited approval. Overlapping periods count
-- once.
create or replace function devart_private.time_off(p_run devart.workflow_runs)
returns interval language sql stable
set search_path = pg_catalog, pg_temp
set enable_seqscan = off set enable_hashjoin = off set enable_mergejoin = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
    with recursive work (id) as (
        select t.id from devart.tasks t where t.workflow_run_id = p_run.id
        union
        select c.id from work w join devart.tasks c on c.parent_task_id = w.id
    )
    select coalesce(sum(upper(u.off) - lower(u.off)), interval '0')
    from (
        select unnest(range_agg(o.off) * tstzmultirange(tstzrange(p_run.began_at, null))) as off
        from (
            select tstzrange(a.created_at, coalesce(a.decided_at, now())) as off
            from work w join devart.approvals a on a.subject_id = w.id
            where a.created_at < coalesce(a.decided_at, now())
            union all
            select unnest(p_run.pauses)
            union all
            select s.during from devart_private.past_stops s where upper(s.during) > p_run.began_at
              and (s.project_id is null or s.project_id = p_run.project_id)
        ) o
    ) u
$$;

-- Fails these runs if they have timed out, or else extends their deadline by their time_off.
create or replace function devart_private.time_out_runs(p_ids uuid[])
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_run record;
    v_count int := 0;
begin
    for v_run in
        select r.id, w.timeout_seconds, r.timeout_at,
            r.began_at + make_interval(secs => w.timeout_seconds)
                + devart_private.time_off(r) as ends_at
        from devart.workflow_runs r join devart.workflows w on w.id = r.workflow_id
        where r.id = any (p_ids) and not devart_private.is_through(r.id)
          and not devart_private.has_due_failure(r.id)
    loop
        continue when devart_private.lock_free_runs(array[v_run.id]) = '{}';
        if v_run.ends_at <= now() then
            insert into devart_private.timed_out_runs values (v_run.id) on conflict do nothing;
            v_count := v_count + devart_private.fail_run(v_run.id, format(
                'it ran for longer than timeout_seconds, which is %s', v_run.timeout_seconds))::int;
        else
            update devart.workflow_runs r
            set timeout_at = greatest(v_run.ends_at, now() + interval '1 second')
            where r.id = v_run.id;
        end if;
    end loop;
    return v_count;
end
$$;

-- Skips runs while all work is stopped. That time is credited to them afterwards.
create or replace function devart_private.end_overdue_runs(p_limit int)
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    return devart_private.do_rows('time_out_runs', array(
        select r.id from devart.workflow_runs r
        where r.timeout_at <= now() and r.status = 'RUNNING'
          and not exists (
              select from devart_private.stops_in(r.project_id) s where s.scope = 'all')
          and r.id <> all ((select devart_private.put_off('time_out_runs'))::uuid[])
        order by r.timeout_at limit p_limit
        for no key update skip locked));
end
$$;
