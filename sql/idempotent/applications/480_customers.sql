-- The customer and the conversation of a task.

-- Errors: 22023.
create or replace function devart_private.assign_customer()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_inherited text;
begin
    perform devart_private.check_length('customer', new.customer, 200);
    if new.workflow_run_id is not null then
        select r.customer into v_inherited from devart.workflow_runs r
        where r.id = new.workflow_run_id;
    elsif new.parent_task_id is not null then
        select t.customer into v_inherited from devart.tasks t where t.id = new.parent_task_id;
    end if;
    -- The policies refuse a parent that the caller cannot see, without revealing its customer.
    if new.customer <> v_inherited and devart_private.may_see_task(new.parent_task_id) then
        perform devart_private.refuse_argument('customer', 'must be that of the parent task');
    end if;
    new.customer := coalesce(v_inherited, new.customer);
    if new.conversation is not null then
        perform devart_private.check_length('conversation', new.conversation, 200);
        if num_nonnulls(new.parent_task_id, new.concurrency_key, new.concurrency_limit) > 0 then
            perform devart_private.refuse_argument('conversation',
                'cannot be combined with parent_task_id, concurrency_key or concurrency_limit');
        end if;
        new.concurrency_key := devart_private.conversation_key(new.conversation);
    end if;
    return new;
end
$$;
-- By its name it runs before tasks_before_insert, which reads the concurrency key.
create or replace trigger tasks_assign_customer before insert on devart.tasks
    for each row when (
        num_nonnulls(new.customer, new.conversation, new.parent_task_id, new.workflow_run_id) > 0)
    execute function devart_private.assign_customer();

-- Errors: those of add_turn, 55000 for a change.
create or replace function devart_private.record_customer()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    if tg_op = 'UPDATE' then
        if (new.customer, new.conversation) is distinct from (old.customer, old.conversation) then
            perform devart_private.refuse_argument(
                'customer', 'and conversation cannot be changed', '55000');
        end if;
        return new;
    end if;
    if new.customer is not null then
        insert into devart_private.customer_tasks (task_id, project_id, customer)
        values (new.id, new.project_id, new.customer);
    end if;
    if new.conversation is not null then
        perform devart_private.add_turn(new);
    end if;
    return null;
end
$$;
create or replace trigger tasks_record_customer after insert on devart.tasks
    for each row when (coalesce(new.customer, new.conversation) is not null)
    execute function devart_private.record_customer();
create or replace trigger tasks_keep_customer before update of customer, conversation
    on devart.tasks for each row execute function devart_private.record_customer();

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
