-- Ends runs and cancels their unfinished tasks. The first batch is cancelled immediately, and
-- maintain() cancels the rest (devart_private.ended_work).

-- Ends a run and cancels its unfinished tasks: up to 1000 unlocked ones immediately, and the rest
-- in maintain(). They cannot start in the meantime. Returns false if the run has already ended.
create or replace function devart_private.end_run(
    p_run_id uuid, p_status devart.run_status, p_reason text
)
returns boolean language plpgsql
set search_path = pg_catalog, pg_temp
set enable_seqscan = off set enable_hashjoin = off set enable_mergejoin = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
begin
    update devart.workflow_runs r
    set status = p_status, reason = left(p_reason, 10000), finished_at = now(), timeout_at = null
    where r.id = p_run_id and r.status in ('RUNNING', 'PAUSED');
    if not found then
        return false;
    end if;
    if p_status = 'FAILED' then
        perform devart_private.tell_of_failed_run(p_run_id);
    end if;
    if p_status <> 'COMPLETED' or exists (
        select from devart.run_nodes n where n.run_id = p_run_id and n.failed_items > 0
    ) then
        insert into devart_private.ended_work (run_id, reason)
        values (p_run_id, left(coalesce(p_reason, 'the run ended'), 10000)) on conflict do nothing;
        if clock_timestamp() < devart_private.leaves_off_at() then
            perform devart_private.cancel_portion(w)
            from devart_private.ended_work w
            where w.run_id = p_run_id and w.template_id = '00000000-0000-0000-0000-000000000000';
        end if;
    end if;
    return true;
end
$$;

-- Sends an alert about a failed run, unless another run of the workflow failed in the last ten
-- minutes. A flood of these would delay other alerts. A campaign may have sent its alert earlier.
create or replace function devart_private.tell_of_failed_run(p_run_id uuid)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.alert('run_failed', 'run ' || r.id, jsonb_build_object(
        'run_id', r.id, 'workflow', w.name, 'reason', left(r.reason, 1000)), r.project_id)
    from devart.workflow_runs r join devart.workflows w on w.id = r.workflow_id
    where r.id = p_run_id and not devart_private.has_campaign_alert(r) and not exists (
        select from (
            select o.id, o.status, o.finished_at from devart.workflow_runs o
            where o.workflow_id = r.workflow_id order by o.id desc limit 100) o
        where o.id <> r.id and o.status = 'FAILED'
          and o.finished_at > now() - interval '10 minutes');
end
$$;

-- Fails a run. If compensation is pending, the run ends when that finishes, and only its other
-- tasks are cancelled in the meantime. p_reason is added to the reasons in due_runs. Returns false
-- if the run has already ended or the failure is deferred.
create or replace function devart_private.fail_run(p_run_id uuid, p_reason text)
returns boolean language plpgsql
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_generic_plan
set enable_seqscan = off set enable_hashjoin = off set enable_mergejoin = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_reason text;
begin
    -- The lock lets the second of two concurrent calls see the first one's changes.
    select r.reason into v_reason from devart.workflow_runs r
    where r.id = p_run_id and r.status in ('RUNNING', 'PAUSED') for no key update;
    if not found then
        return false;
    end if;
    if not devart_private.try_lock_compensation(p_run_id) then
        -- Defer the failure: the lock's holder may be waiting for nodes that the caller has locked.
        insert into devart_private.due_runs (run_id, failure)
        select p_run_id, left(p_reason, 10000) where p_reason is not null;
        return false;
    end if;
    v_reason := concat_ws('; ', v_reason, devart_private.take_due_failures(p_run_id), p_reason);
    if not exists (
        select from devart.run_nodes n join devart.task_templates t on t.id = n.template_id
        where n.run_id = p_run_id and t.compensates
          and (n.status = 'IN_PROGRESS' or n.status = 'BLOCKED' and n.open_predecessors = 0)
    ) then
        return devart_private.end_run(p_run_id, 'FAILED', v_reason);
    end if;
    update devart.workflow_runs r set reason = left(v_reason, 10000), timeout_at = null
    where r.id = p_run_id;
    insert into devart_private.ended_work (run_id, template_id, reason)
    select p_run_id, t.id, left(v_reason, 10000)
    from devart.run_nodes n join devart.task_templates t on t.id = n.template_id
    where n.run_id = p_run_id and n.status in ('BLOCKED', 'IN_PROGRESS') and not t.compensates
    order by t.id
    on conflict do nothing;
    return true;
end
$$;

-- Whether an assignment continues on its own: after a reply, a retry or a reopened pull request.
-- Its run does not wait for it, so only a cancellation of the run ends it.
create or replace function devart_private.outlasts_run(p_task devart.tasks)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    select r.status <> 'CANCELLED' and not exists (
        select from devart.run_nodes n
        where n.run_id = r.id and n.template_id = p_task.template_id
          and n.status in ('BLOCKED', 'IN_PROGRESS'))
    from devart.workflow_runs r where r.id = p_task.workflow_run_id
