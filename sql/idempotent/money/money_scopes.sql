-- Which limits apply to a charge, and locking them. Lock order: ARCHITECTURE.md.

-- Records the ancestors of these tasks in devart_private.task_lines. Called by the history
-- (pg_devart/src/tasks/history.rs) for new tasks that have a parent. Ancestors without a row get
-- theirs first.
create or replace function devart_private.begin_task_lines(p_task_ids uuid[])
returns void language plpgsql
set search_path = pg_catalog, pg_temp
set enable_seqscan = off set enable_hashjoin = off set enable_mergejoin = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_wanted uuid[] := p_task_ids;
    v_missing int := cardinality(p_task_ids);
    v_count int;
begin
    while v_missing > 0 loop
        insert into devart_private.task_lines (
            task_id, continues_at, task_ids, run_ids, creator_ids)
        select t.id, c.continues_at, c.task_ids || p.id,
               devart_private.with_member(c.run_ids, p.workflow_run_id),
               devart_private.with_member(c.creator_ids, p.created_by)
        from devart.tasks t
        join devart.tasks p on p.id = t.parent_task_id
        left join devart_private.task_lines l on l.task_id = p.id
        cross join lateral (
            select l.continues_at, l.task_ids, l.run_ids, l.creator_ids
            where cardinality(l.task_ids) < 256
            union all
            select case when l.task_id is not null then p.id end, '{}', '{}', '{}'
            where cardinality(l.task_ids) >= 256 or l.task_id is null
        ) c
        where t.id = any (v_wanted) and (l.task_id is not null or p.parent_task_id is null)
        on conflict do nothing;
        get diagnostics v_count = row_count;
        v_missing := v_missing - v_count;
        if v_count = 0 then
            exit when v_wanted <> p_task_ids;
            v_wanted := devart_private.tasks_without_line(p_task_ids);
            exit when v_wanted = p_task_ids;
            v_missing := cardinality(v_wanted);
        end if;
    end loop;
end
$$;

-- The tasks among these and their ancestors that lack a row in task_lines.
create or replace function devart_private.tasks_without_line(p_task_ids uuid[])
returns uuid[] language sql stable
set search_path = pg_catalog, pg_temp
set enable_seqscan = off set enable_hashjoin = off set enable_mergejoin = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
    with recursive above (id) as (
        select unnest(p_task_ids)
        union
        select t.parent_task_id from above a join devart.tasks t on t.id = a.id
        where t.parent_task_id is not null
          and not exists (select from devart_private.task_lines l where l.task_id = t.id)
    )
    select coalesce(array_agg(t.id), '{}') from above a join devart.tasks t on t.id = a.id
    where t.parent_task_id is not null
      and not exists (select from devart_private.task_lines l where l.task_id = t.id)
$$;

-- Appends a member to a set, unless it is null or already present.
create or replace function devart_private.with_member(p_set uuid[], p_member uuid)
returns uuid[] language sql immutable parallel safe
set search_path = pg_catalog, pg_temp as $$
    select case when p_member is null or p_member = any (p_set) then p_set
                else p_set || p_member end
$$;

-- Backfills task_lines for the tasks that predate the table.
select devart_private.begin_task_lines(array(
    select t.id from devart.tasks t where t.parent_task_id is not null))
where not exists (select from devart_private.task_lines);

-- There is one total budget: its scope_id is the nil UUID, whatever was given.
create or replace function devart_private.budgets_name_total()
returns trigger language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    new.scope_id := '00000000-0000-0000-0000-000000000000';
    return new;
end
$$;
create or replace trigger budgets_before_total before insert or update of scope, scope_id
    on devart.budgets
    for each row when (new.scope = 'total') execute function devart_private.budgets_name_total();

-- The project that pays: that of the agent or gateway key, else the task's, else the current one.
create or replace function devart_private.project_of_payer(p_payer_id uuid, p_task_id uuid)
returns uuid language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_id uuid;
begin
    if p_payer_id is not null then
        select a.project_id into v_id from devart.agents a where a.id = p_payer_id;
        if not found then
            select k.project_id into v_id from devart.gateway_keys k where k.id = p_payer_id;
        end if;
    end if;
    if v_id is null and p_task_id is not null then
        select t.project_id into v_id from devart.tasks t where t.id = p_task_id;
    end if;
    return coalesce(v_id, devart.current_project());
end
$$;

