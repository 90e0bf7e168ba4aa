-- Retries a failed or cancelled run, keeping the work that succeeded.

-- Recounts the unfinished predecessors of each blocked node, and starts the nodes that have none.
-- Used after a retry or a fork, which set the status of nodes directly. p_until is as for
-- advance_run.
create or replace function devart_private.go_on_from_nodes(
    p_run devart.workflow_runs, p_until timestamptz default null
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_due int[];
begin
    update devart.run_nodes n
    set open_predecessors = o.open + (o.open = 0)::int, is_cascaded = o.is_cascaded
    from (
        select w.position, count(*) filter (
            where p.status is not null and p.status not in ('DONE', 'SKIPPED'))::int as open,
            coalesce(bool_or(p.cascades), false) as is_cascaded
        from devart.run_nodes w
        left join devart.task_templates b
            on b.workflow_id = p_run.workflow_id and w.position = any (b.successors)
        left join devart.run_nodes p on p.run_id = w.run_id and p.position = b.position
        where w.run_id = p_run.id and w.status = 'BLOCKED'
        group by w.position
    ) o
    where n.run_id = p_run.id and n.position = o.position and n.status = 'BLOCKED';
    v_due := array(
        select n.position from devart.run_nodes n
        left join devart.task_templates t on t.id = n.template_id
        where n.run_id = p_run.id and n.status = 'BLOCKED' and not coalesce(t.compensates, false)
          and not exists (
              select from devart.task_templates b
              join devart.run_nodes p on p.run_id = n.run_id and p.position = b.position
              where b.workflow_id = p_run.workflow_id and n.position = any (b.successors)
                and p.status not in ('DONE', 'SKIPPED')));
    perform devart_private.advance_run(p_run, v_due, p_until => p_until);
end
$$;

-- Returns the nodes that restart when a run is retried.
create or replace function devart_private.nodes_to_retry(p_run_id uuid)
returns setof devart.run_nodes language sql stable
set search_path = pg_catalog, pg_temp as $$
    select n.* from devart.run_nodes n
    where n.run_id = p_run_id and n.template_id is not null
      and (n.status in ('IN_PROGRESS', 'FAILED')
           or exists (select from devart.task_templates t
                      where t.id = n.template_id and t.compensates and n.status <> 'BLOCKED'))
    order by n.position
$$;

-- Returns the tasks to delete because a retry plans the node again: compensation tasks, and
-- placeholders for a template that could not be rendered (note_in_run). Null means that the node
-- keeps its tasks and reruns them.
create or replace function devart_private.tasks_planned_anew(p_node devart.run_nodes)
returns uuid[] language plpgsql stable
set search_path = pg_catalog, pg_temp
set enable_seqscan = off set enable_hashjoin = off set enable_mergejoin = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
begin
    if not (select k.compensates from devart.task_templates k where k.id = p_node.template_id)
       and exists (
           select from devart_private.tasks_of_node(p_node) t
           where t.attempt > 0 or t.status not in ('FAILED', 'SKIPPED')
              or t.finished_at > t.created_at)
    then
        return null;
    end if;
    return array(
        select t.id from devart.tasks t
        where t.workflow_run_id = p_node.run_id and t.template_id = p_node.template_id
          and t.attempt = 0 and t.status in ('FAILED', 'SKIPPED', 'CANCELLED'));
end
$$;

-- Resets a node for a retry. It then either reruns its unsuccessful tasks with any edits that users
-- made (take_up_tasks), or plans new ones.
create or replace function devart_private.retry_node(p_node devart.run_nodes)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_gone uuid[] := devart_private.tasks_planned_anew(p_node);
begin
    if v_gone is not null then
        delete from devart.tasks t where t.id = any (v_gone);
        p_node.tasks_of := null;
    end if;
    update devart.run_nodes n
    set status = 'BLOCKED', reason = null, overruns = 0, open_parts = 0, failed_items = 0,
        tasks_of = p_node.tasks_of,
        items = case when p_node.tasks_of is not null then n.items end,
        first_task_id = case when p_node.tasks_of is not null then n.first_task_id end,
        last_task_id = case when p_node.tasks_of is not null then n.last_task_id end
    where n.run_id = p_node.run_id and n.position = p_node.position;
end
$$;

-- Requeues a node's unsuccessful tasks and recounts its open ones. Returns waits, done (none were
-- left) or later. later means that one is locked by a transaction that may have seen the run as
-- ended, and so would not update the node.
create or replace function devart_private.take_up_tasks(
    p_node devart.run_nodes, p_template devart.task_templates
)
returns text language plpgsql
set search_path = pg_catalog, pg_temp
set enable_seqscan = off set enable_hashjoin = off set enable_mergejoin = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_locked uuid[] := array(
        select t.id from devart.tasks t
        where t.workflow_run_id = p_node.run_id and t.id between p_node.first_task_id
            and p_node.last_task_id and t.template_id = p_node.template_id
            and t.status not in ('DONE', 'SKIPPED')
        order by t.id for no key update skip locked);
    v_open int;
    v_tasks int;
