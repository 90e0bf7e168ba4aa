-- Task trust (docs/operations/access.md, "Untrusted input"). This file covers how a task becomes
-- external after its creation (pg_devart/src/tasks/trust.rs covers creation), how a user trusts it
-- again, and which of its actions need approval.

-- Marks these tasks as external, along with all of their descendants and dependents. They will read
-- an external task's result, or an agent is writing such content into them. p_repository is the
-- source. DONE and SKIPPED tasks in p_task_ids are ignored, because they read nothing more.
--
-- Creating a child or a dependent locks the task above it until commit, and FOR UPDATE waits for
-- that. The set is therefore complete once a pass finds no task that is not locked yet.
create or replace function devart_private.mark_external(p_task_ids uuid[], p_repository text)
returns void language plpgsql
set search_path = pg_catalog, pg_temp set enable_seqscan = off
set enable_hashjoin = off set enable_mergejoin = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_begun uuid[] := array(
        select t.id from devart.tasks t
        where t.id = any (p_task_ids) and t.status not in ('DONE', 'SKIPPED')
          and (t.trust = 'internal' or t.repository is distinct from p_repository
               and t.repository is not null));
    v_locked uuid[] := '{}';
    v_reached uuid[];
begin
    loop
        v_reached := array(
            with recursive reached (id) as (
                select b from unnest(v_begun) b
                union
                select n.id
                from reached r cross join lateral (
                    select devart_private.dependents(r.id)
                    union all
                    select c.id from devart.tasks c where c.parent_task_id = r.id) as n (id)
            )
            select r.id from reached r);
        exit when not exists (select unnest(v_reached) except select unnest(v_locked));
        perform t.id from devart.tasks t where t.id = any (v_reached) order by t.id for update;
        v_locked := v_reached;
    end loop;
    update devart.tasks t
    set trust = 'external',
        -- Null if there are several source repositories.
        repository = case when t.trust = 'internal' or t.repository = p_repository
            then p_repository end
    where t.id = any (v_locked);
end
$$;

-- Returns the external children of these tasks that have content for the parent's worker to read:
-- an attempt of the child has ended, or an agent created it before the parent's current claim. A
-- child's text can contain untrusted input just as its result can.
create or replace function devart_private.outside_below(p_task_ids uuid[])
returns table (task_id uuid, repository text) language plpgsql stable
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_generic_plan
set enable_seqscan = off set enable_hashjoin = off set enable_mergejoin = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
begin
    return query
    select c.id, c.repository::text
    from devart.tasks t join devart.tasks c on c.parent_task_id = t.id
    where t.id = any (p_task_ids) and c.trust = 'external'
      and (c.attempt > (c.status = 'IN_PROGRESS')::int
           or c.created_at < t.claimed_at
              and exists (select from devart.agents a where a.id = c.created_by));
end
$$;

-- Returns those of these tasks that untrusted input may be written into (null if none), and its
-- source repository (null if there are several or it is unknown). The writer may have read it in
-- the task itself, in any other task that agent p_agent_id has held since it claimed this one, or
-- in the children of any of those. A null p_agent_id means that the writer holds only these tasks.
create or replace function devart_private.reached_from_outside(
    p_task_ids uuid[], p_agent_id uuid, out task_ids uuid[], out repository text
)
language plpgsql stable
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_generic_plan
set enable_seqscan = off set enable_hashjoin = off set enable_mergejoin = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
begin
    with readable (repository, until) as (
        select t.repository, timestamptz 'infinity' from devart.tasks t
        where t.id = any (p_task_ids) and t.trust = 'external'
        union
        select t.repository, 'infinity' from devart.tasks t
        where t.agent_id = p_agent_id and t.status = 'IN_PROGRESS' and t.trust = 'external'
        union
        select b.repository, 'infinity'
        from devart_private.outside_below(p_task_ids || array(
            select t.id from devart.tasks t
            where t.agent_id = p_agent_id and t.status = 'IN_PROGRESS')) b
        union
        select w.repository, max(w.ended_at) from devart_private.past_outside_work w
        where w.agent_id = p_agent_id
        group by w.repository
    )
    select array_agg(distinct t.id),
        case when count(distinct coalesce(r.repository, '')) = 1 then min(r.repository) end
    into reached_from_outside.task_ids, reached_from_outside.repository
    from devart.tasks t join readable r on r.until >= coalesce(t.claimed_at, now())
    where t.id = any (p_task_ids);
end
$$;

-- Marks running tasks as external if their agent may be writing untrusted input into a result or an
-- error. Returns the newly marked tasks. p_agent_id is null for a task token. Called when an
-- attempt ends (pg_devart/src/tasks/trust.rs).
create or replace function devart_private.mark_written(p_task_ids uuid[], p_agent_id uuid)
returns setof uuid language plpgsql
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_generic_plan
set enable_seqscan = off set enable_hashjoin = off set enable_mergejoin = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_internal uuid[] := array(
        select t.id from devart.tasks t
        where t.id = any (p_task_ids) and t.agent_id = coalesce(p_agent_id, t.agent_id)
          and t.status = 'IN_PROGRESS' and t.trust = 'internal');
    v_reached record;