-- The budgets of a task, its run, its creator and its customer. Those of its ancestors apply too,
-- so that creating children cannot bypass a limit. If an agent names no task, the budgets of all of
-- its running tasks apply, so that omitting the task cannot bypass one either. For a gateway key,
-- p_task_id is the scope_id of a customer.
create or replace function devart_private.budgets_of_tasks(
    p_project_id uuid, p_agent_id uuid, p_task_id uuid
)
returns uuid[] language plpgsql stable
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_generic_plan
set enable_seqscan = off set enable_hashjoin = off set enable_mergejoin = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
begin
    if p_task_id is null then
        perform from devart.tasks t
        where t.agent_id = p_agent_id and t.status = 'IN_PROGRESS' limit 1;
        if not found then
            return '{}';
        end if;
    elsif exists (select from devart.gateway_keys k where k.id = p_agent_id) then
        return array(
            select b.id from devart.budgets b
            where b.scope = 'customer' and b.scope_id = p_task_id);
    end if;
    return (
        with recursive work (id, workflow_run_id, created_by, customer) as (
            select t.id, t.workflow_run_id, t.created_by, t.customer from devart.tasks t
            where t.id = p_task_id
            union all
            select t.id, t.workflow_run_id, t.created_by, t.customer from devart.tasks t
            where p_task_id is null and t.agent_id = p_agent_id and t.status = 'IN_PROGRESS'
        ),
        line (continues_at, task_ids, run_ids, creator_ids) as (
            select l.continues_at, l.task_ids, l.run_ids, l.creator_ids
            from work w join devart_private.task_lines l on l.task_id = w.id
            union
            select l.continues_at, l.task_ids, l.run_ids, l.creator_ids
            from line n join devart_private.task_lines l on l.task_id = n.continues_at
        ),
        scopes (scope, scope_id) as (
            select 'task'::devart.budget_scope, p_task_id
            union select 'task', w.id from work w
            union select 'run', w.workflow_run_id from work w
            union select 'user', w.created_by from work w
            union select 'customer', devart_private.customer_scope_id(p_project_id, w.customer)
                from work w
            union select 'task', u from line l, unnest(l.task_ids) u
            union select 'run', u from line l, unnest(l.run_ids) u
            union select 'user', u from line l, unnest(l.creator_ids) u
        )
        select coalesce(array_agg(b.id order by b.id), '{}')
        from scopes s join devart.budgets b on b.scope = s.scope and b.scope_id = case s.scope
            when 'user' then devart_private.member_scope_id(p_project_id, s.scope_id)
            else s.scope_id end
    );
end
$$;

-- The budgets that apply to an agent or a gateway key and its task: the total, the project's, its
-- own, that of the key's owner, and budgets_of_tasks. Without a search_path of its own, so that
-- Postgres inlines it.
create or replace function devart_private.applicable_budgets(
    p_project_id uuid, p_payer_id uuid, p_task_id uuid
)
returns setof uuid language sql stable as $$
    select b.id
    from (
        select unnest('{total,project,agent,key,user}'::devart.budget_scope[]), unnest(array[
            '00000000-0000-0000-0000-000000000000', p_project_id, p_payer_id, p_payer_id,
            (select devart_private.member_scope_id(p_project_id, k.user_id)
             from devart.gateway_keys k where k.id = p_payer_id)])) as s (scope, scope_id)
    cross join lateral (
        select o.id from devart.budgets o
        where o.scope = s.scope and o.scope_id = s.scope_id limit 1) b
    union all
    select unnest(devart_private.budgets_of_tasks(p_project_id, p_payer_id, p_task_id))
    where coalesce(p_payer_id, p_task_id) is not null and exists (
        select from devart.budgets b
        where b.project_id = p_project_id and b.scope = any ('{task,run,user,customer}'))
$$;

-- applicable_budgets in id order. p_agent_id can also be a gateway key's id.
create or replace function devart_private.budgets_of(p_agent_id uuid, p_task_id uuid)
returns uuid[] language plpgsql stable
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_generic_plan
set enable_seqscan = off set jit = off set max_parallel_workers_per_gather = 0 as $$
declare
    v_project_id constant uuid := devart_private.project_of_payer(p_agent_id, p_task_id);
begin
    return array(
        select distinct b.id
        from devart_private.applicable_budgets(v_project_id, p_agent_id, p_task_id) as b (id)
        order by b.id);
end
$$;

-- Locks budgets in id order, opens a new window where the last one has ended, and returns them. If
-- p_wait is false, it skips budgets that are already locked.
create or replace function devart_private.lock_budgets(p_ids uuid[], p_wait boolean)
returns setof devart.budgets language plpgsql
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_generic_plan
set enable_seqscan = off set jit = off set max_parallel_workers_per_gather = 0 as $$
declare
    v_locked uuid[];
begin
    if p_wait then
        v_locked := array(
            select b.id from devart.budgets b where b.id = any (p_ids)
            order by b.id for no key update);
    else
        v_locked := array(
            select b.id from devart.budgets b where b.id = any (p_ids)
            order by b.id for no key update skip locked);
    end if;
    perform devart_private.open_window(devart_private.limit_of(b)) from devart.budgets b
    where b.id = any (v_locked) and b.window_end <= clock_timestamp();
    return query select b.* from devart.budgets b where b.id = any (v_locked) order by b.id;
end
$$;

