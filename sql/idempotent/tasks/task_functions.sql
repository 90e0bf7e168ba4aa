-- Creating, editing, deleting, cancelling and retrying tasks. Creation runs as the caller, under
-- the policies. The worker functions, from claim to completion, are native: pg_devart/src/tasks.

-- Creates one task. Amounts are in US dollars.
-- - priority: if null, the parent's, or MEDIUM without a parent.
-- - traceparent: the task's trace, in W3C Trace Context format.
-- - timeout_seconds: the limit for each attempt, regardless of heartbeats. Null means no limit.
-- - concurrency_key: at most concurrency_limit tasks with this key run at once, by default one.
-- - replaces, on_question, lease_seconds, last_turn: for a turn of a conversation (equip_new_turn).
-- - untrusted: the task's content is untrusted input, so its trust is external.
-- - idempotency_key: the same key from the same caller returns the first task, as long as it
--   exists. A child that an agent created is also returned to another agent in a later attempt of
--   its parent. With a task token, keys are scoped to the task and prefixed with its id.
-- Errors: 22023 and 23514 invalid argument, 23503 unknown parent, service or dependency, 23505 the
-- key was used with other arguments (a retry may change traceparent and last_turn), 42501.
--
-- Runs with the caller's privileges and without a pinned search_path, which would add a twentieth
-- to its cost. Every name is qualified instead, including operators.
create or replace function devart.create_task(
    title text,
    description text default null,
    priority devart.task_priority default null,
    payload jsonb default '{}',
    parent_task_id uuid default null,
    service_id uuid default null,
    required_capabilities text[] default '{}',
    run_at timestamptz default null,
    max_retries int default 3,
    estimated_cost_usd numeric default null,
    depends_on uuid[] default '{}',
    needs_approval boolean default false,
    idempotency_key text default null,
    traceparent text default null,
    timeout_seconds int default null,
    concurrency_key text default null,
    concurrency_limit int default null,
    customer text default null,
    conversation text default null,
    budget_usd numeric default null,
    files uuid[] default null,
    replaces uuid default null,
    on_question text default null,
    lease_seconds int default null,
    untrusted boolean default false,
    last_turn uuid default null
)
returns devart.tasks language plpgsql as $$
#variable_conflict use_column
declare
    v_task devart.tasks;
    v_digest bytea;
    v_key text;
    -- Holds the row as one column. Splitting it into its columns costs a fifteenth of the insert.
    v_created record;
    v_is_known boolean := false;
    v_may_repeat boolean;