begin
    if v_internal = '{}' then
        return;
    end if;
    select r.* into v_reached from devart_private.reached_from_outside(v_internal, p_agent_id) r;
    if v_reached.task_ids is not null then
        perform devart_private.mark_external(v_reached.task_ids, v_reached.repository);
        return query select m from unnest(v_reached.task_ids) m;
    end if;
end
$$;

-- Records that an agent has stopped running a task that is external or has external children. That
-- affects the tasks that it claimed earlier and is still running. The same applies to the agent
-- that created the task, which can read its result. This only inserts, so it never waits for a
-- lock.
create or replace function devart_private.remember_outside_work(p_task_id uuid, p_agent_id uuid)
returns void language plpgsql
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_generic_plan
set enable_seqscan = off set enable_hashjoin = off set enable_mergejoin = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
begin
    insert into devart_private.past_outside_work (task_id, agent_id, ended_at, repository)
    select r.task_id, r.agent_id, clock_timestamp(), r.repository
    from (
        select t.id, a, t.repository
        from devart.tasks t cross join unnest(array[p_agent_id, t.created_by]) a
        where t.id = p_task_id and t.trust = 'external'
        union
        select b.task_id, p_agent_id, b.repository
        from (select distinct on (b.repository) b.*
              from devart_private.outside_below(array[p_task_id]) b) b
    ) r (task_id, agent_id, repository)
    where exists (
        select from devart.tasks t where t.agent_id = r.agent_id and t.status = 'IN_PROGRESS');
end
$$;

-- Deletes records that affect no running task, and all but the latest for each agent and
-- repository. Returns how many. JIT is off because the full scan of this table gets such a high
-- cost estimate that Postgres would spend a second compiling the plan.
create or replace function devart_private.forget_outside_work(p_limit int)
returns int language plpgsql
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_count int;
begin
    delete from devart_private.past_outside_work p
    where p.ctid = any (array(
        select w.ctid from devart_private.past_outside_work w
        where exists (
                select from devart_private.past_outside_work l
                where l.agent_id = w.agent_id and l.ended_at > w.ended_at
                  and l.repository is not distinct from w.repository)
            or not exists (
                select from devart.tasks t
                where t.agent_id = w.agent_id and t.status = 'IN_PROGRESS'
                  and t.claimed_at <= w.ended_at)
        limit p_limit));
    get diagnostics v_count = row_count;
    return v_count;
end
$$;

-- Marks an external task as internal. The caller must be a user with the role supervisor or admin.
-- Existing descendants and dependents are unchanged. reason (1 to 1000 characters) goes to the
-- audit log. Does nothing for an internal task.
-- Errors: P0002 no such task, 22023 reason, 42501.
create or replace function devart.trust_task(task_id uuid, reason text)
returns devart.tasks language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_before devart.tasks;
    v_task devart.tasks;
begin
    perform devart_private.require_supervisor('people');
    if trust_task.reason is null then
        perform devart_private.refuse_argument('reason', 'must be given');
    end if;
    perform devart_private.check_length('reason', trust_task.reason, 1000);
    select t.* into v_before from devart.tasks t
    where t.id = trust_task.task_id and devart_private.in_project(t.project_id)
    for no key update;
    if not found then
        perform devart_private.refuse_argument(
            'task_id', format('No task has the id %s.', trust_task.task_id), 'P0002');
    end if;
    if v_before.trust = 'internal' then
        return v_before;
    end if;
    update devart.tasks t set trust = 'internal', repository = null
    where t.id = trust_task.task_id
    returning t.* into v_task;
    insert into devart.audit_log (actor, action, table_name, row_id, before, after, project_id)
    values (devart_private.actor(), 'trust', 'tasks', v_task.id::text,
            jsonb_build_object('trust', v_before.trust, 'repository', v_before.repository),
            jsonb_build_object('trust', v_task.trust, 'reason', trust_task.reason),
            v_task.project_id);
    return v_task;
end
$$;

-- Returns whether the task needs approval for this irreversible external action. All such actions
-- are decided here. No approval is needed if the task is internal, if it was approved with exactly
-- this content, or if the setting outside_without_approval allows the action for its repository.
create or replace function devart_private.requires_approval_outside(
    p_task devart.tasks, p_act devart.outside_act
)
returns boolean language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return p_task.trust = 'external'
        and not exists (
            select from jsonb_path_query(
                devart_private.setting('outside_without_approval'), '$[*]') r
            where lower(r #>> '{}') = lower(p_task.repository || ':' || p_act))
        and not devart_private.is_approved(p_task.id, devart_private.task_digest(p_task));
end
$$;

-- Returns the irreversible actions that the task cannot take without approval. An agent calls this
-- before it publishes anything itself. To take a listed action, it creates a child with
-- needs_approval that does only that. Any caller who can see the task can call this.
-- Errors: P0002 no such task, 42501.
create or replace function devart.acts_to_approve(task_id uuid)
returns devart.outside_act[] language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_task devart.tasks;
begin
    v_task := devart_private.visible_task(acts_to_approve.task_id);
    -- Untrusted input in another task that the agent can read could steer its actions in this one.
    select case when r.task_ids is null then 'internal' else 'external' end, r.repository
    into v_task.trust, v_task.repository
    from devart_private.reached_from_outside(array[v_task.id], devart.my_agent_id()) r;
    return array(
        select a from unnest(enum_range(null::devart.outside_act)) a
        where devart_private.requires_approval_outside(v_task, a));
end
$$;