$$;

-- Cancels up to 1000 tasks of an ended run or template. It skips locked ones, whose holders may be
-- waiting for the caller. If the run was cancelled or failed, it then cancels their descendants.
-- reached is the cursor for the next call, or null if there are no more.
create or replace function devart_private.cancel_portion(
    p_work devart_private.ended_work, out cancelled int, out reached uuid
)
language plpgsql
set search_path = pg_catalog, pg_temp
set enable_seqscan = off set enable_hashjoin = off set enable_mergejoin = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_locked uuid[] := array(
        select t.id from devart.tasks t
        where t.workflow_run_id = p_work.run_id and t.id > p_work.reached
          and t.status <> all (devart_private.finished_statuses())
          and (t.template_id = p_work.template_id
               or p_work.template_id = '00000000-0000-0000-0000-000000000000')
          and (t.kind <> 'assignment' or devart_private.outlasts_run(t) is not true)
        order by t.id limit 1000 for no key update skip locked);
    v_left int := 1000 - cardinality(v_locked);
    v_below uuid[];
begin
    cancelled := cardinality(devart_private.cancel_locked(v_locked, p_work.reason));
    if v_left = 0 then
        reached := v_locked[1000];
        return;
    end if;
    v_below := devart_private.open_below(p_work, v_left);
    if v_below = '{}' then
        return;
    end if;
    v_locked := array(
        select t.id from devart.tasks t
        where t.id = any (v_below) and t.status <> all (devart_private.finished_statuses())
        order by t.id for no key update skip locked);
    v_locked := devart_private.cancel_locked(v_locked, p_work.reason);
    -- Record them, so that retrying the run requeues them.
    insert into devart_private.ended_below (run_id, task_id)
    select p_work.run_id, u from unnest(v_locked) u on conflict do nothing;
    cancelled := cancelled + cardinality(v_locked);
    if cardinality(v_below) = v_left and v_locked <> '{}' then
        reached := 'ffffffff-ffff-ffff-ffff-ffffffffffff';
    end if;
end
$$;

-- Returns up to p_limit unfinished descendants of the tasks of an ended run or template. The newest
-- come first: otherwise dependents would be cancelled by cascade and not recorded for a retry.
-- Returns none for a successful run, and none below a completed compensation task.
create or replace function devart_private.open_below(
    p_work devart_private.ended_work, p_limit int
)
returns uuid[] language plpgsql stable
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_generic_plan
set enable_seqscan = off set enable_hashjoin = off set enable_mergejoin = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_lasting uuid[];
begin
    select array(select t.id from devart.task_templates t
                 where t.workflow_id = r.workflow_id and t.compensates)
    into v_lasting
    from devart.workflow_runs r where r.id = p_work.run_id and r.reason is not null;
    if not found then
        return '{}';
    end if;
    return array(
        with recursive below (id) as (
            select c.id
            from devart.tasks t join devart.tasks c on c.parent_task_id = t.id
            where t.workflow_run_id = p_work.run_id
              and (t.template_id = p_work.template_id
                   or p_work.template_id = '00000000-0000-0000-0000-000000000000')
              and not (t.status = 'DONE' and t.template_id = any (v_lasting))
              -- An assignment cancels its own turns.
              and t.kind <> 'assignment'
            union
            select c.id from below b join devart.tasks c on c.parent_task_id = b.id
        )
        select t.id from below b join devart.tasks t on t.id = b.id
        where t.status <> all (devart_private.finished_statuses())
        order by t.id desc limit p_limit);
end
$$;

-- Cancels these tasks, which the caller has locked, and returns those cancelled. Their dependents
-- are cancelled too (tasks/dependencies.sql). A task with a locked dependent is left for later,
-- because the lock's holder may be waiting for the caller.
create or replace function devart_private.cancel_locked(p_task_ids uuid[], p_reason text)
returns uuid[] language plpgsql
set search_path = pg_catalog, pg_temp
set enable_seqscan = off set enable_hashjoin = off set enable_mergejoin = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_dependent uuid[] := devart_private.dependents_of(p_task_ids);
    v_free uuid[] := p_task_ids;
    v_locked uuid[];
begin
    if v_dependent <> '{}' then
        v_locked := array(
            select t.id from devart.tasks t
            where t.id = any (v_dependent) order by t.id for no key update skip locked);
        v_free := array(
            with recursive hindered (id) as (
                (select u from unnest(v_dependent) u except select u from unnest(v_locked) u)
                union
                select d.depends_on
                from hindered h cross join lateral (
                    select d.depends_on from devart.task_dependencies d
                    where d.task_id = h.id offset 0) d
                where d.depends_on = any (p_task_ids) or d.depends_on = any (v_dependent)
            )
            select u from unnest(p_task_ids) u except select h.id from hindered h);
    end if;
    if v_free <> '{}' then
        update devart.tasks t
        set status = 'CANCELLED', finished_at = now(), lease_token = null, lease_expires_at = null,
            last_error = p_reason
        where t.id = any (v_free);
    end if;
    return v_free;
