-- Advances runs. Each template of a run is a node (devart.run_nodes) that counts its unfinished
-- predecessors. Its tasks are created in the transaction that ends the last of them. Completing a
-- task never locks the run's own row (p_spares_run). If that ends the run, maintain() updates it
-- (due_run_ends.sql). The judge_ functions are native (pg_devart/src/workflows/completion.rs).
--
-- Nodes are numbered in topological order and processed in that order, which prevents deadlocks.
-- Lock order: task, slots, nodes by position, run; then the rows that a task locks
-- (ARCHITECTURE.md).
--
-- No run, however large, may cause the statement that ends a task or the run to time out. If the
-- follow-up work takes too long, as with tens of thousands of tasks, the rest is recorded for
-- maintain(), which continues in batches (devart_private.due_runs, ended_work).

-- Returns the deadline for this statement's follow-up work, after which the rest is left to
-- maintain(). The maximum of 2,000 templates takes a second or two. Using at most half of
-- statement_timeout leaves the other half to a statement that waits for this one.
create or replace function devart_private.leaves_off_at()
returns timestamptz language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return statement_timestamp() + least(
        interval '7 seconds', nullif(current_setting('statement_timeout')::interval, '0') / 2);
end
$$;

-- Ends a node with p_outcome: done, unmet, failed, cascaded or unmerged. Returns the effect: ends
-- (its successors continue), cascades (its successors are skipped), over (the run fails), lingers
-- (the run fails after its open assignments) or compensates (its compensation starts).
create or replace function devart_private.end_node(
    p_run devart.workflow_runs, p_template devart.task_templates, p_outcome text, p_reason text,
    p_spares_run boolean
)
returns text language plpgsql
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_generic_plan
set enable_seqscan = off set enable_hashjoin = off set enable_mergejoin = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_failed_key text;
    v_end jsonb;
begin
    if p_template.compensates then
        v_failed_key := coalesce((
            select t.key from devart.task_templates t
            where t.workflow_id = p_run.workflow_id and t.compensate_with = p_template.key
            limit 1), '');
    end if;
    v_end := devart_private.judge_node_end(
        p_template.key, p_template.when_unmet, p_template.when_exhausted, v_failed_key, p_outcome,
        p_reason);
    update devart.run_nodes n
    set status = (v_end ->> 'status')::devart.task_status, reason = left(p_reason, 10000),
        cascades = (v_end -> 'cascades')::boolean
    where n.run_id = p_run.id and n.position = p_template.position;
    -- maintain() checks for a lingering failure after each end that can make it due. This
    -- transaction could miss a concurrent one.
    if p_template.assign is not null then
        insert into devart_private.due_runs (run_id) values (p_run.id);
    end if;
    if v_end ->> 'effect' <> 'over' then
        return v_end ->> 'effect';
    elsif p_run.reason is null and devart_private.has_open_assignments(p_run.id) then
        perform devart_private.alert_campaign(p_run, v_end ->> 'failure');
        insert into devart_private.due_runs (run_id) values (p_run.id);
        return 'lingers';
    elsif p_spares_run then
        insert into devart_private.due_runs (run_id, failure)
        values (p_run.id, left(v_end ->> 'failure', 10000));
    else
        perform devart_private.fail_run(p_run.id, v_end ->> 'failure');
    end if;
    return 'over';
end
$$;

-- Starts a node whose predecessors have all ended. Returns an effect of end_node, or waits or later
-- as in make_tasks. A failure of the run is only queued in due_runs.
create or replace function devart_private.begin_node(
    p_run devart.workflow_runs, p_template devart.task_templates, p_is_cascaded boolean
)
returns text language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_made record;
begin
    if p_is_cascaded then
        perform devart_private.note_in_run(
            p_run, p_template, 'SKIPPED', 'a dependency was skipped');
        return devart_private.end_node(
            p_run, p_template, 'cascaded', 'a dependency was skipped', true);
    end if;
    select * into v_made from devart_private.try_make_tasks(p_run, p_template);
    if v_made.outcome in ('waits', 'later') then
        return v_made.outcome;
    end if;
    if v_made.outcome not in ('done', 'unmerged') then
        perform devart_private.note_in_run(
            p_run, p_template,
            case when v_made.outcome = 'unmet' and p_template.when_unmet <> 'fail' then 'SKIPPED'
                 else 'FAILED' end::devart.task_status,
            v_made.reason);
    end if;
    return devart_private.end_node(p_run, p_template, v_made.outcome, v_made.reason, true);
