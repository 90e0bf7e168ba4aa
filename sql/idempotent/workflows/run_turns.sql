-- Turns: of the tasks that a template has made for a list, so many are to be had at once
-- (max_parallel). One that waits for people, that its agent left until something happens, or that
-- failed and is tried again later, has none: others go meanwhile, and then it gets in line again.
-- One that waits for money keeps its turn: the others would ask people for the same.
--
-- That a task has no turn is counted among what it waits for (tasks.open_dependencies).

-- Those of them that are open and wait for no other: when one ends, the next comes (max_parallel).
create or replace function devart_private.tasks_with_a_turn(p_node devart.run_nodes)
returns setof devart.tasks language sql stable
set search_path = pg_catalog, pg_temp as $$
    select t.* from devart_private.tasks_of_node(p_node) t
    where t.open_dependencies = 0 and t.status not in ('DONE', 'SKIPPED', 'FAILED', 'CANCELLED')
$$;

-- Of a task that a workflow has made for an element of a list, and whose turn has not come
-- (max_parallel); null for any other.
create or replace function devart_private.why_not_its_turn(p_task devart.tasks)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    select jsonb_build_object(
        'since', p_task.ready_at, 'movers', devart_private.movers('task', coalesce((
            select jsonb_agg(jsonb_build_object('id', o.id, 'name', o.title, 'status', o.status))
            from (select t.id, t.title, t.status from devart_private.tasks_with_a_turn(n) t
                  where devart_private.may_see_task(t.id) limit 10) o), '[]')),
        'why', format('Waiting for its turn: of the %s tasks of %s, at most %s can run at once.',
        n.items, k.key, k.max_parallel))
    from devart.task_templates k
    join devart.run_nodes n on n.run_id = p_task.workflow_run_id and n.position = k.position
    where k.id = p_task.template_id and k.max_parallel is not null
      and not exists (select from devart.task_dependencies d where d.task_id = p_task.id)
$$;

-- The templates of runs that have a task which others like it wait for (max_parallel).
create or replace function devart_private.templates_in_turn()
returns table (run_id uuid, template_id uuid) language sql stable
set search_path = pg_catalog, pg_temp as $$
    select n.run_id, n.template_id
    from devart.workflow_runs r
    join devart.run_nodes n on n.run_id = r.id and n.status = 'IN_PROGRESS'
    join devart.task_templates k on k.id = n.template_id and k.max_parallel is not null
    where r.status in ('RUNNING', 'PAUSED')
      and exists (select from devart_private.tasks_with_a_turn(n))
$$;

-- Whether a task of a fan-out waits for its turn (max_parallel): for more than the tasks that it
-- depends on.
create or replace function devart_private.waits_for_turn(p_task_id uuid, p_open_dependencies int)
returns boolean language plpgsql stable
set search_path = pg_catalog, pg_temp
set enable_seqscan = off set enable_hashjoin = off set enable_mergejoin = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
begin
    -- (No join, which may begin with all tasks.)
    return p_open_dependencies > (
        select count(*) from devart.task_dependencies d
        where d.task_id = p_task_id and (
            select p.status from devart.tasks p where p.id = d.depends_on
        ) not in ('DONE', 'SKIPPED'));
end
$$;

-- 1 for a task of a fan-out that had no turn before it lost these dependencies; 0 for any other. Of
-- those that were deleted themselves the history knows how they stood.
create or replace function devart_private.turns_lacked(p_task_id uuid, p_lost uuid[])
returns int language plpgsql stable
set search_path = pg_catalog, pg_temp
set enable_seqscan = off set enable_hashjoin = off set enable_mergejoin = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_open int;
begin
    select t.open_dependencies into v_open
    from devart.tasks t join devart.task_templates k on k.id = t.template_id
    where t.id = p_task_id and k.max_parallel is not null;
    if not found then
        return 0;
    end if;
    return devart_private.waits_for_turn(p_task_id, v_open - (
        select count(*)::int from unnest(p_lost) l (id)
        where coalesce(
            (select p.status from devart.tasks p where p.id = l.id),
            (select e.to_status from devart.task_events e where e.task_id = l.id
             order by e.id desc limit 1)) not in ('DONE', 'SKIPPED')))::int;
end
$$;

-- The first task of a fan-out that waits for its turn, and for nothing but that or other tasks.
-- p_locks: locks it, and passes over what somebody else has locked. With sorting off, since only
-- the indexes that go by a range of ids give that order: by statistics from before the fan-out, any
-- that has the status looks as good, and each task that ends would read all of them.
create or replace function devart_private.next_in_turn(p_node devart.run_nodes, p_locks boolean)
returns uuid language plpgsql
set search_path = pg_catalog, pg_temp
set enable_seqscan = off set enable_hashjoin = off set enable_mergejoin = off
set enable_bitmapscan = off set enable_sort = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_after uuid := coalesce(p_node.released_to, '00000000-0000-0000-0000-000000000000');
    v_task_id uuid;
begin
    if p_locks then
        select t.id into v_task_id from devart.tasks t
        where t.workflow_run_id = p_node.run_id and t.id > v_after
          and t.id between p_node.first_task_id and p_node.last_task_id
          and t.template_id = p_node.template_id
          and t.open_dependencies > 0 and t.status = 'BLOCKED'
          and devart_private.waits_for_turn(t.id, t.open_dependencies)
        order by t.id limit 1 for no key update skip locked;
    else
        select t.id into v_task_id from devart.tasks t
        where t.workflow_run_id = p_node.run_id and t.id > v_after
          and t.id between p_node.first_task_id and p_node.last_task_id
          and t.template_id = p_node.template_id
          and t.open_dependencies > 0 and t.status = 'BLOCKED'
          and devart_private.waits_for_turn(t.id, t.open_dependencies)
        order by t.id limit 1;
    end if;
    return v_task_id;
