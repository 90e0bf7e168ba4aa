-- A task that is over budget does not fail, but waits outside the queue. It resumes by itself when
-- the budget has room again, or after a decision on its approval (approvals/approval_budget.sql).

-- Returns the limit that has no room for p_needed_usd, or null if all have room. This is p_scope_id
-- (the service or budgets row that refused), or, if that or one of its fallbacks has room, another
-- of the task's budgets.
create or replace function devart_private.scope_without_room(
    p_scope_id uuid, p_agent_id uuid, p_task_id uuid, p_needed_usd numeric, p_usage jsonb
)
returns uuid language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    if coalesce(devart_private.room_of(p_scope_id, p_usage) < p_needed_usd, true) then
        return p_scope_id;
    end if;
    return (
        select b.id from devart.budgets b
        where b.id = any (devart_private.budgets_of(p_agent_id, p_task_id))
          and devart_private.limit_room(devart_private.limit_of(b)) < p_needed_usd
        order by b.id limit 1);
end
$$;

-- Suspends a task and requests a budget approval. Returns the approval's id. p_verdict is the
-- refusal, with service_id, scope_id, needed_usd, reason, remaining_usd, and usage if the call was
-- given in units. p_never_started means that the claim itself was refused, so the attempt does not
-- count. Otherwise a call was refused and the task will start over, so it also needs the hold of
-- its claim.
create or replace function devart_private.park_task(
    p_task_id uuid, p_agent_id uuid, p_verdict jsonb, p_never_started boolean
)
returns uuid language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_service_id uuid := p_verdict ->> 'service_id';
    v_needed_usd numeric := p_verdict ->> 'needed_usd';
    v_call_usd numeric := case when not p_never_started then v_needed_usd end;
    v_scope_id uuid;
    v_usage jsonb;
    v_project_id uuid := devart_private.project_of_payer(null, p_task_id);
    v_has_foreign_room boolean;
    v_wait devart_private.budget_waits;
begin
    if v_call_usd is not null then
        v_needed_usd := least(v_call_usd + coalesce((
            select devart.round_up_usd(devart_private.estimate_left(t.id)) from devart.tasks t
            where t.id = p_task_id and t.service_id = v_service_id), 0), 999999999999.999999);
    end if;
    select p_verdict -> 'usage' into v_usage
    from devart_private.substitute_chain(v_service_id) c
    where not devart_private.has_prices(c.id, p_verdict -> 'usage') limit 1;
    v_scope_id := devart_private.scope_without_room(
        (p_verdict ->> 'scope_id')::uuid, p_agent_id, p_task_id, v_needed_usd, v_usage);
    -- Room in a service that the project cannot use would wake the task again and again.
    v_has_foreign_room := p_verdict ->> 'scope' = 'service' and exists (
        select from devart_private.substitute_chain(v_service_id) c
        where not devart_private.service_usable(c.id, v_project_id));
    -- If every limit has room, either money was just released, or the caller has a task token and
    -- exceeded its share (share_of_agent). The latter always needs an approval.
    insert into devart_private.budget_waits as w (
        task_id, scope_id, service_id, needed_usd, call_usd, agent_id, only_people, usage
    )
    values (p_task_id, coalesce(v_scope_id, (p_verdict ->> 'scope_id')::uuid), v_service_id,
            v_needed_usd, v_call_usd, p_agent_id,
            v_scope_id is null and devart.my_task_id() is not null or v_has_foreign_room is true,
            v_usage)
    on conflict (task_id) do update
        set scope_id = excluded.scope_id, service_id = excluded.service_id,
            needed_usd = excluded.needed_usd, call_usd = excluded.call_usd,
            agent_id = excluded.agent_id, only_people = excluded.only_people,
            usage = excluded.usage
    returning w.* into v_wait;
    -- This must follow the insert of the wait. Without a wait, the status change would request
    -- approval of the task itself.
    update devart.tasks t
    set status = 'AWAITING_APPROVAL', agent_id = null, lease_token = null, lease_expires_at = null,
        attempt = t.attempt - p_never_started::int,
        last_error = format('waits for budget: %s', p_verdict ->> 'reason')
    where t.id = p_task_id;
    return devart_private.request_approval(
        'budget', p_task_id, devart_private.budget_digest(v_wait), p_agent_id,
        devart_private.budget_question_ends(v_wait.scope_id, p_task_id),
        p_detail => p_verdict - 'usage' - 'headroom_usd' || jsonb_strip_nulls(jsonb_build_object(
            'needed_usd', v_wait.needed_usd + coalesce((p_verdict ->> 'headroom_usd')::numeric, 0),
            'call_usd', v_wait.call_usd)));
