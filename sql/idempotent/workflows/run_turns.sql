-- Enforces max_parallel for fan-outs. A task needs a "turn" to run, and a fan-out has max_parallel
-- turns. A task that awaits approval, is suspended or waits for a retry releases its turn and
-- queues for a new one afterwards. A task that waits for budget keeps its turn, since the other
-- tasks would only request the same budget increase.
--
-- The lack of a turn counts as one of the task's open dependencies (tasks.open_dependencies).

-- Returns the node's unfinished tasks that have a turn and no open dependencies.
create or replace function devart_private.tasks_with_a_turn(p_node devart.run_nodes)
returns setof devart.tasks language sql stable
set search_path = pg_catalog, pg_temp as $$
    select t.* from devart_private.tasks_of_node(p_node) t
    where t.open_dependencies = 0 and t.status <> all (devart_private.finished_statuses())
$$;

-- The number of a campaign's places after a revision, or 0 while it holds after failures. Null if
-- its template's max_parallel applies.
create or replace function devart_private.revised_places(p_node devart.run_nodes)
returns int language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return (
        select coalesce((
            select 0 from devart_private.campaign_failures f
            where (f.project_id, f.name) = (w.project_id, w.name) and f.failures >= 5
        ), (
            select (c.changes -> 'max_open')::int
            from devart.workflows n join devart_private.campaign_revisions c on c.workflow_id = n.id
            where (n.project_id, n.name) = (w.project_id, w.name) and n.version > w.version
              and c.changes ? 'max_open'
            order by n.version desc limit 1))
        from devart.task_templates k join devart.workflows w on w.id = k.workflow_id
        where k.id = p_node.template_id and k.assign is not null);
end
$$;

-- Returns the explanation for a fan-out task that is waiting for its turn (max_parallel), or null
-- for any other task.
create or replace function devart_private.why_not_its_turn(p_task devart.tasks)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    select jsonb_build_object(
        'since', p_task.ready_at, 'movers', devart_private.movers('task', coalesce((
            select jsonb_agg(jsonb_build_object('id', o.id, 'name', o.title, 'status', o.status))
            from (select t.id, t.title, t.status from devart_private.tasks_with_a_turn(n) t
                  where devart_private.may_see_task(t.id) limit 10) o), '[]')),
        'why', format('Waiting for its turn: of the %s tasks of %s, at most %s can run at once.',
        n.items, k.key, coalesce(devart_private.revised_places(n), k.max_parallel)))
    from devart.task_templates k
    join devart.run_nodes n on n.run_id = p_task.workflow_run_id and n.position = k.position
    where k.id = p_task.template_id and k.max_parallel is not null
      and not exists (select from devart.task_dependencies d where d.task_id = p_task.id)
$$;

-- Returns the runs and templates with max_parallel in which some task holds a turn.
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

-- Whether a fan-out task is waiting for its turn: its open_dependencies exceeds its number of
-- unfinished dependencies.
create or replace function devart_private.waits_for_turn(p_task_id uuid, p_open_dependencies int)
returns boolean language plpgsql stable
set search_path = pg_catalog, pg_temp
set enable_seqscan = off set enable_hashjoin = off set enable_mergejoin = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
begin
    -- Avoid a join, whose plan might start by scanning all tasks.
    return p_open_dependencies > (
        select count(*) from devart.task_dependencies d
        where d.task_id = p_task_id and (
            select p.status from devart.tasks p where p.id = d.depends_on
        ) not in ('DONE', 'SKIPPED'));
end
$$;

-- Returns 1 if a fan-out task had no turn before it lost these dependencies, else 0. The last
-- status of a deleted dependency comes from the task history.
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

-- Returns the first BLOCKED task of a fan-out that is waiting for its turn. With p_locks, locks it
-- and skips locked tasks. enable_sort is off to force an index on the id range. With statistics
-- from before the fan-out, an index on status looks as good, and each finishing task would then
-- read all tasks.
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

-- Gives a turn to the next task of a fan-out, and queues it unless it has other dependencies. The
-- caller has locked the node, which comes after tasks in the lock order, so locked tasks are
-- skipped: their holder may be cancelling them and waiting for the caller. If all are locked,
-- maintain() assigns the turn.
create or replace function devart_private.release_next(p_node devart.run_nodes)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_first uuid := devart_private.next_in_turn(p_node, false);
    v_task_id uuid := devart_private.next_in_turn(p_node, true);
begin
    if devart_private.revised_places(p_node) is not null then
        if devart_private.turns_left(p_node) < 1 then
            return;
        end if;
    end if;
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

-- Releases a task's turn. Returns whether it had one.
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

-- Asks maintain() to reassign a fan-out's turns, after this task has released its turn or started
-- waiting for one.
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

-- Passes a task's turn on while it is suspended or waits for its next attempt
-- (pg_devart/src/tasks/runs.rs). The object that it waits for is already locked, and nodes come
-- earlier in the lock order. So if the node is locked, maintain() passes the turn on instead.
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

-- Returns the number of waiting tasks that could get a turn. Most tasks have no dependencies, which
-- is checked first because it is cheap.
create or replace function devart_private.turns_left(p_node devart.run_nodes)
returns int language sql stable
set search_path = pg_catalog, pg_temp
set enable_seqscan = off set enable_hashjoin = off set enable_mergejoin = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
    select least(
        (select coalesce(devart_private.revised_places(p_node), k.max_parallel)
         from devart.task_templates k where k.id = p_node.template_id)
            - count(*) filter (where not o.has_none),
        count(*) filter (where o.has_none and o.status = 'BLOCKED'))::int
    from (
        select t.status, t.open_dependencies > 0 and case
                when exists (select from devart.task_dependencies d where d.task_id = t.id)
                    then devart_private.waits_for_turn(t.id, t.open_dependencies)
                else true end as has_none
        from devart_private.tasks_of_node(p_node) t
        where t.status <> all (devart_private.finished_statuses())
    ) o
$$;

-- Assigns a run's unused turns. A turn is left unused if all waiting tasks were locked
-- (release_next), its holder was deleted, or no task was waiting. Locked nodes are left to the next
-- call.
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
    -- Reset the cursor, since a task that is waiting again may precede it.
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