begin
    if create_task.idempotency_key is not null then
        v_digest := devart.task_request_digest(
            create_task.title, create_task.description, create_task.priority, create_task.payload,
            create_task.parent_task_id, create_task.service_id, create_task.required_capabilities,
            create_task.run_at, create_task.max_retries, create_task.estimated_cost_usd,
            create_task.depends_on, create_task.needs_approval, create_task.timeout_seconds);
        if pg_catalog.num_nonnulls(
            create_task.customer, create_task.conversation, create_task.budget_usd,
            create_task.files[1]) operator(pg_catalog.>) 0
        then
            v_digest := pg_catalog.sha256(v_digest operator(pg_catalog.||) pg_catalog.convert_to(
                pg_catalog.jsonb_build_array(
                    create_task.customer, create_task.conversation,
                    pg_catalog.trim_scale(create_task.budget_usd),
                    coalesce(create_task.files, '{}'))::text, 'UTF8'));
        end if;
        if create_task.replaces is not null or create_task.on_question is not null
           or create_task.lease_seconds is not null then
            v_digest := pg_catalog.sha256(v_digest operator(pg_catalog.||) pg_catalog.convert_to(
                pg_catalog.jsonb_build_array(
                    create_task.replaces, create_task.on_question, create_task.lease_seconds)::text,
                'UTF8'));
        end if;
        if create_task.untrusted then
            v_digest := pg_catalog.sha256(
                v_digest operator(pg_catalog.||) pg_catalog.convert_to('untrusted', 'UTF8'));
        end if;
        -- Prefix a task token's keys with the task id, so that they cannot collide with its
        -- agent's.
        v_key := coalesce(
            devart.my_task_id()::text operator(pg_catalog.||) ':' operator(pg_catalog.||) case
                when pg_catalog.char_length(create_task.idempotency_key) operator(pg_catalog.>) 160
                    then pg_catalog.md5(create_task.idempotency_key::devart.task_idempotency_key)
                else create_task.idempotency_key::devart.task_idempotency_key
            end,
            create_task.idempotency_key);
    end if;
    if v_key is not null then
        -- Makes a repeated request wait for the standbys, as in begin_idempotent.
        perform pg_catalog.pg_logical_emit_message(true, 'devart.repeated', '');
    end if;
    if create_task.parent_task_id is not null then
        -- An SDK derives such a key from the child's content, without the parts that vary. The
        -- number at its end keeps the API from replaying a stored response.
        if v_key operator(pg_catalog.~) 'devart:child:.*@[0-9]+$' then
            v_key := pg_catalog.regexp_replace(v_key, '@[0-9]+$', '');
            v_digest := pg_catalog.sha256(pg_catalog.convert_to(v_key, 'UTF8'));
        end if;
        select c.* into v_task
        from devart.child_of_earlier_attempt(create_task.parent_task_id, v_key) c;
        v_is_known := found;
        if not v_is_known and v_key operator(pg_catalog.~) 'devart:child:' then
            v_may_repeat := devart.may_repeat_child(create_task.parent_task_id, create_task.title);
        end if;
    end if;
    if not v_is_known then
        insert into devart.tasks as t (
            title, description, priority, payload, parent_task_id, service_id,
            required_capabilities, run_at, max_retries, estimated_cost_usd, idempotency_key,
            traceparent, timeout_seconds, request_digest, concurrency_key, concurrency_limit,
            customer, conversation, status
        ) values (
            create_task.title, create_task.description, create_task.priority,
            coalesce(create_task.payload, '{}'), create_task.parent_task_id,
            create_task.service_id, coalesce(create_task.required_capabilities, '{}'),
            create_task.run_at, coalesce(create_task.max_retries, 3),
            create_task.estimated_cost_usd, v_key, create_task.traceparent,
            create_task.timeout_seconds, v_digest,
            create_task.concurrency_key, create_task.concurrency_limit,
            create_task.customer, create_task.conversation,
            case
                when create_task.needs_approval or v_may_repeat then 'AWAITING_APPROVAL'
                when pg_catalog.cardinality(create_task.depends_on) operator(pg_catalog.>) 0
                    then 'BLOCKED'
            end::devart.task_status
        )
        -- Name the index, so that tasks without a key skip the conflict check.
        on conflict (
            coalesce(created_by, '00000000-0000-0000-0000-000000000000'), idempotency_key,
            project_id
        ) where idempotency_key is not null do nothing
        returning t as task into v_created;
        if not found then
            v_is_known := true;
            select t.* into v_task from devart.tasks t
            where t.idempotency_key operator(pg_catalog.=) v_key
              and t.project_id operator(pg_catalog.=) coalesce(
                  (select p.project_id from devart.tasks p
                   where p.id operator(pg_catalog.=) create_task.parent_task_id),
                  (select devart.current_project()))
              and coalesce(t.created_by, '00000000-0000-0000-0000-000000000000')
                  operator(pg_catalog.=)
                  coalesce(devart.my_id(), '00000000-0000-0000-0000-000000000000');
        end if;
    end if;
    if v_is_known then
        -- A task that predates request digests can be compared only by its title.
        if v_task.id is null or v_task.title operator(pg_catalog.<>) create_task.title
           and v_task.request_digest is null
           or v_task.request_digest operator(pg_catalog.<>) v_digest
           -- Arrays compare nulls as equal.
           or v_task.conversation is null and array[v_task.concurrency_key] operator(pg_catalog.<>)
               array[create_task.concurrency_key]
           or coalesce(v_task.concurrency_limit, 1) operator(pg_catalog.<>)
               coalesce(create_task.concurrency_limit, 1) then
            raise exception 'idempotency_key was used for another task'
                using errcode = '23505', detail = '{"field": "idempotency_key"}';
        end if;
        return v_task;
    end if;
    if create_task.budget_usd is not null or create_task.files is not null
       or create_task.replaces is not null or create_task.on_question is not null
       or create_task.lease_seconds is not null or create_task.untrusted
       or create_task.last_turn is not null then
        perform devart.equip_new_task(
            (v_created.task).id, create_task.budget_usd, create_task.files, create_task.replaces,
            create_task.on_question, create_task.lease_seconds, create_task.untrusted,
            create_task.last_turn);
        if create_task.untrusted then
            select t as task into v_created from devart.tasks t
            where t.id operator(pg_catalog.=) (v_created.task).id;
        end if;
    end if;
    if pg_catalog.cardinality(create_task.depends_on) operator(pg_catalog.>) 0 then
        -- Insert in id order, which is the lock order.
        insert into devart.task_dependencies (task_id, depends_on)
        select distinct (v_created.task).id, d from pg_catalog.unnest(create_task.depends_on) d
        order by d;
        select t.* into v_task from devart.tasks t
        where t.id operator(pg_catalog.=) (v_created.task).id;
        return v_task;
    end if;
    return v_created.task;