end
$$;

-- Ends a task's budget wait and expires its pending budget approval. The history
-- (pg_devart/src/tasks/history.rs) calls it for every task that leaves AWAITING_APPROVAL, and
-- resume_task calls it for one that stays for another reason. An approval that is locked for a vote
-- is skipped. One that is only referenced by a foreign key, as by a bridge that announces it, is
-- not.
create or replace function devart_private.end_budget_wait(p_task_id uuid)
returns void language plpgsql security definer
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
begin
    delete from devart_private.budget_waits w where w.task_id = p_task_id;
    if found then
        update devart.approvals a set status = 'EXPIRED', decided_at = now()
        where a.id = any (array(
            select p.id from devart.approvals p
            where p.subject = 'budget' and p.subject_id = p_task_id and p.status = 'PENDING'
            for no key update skip locked));
    end if;
end
$$;

create or replace function devart_private.tasks_after_delete()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
begin
    perform devart_private.end_budget_wait(old.id);
    perform devart_private.end_holds_of_task(old.id);
    perform devart_private.void_grants_at_commit(old.id);
    delete from devart.budgets b where b.id = (
        select o.id from devart.budgets o
        where o.scope = 'task' and o.scope_id = old.id and o.with_task for update skip locked);
    -- The row stays if the ancestry of other tasks continues at it.
    delete from devart_private.task_lines l
    where l.task_id = old.id
      and not exists (select from devart_private.task_lines o where o.continues_at = old.id);
    return null;
end
$$;

create or replace trigger tasks_after_delete after delete on devart.tasks
    for each row execute function devart_private.tasks_after_delete();

-- Requeues a waiting task, and returns whether it did. A locked task is left to the lock's holder.
-- A task that also needs approval stays (pg_devart/src/tasks/runnable.rs) and then waits only for
-- that. Approval is requested again, since one of its voters has lost their role.
create or replace function devart_private.resume_task(p_task_id uuid)
returns boolean language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_status devart.task_status;
begin
    update devart.tasks t
    set status = 'TODO'
    where t.id = any (array(
        select l.id from devart.tasks l
        where l.id = p_task_id and l.status = 'AWAITING_APPROVAL'
        for no key update skip locked))
    returning t.status into v_status;
    if v_status = 'AWAITING_APPROVAL' then
        perform devart_private.end_budget_wait(p_task_id);
        perform devart_private.ask_again_about_task(p_task_id);
    end if;
    return coalesce(v_status <> 'AWAITING_APPROVAL', false);
end
$$;

-- Changing a task's service or estimate revokes its approved increase, which was for the old
-- values. A task that waits for budget is resumed, and requests approval again if necessary.
create or replace function devart_private.tasks_after_cost_edit()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    if (new.service_id, new.estimated_cost_usd)
       is not distinct from (old.service_id, old.estimated_cost_usd) then
        return null;
    end if;
    perform devart_private.void_grants(array[new.id]);
    if new.status = 'AWAITING_APPROVAL'
        and exists (select from devart_private.budget_waits w where w.task_id = new.id) then
        perform devart_private.resume_task(new.id);
    end if;
    return null;
end
$$;

-- Resumes these tasks, which wait for budget. Returns how many were requeued.
create or replace function devart_private.resume_tasks(p_ids uuid[])
returns int language sql
set search_path = pg_catalog, pg_temp as $$
    select count(*) filter (where devart_private.resume_task(u.id))::int
    from unnest(p_ids) as u (id)
$$;

-- Resumes the tasks that wait for p_scope_id (a service or a budgets row) and fit in p_room_usd, by
-- priority and then by waiting time. It considers at most 100 tasks that would each fit alone. A
-- task that causes an error is postponed, so that it does not fail the unrelated transaction that
-- freed the money. Returns how many were requeued.
create or replace function devart_private.wake_waiting_for(p_scope_id uuid, p_room_usd numeric)
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_wait record;
    v_count int := 0;
begin
    for v_wait in
        select w.task_id, w.needed_usd
        from devart_private.budget_waits w join devart.tasks t on t.id = w.task_id
        where w.scope_id = p_scope_id and w.needed_usd <= p_room_usd and not w.only_people
          and (w.usage is null or w.needed_usd <= devart_private.room_of(p_scope_id, w.usage))
          and w.task_id <> all ((select devart_private.put_off('resume_tasks'))::uuid[])
        order by t.priority, w.waiting_since
        limit 100
    loop
        if v_wait.needed_usd <= p_room_usd
            and devart_private.do_rows('resume_tasks', array[v_wait.task_id]) > 0 then
            p_room_usd := p_room_usd - v_wait.needed_usd;
            v_count := v_count + 1;
        end if;
    end loop;
    return v_count;