end
$$;

-- Returns the positions of the nodes to advance after an effect of end_node.
create or replace function devart_private.due_after(
    p_template devart.task_templates, p_effect text
)
returns int[] language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    if p_effect in ('ends', 'cascades') then
        return p_template.successors;
    elsif p_effect = 'compensates' then
        return array(
            select t.position from devart.task_templates t
            where t.workflow_id = p_template.workflow_id and t.key = p_template.compensate_with);
    end if;
    return '{}';
end
$$;

create or replace function devart_private.lock_of_compensation(p_run_id uuid)
returns bigint language sql immutable parallel safe
set search_path = pg_catalog, pg_temp as $$
    select hashtextextended('devart compensation ' || p_run_id::text, 0)
$$;

-- Ensures that a concurrent fail_run sees a compensation that has just started: fail_run needs both
-- of these locks. In the lock order they come after all nodes.
create or replace function devart_private.show_compensation(p_run_id uuid, p_spares_run boolean)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    if p_spares_run then
        perform devart_private.take_lock(devart_private.lock_of_compensation(p_run_id));
    else
        perform r.id from devart.workflow_runs r where r.id = p_run_id for no key update;
    end if;
end
$$;

-- Tries to take the compensation lock for a caller that has locked the run. Returns false if
-- another transaction is starting a compensation. Workflows without compensation skip it, since
-- Postgres has room for only a few thousand such locks.
create or replace function devart_private.try_lock_compensation(p_run_id uuid)
returns boolean language plpgsql
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
begin
    if not exists (
        select from devart.workflow_runs r
        join devart.task_templates t on t.workflow_id = r.workflow_id
        where r.id = p_run_id and t.compensates
    ) then
        return true;
    end if;
    return devart_private.try_lock(devart_private.lock_of_compensation(p_run_id));
end
$$;

