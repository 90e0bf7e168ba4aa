-- Batch processing that isolates failing rows. A row that fails is deferred with its error, and the
-- others are processed. p_step names a function in devart_private that takes an array of ids and
-- returns how many it processed.

-- Returns the rows that are currently deferred for p_step. Exclude them with `id <> all ((select
-- devart_private.put_off('step'))::uuid[])`, which calls this only if there is a candidate row.
create or replace function devart_private.put_off(p_step text)
returns uuid[] language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return array(
        select p.row_id from devart_private.put_off_rows p
        where p.step = p_step and p.retry_at > now());
end
$$;

-- Returns whether an error is transient instead of caused by the row, so that a retry may succeed.
create or replace function devart_private.is_transient_error(p_sqlstate text)
returns boolean language sql immutable parallel safe
set search_path = pg_catalog, pg_temp as $$
    select left(p_sqlstate, 2) in ('08', '25', '40', '53', '57', '58')
        or p_sqlstate in ('55P03', '55006')
$$;

-- Returns whether statement_timeout has elapsed, to distinguish a timeout from a cancel request.
-- The timeout fires only once per statement, so code that catches it must finish soon.
create or replace function devart_private.is_out_of_time()
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    select coalesce(clock_timestamp() >= statement_timestamp() - interval '50 milliseconds'
        + nullif(current_setting('statement_timeout')::interval, '0'), false)
$$;

-- Runs p_step on these rows as one batch. If that fails, runs it on each row in its own
-- subtransaction, for up to two seconds, and leaves the rest for the next call. If the batch hits
-- statement_timeout, the next calls go row by row. The caller must exclude deferred rows. Returns
-- how many were processed. Errors: transient ones (is_transient_error).
create or replace function devart_private.do_rows(p_step text, p_ids uuid[])
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_all constant uuid := '00000000-0000-0000-0000-000000000000';
    v_until timestamptz := clock_timestamp() + interval '2 seconds';
    v_id uuid;
    v_count int := 0;
begin
    if p_ids = '{}' then
        return 0;
    end if;
    if cardinality(p_ids) > 1 and v_all <> all (devart_private.put_off(p_step)) then
        begin
            execute format('select devart_private.%I($1)', p_step) into v_count using p_ids;
            return v_count;
        exception
            when query_canceled then
                if not devart_private.is_out_of_time() then
                    raise;
                end if;
                perform devart_private.put_off_row(p_step, v_all, sqlstate, sqlerrm);
                return 0;
            when others then
                if devart_private.is_transient_error(sqlstate) then
                    raise;
                end if;
        end;
    end if;
    v_count := 0;
    foreach v_id in array p_ids loop
        exit when clock_timestamp() > v_until;
        v_count := v_count + devart_private.do_row(p_step, v_id);
    end loop;
    return v_count;
end
$$;

-- Runs p_step on one row. On failure, defers the row for a minute, doubling each time up to an
-- hour. Errors: as in do_rows.
create or replace function devart_private.do_row(p_step text, p_id uuid)
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_count int;
begin
    execute format('select devart_private.%I($1)', p_step) into v_count using array[p_id];
    delete from devart_private.put_off_rows p where p.step = p_step and p.row_id = p_id;
    return v_count;
exception
    when query_canceled then
        if not devart_private.is_out_of_time() then
            raise;
        end if;
        perform devart_private.put_off_row(p_step, p_id, sqlstate, sqlerrm);
        return 0;
    when others then
        if devart_private.is_transient_error(sqlstate) then
            raise;
        end if;
        perform devart_private.put_off_row(p_step, p_id, sqlstate, sqlerrm);
        return 0;
end
$$;

create or replace function devart_private.put_off_row(
    p_step text, p_id uuid, p_sqlstate text, p_reason text
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    raise log '% of % failed with %: %', p_step, p_id, p_sqlstate, p_reason;
    insert into devart_private.put_off_rows as p (step, row_id, sqlstate, reason, retry_at)
    values (p_step, p_id, p_sqlstate, left(p_reason, 1000), now() + interval '1 minute')
    on conflict (step, row_id) do update
        set failures = least(p.failures, 999999999) + 1, sqlstate = excluded.sqlstate,
            reason = excluded.reason, failed_at = now(),
            retry_at = now() + least(
                interval '1 hour', interval '1 minute' * 2.0 ^ least(p.failures, 10));
end
$$;
