-- The trust of tasks (docs/operations/access.md, "Untrusted input"): what makes one external beside
-- its birth (pg_devart/src/tasks/trust.rs), what ends that, and what such a task may do outside.

-- Trust and repository of a task change by the functions here only, which run with the owner's
-- rights; no UPDATE of anybody else's does it. Errors: 42501.
create or replace function devart_private.tasks_before_trust_change()
returns trigger language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    if current_user <> 'devart_owner' then
        raise exception 'the trust of a task can be changed only with devart.trust_task'
            using errcode = '42501';
    end if;
    return new;
end
$$;
create or replace trigger tasks_before_trust_change before update of trust, repository
    on devart.tasks
    for each row when (
        (old.trust, old.repository) is distinct from (new.trust, new.repository))
    execute function devart_private.tasks_before_trust_change();

drop function if exists devart_private.mark_external(uuid, text);

-- These tasks begin to be from outside: they will read the result of one that is, or an agent
-- writes into them what it read in one. So is from now on what descends from them or depends on
-- them, however far away. p_repository: where that one comes from. What is DONE reads nothing any
-- more.
--
-- Who makes a child or a dependent holds a lock on the task above it until it is there, which FOR
-- UPDATE waits for; so whoever is found after all are locked, is everybody.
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
        -- From several: from none in particular.
        repository = case when t.trust = 'internal' or t.repository = p_repository
            then p_repository end
    where t.id = any (v_locked);
end
$$;

drop function if exists devart_private.outside_beside(uuid, timestamptz);

-- What is from outside among the children of these tasks and has something to read for whoever
-- works on them: an attempt at it has ended, or an agent made it before this one came, whose text
-- can be as much the words of strangers as a result.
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

-- Which of these tasks the words of strangers may be written into (null: none), and from which one
-- repository they come (null: from several, or one that nobody knows). Whoever writes may have them
-- from the task itself; from what it had beside it at any time since it took it, as agent
-- p_agent_id (null: who has only these tasks in hand); and from the children of all these, whose
-- results it may read.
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

-- An agent (p_agent_id null: with its token for one task) writes a result or an error into these
-- tasks, which it has in hand. Gives those that are from outside only with that. Called by what
-- ends an attempt (pg_devart/src/tasks/trust.rs).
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

-- An agent has a task in hand no more that is from outside, or has such children. That matters for
-- as long as it has others from before; also to the agent that made the task, which may read what
-- came of it. Only added to, so that nobody waits for somebody else here.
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

-- Forgets what does not matter any more, and of each agent and repository all but the latest, which
-- says as much. Returns how many. (Its own table is read from end to end, which counts as so dear
-- here that the plan would be compiled, for a second.)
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

-- Says that a task from outside may be treated as work of one's own, as a person who supervises.
-- What descends from it or depends on it already stays as it is. reason: 1 to 1000 characters, for
-- the audit log. Of an internal task nothing changes.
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

-- Whether people must approve before the task does this outside for good. The one place that
-- decides it, for whatever does such a thing. Work of one's own needs nobody; nor does what people
-- approved with exactly this content, or what the setting outside_without_approval allows the
-- repository that the task comes from.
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

-- What the task must not do outside for good before people have approved it: an agent asks this
-- before it publishes something by itself. Where anything is listed, the way is a child with
-- needs_approval that does just that. For whoever sees the task.
-- Errors: P0002 no such task, 42501.
create or replace function devart.acts_to_approve(task_id uuid)
returns devart.outside_act[] language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_task devart.tasks;
begin
    v_task := devart_private.visible_task(acts_to_approve.task_id);
    -- An agent may do in the name of one task what strangers wrote in another that it can read.
    select case when r.task_ids is null then 'internal' else 'external' end, r.repository
    into v_task.trust, v_task.repository
    from devart_private.reached_from_outside(array[v_task.id], devart.my_agent_id()) r;
    return array(
        select a from unnest(enum_range(null::devart.outside_act)) a
        where devart_private.requires_approval_outside(v_task, a));
end
$$;
