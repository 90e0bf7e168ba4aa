-- Retries the assignments of a run. Each begins a new turn, so its old turns are not requeued.

-- Whether a retry of its run takes an assignment. One that a user cancelled stays cancelled.
create or replace function devart_private.is_retried_with_run(p_task devart.tasks)
returns boolean language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return p_task.status = 'FAILED' or p_task.status = 'CANCELLED' and exists (
        select from devart_private.assignments a
        where a.task_id = p_task.id and a.is_cancelled_with_run);
end
$$;

-- Like take_up_tasks, for assignments. Returns waits, later, or ended if none is open.
create or replace function devart_private.take_up_assignments(
    p_node devart.run_nodes, p_template devart.task_templates
)
returns text language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_open constant uuid[] := array(
        select t.id from devart_private.tasks_of_node(p_node) t
        where t.status <> all (devart_private.finished_statuses())
           or devart_private.is_retried_with_run(t));
begin
    if cardinality(v_open) > cardinality(array(
        select t.id from devart.tasks t where t.id = any (v_open)
        order by t.id for no key update skip locked))
    then
        return 'later';
    end if;
    -- One with a pull request keeps its place. The others get theirs from give_turns.
    update devart.tasks t
    set status = 'TODO', run_at = null, finished_at = null,
        open_dependencies = (p_template.max_parallel is not null
            and (devart_private.issue_of_assignment(t.id)).pull_state is distinct from 'open')::int
            + (select count(*) from devart.task_dependencies d
               where d.task_id = t.id and devart_private.is_open_dependency(d.depends_on))
    where t.id = any (v_open) and t.status in ('FAILED', 'CANCELLED');
    update devart.run_nodes n
    set status = 'IN_PROGRESS', released_to = null, overruns = 0, open_parts = c.open,
        failed_items = c.failed
    from (
        select count(*) filter (where t.status <> all (devart_private.finished_statuses())) as open,
            count(*) filter (where t.status in ('FAILED', 'CANCELLED')) as failed
        from devart_private.tasks_of_node(p_node) t) c
    where n.run_id = p_node.run_id and n.position = p_node.position
    returning n.* into p_node;
    insert into devart_private.due_runs (run_id) values (p_node.run_id);
    return case when p_node.open_parts = 0 then 'ended' else 'waits' end;
end
$$;

-- The nodes with assignments that a retry of an open run looks at.
create or replace function devart_private.campaign_nodes_to_retry(p_run_id uuid)
returns setof devart.run_nodes language sql stable
set search_path = pg_catalog, pg_temp as $$
    select n.* from devart.run_nodes n join devart.task_templates k on k.id = n.template_id
    where n.run_id = p_run_id and k.assign is not null
      and (n.status = 'FAILED' and k.when_exhausted = 'fail_run'
           or n.status = 'IN_PROGRESS' and exists (
               select from devart_private.tasks_of_node(n) t where t.status = 'FAILED'))
    order by n.position
$$;

-- retry_run for a campaign that has not ended. Errors: 55000.
create or replace function devart_private.retry_open_campaign(p_run_id uuid)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_failed constant uuid[] := array(
        select t.id from devart_private.campaign_nodes_to_retry(p_run_id) n,
            devart_private.tasks_of_node(n) t
        where t.status = 'FAILED');
    v_run devart.workflow_runs;
begin
    perform devart_private.lock_with_dependents(v_failed, true);
    perform from devart.run_nodes n where n.run_id = p_run_id order by n.position for no key update;
    v_run := devart_private.run_in_state(p_run_id, '{RUNNING,PAUSED}', 'retried now. Try again');
    if v_run.reason is not null or devart_private.has_due_failure(p_run_id) then
        perform devart_private.refuse_argument(
            'run_id', 'The run is about to fail. Retry it when it has ended.', '55000');
    elsif not exists (select from devart_private.campaign_nodes_to_retry(p_run_id)) then
        perform devart_private.refuse_argument(
            'run_id', 'The campaign is open, and none of its assignments has failed.', '55000');
    end if;
    update devart.tasks t set status = 'TODO', run_at = null, finished_at = null
    from devart.run_nodes n
    where t.id = any (v_failed) and t.status = 'FAILED' and n.run_id = p_run_id
      and n.template_id = t.template_id and n.status = 'IN_PROGRESS';
    perform devart_private.retry_node(n) from devart_private.campaign_nodes_to_retry(p_run_id) n
    where n.status = 'FAILED';
    if found then
        perform devart_private.go_on_from_nodes(v_run);
    end if;
end
$$;

-- Lets a user retry an assignment that its run has left behind, such as a declined one. It then
-- runs on its own, within the run's budget. False if only a retry of the run may take the task.
create or replace function devart_private.release_from_run(p_task_id uuid)
returns boolean language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    update devart.tasks t
    set open_dependencies = t.open_dependencies
        - devart_private.waits_for_turn(t.id, t.open_dependencies)::int
    from devart_private.assignments a, devart.run_nodes n
    where t.id = p_task_id and a.task_id = t.id and n.run_id = t.workflow_run_id
      and n.template_id = t.template_id
      and (n.status in ('DONE', 'SKIPPED') or not devart_private.is_retried_with_run(t));
    if found and exists (
        select from devart.tasks t
        where t.id = p_task_id and devart_private.is_over(t.workflow_run_id, t.template_id)
    ) then
        perform devart_private.refuse_argument(
            'task_id', 'Its run has just ended. Try again in a few seconds.', '55000');
    end if;
    return found;
end
$$;