begin
    select count(*) filter (where t.status not in ('DONE', 'SKIPPED')), count(*)
    into v_open, v_tasks from devart_private.tasks_of_node(p_node) t;
    if v_open <> cardinality(v_locked) then
        return 'later';
    end if;
    -- Do this before the node is IN_PROGRESS, so that the tasks do not update it. They are counted
    -- below.
    update devart.tasks t
    set status = 'TODO', retry_count = 0, rescue_count = 0, run_at = null, finished_at = null,
        agent_id = null, lease_token = null,
        -- Tasks that need approval get their turn after it.
        open_dependencies = case when p_template.max_parallel is null then t.open_dependencies
            else (p_template.needs_approval or o.place > p_template.max_parallel)::int + o.depends
            end
    from (
        select k.id, (
                select count(*)::int
                from devart.task_dependencies d join devart.tasks p on p.id = d.depends_on
                where d.task_id = k.id and p.status not in ('DONE', 'SKIPPED')) as depends,
            row_number() over (order by k.status = 'IN_PROGRESS' desc, k.id) as place
        from devart_private.tasks_of_node(p_node) k
        where k.status not in ('DONE', 'SKIPPED')
    ) o
    where t.id = o.id and t.status in ('FAILED', 'CANCELLED', 'BLOCKED');
    delete from devart_private.run_slots s
    where s.run_id = p_node.run_id and s.position = p_node.position;
    insert into devart_private.run_slots (run_id, position, slot, open)
    select p_node.run_id, p_node.position, t.item_index % 32, count(*)
    from devart_private.tasks_of_node(p_node) t
    where t.status not in ('DONE', 'SKIPPED') and p_template.max_parallel is null
      and devart_private.run_slot_count(v_tasks) is not null
    group by t.item_index % 32;
    update devart.run_nodes n
    set status = 'IN_PROGRESS', failed_items = 0,
        open_parts = coalesce(nullif((
            select count(*) from devart_private.run_slots s
            where s.run_id = p_node.run_id and s.position = p_node.position), 0), v_open),
        -- Search for the next turn from the first task.
        released_to = null, overruns = 0
    where n.run_id = p_node.run_id and n.position = p_node.position;
    -- Some tasks may be waiting for something else and not need the turns assigned here.
    insert into devart_private.due_runs (run_id)
    select p_node.run_id where p_template.max_parallel is not null and v_open > 0;
    return case when v_open = 0 then 'done' else 'waits' end;
end
$$;

-- Records the descendants that a retry must requeue: the failed ones below tasks that will rerun,
-- which would otherwise see the same failures again, and those that were cancelled because a
-- dependency was, such as a task of the run itself.
create or replace function devart_private.note_ended_below(p_run_id uuid)
returns void language sql
set search_path = pg_catalog, pg_temp
set enable_seqscan = off set enable_hashjoin = off set enable_mergejoin = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
    with recursive work (id, is_below, runs_again) as (
        select t.id, false, t.status in ('FAILED', 'CANCELLED') from devart.tasks t
        where t.workflow_run_id = p_run_id and t.kind <> 'assignment'
        union
        select c.id, true, w.runs_again and c.status in ('FAILED', 'CANCELLED')
        from work w join devart.tasks c on c.parent_task_id = w.id
    )
    insert into devart_private.ended_below (run_id, task_id)
    select p_run_id, t.id from work w join devart.tasks t on t.id = w.id
    where w.is_below and case t.status
        when 'FAILED' then w.runs_again
        when 'CANCELLED' then exists (
            select from devart.task_dependencies d join devart.tasks p on p.id = d.depends_on
            -- A task that was cancelled before its dependency stays cancelled.
            where d.task_id = t.id and p.status = 'CANCELLED' and p.finished_at <= t.finished_at)
    end
    on conflict do nothing
