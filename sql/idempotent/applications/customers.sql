-- The customer and the conversation of a task.

-- The customer and the conversation's concurrency key of a new task, for before_task_insert.
-- Errors: 22023.
create or replace function devart_private.customer_of_new_task(
    p_customer text, p_conversation text, p_parent_task_id uuid, p_run_id uuid,
    p_concurrency_key text, p_concurrency_limit int, out customer text, out concurrency_key text
)
language plpgsql
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_inherited text;
begin
    perform devart_private.check_length('customer', p_customer, 200);
    if p_run_id is not null then
        select r.customer into v_inherited from devart.workflow_runs r where r.id = p_run_id;
    elsif p_parent_task_id is not null then
        select t.customer into v_inherited from devart.tasks t where t.id = p_parent_task_id;
    end if;
    -- The policies refuse a parent that the caller cannot see, without revealing its customer.
    if p_customer <> v_inherited and devart_private.may_see_task(p_parent_task_id) then
        perform devart_private.refuse_argument('customer', 'must be that of the parent task');
    end if;
    customer := coalesce(v_inherited, p_customer);
    if p_conversation is not null then
        perform devart_private.check_length('conversation', p_conversation, 200);
        -- Only the turns that devart creates for an assignment have a parent.
        if num_nonnulls(p_concurrency_key, p_concurrency_limit) > 0
           or p_parent_task_id is not null and (devart_private.is_api_caller() or not exists (
               select from devart.tasks t
               where t.id = p_parent_task_id and t.kind = 'assignment')) then
            perform devart_private.refuse_argument('conversation',
                'cannot be combined with parent_task_id, concurrency_key or concurrency_limit');
        end if;
        concurrency_key := devart_private.conversation_key(p_conversation);
    end if;
end
$$;

-- Lists a new task under its customer and in its conversation, for tasks_after_insert.
-- Errors: those of add_turn.
create or replace function devart_private.record_customer_task(p_task_id uuid)
returns void language plpgsql
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_task devart.tasks;
begin
    select t.* into v_task from devart.tasks t where t.id = p_task_id;
    if v_task.customer is not null then
        insert into devart_private.customer_tasks (task_id, project_id, customer)
        values (v_task.id, v_task.project_id, v_task.customer);
    end if;
    if v_task.conversation is not null then
        perform devart_private.add_turn(v_task);
    end if;
end
$$;

-- Whether a customer may be waiting for the task. Its model calls skip the gateway's pause.
create or replace function devart_private.is_customers_task(p_task_id uuid)
returns boolean language plpgsql stable security definer
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
begin
    return exists (
        select from devart.tasks t
        where t.id = p_task_id and coalesce(t.customer, t.conversation) is not null);
end
$$;

-- For find_tasks: the query for the newest tasks of a conversation, or else of a customer.
create or replace function devart_private.newest_tasks_of_customer(
    p_customer text, p_conversation text, p_condition text, p_before uuid, p_rows int
)
returns text language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return format(
        '(select c.task_id from %s and (select %s from devart.tasks t where t.id = c.task_id) %s
          order by c.task_id desc limit %s)',
        case when p_conversation is null
            then format(
                'devart_private.customer_tasks c where c.project_id = %L and c.customer = %L',
                devart.current_project(), p_customer)
            else format(
                'devart_private.conversation_turns c where c.key_id = %L and not c.is_copy',
                devart_private.concurrency_key_id(
                    devart.current_project(), devart_private.conversation_key(p_conversation))) end,
        p_condition, 'and c.task_id < ' || quote_literal(p_before), p_rows);
end
$$;