-- Like lock_budgets, for services. Returns their ids.
create or replace function devart_private.lock_services(p_ids uuid[], p_wait boolean)
returns setof uuid language plpgsql
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_generic_plan
set enable_seqscan = off set jit = off set max_parallel_workers_per_gather = 0 as $$
declare
    v_locked uuid[];
begin
    if p_wait then
        v_locked := array(
            select s.id from devart.service_registry s where s.id = any (p_ids)
            order by s.id for no key update);
    else
        v_locked := array(
            select s.id from devart.service_registry s where s.id = any (p_ids)
            order by s.id for no key update skip locked);
    end if;
    perform devart_private.open_window(devart_private.limit_of(s)) from devart.service_registry s
    where s.id = any (v_locked) and s.window_end <= clock_timestamp();
    return query select unnest(v_locked);
end
$$;

-- A service and its fallbacks, in the order in which they are tried. It is PL/pgSQL because an SQL
-- function would be planned again for each paid call.
create or replace function devart_private.substitute_chain(p_service_id uuid)
returns table (id uuid, "position" int) language plpgsql stable rows 5
set search_path = pg_catalog, pg_temp as $$
begin
    id := p_service_id;
    for v_position in 0..5 loop
        "position" := v_position;
        return next;
        select s.substitute_service_id into id from devart.service_registry s
        where s.id = substitute_chain.id;
        exit when id is null;
    end loop;
end
$$;

-- The remainder of a limit, or infinity without a hard limit. Once the window has ended, it is the
-- whole budget, without that window's raises.
create or replace function devart_private.limit_room(p_limit devart_private.money_limit)
returns numeric language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    if p_limit.budget_usd is null or not p_limit.hard_limit then
        return 'infinity';
    elsif p_limit.window_end <= clock_timestamp() then
        return p_limit.budget_usd - (devart_private.standing_of_limit(p_limit.id)).raised_usd;
    end if;
    return p_limit.budget_usd - p_limit.spent_usd - p_limit.held_usd;
end
$$;

-- The remainder of each limit that applies to a call: the service's budget, each of these budgets,
-- and the agent's cap on held money (is_share). It is infinity without a hard limit.
create or replace function devart_private.rooms_for_call(
    p_service_id uuid, p_agent_id uuid, p_budget_ids uuid[]
)
returns table (scope devart.budget_scope, id uuid, room numeric, is_share boolean)
language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return query
    select 'service'::devart.budget_scope, s.id,
           devart_private.limit_room(devart_private.limit_of(s)), false
    from devart.service_registry s where s.id = p_service_id
    union all
    select b.scope, b.id, devart_private.limit_room(devart_private.limit_of(b)), false
    from devart.budgets b where b.id = any (p_budget_ids)
    union all
    select 'agent', p_agent_id, s.room_usd, true
    from devart_private.share_of_agent(p_service_id, p_agent_id) s
    where s.room_usd is not null;
end
$$;

-- The remainder of the tightest hard limit on this agent's use of the service for this task, or
-- null if there is none. Takes no locks.
create or replace function devart_private.money_left(
    p_service_id uuid, p_agent_id uuid, p_task_id uuid
)
returns numeric language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return (
        select nullif(greatest(min(l.room), 0), 'infinity')
        from devart_private.rooms_for_call(
            p_service_id, p_agent_id, devart_private.budgets_of(p_agent_id, p_task_id)) l);
end
$$;

-- Whether a service has a price now for each unit of this usage.
create or replace function devart_private.has_prices(p_service_id uuid, p_usage jsonb)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    select not exists (
        select from jsonb_object_keys(p_usage) as u (unit)
        where not exists (
            select from devart.service_prices p
            where p.service_id = p_service_id and p.unit = u.unit
              and p.effective_from <= clock_timestamp()
              and coalesce(p.effective_to > clock_timestamp(), true)))
$$;

-- The most that one request could reserve now on a service or one of its fallbacks, or null if none
-- is active. A suspended service counts again once its window has ended. It ignores fallbacks that
-- are paused, deferred or have no price for p_usage, as a reservation does. Otherwise a waiting
-- task would resume, be refused and request approval in a loop.
create or replace function devart_private.service_room(
    p_service_id uuid, p_usage jsonb default null
)
returns numeric language sql stable
set search_path = pg_catalog, pg_temp as $$
    select max(least(
        devart_private.limit_room(devart_private.limit_of(s)),
        devart_private.most_held_of(s), devart_private.most_held_usd()))
    from devart_private.substitute_chain(p_service_id) c
    join devart.service_registry s on s.id = c.id
    where (s.status = 'ACTIVE' or (s.status = 'SUSPENDED' and s.window_end <= clock_timestamp()))
      and (c."position" = 0
           or coalesce(s.deferred_until <= clock_timestamp(), true) and not exists (
               select from devart.stops p where p.scope = 'service' and p.scope_id = s.id)
           and (p_usage is null or devart_private.has_prices(s.id, p_usage)))
$$;