$$;

-- Returns the tasks in ended_below that cannot be requeued yet. They depend, directly or not, on a
-- CANCELLED task that is not in ended_below, such as a task of the run itself.
create or replace function devart_private.hindered_below(p_run_id uuid)
returns uuid[] language plpgsql stable
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_generic_plan
set enable_seqscan = off set enable_hashjoin = off set enable_mergejoin = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
begin
    return array(
        with recursive hindered (id) as (
            select b.task_id
            from devart_private.ended_below b
            join devart.task_dependencies d on d.task_id = b.task_id
            join devart.tasks p on p.id = d.depends_on
            where b.run_id = p_run_id and p.status = 'CANCELLED' and not exists (
                select from devart_private.ended_below o
                where o.run_id = p_run_id and o.task_id = p.id)
            union
            select b.task_id
            from hindered h
            cross join devart_private.dependents(h.id) d (id)
            join devart_private.ended_below b on b.run_id = p_run_id and b.task_id = d.id
        )
        select h.id from hindered h);
end
$$;

-- Requeues the descendants that failed or were cancelled with the run (cancel_portion), in batches
-- of 1000 until p_until. Returns whether it requeued all that it could. Locked tasks are skipped,
-- since they are being retried or deleted individually.
create or replace function devart_private.requeue_descendants(p_run_id uuid, p_until timestamptz)
returns boolean language plpgsql
set search_path = pg_catalog, pg_temp
set enable_seqscan = off set enable_hashjoin = off set enable_mergejoin = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_hindered uuid[] := devart_private.hindered_below(p_run_id);
    v_task_ids uuid[];
begin
    loop
        -- Oldest first, so that no task is requeued before its dependencies.
        v_task_ids := array(
            select b.task_id from devart_private.ended_below b
            where b.run_id = p_run_id and b.task_id <> all (v_hindered)
            order by b.task_id limit 1000);
        if v_task_ids = '{}' then
            return true;
        end if;
        if clock_timestamp() > p_until then
            return false;
        end if;
        delete from devart_private.ended_below b
        where b.run_id = p_run_id and b.task_id = any (v_task_ids);
        v_task_ids := array(
            select t.id from devart.tasks t
            where t.id = any (v_task_ids) and t.status in ('FAILED', 'CANCELLED')
            order by t.id for no key update skip locked);
        update devart.tasks t
        set status = 'TODO', retry_count = 0, rescue_count = 0, run_at = null, finished_at = null,
            agent_id = null, lease_token = null
        where t.id = any (v_task_ids);
    end loop;
end
$$;

-- Calls requeue_descendants again after the run's own tasks are requeued, for the descendants that
-- depend on them. maintain() repeats this while the run has pending work.
create or replace function devart_private.take_up_rest_below(p_run_id uuid, p_until timestamptz)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    if exists (select from devart_private.ended_below b where b.run_id = p_run_id) and (
        not devart_private.requeue_descendants(p_run_id, p_until)
        or exists (select from devart_private.due_runs d where d.run_id = p_run_id)
    ) then
        insert into devart_private.due_runs (run_id, takes_up) values (p_run_id, true);
    end if;
end
$$;

-- Retries a failed or cancelled run. Successful tasks are kept and cost nothing more. The others
-- run again with their retry counts reset, including the child tasks that agents created. As at the
-- start of a run, work that takes too long is left to maintain(). A campaign can also be retried
-- while it is open (campaign_retries.sql).
-- Errors: P0002, 55000 it is not failed or cancelled, or its results may have been deleted, 42501.
create or replace function devart.retry_run(run_id uuid)
returns devart.workflow_runs language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_until timestamptz := devart_private.leaves_off_at();
    v_run devart.workflow_runs;
