-- Forks: a new run continues from a template of an earlier run and reads that run's results. Those
-- results cannot be deleted while an unfinished run may read them.

-- Starts a new run at the template from_key, and returns its id. It reuses the results of the
-- earlier run's successful templates that do not come after from_key. variables is merged into the
-- earlier run's variables, and without names those to remove.
-- Errors: P0002, 22023 an unknown from_key or variables.<path>, 55000 a predecessor did not
-- succeed, its results may have been deleted, or the workflow is not active, 23505, 42501.
create or replace function devart.fork_run(
    run_id uuid, from_key text, variables jsonb default null, idempotency_key text default null,
    without text[] default '{}'
)
returns uuid language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_from devart.workflow_runs;
    v_position int;
    v_before int[];
    v_after int[];
    v_open text;
    v_started record;
    v_run devart.workflow_runs;
begin
    perform devart_private.require_run_manager(fork_run.run_id);
    perform devart_private.hold_results(fork_run.run_id);
    v_from := devart_private.run_in_state(
        fork_run.run_id, enum_range(null::devart.run_status), 'forked');
    perform devart_private.refuse_forgotten_run(v_from.id);
    select t.position into v_position from devart.task_templates t
    where t.workflow_id = v_from.workflow_id and t.key = fork_run.from_key and not t.compensates;
    if not found then
        perform devart_private.refuse_argument(
            'from_key',
            format('The workflow has no task template with the key %s.',
                   left(fork_run.from_key, 100)));
    end if;
    v_before := array(
        with recursive earlier (position) as (
            select t.position from devart.task_templates t
            where t.workflow_id = v_from.workflow_id and v_position = any (t.successors)
            union
            select t.position from earlier e join devart.task_templates t
                on t.workflow_id = v_from.workflow_id and e.position = any (t.successors)
        )
        select e.position from earlier e);
    v_after := array(
        with recursive later (position) as (
            select v_position
            union
            select u.position from later l
            join devart.task_templates t
                on t.workflow_id = v_from.workflow_id and t.position = l.position,
                unnest(t.successors) u (position)
        )
        select l.position from later l);
    select t.key into v_open
    from devart.run_nodes n join devart.task_templates t on t.id = n.template_id
    where n.run_id = v_from.id and n.position = any (v_before)
      and n.status not in ('DONE', 'SKIPPED')
    limit 1;
    if found then
        perform devart_private.refuse_argument(
            'from_key',
            format('Cannot fork from this task template: it comes after %s, which did not succeed '
                   'in that run.', v_open), '55000');
    end if;
    select * into v_started from devart_private.start_run(
        v_from.workflow_id,
        (v_from.variables - array(select unnest(fork_run.without)))
            || coalesce(fork_run.variables, '{}'),
        fork_run.idempotency_key, devart.my_id(),
        jsonb_build_object('forked_from', v_from.id, 'from_key', fork_run.from_key,
                           'trust', v_from.trust, 'repository', v_from.repository)
            -- Omit a null priority: this object is part of the digest that an idempotency key
            -- compares.
            || jsonb_strip_nulls(jsonb_build_object('priority', v_from.priority)));
    v_run := v_started.run;
    if not v_started.is_new then
        return v_run.id;
    end if;
    perform devart_private.link_as(v_from.id, null, v_run.id);
    update devart.run_nodes n
    set status = o.status, reason = o.reason, is_cascaded = o.is_cascaded, cascades = o.cascades,
        items = o.items,
        tasks_of = o.tasks_of, first_task_id = o.first_task_id, last_task_id = o.last_task_id
    from devart.run_nodes o
    where o.run_id = v_from.id and o.position <> all (v_after)
      and o.status in ('DONE', 'SKIPPED') and o.template_id is not null
      and not (select t.compensates from devart.task_templates t where t.id = o.template_id)
      and n.run_id = v_run.id and n.position = o.position;
    perform devart_private.go_on_from_nodes(v_run);
    return v_run.id;
end
$$;

-- Locks a run and the runs whose results it reads, in id order, before a fork or a retry. This
-- keeps those results from being deleted (tasks_before_delete_from_run). It also updates the rows,
-- so that a deleting transaction with an older snapshot fails with 40001.
create or replace function devart_private.hold_results(p_run_id uuid)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_run_ids uuid[] := array(
        select r.id from devart.workflow_runs r
        where r.id in (
            select p_run_id
            union select n.tasks_of from devart.run_nodes n where n.run_id = p_run_id)
        order by r.id for no key update);
begin
    update devart.workflow_runs r set began_at = r.began_at where r.id = any (v_run_ids);
end
$$;

-- Returns an unfinished run that may read the task's result, either its own or a fork of it. Null
-- if there is none.
create or replace function devart_private.reader_of_task(p_task devart.tasks)
returns uuid language plpgsql stable
set search_path = pg_catalog, pg_temp
set enable_seqscan = off set enable_hashjoin = off set enable_mergejoin = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
begin
    return (
        with recursive readers (id, status) as (
            select r.id, r.status from devart.workflow_runs r where r.id = p_task.workflow_run_id
            union
            select f.id, f.status
            from readers r join devart.workflow_runs f on f.forked_from = r.id
        )
        select r.id from readers r
        where r.status in ('RUNNING', 'PAUSED') and (
            r.id = p_task.workflow_run_id or exists (
                select from devart.run_nodes n join devart.task_templates k
                    on k.id = n.template_id and k.position = n.position
                where n.run_id = r.id and k.id = p_task.template_id
                  and n.tasks_of = p_task.workflow_run_id))
        limit 1);
end
$$;

-- Locks the ended runs of tasks that are about to be deleted, in id order like hold_results. The
-- trigger below would otherwise lock them one by one in the order of the tasks.
create or replace function devart_private.keep_runs_ended(p_task_ids uuid[])
returns void language plpgsql
set search_path = pg_catalog, pg_temp
set enable_seqscan = off set enable_hashjoin = off set enable_mergejoin = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
begin
    perform r.id from devart.workflow_runs r
    where r.id in (select t.workflow_run_id from devart.tasks t where t.id = any (p_task_ids))
      and r.status not in ('RUNNING', 'PAUSED')
    order by r.id for share;
end
$$;

-- Refuses to delete a task whose result its run, or a fork of that run, may still read.
-- Errors: 55000.
create or replace function devart_private.tasks_before_delete_from_run()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_reader uuid := devart_private.reader_of_task(old);
begin
    if v_reader is null then
        -- Wait for a concurrent fork or retry, which has locked this run (hold_results).
        perform r.id from devart.workflow_runs r where r.id = old.workflow_run_id for share;
        v_reader := devart_private.reader_of_task(old);
    end if;
    if v_reader is not null then
        perform devart_private.refuse_argument(
            'task_id',
            format('Run %s has not ended and may still read the result of this task.',
                   v_reader), '55000');
    end if;
    return old;
end
$$;
create or replace trigger tasks_before_delete_from_run before delete on devart.tasks
    for each row when (
        old.template_id is not null and old.status in ('DONE', 'SKIPPED', 'FAILED', 'CANCELLED'))
    execute function devart_private.tasks_before_delete_from_run();
