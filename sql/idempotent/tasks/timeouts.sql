-- The step of maintain() that enforces the timeout_seconds of tasks.

-- Ends attempts that exceeded their task's timeout_seconds, even if the lease is still being
-- renewed. Each counts as a failure, with the backoff of report_task_failure.
create or replace function devart_private.time_out_tasks(p_ids uuid[])
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_base float8 := devart_private.setting_number('retry_base_seconds');
    v_max float8 := devart_private.setting_number('retry_max_seconds');
    v_count int;
begin
    perform devart_private.lock_runs_to_complete(array(
        select t.id from devart.tasks t
        where t.id = any (p_ids) and t.retry_count >= t.max_retries));
    perform devart_private.keep_slots(p_ids);
    update devart.tasks t
    set status = case when t.retry_count < t.max_retries then 'SCHEDULED' else 'FAILED' end
            ::devart.task_status,
        retry_count = t.retry_count + (t.retry_count < t.max_retries)::int,
        run_at = case
            when t.retry_count < t.max_retries then clock_timestamp() + make_interval(
                secs => least(v_max, v_base * 2.0 ^ least(t.retry_count, 60))
                    * (1 + 0.2 * random()))
            else t.run_at
        end,
        finished_at = case when t.retry_count < t.max_retries then null else now() end,
        agent_id = case when t.retry_count < t.max_retries then null else t.agent_id end,
        lease_token = null, lease_expires_at = null,
        last_error = format('attempt %s ran for longer than timeout_seconds, which is %s',
                            t.attempt, t.timeout_seconds)
    where t.id = any (p_ids);
    get diagnostics v_count = row_count;
    return v_count;
end
$$;

create or replace function devart_private.end_overdue_tasks(p_limit int)
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    return devart_private.do_rows('time_out_tasks', array(
        select o.id from devart.tasks o
        where o.status = 'IN_PROGRESS' and o.timeout_seconds is not null
          and o.claimed_at < now() - make_interval(secs => o.timeout_seconds)
          and o.id <> all ((select devart_private.put_off('time_out_tasks'))::uuid[])
        order by o.id limit p_limit
        for no key update skip locked));
end
$$;