end
$$;

-- Lets the next task of a fan-out go, as far as it depends on nothing else. Tasks are locked before
-- nodes, and the caller has the node: who has a task locked may be about to cancel it, and wait for
-- the caller. So one that is free goes before it; if none is, maintain() gives the turn.
create or replace function devart_private.release_next(p_node devart.run_nodes)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_first uuid := devart_private.next_in_turn(p_node, false);
    v_task_id uuid := devart_private.next_in_turn(p_node, true);
begin
    if v_task_id is null then
        insert into devart_private.due_runs (run_id)
        select p_node.run_id where v_first is not null;
        return;
    end if;
    update devart.tasks t
    set open_dependencies = t.open_dependencies - 1,
        status = case when t.open_dependencies = 1 then 'TODO' else t.status end::devart.task_status
    where t.id = v_task_id;
    if v_task_id = v_first then
        update devart.run_nodes n set released_to = v_task_id
        where n.run_id = p_node.run_id and n.position = p_node.position;
    end if;
end
$$;

-- A task gives its turn back. Returns whether it had one.
create or replace function devart_private.give_turn_back(p_task_id uuid)
returns boolean language plpgsql
set search_path = pg_catalog, pg_temp
set enable_seqscan = off set enable_hashjoin = off set enable_mergejoin = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
begin
    update devart.tasks t set open_dependencies = t.open_dependencies + 1
    from devart.task_templates k
    where t.id = p_task_id and k.id = t.template_id and k.max_parallel is not null
      and not devart_private.waits_for_turn(t.id, t.open_dependencies);
    return found;
end
$$;

-- Has maintain() look at the turns of a fan-out, of which this task has given its own back, or
-- waits for one again.
create or replace function devart_private.look_at_turns(p_task_id uuid)
returns void language plpgsql
set search_path = pg_catalog, pg_temp
set enable_seqscan = off set enable_hashjoin = off set enable_mergejoin = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
begin
    insert into devart_private.due_runs (run_id)
    select r.id
    from devart.tasks t
    join devart.task_templates k on k.id = t.template_id
    join devart.workflow_runs r on r.id = t.workflow_run_id
    where t.id = p_task_id and t.open_dependencies > 0 and k.max_parallel is not null
      and r.status in ('RUNNING', 'PAUSED');
end
$$;

-- Lets the next of a fan-out go while an agent leaves this task until something happens, or until
-- its next attempt (pg_devart/src/tasks/runs.rs). What the agent waits for is locked already, and
-- nodes come before that: the turn is passed on at once only if nobody has the node, and else by
-- maintain().
create or replace function devart_private.pass_turn_on(p_task_id uuid)
returns void language plpgsql
set search_path = pg_catalog, pg_temp
set enable_seqscan = off set enable_hashjoin = off set enable_mergejoin = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_node devart.run_nodes;
begin
    if not devart_private.give_turn_back(p_task_id) then
        return;
    end if;
    select n.* into v_node
    from devart.tasks t
    join devart.task_templates k on k.id = t.template_id
    join devart.run_nodes n on n.run_id = t.workflow_run_id and n.position = k.position
    where t.id = p_task_id and n.status = 'IN_PROGRESS'
    for no key update of n skip locked;
    if found then
        perform devart_private.release_next(v_node);
    else
        perform devart_private.look_at_turns(p_task_id);
    end if;
end
$$;

-- How many of the tasks that wait for their turn could have it. Most depend on nothing, which is
-- quickly seen.
create or replace function devart_private.turns_left(p_node devart.run_nodes)
returns int language sql stable
set search_path = pg_catalog, pg_temp
set enable_seqscan = off set enable_hashjoin = off set enable_mergejoin = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
    select least(
        (select k.max_parallel from devart.task_templates k where k.id = p_node.template_id)
            - count(*) filter (where not o.has_none),
        count(*) filter (where o.has_none and o.status = 'BLOCKED'))::int
    from (
        select t.status, t.open_dependencies > 0 and case
                when exists (select from devart.task_dependencies d where d.task_id = t.id)
                    then devart_private.waits_for_turn(t.id, t.open_dependencies)
                else true end as has_none
        from devart_private.tasks_of_node(p_node) t
        where t.status not in ('DONE', 'SKIPPED', 'FAILED', 'CANCELLED')
    ) o
$$;

-- Gives the turns of a run that nobody has had: all that waited were locked (release_next), who had
-- it was deleted, or nobody was in line. What somebody has locked now comes with the next call.
create or replace function devart_private.give_turns(p_run_id uuid)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_positions int[] := array(
        select n.position
        from devart.run_nodes n join devart.task_templates k on k.id = n.template_id
        where n.run_id = p_run_id and n.status = 'IN_PROGRESS' and k.max_parallel is not null);
    v_locked int[] := array(
        select n.position from devart.run_nodes n
        where n.run_id = p_run_id and n.position = any (v_positions)
        order by n.position for no key update skip locked);
    v_position int;
begin
    -- Whoever is in line again may come before all others.
    update devart.run_nodes n set released_to = null
    where n.run_id = p_run_id and n.position = any (v_locked);
    for v_position in
        select n.position
        from devart.run_nodes n, generate_series(1, devart_private.turns_left(n))
        where n.run_id = p_run_id and n.position = any (v_locked)
    loop
        perform devart_private.release_next(n) from devart.run_nodes n
        where n.run_id = p_run_id and n.position = v_position;
    end loop;
    insert into devart_private.due_runs (run_id)
    select p_run_id where cardinality(v_locked) < cardinality(v_positions);
end
$$;