end
$$;

-- Call this when money becomes available in p_scope_id, a service or a budgets row. It resumes the
-- tasks that wait for that limit, or for a service that falls back to it.
create or replace function devart_private.wake_waiting(p_scope_id uuid)
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_scope_id uuid;
    v_count int := 0;
begin
    if not exists (select from devart_private.budget_waits) then
        return 0;
    end if;
    for v_scope_id in
        with recursive above (id, depth) as (
            select p_scope_id, 0
            union
            select s.id, a.depth + 1
            from above a join devart.service_registry s on s.substitute_service_id = a.id
            where a.depth < 5
        )
        select a.id from above a
    loop
        v_count := v_count
            + devart_private.wake_waiting_for(v_scope_id, devart_private.room_of(v_scope_id));
    end loop;
    return v_count;
end
$$;

-- The remainder of a service (with its fallbacks, see service_room) or of a budgets row. It is
-- infinity without a limit, and null if no service is available.
create or replace function devart_private.room_of(p_scope_id uuid, p_usage jsonb default null)
returns numeric language sql stable
set search_path = pg_catalog, pg_temp as $$
    select case
        when exists (select from devart.service_registry s where s.id = p_scope_id)
            then devart_private.service_room(p_scope_id, p_usage)
        -- A deleted budget limits nothing.
        else coalesce((select devart_private.limit_room(devart_private.limit_of(b))
                       from devart.budgets b where b.id = p_scope_id), 'infinity') end
$$;

-- Opens new windows for these budgets where the last one has ended. Returns the number of ids.
create or replace function devart_private.open_budget_windows(p_ids uuid[])
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.lock_budgets(p_ids, false);
    return cardinality(p_ids);
end
$$;

-- Like open_budget_windows, for services.
create or replace function devart_private.open_service_windows(p_ids uuid[])
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.lock_services(p_ids, false);
    return cardinality(p_ids);
end
$$;

-- Resumes the tasks that wait for these services and budgets and now fit. Returns how many.
create or replace function devart_private.resume_waiting_for(p_scope_ids uuid[])
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_id uuid;
    v_count int := 0;
begin
    foreach v_id in array p_scope_ids loop
        v_count := v_count + devart_private.wake_waiting_for(v_id, devart_private.room_of(v_id));
    end loop;
    return v_count;
end
$$;

-- The maintenance step for budget waits. It opens new windows for limits with waiting tasks and for
-- suspended services, and resumes the tasks that fit. This catches a task that began to wait while
-- a concurrent transaction released money. It picks 100 limits at random, so that exhausted ones
-- cannot starve the others.
create or replace function devart_private.resume_waiting_tasks()
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.do_rows('open_budget_windows', array(
        select b.id from devart.budgets b
        where b.window_end <= clock_timestamp()
          and b.id <> all ((select devart_private.put_off('open_budget_windows'))::uuid[])
          and exists (select from devart_private.budget_waits w where w.scope_id = b.id)
        order by b.id));
    perform devart_private.do_rows('open_service_windows', array(
        select s.id from devart.service_registry s
        where s.window_end <= clock_timestamp()
          and s.id <> all ((select devart_private.put_off('open_service_windows'))::uuid[])
          and (s.status = 'SUSPENDED' or exists (
              select from devart_private.budget_waits w where w.scope_id = s.id))
        order by s.id));
    return devart_private.do_rows('resume_waiting_for', array(
        select w.scope_id from devart_private.budget_waits w
        where w.scope_id <> all ((select devart_private.put_off('resume_waiting_for'))::uuid[])
        group by w.scope_id order by random() limit 100));
end
$$;

-- Takes back revoked raises and resumes waiting tasks after a limit has changed. It runs at commit,
-- when the transaction's other uses of the money are known.
create or replace function devart_private.wake_after_change()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.take_back_void_raises(new.id, '{}');
    perform devart_private.wake_waiting(new.id);
    return null;
end
$$;

drop trigger if exists service_registry_wake on devart.service_registry;
create constraint trigger service_registry_wake
    after update of budget_usd, hard_limit, period, time_zone, status, substitute_service_id
    on devart.service_registry
    deferrable initially deferred for each row when (new.status <> 'DISABLED')
    execute function devart_private.wake_after_change();

drop trigger if exists budgets_wake on devart.budgets;
create constraint trigger budgets_wake
    after update of budget_usd, hard_limit, period, time_zone on devart.budgets
    deferrable initially deferred for each row
    execute function devart_private.wake_after_change();
