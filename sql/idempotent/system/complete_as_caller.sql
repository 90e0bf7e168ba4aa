-- Batch completion for the API. It assumes the caller's role like the functions in as_caller.sql.

-- Completes the tasks, and returns the error of complete_task for each item (numbered from 1) that
-- was not completed. An item that would have to wait for a lock gets 55P03 without a detail.
-- Results are text, so that one which is not valid jsonb fails only its item.
-- Errors: 42501 for a caller that may complete no task, and for a task token, with which the
-- request could not be repeated.
create or replace function devart_private.complete_tasks_as(
    caller_role text, caller_claims text, task_ids uuid[], lease_tokens uuid[], results text[]
)
returns table (item int, code text, message text, detail text) language plpgsql
set search_path = pg_catalog, pg_temp set lock_timeout = '100ms' as $$
declare
    v_remaining int[];
begin
    -- Makes a batch of repeated requests wait for the standbys, as in begin_idempotent.
    perform pg_logical_emit_message(true, 'devart.repeated', '');
    caller_claims := set_config('request.jwt.claims', caller_claims, true);
    caller_role := set_config('role', caller_role, true);
    if devart.my_task_id() is not null then
        raise exception 'a task token cannot complete a batch; use PUT /api/tasks/{id}/status'
            using errcode = '42501', detail = '{"field": "scope"}';
    end if;
    -- complete_tasks gives all items of one task the same outcome.
    if cardinality(task_ids) = (select count(distinct id) from unnest(task_ids) id) then
        begin
            v_remaining := array(
                select c.ordinality
                from devart.complete_tasks(task_ids, lease_tokens, to_jsonb(results::jsonb[]))
                    with ordinality c
                where c.outcome <> 'DONE');
        exception when others then
            null; -- The loop below finds the item at fault.
        end;
    end if;
    if v_remaining is null then
        -- Raises the errors that concern the caller rather than an item.
        perform devart.complete_tasks('{}', '{}');
        v_remaining := array(
            select i from generate_subscripts(task_ids, 1) i order by task_ids[i], i);
    end if;
    -- Completing items one by one breaks the usual lock order, so keep lock waits very short.
    perform set_config('lock_timeout', '5ms', true);
    foreach item in array v_remaining loop
        begin
            perform devart.complete_task(task_ids[item], lease_tokens[item], results[item]::jsonb);
        exception when others then
            get stacked diagnostics
                code = returned_sqlstate, message = message_text, detail = pg_exception_detail;
            return next;
        end;
    end loop;
end
$$;
