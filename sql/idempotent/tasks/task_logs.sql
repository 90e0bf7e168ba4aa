-- Task logs: lines that the agent appends while it holds the lease.

-- Appends lines to a task's log; levels defaults to info for each. A message is cut at 8,192
-- characters. A task keeps 50,000 lines and 8 MiB over all its attempts: the first line beyond that
-- is replaced by a mark, and later ones are dropped. The task's lock orders concurrent calls, so a
-- reader that polls by seq misses no line.
-- Errors: P0002 no such task, 42501 another agent's, 55P03 not the current lease, 22023 an invalid
-- argument.
create or replace function devart.append_task_logs(
    task_id uuid, lease_token uuid, messages text[], levels text[] default null
)
returns table (accepted int, truncated boolean) language plpgsql security definer
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
#variable_conflict use_variable
declare
    v_max_lines constant int := 50000;
    v_max_bytes constant int := 8 * 1048576;
    v_max_characters constant int := 8192;
    v_attempt int;
    v_last devart.task_logs;
    v_seq int;
    v_bytes bigint;
begin
    perform devart_private.check_list('messages', messages);
    perform devart_private.check_list('levels', levels);
    if messages is null or cardinality(messages) > 1000 then
        perform devart_private.refuse_argument('messages', 'must be a list of at most 1000 lines');
    elsif cardinality(levels) <> cardinality(messages) then
        perform devart_private.refuse_argument('levels', 'must have one element for each message');
    elsif not levels <@ '{debug,info,warning,error}' then
        perform devart_private.refuse_argument('levels', 'must be debug, info, warning or error');
    end if;
    v_attempt := devart_private.lock_lease(task_id, lease_token);
    select l.* into v_last from devart.task_logs l
    where l.task_id = task_id order by l.seq desc limit 1;
    if v_last.truncated then
        return query select 0, true;
        return;
    end if;
    v_seq := coalesce(v_last.seq, 0);
    v_bytes := coalesce(v_last.total_bytes, 0);

    with shortened as (
        select m.n, case when char_length(m.message) > v_max_characters
            then left(m.message, v_max_characters) || ' [line truncated]'
            else m.message end as message
        from unnest(messages) with ordinality m (message, n)
    ), summed as (
        select s.n, s.message, v_bytes + sum(octet_length(s.message)) over (order by s.n) as bytes
        from shortened s
    ), inserted as (
        insert into devart.task_logs as l (task_id, seq, attempt, level, message, total_bytes)
        select task_id, v_seq + s.n, v_attempt, coalesce(levels[s.n], 'info'), s.message, s.bytes
        from summed s where v_seq + s.n <= v_max_lines and s.bytes <= v_max_bytes
        returning l.total_bytes
    )
    select count(*), coalesce(max(i.total_bytes), v_bytes) into accepted, v_bytes from inserted i;

    truncated := accepted < cardinality(messages);
    if truncated then
        insert into devart.task_logs (task_id, seq, attempt, level, message, total_bytes, truncated)
        values (
            task_id, v_seq + accepted + 1, v_attempt, 'warning',
            format('[log truncated: a task keeps at most %s lines and %s MiB]',
                v_max_lines, v_max_bytes / 1048576),
            v_bytes, true);
    end if;
    return next;
end
$$;