end
$$;

-- Whether tasks of this template must not start because the template or its run has ended.
create or replace function devart_private.is_over(p_run_id uuid, p_template_id uuid)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    select exists (
        select from devart_private.ended_work w
        where w.run_id = p_run_id
          and w.template_id in (p_template_id, '00000000-0000-0000-0000-000000000000'))
$$;

-- Continues cancelling the remaining tasks of these runs for up to two seconds, skipping runs that
-- are being retried. This includes tasks that were locked when the run ended, and tasks created by
-- transactions that had not seen the end: a row stays until all such transactions have finished. It
-- also pauses a run's schedule after repeated failures.
create or replace function devart_private.tidy_ended_work(p_ids uuid[])
returns int language plpgsql
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_generic_plan
set enable_seqscan = off set enable_hashjoin = off set enable_mergejoin = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_until timestamptz := clock_timestamp() + interval '2 seconds';
    v_work devart_private.ended_work;
    v_portion record;
    v_count int := 0;
begin
    for v_work in
        select w.* from devart_private.ended_work w
        where w.run_id = any (p_ids) and w.look_at <= clock_timestamp()
        order by w.look_at for update skip locked
    loop
        loop
            exit when clock_timestamp() > v_until;
            select * into v_portion from devart_private.cancel_portion(v_work);
            v_count := v_count + v_portion.cancelled;
            v_work.reached := v_portion.reached;
            exit when v_work.reached is null;
        end loop;
        exit when v_work.reached is not null;
        perform devart_private.finish_ended_work(v_work);
        perform devart_private.pause_schedule_of(v_work.run_id);
    end loop;
    if v_work.reached is not null then
        update devart_private.ended_work w set reached = v_work.reached
        where w.run_id = v_work.run_id and w.template_id = v_work.template_id;
    end if;
    return v_count;
end
$$;

-- After a full pass, deletes the ended_work row or schedules the next pass.
create or replace function devart_private.finish_ended_work(p_work devart_private.ended_work)
returns void language plpgsql
set search_path = pg_catalog, pg_temp
set enable_seqscan = off set enable_hashjoin = off set enable_mergejoin = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_is_whole_run boolean := p_work.template_id = '00000000-0000-0000-0000-000000000000';
    v_again interval := case
        when p_work.seen_until is null then interval '0'
        when pg_snapshot_xmin(pg_current_snapshot()) < p_work.seen_until then interval '5 seconds'
        when exists (
            select from devart.tasks t
            where t.workflow_run_id = p_work.run_id
              and (v_is_whole_run or t.template_id = p_work.template_id)
              and t.status <> all (devart_private.finished_statuses())
              and (t.kind <> 'assignment' or devart_private.outlasts_run(t) is not true)
        ) or devart_private.open_below(p_work, 1) <> '{}' then interval '1 second' end;
begin
    if v_again is null then
        delete from devart_private.ended_work w
        where w.run_id = p_work.run_id and w.template_id = p_work.template_id;
        return;
    end if;
    update devart_private.ended_work w
    set reached = '00000000-0000-0000-0000-000000000000', look_at = clock_timestamp() + v_again,
        seen_until = coalesce(w.seen_until, pg_snapshot_xmax(pg_current_snapshot()))
    where w.run_id = p_work.run_id and w.template_id = p_work.template_id;
end
$$;

create or replace function devart_private.tidy_runs(p_limit int)
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    return devart_private.do_rows('tidy_ended_work', array(
        select distinct l.run_id
        from (
            select w.run_id from devart_private.ended_work w
            where w.look_at <= clock_timestamp()
              and w.run_id <> all ((select devart_private.put_off('tidy_ended_work'))::uuid[])
            order by w.look_at limit p_limit
        ) l));
end
$$;

-- Deletes a run's dependent rows. They have no foreign keys, which would make a finishing task lock
-- the run.
create or replace function devart_private.runs_after_delete()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
begin
    delete from devart.run_nodes n where n.run_id = old.id;
    delete from devart_private.run_slots s where s.run_id = old.id;
    delete from devart_private.due_runs d where d.run_id = old.id;
    delete from devart.budgets b where old.initial_budget_usd is not null and b.id = (
        select o.id from devart.budgets o where o.scope = 'run' and o.scope_id = old.id
        for update skip locked);
    return null;
end
$$;
create or replace trigger runs_after_delete after delete on devart.workflow_runs
    for each row execute function devart_private.runs_after_delete();