end
$$;

-- Frees the derived key of a child that failed or was cancelled before its parent was retried,
-- unless the child has begun something irreversible.
create or replace function devart_private.release_child_key(p_parent_task_id uuid, p_key text)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    update devart.tasks t set idempotency_key = null
    where t.id = any (array(select k.id from devart.tasks k where k.idempotency_key = p_key))
      and t.parent_task_id = p_parent_task_id and t.status in ('FAILED', 'CANCELLED')
      and exists (
          select from devart.task_events e
          where e.task_id = p_parent_task_id and e.at >= t.finished_at and (
              e.from_status in ('FAILED', 'CANCELLED')
              or e.from_status = 'IN_PROGRESS' and e.to_status = 'SCHEDULED' and (
                  select p.retry_count > 0 from devart.tasks p where p.id = p_parent_task_id)))
      and not exists (
          select from devart.task_steps s
          where s.task_id = t.id and s.effect = 'once' and s.tries > 0);
end
$$;

-- Returns the child that an agent created with this key, but only to the agent that is running the
-- parent. Two agents cannot create it concurrently, because each would need the parent's lease. A
-- child is an effect, so this commits the parent's model calls. Errors: 55000 it was erased.
create or replace function devart.child_of_earlier_attempt(p_parent_task_id uuid, p_key text)
returns setof devart.tasks language plpgsql security definer
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
begin
    if devart.is_my_task_in_progress(p_parent_task_id) then
        -- With this lock, a cancellation either finds the child or precedes its creation.
        perform from devart.tasks t where t.id = p_parent_task_id for no key update;
        if exists (select from devart.model_calls c where c.task_id = p_parent_task_id) then
            perform devart_private.commit_calls(p_parent_task_id);
        end if;
        if strpos(p_key, 'devart:child:') > 0 then
            perform devart_private.release_child_key(p_parent_task_id, p_key);
        end if;
        return query
        -- Look up by key, which few tasks share. A parent can have thousands of children.
        select t.* from (select * from devart.tasks k where k.idempotency_key = p_key offset 0) t
        where t.parent_task_id = p_parent_task_id
          and exists (select from devart.agents a where a.id = t.created_by)
        order by t.id limit 1;
        if not found and exists (
            select from devart_private.task_copies c
            where c.original_id = p_parent_task_id
              and c.id = devart_private.event_digest(p_parent_task_id::text, p_key)
        ) then
            perform devart_private.refuse_argument('idempotency_key',
                'The child task with this key was erased, and cannot be created again.', '55000');
        end if;
    end if;
end
$$;

-- Returns the SHA-256 of a create request, to recognize a repeated one. It ignores the order of
-- capabilities and dependencies, and an amount's trailing zeros. The payload's size is checked
-- first, because 80 kB of exponents expand to a gigabyte of text. Errors: 22023 payload.
create or replace function devart.task_request_digest(
    p_title text, p_description text, p_priority devart.task_priority, p_payload jsonb,
    p_parent_task_id uuid, p_service_id uuid, p_required_capabilities text[],
    p_run_at timestamptz, p_max_retries int, p_estimated_cost_usd numeric, p_depends_on uuid[],
    p_needs_approval boolean, p_timeout_seconds int
)
returns bytea language sql stable parallel safe
set search_path = pg_catalog, pg_temp as $$
    select sha256(convert_to(jsonb_build_array(
        p_title, p_description, p_priority,
        coalesce(p_payload, '{}')::devart.task_payload::jsonb, p_parent_task_id, p_service_id,
        array(select distinct c from unnest(p_required_capabilities) c order by c),
        extract(epoch from p_run_at), coalesce(p_max_retries, 3),
        trim_scale(p_estimated_cost_usd),
        array(select distinct d from unnest(p_depends_on) d order by d),
        coalesce(p_needs_approval, false), p_timeout_seconds)::text, 'UTF8'))