begin
    perform devart_private.require_run_manager(retry_run.run_id);
    perform devart_private.require_active_project(r.project_id)
    from devart.workflow_runs r where r.id = retry_run.run_id;
    if exists (
        select from devart.workflow_runs r
        where r.id = retry_run.run_id and r.status in ('RUNNING', 'PAUSED')
          and devart_private.is_campaign(r.workflow_id)
    ) then
        perform devart_private.retry_open_campaign(retry_run.run_id);
        return (select r from devart.workflow_runs r where r.id = retry_run.run_id);
    end if;
    -- Do this first. It cannot deadlock: maintain() may be cancelling the run's tasks, but waits
    -- for no locks.
    delete from devart_private.ended_work w
    where w.run_id = retry_run.run_id and w.template_id = '00000000-0000-0000-0000-000000000000'
      and exists (select from devart.workflow_runs r
                  where r.id = w.run_id and r.status in ('FAILED', 'CANCELLED'));
    -- Lock tasks before nodes (ARCHITECTURE.md). retry_node deletes these tasks.
    perform devart_private.lock_with_dependents(array(
        select unnest(devart_private.tasks_planned_anew(n))
        from devart_private.nodes_to_retry(retry_run.run_id) n), true);
    perform n.position from devart.run_nodes n where n.run_id = retry_run.run_id
    order by n.position for no key update;
    perform devart_private.hold_results(retry_run.run_id);
    perform devart_private.run_in_state(retry_run.run_id, '{FAILED,CANCELLED}', 'retried');
    perform devart_private.refuse_forgotten_run(retry_run.run_id);
    perform devart_private.take_due_failures(retry_run.run_id);
    perform devart_private.retry_node(n) from devart_private.nodes_to_retry(retry_run.run_id) n;
    -- The last task may have ended during the cancellation. Then only the end node is left.
    update devart.run_nodes n set status = 'BLOCKED'
    where n.run_id = retry_run.run_id and n.template_id is null;
    delete from devart_private.ended_work w
    where w.run_id = retry_run.run_id
      and w.template_id not in (
          select n.template_id from devart.run_nodes n
          where n.run_id = retry_run.run_id and n.template_id is not null
            and n.status not in ('BLOCKED', 'IN_PROGRESS'));
    update devart.workflow_runs r
    set status = case when exists (
                select from devart.stops s where s.scope = 'run' and s.scope_id = r.id)
            then 'PAUSED' else 'RUNNING' end::devart.run_status,
        finished_at = null, reason = null, began_at = now(), pauses = '{}',
        timeout_at = (select now() + make_interval(secs => w.timeout_seconds)
                      from devart.workflows w where w.id = r.workflow_id)
    where r.id = retry_run.run_id
    returning r.* into v_run;
    -- The caller counts as a requester of the run's later approvals
    -- (approvals/approval_deciders.sql).
    insert into devart_private.task_editors (task_id, editor)
    select v_run.id, devart.my_id() where devart.my_id() is not null
    on conflict (task_id, editor) do update set edited_at = excluded.edited_at;
    -- Requeue descendants before the tasks that read their results.
    perform devart_private.note_ended_below(v_run.id);
    if not devart_private.requeue_descendants(v_run.id, v_until) then
        v_until := '-infinity';
    end if;
    perform devart_private.go_on_from_nodes(v_run, v_until);
    perform devart_private.take_up_rest_below(v_run.id, v_until);
    select r.* into v_run from devart.workflow_runs r where r.id = retry_run.run_id;
    return v_run;
end
$$;

-- Refuses to retry a task whose run has continued or ended without it. Errors: 55000.
create or replace function devart_private.refuse_without_run(p_task_id uuid)
returns void language plpgsql
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_run_id uuid;
begin
    select t.workflow_run_id into v_run_id
    from devart.tasks t
    join devart.workflow_runs r on r.id = t.workflow_run_id
    join devart.task_templates k on k.id = t.template_id
    join devart.run_nodes n on n.run_id = r.id and n.position = k.position
    where t.id = p_task_id
      and (n.status <> 'IN_PROGRESS' or r.status not in ('RUNNING', 'PAUSED')
           -- The run has failed, and ends when its compensation finishes.
           or r.reason is not null and not k.compensates);
    if found and not devart_private.release_from_run(p_task_id) then
        perform devart_private.refuse_argument(
            'task_id',
            format('Run %s has continued without this task. Retry the run instead.',
                   v_run_id), '55000');
    end if;
end
$$;