-- Advances an unfinished run. p_due has a node's position once for each of its predecessors that
-- has ended, and p_cascading has the positions that must be skipped as a result. It loops instead
-- of recursing, to handle a long chain of skipped templates. Work remaining at p_until is left to
-- maintain().
create or replace function devart_private.advance_run(
    p_run devart.workflow_runs, p_due int[], p_cascading int[] default '{}',
    p_until timestamptz default null, p_spares_run boolean default false
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_generic_plan
set enable_seqscan = off set enable_hashjoin = off set enable_mergejoin = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_until timestamptz := coalesce(p_until, devart_private.leaves_off_at());
    -- Sorted. The entries before v_next have been processed.
    v_due int[] := array(select u from unnest(p_due) u order by u);
    v_next int := 1;
    v_cascading int[] := p_cascading;
    v_is_failing boolean;
    v_has_failed boolean := false;
    v_compensates boolean := false;
    v_position int;
    v_ended int;
    v_node devart.run_nodes;
    v_template devart.task_templates;
    v_action text;
    v_effect text;
    v_more int[];
begin
    select r.reason is not null or exists (
        select from devart_private.due_runs d where d.run_id = r.id and d.failure is not null)
    into v_is_failing from devart.workflow_runs r
    where r.id = p_run.id and r.status in ('RUNNING', 'PAUSED');
    if not found then
        return;
    end if;
    while v_next <= cardinality(v_due) loop
        if clock_timestamp() > v_until then
            perform devart_private.leave_to_maintain(
                p_run.id, v_due[v_next:], v_cascading, p_spares_run);
            return;
        end if;
        v_position := v_due[v_next];
        v_ended := 0;
        while v_due[v_next] = v_position loop
            v_ended := v_ended + 1;
            v_next := v_next + 1;
        end loop;
        update devart.run_nodes n
        set open_predecessors = n.open_predecessors - v_ended,
            is_cascaded = n.is_cascaded or v_position = any (v_cascading)
        where n.run_id = p_run.id and n.position = v_position and n.status = 'BLOCKED'
        returning n.* into v_node;
        continue when not found or v_node.open_predecessors > 0;
        if v_node.template_id is null then
            v_template := null;
        else
            select t.* into v_template from devart.task_templates t where t.id = v_node.template_id;
        end if;
        v_action := devart_private.judge_ready_node(v_template.compensates, v_is_failing);
        continue when v_action = 'stay_blocked';
        if v_action = 'complete_run' then
            -- Failing or cancelling a task does not wait for the run's lock either.
            if (case when p_spares_run then true
                     else not devart_private.end_if_due(p_run.id) end) then
                insert into devart_private.due_runs (run_id) values (p_run.id);
            end if;
            return;
        end if;
        v_effect := devart_private.begin_node(p_run, v_template, v_node.is_cascaded);
        if v_effect = 'over' then
            -- Continue, because pending compensation tasks must still be created.
            v_is_failing := true;
            v_has_failed := true;
        elsif v_effect = 'later' then
            insert into devart_private.due_runs (run_id) values (p_run.id);
        end if;
        v_compensates := v_compensates or v_template.compensates;
        v_more := devart_private.due_after(v_template, v_effect);
        if v_more <> '{}' then
            v_due := array(select u from unnest(v_due[v_next:] || v_more) u order by u);
            v_next := 1;
        end if;
        if v_effect = 'cascades' then
            v_cascading := v_cascading || v_template.successors;
        end if;
    end loop;
    if v_compensates then
        perform devart_private.show_compensation(p_run.id, p_spares_run);
    end if;
    if v_has_failed and not p_spares_run then
        perform devart_private.fail_run(p_run.id, null);
    end if;
end
$$;

-- Decrements the predecessor counts of these positions like advance_run, but creates no tasks.
-- maintain() starts the nodes that reach zero.
create or replace function devart_private.leave_to_maintain(
    p_run_id uuid, p_due int[], p_cascading int[], p_spares_run boolean
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_generic_plan
set enable_seqscan = off set enable_mergejoin = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
begin
    perform n.position from devart.run_nodes n
    where n.run_id = p_run_id and n.position = any (p_due)
    order by n.position for no key update;
    update devart.run_nodes n
    set open_predecessors = n.open_predecessors - d.ended,
        is_cascaded = n.is_cascaded or n.position = any (p_cascading)
    from (select u as position, count(*)::int as ended from unnest(p_due) u group by u) d
    where n.run_id = p_run_id and n.position = d.position and n.status = 'BLOCKED';
    insert into devart_private.due_runs (run_id) values (p_run_id);
    perform devart_private.show_compensation(p_run_id, p_spares_run)
    where exists (
        select from devart.run_nodes n join devart.task_templates t on t.id = n.template_id
        where n.run_id = p_run_id and n.position = any (p_due) and t.compensates);
end
$$;

-- Continues the deferred work of these due_runs rows for up to two seconds.
create or replace function devart_private.advance_due_runs(p_ids uuid[])
returns int language plpgsql
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_generic_plan
set enable_seqscan = off set enable_hashjoin = off set enable_mergejoin = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_until timestamptz := clock_timestamp() + interval '2 seconds';
    v_run devart.workflow_runs;
    v_takes_up boolean;
    v_due int[];
    v_count int := 0;
begin
    -- Discard the rows of deleted runs.
    delete from devart_private.due_runs d
    where d.id = any (p_ids)
      and not exists (select from devart.workflow_runs r where r.id = d.run_id);
    for v_run in
        select r.* from devart.workflow_runs r
        where r.id in (select d.run_id from devart_private.due_runs d where d.id = any (p_ids))
        -- Longest waiting first, so that a run that always has more work cannot starve the others.
        order by (
            select d.id from devart_private.due_runs d where d.run_id = r.id order by d.id limit 1)
    loop
        exit when clock_timestamp() > v_until;
        with taken as (
            delete from devart_private.due_runs d
            where d.id = any (array(
                select k.id from devart_private.due_runs k
                where k.run_id = v_run.id
                  and (k.failure is null or not exists (
                      select from devart.workflow_runs r
                      where r.id = k.run_id and r.status in ('RUNNING', 'PAUSED')))
                for update skip locked))
            returning d.takes_up
        )
        select coalesce(bool_or(t.takes_up), false) into v_takes_up from taken t;
        -- Reread the run: it may have been retried since the loop began, which adds such rows.
        select r.* into v_run from devart.workflow_runs r
        where r.id = v_run.id and r.status in ('RUNNING', 'PAUSED');
        continue when not found;
        if v_takes_up and not devart_private.requeue_descendants(v_run.id, v_until) then
            insert into devart_private.due_runs (run_id, takes_up) values (v_run.id, true);
            exit;
        end if;
        perform devart_private.give_turns(v_run.id);
        v_due := array(
            select n.position from devart.run_nodes n
            where n.run_id = v_run.id and n.status = 'BLOCKED' and n.open_predecessors = 0
            order by n.position for no key update skip locked);
        -- Proceed as if the last predecessor of each had just ended.
        update devart.run_nodes n set open_predecessors = 1
        where n.run_id = v_run.id and n.position = any (v_due);
        perform devart_private.advance_run(v_run, v_due, '{}', v_until);
        perform devart_private.fail_ended_campaign(v_run);
        v_count := v_count + cardinality(v_due);
        -- Queue the run again for the nodes that were locked.
        insert into devart_private.due_runs (run_id)
        select v_run.id
        where exists (
            select from devart.run_nodes n
            join devart.workflow_runs r on r.id = n.run_id
            left join devart.task_templates t on t.id = n.template_id
            where n.run_id = v_run.id and n.status = 'BLOCKED' and n.open_predecessors = 0
              and r.status in ('RUNNING', 'PAUSED') and (r.reason is null or t.compensates)
        ) and not exists (select from devart_private.due_runs d where d.run_id = v_run.id);
        if v_takes_up then
            perform devart_private.take_up_rest_below(v_run.id, v_until);
        end if;
    end loop;
    return v_count;
end
$$;

create or replace function devart_private.go_on_with_runs(p_limit int)
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    return devart_private.do_rows('advance_due_runs', array(
        select d.id from devart_private.due_runs d
        where d.id <> all ((select devart_private.put_off('advance_due_runs'))::uuid[])
        order by d.id limit p_limit
        for update skip locked));
end
$$;

-- Updates the slot of a fan-out task that ends (p_open -1) or is retried (1). Returns the change to
-- its node's open_parts, which is p_open if the node has no slots.
create or replace function devart_private.count_in_slot(
    p_run_id uuid, p_position int, p_item_index int, p_open int
)
returns int language plpgsql
set search_path = pg_catalog, pg_temp
set enable_seqscan = off set enable_hashjoin = off set enable_mergejoin = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_open int;
begin
    update devart_private.run_slots s set open = s.open + p_open
    where s.run_id = p_run_id and s.position = p_position and s.slot = p_item_index % 32
    returning s.open into v_open;
    return case when not found then p_open
                when v_open = 0 and p_open < 0 then -1
                when v_open = 1 and p_open > 0 then 1
                else 0 end;
end
$$;

-- Called by the extension (pg_devart/src/tasks/runs.rs) when a task of a run ends, or when an ended
-- one is retried (p_ends false). p_went_well is whether it is, or was, DONE or SKIPPED.
-- p_waits_for_nothing and p_task_id determine whether it held a turn that can pass to another task.
-- In a large fan-out, the common case locks only one slot.
create or replace function devart_private.task_of_run_changed(
    p_run_id uuid, p_template_id uuid, p_item_index int, p_ends boolean, p_went_well boolean,
    p_error text, p_waits_for_nothing boolean, p_task_id uuid default null
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_generic_plan
set enable_seqscan = off set enable_hashjoin = off set enable_mergejoin = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_run devart.workflow_runs;
    v_template devart.task_templates;
    v_node devart.run_nodes;
    v_parts int := case when p_ends then -1 else 1 end;
    v_outcome text;
    v_effect text;
begin
    select r.* into v_run from devart.workflow_runs r
    where r.id = p_run_id and r.status in ('RUNNING', 'PAUSED');
    if not found then
        perform devart_private.note_late_merge(p_run_id, p_template_id) where p_went_well;
        return;
    end if;
    select t.* into v_template from devart.task_templates t where t.id = p_template_id;
    if v_run.reason is not null and not v_template.compensates then
        -- The run has failed and is only waiting for its compensation.
        return;
    end if;
    if v_template.assign is not null and p_went_well then
        perform devart_private.note_late_merge(p_run_id, p_template_id);
    end if;
    if p_item_index is not null and v_template.max_parallel is null then
        -- The transaction that ended the node cancels its remaining tasks. It must not wait for a
        -- slot whose holder is waiting for the node.
        if not exists (
            select from devart.run_nodes n
            where n.run_id = p_run_id and n.position = v_template.position
              and n.status = 'IN_PROGRESS'
        ) then
            return;
        end if;
        v_parts := devart_private.count_in_slot(
            p_run_id, v_template.position, p_item_index, v_parts);
        if v_parts = 0 and p_went_well then
            return;
        end if;
    end if;
    update devart.run_nodes n
    set open_parts = n.open_parts + v_parts,
        failed_items = n.failed_items
            + case when p_went_well then 0 when p_ends then 1 else -1 end
    where n.run_id = p_run_id and n.position = v_template.position and n.status = 'IN_PROGRESS'
    returning n.* into v_node;
    if not found then
        return;
    elsif not p_ends then
        if v_template.max_parallel is not null then
            perform devart_private.look_at_turns(p_task_id);
        end if;
        return;
    end if;
    if v_template.assign is null then
        v_outcome := devart_private.judge_node_tasks(
            v_node.items, v_template.min_success, v_node.failed_items, v_node.open_parts > 0);
    elsif v_node.open_parts = 0 then
        select * into v_outcome, p_error
        from devart_private.outcome_of_assignments(v_node, v_template);
    elsif not p_went_well then
        perform devart_private.alert_campaign(
            v_run, concat(t.payload ->> 'repository', ': ', p_error))
        from devart.tasks t where t.id = p_task_id and t.status = 'FAILED';
    end if;
    if v_outcome is null then
        if v_template.max_parallel is null then
            return;
        elsif p_waits_for_nothing or not devart_private.waits_for_turn(p_task_id, (
            select t.open_dependencies from devart.tasks t where t.id = p_task_id)) then
            if not p_went_well or v_template.assign is not null then
                -- If the task is retried, it must wait for a new turn.
                perform devart_private.give_turn_back(p_task_id);
            end if;
            perform devart_private.release_next(v_node);
        elsif p_task_id is null then
            -- The task has been deleted, so it is unknown whether it held a turn.
            insert into devart_private.due_runs (run_id) values (p_run_id);
        end if;
        return;
    end if;
    v_effect := devart_private.end_node(
        v_run, v_template, v_outcome,
        case when v_outcome = 'failed' then coalesce(p_error, 'it was cancelled') end, p_went_well);
    if v_outcome = 'failed' and v_node.open_parts > 0 and v_effect <> 'over' then
        insert into devart_private.ended_work (run_id, template_id, reason)
        values (p_run_id, p_template_id, 'other tasks of its template failed')
        on conflict do nothing;
        if clock_timestamp() < devart_private.leaves_off_at() then
            perform devart_private.cancel_portion(w) from devart_private.ended_work w
            where w.run_id = p_run_id and w.template_id = p_template_id;
        end if;
    end if;
    if v_effect <> 'over' then
        perform devart_private.advance_run(
            v_run, devart_private.due_after(v_template, v_effect),
            case when v_effect = 'cascades' then v_template.successors else '{}' end,
            p_spares_run => p_went_well);
    end if;
end
$$;

-- Counts a task of a run that is deleted before it ends as failed.
create or replace function devart_private.tasks_after_delete_from_run()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.task_of_run_changed(
        old.workflow_run_id, old.template_id, old.item_index, true, false, 'it was deleted',
        old.open_dependencies = 0);
    perform devart_private.look_at_check_of_run(old.workflow_run_id);
    return null;
end
$$;
create or replace trigger tasks_after_delete_from_run after delete on devart.tasks
    for each row when (
        old.template_id is not null
        and old.status not in ('DONE', 'SKIPPED', 'FAILED', 'CANCELLED'))
    execute function devart_private.tasks_after_delete_from_run();

-- Locks the slots and nodes that ending these tasks will change, in order, so that two batches of
-- complete_tasks cannot deadlock.
create or replace function devart_private.lock_runs_to_complete(p_task_ids uuid[])
returns void language plpgsql
set search_path = pg_catalog, pg_temp
set enable_seqscan = off set enable_hashjoin = off set enable_mergejoin = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_run_ids uuid[] := array(
        select distinct r.id
        from devart.tasks t join devart.workflow_runs r on r.id = t.workflow_run_id
        where t.id = any (p_task_ids) and t.template_id is not null
          and r.status in ('RUNNING', 'PAUSED'));
begin
    if v_run_ids = '{}' then
        return;
    end if;
    perform s.slot from devart_private.run_slots s
    where (s.run_id, s.position, s.slot) in (
        select t.workflow_run_id, k.position, t.item_index % 32
        from devart.tasks t join devart.task_templates k on k.id = t.template_id
        where t.id = any (p_task_ids) and t.item_index is not null)
    order by s.run_id, s.position, s.slot for no key update;
    perform n.position from devart.run_nodes n
    where n.run_id = any (v_run_ids) and n.status in ('BLOCKED', 'IN_PROGRESS')
    order by n.run_id, n.position for no key update;
end
$$;
