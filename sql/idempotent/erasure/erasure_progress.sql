-- Works through the passes of erasures, a short transaction at a time.

-- Runs the batch of a pass that follows the key p_after. Returns its last key, or null at the end.
create or replace function devart_private.run_erasure_batch(
    p_erasure devart_private.erasures, p_pass record, p_after text
)
returns text language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_rows text := p_pass.among
        || coalesce(' and r.' || p_pass.key || ' > ' || quote_literal(p_after), '');
    -- These two passes use smaller batches, because each of their rows involves many other rows.
    v_size constant int :=
        case when p_pass.name in ('find repetitions', 'expire tasks') then 100 else 1000 end;
    v_is_done boolean;
    v_block bigint;
    v_last text;
    v_statement text;
begin
    if p_pass.source is null then
        execute p_pass.statement into v_is_done using p_erasure;
        return case when not v_is_done then '' end;
    elsif p_pass.key = 'ctid' then
        -- Walk the table by block. This is for tables that lack a suitable index and whose rows do
        -- not move.
        v_block := coalesce((p_after::point)[0], 0) + 100;
        if v_block * current_setting('block_size')::int < pg_relation_size(p_pass.source) then
            v_last := format('(%s,0)', v_block);
        end if;
    else
        execute format(
            'select to_jsonb((select r.%I from %s r where %s order by 1 offset %s limit 1))
                 #>> ''{}''', p_pass.key, p_pass.source, v_rows, v_size - 1)
        into v_last using p_erasure;
    end if;
    v_statement := replace(p_pass.statement, '{batch}',
        v_rows || coalesce(' and r.' || p_pass.key || ' <= ' || quote_literal(v_last), ''));
    if p_pass.source = 'devart.charges' then
        perform devart_private.change_all_months(
            'charges', replace(v_statement, '{source}', '%s'), p_erasure);
    else
        execute replace(v_statement, '{source}', p_pass.source) using p_erasure;
    end if;
    return v_last;
end
$$;

-- Runs batches for about p_time. Returns whether the last pass has ended. A short lock_timeout
-- keeps it from deadlocking with other work or delaying it.
create or replace function devart_private.run_erasure(
    p_erasure_id uuid, p_time interval, p_is_preview boolean
)
returns boolean language plpgsql
set search_path = pg_catalog, pg_temp set lock_timeout = '100ms' set enable_seqscan = off
set enable_hashjoin = off set enable_mergejoin = off set enable_bitmapscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_until constant timestamptz := clock_timestamp() + p_time;
    v_erasure devart_private.erasures;
    v_names text[];
    v_pass record;
    v_name text;
    v_place text;
    v_waiting_for text;
    v_pause interval := '0';
begin
    select e.* into v_erasure from devart_private.erasures e where e.id = p_erasure_id;
    v_names := array(
        select p.name from devart_private.erasure_passes(v_erasure) p
        where not p_is_preview or p.name like 'find %');
    v_name := coalesce(v_erasure.pass, v_names[1]);
    v_place := v_erasure.place;
    while v_name is not null loop
        select e.* into v_erasure from devart_private.erasures e where e.id = p_erasure_id;
        select p.* into strict v_pass from devart_private.erasure_passes(v_erasure) p
        where p.name = v_name;
        -- This pass relies on other transactions seeing the results of the earlier ones.
        exit when v_name = 'await writers' and v_pass.applies
            and v_erasure.pass is distinct from v_name;
        begin
            v_place := case when v_pass.applies
                then devart_private.run_erasure_batch(v_erasure, v_pass, v_place) end;
        exception
        when object_in_use then
            v_waiting_for := sqlerrm;
        when lock_not_available or deadlock_detected then
            v_waiting_for := 'Another transaction holds a lock.';
        -- Without a pause, a batch that times out would come first in every round.
        when query_canceled or others then
            if p_is_preview
               or devart_private.is_transient_error(sqlstate)
                  and not devart_private.is_out_of_time()
            then
                raise;
            end if;
            v_waiting_for := format('The pass "%s" failed and is retried every minute: %s',
                v_name, sqlerrm);
            v_pause := '1 minute';
        end;
        exit when v_waiting_for is not null;
        if v_place is null then
            v_name := v_names[array_position(v_names, v_name) + 1];
        end if;
        exit when clock_timestamp() > v_until;
    end loop;
    update devart_private.erasures e
    set pass = v_name, place = v_place, waiting_for = v_waiting_for, next_at = now() + v_pause
    where e.id = p_erasure_id;
    return v_name is null;
end
$$;

-- The step of maintain() that advances erasures, which take turns. Returns 1 if it ran one, else 0.
create or replace function devart_private.continue_erasures()
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_id uuid;
begin
    perform devart_private.start_due_retention();
    select e.id into v_id from devart_private.erasures e
    where e.finished_at is null and e.next_at <= now() order by e.next_at limit 1;
    if not found then
        return 0;
    end if;
    if devart_private.run_erasure(v_id, '300 milliseconds', false) then
        -- It repeats the earlier erasures of its subject that a restore has undone.
        delete from devart_private.undone_erasures u using devart_private.erasures e
        where e.id = v_id and (u.project_id, u.kind) = (e.project_id, e.kind) and u.id < e.id
          and u.subject_id = coalesce(devart_private.erased_tag_digest(u.id, e.tag), e.subject_id);
        delete from devart_private.erased_tags t where t.erasure_id = v_id;
        delete from devart_private.erasures e where e.id = v_id and e.kind = 'retention';
        update devart_private.erasures e
        set finished_at = clock_timestamp(), tag = null, quotes = null,
            subject_id = case when e.kind <> 'customer' then e.subject_id end
        where e.id = v_id;
        update devart.audit_log l set after = l.after || '{"matched": false}'
        from devart_private.erasures e
        where e.id = v_id and e.counts - 'budgets' = '{}'
          and l.table_name = 'erasures' and l.row_id = v_id::text;
    end if;
    return 1;
end
$$;