$$;

-- Creates many tasks in one statement. Each element takes the arguments of create_task, except
-- depends_on, needs_approval, and budget_usd and those after it. Returns the ids in order. A known
-- idempotency_key, even one from the same batch, returns the id of its existing task.
-- Errors: as in create_task; 22023 tasks is not an array of objects, or one has another field.
create or replace function devart.create_tasks(tasks jsonb)
returns setof uuid language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_members constant text[] := array[
        'title', 'description', 'priority', 'payload', 'parent_task_id', 'service_id',
        'required_capabilities', 'run_at', 'max_retries', 'estimated_cost_usd', 'idempotency_key',
        'traceparent', 'timeout_seconds', 'concurrency_key', 'concurrency_limit', 'customer',
        'conversation'];
    v_problem text;
    v_task record;
    v_ids uuid[];
    v_deadlocks int := 0;
begin
    if jsonb_typeof(create_tasks.tasks) is distinct from 'array'
       or jsonb_path_exists(create_tasks.tasks, 'strict $[*] ? (@.type() != "object")') then
        raise exception 'tasks must be an array of objects'
            using errcode = '22023', detail = '{"field": "tasks"}';
    end if;
    -- Reject unsupported fields. Silently ignoring needs_approval would run a task without
    -- approval.
    select m.key into v_problem
    from jsonb_array_elements(create_tasks.tasks) t cross join lateral jsonb_each(t - v_members) m
    where t - v_members <> '{}' and (m.key, m.value) not in (
        ('needs_approval', 'null'), ('needs_approval', 'false'),
        ('depends_on', 'null'), ('depends_on', '[]'))
    limit 1;
    if found then
        raise exception 'tasks must not have %', case
            when v_problem in ('needs_approval', 'depends_on')
                then 'needs_approval or depends_on: create_task has them'
            else to_json(left(v_problem, 100))::text end
            using errcode = '22023', detail = '{"field": "tasks"}';
    end if;
    -- Values are converted to text before their column's type checks them, and a few kilobytes of
    -- exponents can expand to gigabytes. Payloads are checked by their own type. Elements are
    -- checked individually only if the whole array fails the check.
    select r.problem into v_problem
    from jsonb_array_elements(create_tasks.tasks) t
    cross join lateral (
        select devart.readable_json(t - '{payload,unreadable}'::text[]) ->> 'unreadable'
    ) r (problem)
    where jsonb_typeof(devart.readable_json(create_tasks.tasks)) <> 'array'
      and r.problem is not null
    limit 1;
    if found then
        raise exception 'tasks %', v_problem
            using errcode = '22023', detail = '{"field": "tasks"}';
    end if;
    if jsonb_path_exists(
        create_tasks.tasks, 'strict $[*] ? (@.idempotency_key != null)', silent => true)
    then
        loop
            begin
                for v_task in
                    select * from rows from (jsonb_to_recordset(create_tasks.tasks) as (
                        title text, description text, priority devart.task_priority, payload jsonb,
                        parent_task_id uuid, service_id uuid, required_capabilities text[],
                        run_at timestamptz, max_retries int, estimated_cost_usd numeric,
                        idempotency_key text, traceparent text, timeout_seconds int,
                        concurrency_key text, concurrency_limit int, customer text,
                        conversation text
                    )) with ordinality r
                    order by case when v_deadlocks > 0 then r.idempotency_key end, r.ordinality
                loop
                    v_ids[v_task.ordinality] := (select c.id from devart.create_task(
                        v_task.title, v_task.description, v_task.priority, v_task.payload,
                        v_task.parent_task_id, v_task.service_id, v_task.required_capabilities,
                        v_task.run_at, v_task.max_retries, v_task.estimated_cost_usd,
                        idempotency_key => v_task.idempotency_key,
                        traceparent => v_task.traceparent,
                        timeout_seconds => v_task.timeout_seconds,
                        concurrency_key => v_task.concurrency_key,
                        concurrency_limit => v_task.concurrency_limit, customer => v_task.customer,
                        conversation => v_task.conversation) c);
                end loop;
                exit;
            -- Another batch has the same keys in a different order. Retry in key order. Every batch
            -- that retries uses that order, so retries do not deadlock with each other.
            exception when deadlock_detected then
                v_deadlocks := v_deadlocks + 1;
                if v_deadlocks = 20 then
                    raise;
                end if;
            end;
        end loop;
        return query select unnest(v_ids);
        return;
    end if;
    -- Locks an agent's parents, as create_task does.
    perform from (
        select distinct (p #>> '{}')::uuid
        from jsonb_path_query(create_tasks.tasks, '$[*].parent_task_id ? (@ != null)') p order by 1
    ) n (id), devart.child_of_earlier_attempt(n.id, null);
    return query
    insert into devart.tasks as t (
        title, description, priority, payload, parent_task_id, service_id, required_capabilities,
        run_at, max_retries, estimated_cost_usd, traceparent, timeout_seconds,
        concurrency_key, concurrency_limit, customer, conversation, project_id
    )
    select
        n.title, n.description, n.priority, coalesce(n.payload, '{}'), n.parent_task_id,
        n.service_id, coalesce(n.required_capabilities, '{}'), n.run_at,
        coalesce(n.max_retries, 3), n.estimated_cost_usd, n.traceparent,
        n.timeout_seconds, n.concurrency_key, n.concurrency_limit, n.customer, n.conversation,
        (select devart.current_project()) -- The default would run for each row.
    from jsonb_to_recordset(create_tasks.tasks) as n (
        title text, description text, priority devart.task_priority, payload jsonb,
        parent_task_id uuid, service_id uuid, required_capabilities text[], run_at timestamptz,
        max_retries int, estimated_cost_usd numeric, traceparent text, timeout_seconds int,
        concurrency_key text, concurrency_limit int, customer text, conversation text
    )
    returning t.id;
end
$$;

-- Edits a task that is queued, scheduled, blocked, awaiting approval or failed. changes maps
-- columns to new values. Changing approved content requires a new approval.
-- Errors: P0002 no such task, 55000 any other status, 22023 unknown column, 42501.
create or replace function devart.update_task(task_id uuid, changes jsonb)
returns devart.tasks language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_task devart.tasks;
begin
    perform devart_private.check_changes(update_task.changes, array[
        'title', 'description', 'priority', 'payload', 'required_capabilities', 'run_at',
        'max_retries', 'estimated_cost_usd', 'service_id', 'timeout_seconds']);
    v_task := devart_private.task_in_state(
        update_task.task_id, '{BLOCKED,AWAITING_APPROVAL,SCHEDULED,TODO,FAILED}', 'edited');
    v_task := jsonb_populate_record(v_task, update_task.changes);
    update devart.tasks t
    set title = v_task.title, description = v_task.description, priority = v_task.priority,
        payload = v_task.payload, required_capabilities = v_task.required_capabilities,
        run_at = v_task.run_at, max_retries = v_task.max_retries,
        estimated_cost_usd = v_task.estimated_cost_usd, service_id = v_task.service_id,
        timeout_seconds = v_task.timeout_seconds
    where t.id = update_task.task_id
    returning t.* into v_task;
    return v_task;
end
$$;

-- Locks and returns a task, if the caller can write tasks and it is in one of p_states. p_verb
-- names the action in the error message. Errors: P0002, 55000, 42501.
create or replace function devart_private.task_in_state(
    p_task_id uuid, p_states devart.task_status[], p_verb text
)
returns devart.tasks language plpgsql security definer
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_task devart.tasks;
begin
    perform devart_private.require_supervisor('tasks');
    select t.* into v_task from devart.tasks t
    where t.id = p_task_id and devart_private.in_project(t.project_id)
    for no key update;
    if not found then
        perform devart_private.refuse_argument(
            'task_id', format('No task has the id %s.', p_task_id), 'P0002');
    end if;
    if v_task.status <> all (p_states) then
        perform devart_private.refuse_argument(
            'task_id', format('The task is %s and cannot be %s.', v_task.status, p_verb), '55000');
    end if;
    return v_task;
end
$$;

-- Deletes a task that is not running, and cancels its waiting dependents. Its history is kept.
-- Errors: P0002, 55000 in progress, 42501.
create or replace function devart.delete_task(task_id uuid)
returns void language plpgsql security definer
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
begin
    perform devart_private.require_supervisor('tasks');
    -- Lock the task together with the dependents that will be cancelled, in id order.
    perform devart_private.lock_with_dependents(
        devart_private.tasks_in_project(array[delete_task.task_id]), true);
    perform devart_private.task_in_state(
        delete_task.task_id,
        '{BLOCKED,AWAITING_APPROVAL,SCHEDULED,TODO,WAITING,DONE,SKIPPED,FAILED,CANCELLED}',
        'deleted');
    delete from devart.tasks t where t.id = delete_task.task_id;
end
$$;

-- Cancels an unfinished task. If it is running, its lease ends and its worker's calls are refused.
-- Its unfinished descendants are cancelled too, unless `descendants` is false.
-- Errors: P0002, 55000 already finished, 22023 reason is longer than 10,000 characters, 42501.
create or replace function devart.cancel_task(
    task_id uuid, reason text default null, descendants boolean default true
)
returns devart.tasks language plpgsql security definer
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_task devart.tasks;
    v_ids uuid[];
begin
    if char_length(cancel_task.reason) > 10000 then
        perform devart_private.refuse_argument(
            'reason', 'must not be longer than 10,000 characters');
    end if;
    perform devart_private.require_supervisor('tasks');
    v_ids := devart_private.tasks_in_project(array[cancel_task.task_id]);
    -- Lock the task together with the dependents that will be cancelled, in id order.
    if not cancel_task.descendants then
        perform devart_private.lock_with_dependents(v_ids, false);
    else
        perform devart_private.lock_task_trees(v_ids);
    end if;
    perform devart_private.task_in_state(
        cancel_task.task_id, '{BLOCKED,AWAITING_APPROVAL,SCHEDULED,TODO,IN_PROGRESS,WAITING}',
        'cancelled');
    perform set_config('devart.keeps_descendants_of', cancel_task.task_id::text, true)
    where not cancel_task.descendants;
    perform devart_private.cancel_unfinished(v_ids, cancel_task.reason);
    perform set_config('devart.keeps_descendants_of', '', true);
    select t.* into v_task from devart.tasks t where t.id = cancel_task.task_id;
    return v_task;
end
$$;

-- Requeues a failed or cancelled task and resets its retry count. A task that needs approval must
-- be approved again. The descendants that were cancelled with it are requeued too.
-- Errors: P0002, 55000 not failed or cancelled, or it depends on a cancelled task, or its run
-- continued without it, or its project is archived, 42501.
create or replace function devart.retry_task(task_id uuid)
returns devart.tasks language plpgsql security definer
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_task devart.tasks;
    v_cancelled uuid;
begin
    -- A run skips an assignment that was declined, or whose work was merged before.
    v_task := devart_private.task_in_state(retry_task.task_id, case when exists (
            select from devart.tasks t where t.id = retry_task.task_id and t.kind = 'assignment'
              and t.result ->> 'outcome' in ('declined', 'already_merged'))
        then '{SKIPPED,CANCELLED}' else '{FAILED,CANCELLED}' end::devart.task_status[], 'retried');
    perform devart_private.require_active_project(v_task.project_id);
    perform devart_private.refuse_without_run(retry_task.task_id);
    v_cancelled := devart_private.cancelled_dependency(retry_task.task_id);
    if v_cancelled is not null then
        perform devart_private.refuse_argument(
            'task_id',
            format(case when (select t.status from devart.tasks t where t.id = v_cancelled)
                in ('DONE', 'SKIPPED')
                then 'The task depends on assignment %s, which ended without a merge. Create a new '
                    'task instead.'
                else 'The task depends on task %s, which is CANCELLED. Retry that task first.' end,
                v_cancelled), '55000');
    end if;
    update devart.tasks t
    set status = 'TODO', retry_count = 0, rescue_count = 0, run_at = null,
        finished_at = null, agent_id = null, lease_token = null
    where t.id = retry_task.task_id
    returning t.* into v_task;
    return v_task;
end
$$;
