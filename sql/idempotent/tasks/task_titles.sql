-- The search index of task titles. Titles are copied in batches, a few seconds after their tasks
-- are created. Until then, searches read the tasks directly (task_lists.sql).

-- Applies edits and deletions of tasks to the title index immediately.
create or replace function devart_private.tasks_after_title_change()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
begin
    if tg_op = 'TRUNCATE' then
        truncate devart_private.task_titles;
    elsif tg_op = 'DELETE' then
        delete from devart_private.task_titles s where s.task_id = old.id;
    elsif new.title <> old.title then
        insert into devart_private.task_titles as s (task_id, title) values (new.id, new.title)
        on conflict (task_id) do update set title = excluded.title;
    end if;
    return null;
end
$$;

create or replace trigger tasks_titles_after_delete after delete on devart.tasks
    for each row execute function devart_private.tasks_after_title_change();
create or replace trigger tasks_titles_after_truncate after truncate on devart.tasks
    for each statement execute function devart_private.tasks_after_title_change();

-- Returns a lower bound for all UUIDv7 ids generated at or after this time.
create or replace function devart_private.first_id_at(p_at timestamptz)
returns uuid language plpgsql immutable parallel safe
set search_path = pg_catalog, pg_temp as $$
begin
    return rpad(lpad(to_hex(floor(extract(epoch from p_at) * 1000)::bigint), 12, '0'), 32, '0')
        ::uuid;
end
$$;

-- Returns whether all transactions with ids below p_next_xid have ended. An id from the future
-- comes from another server through a restored dump, and also counts as past.
create or replace function devart_private.is_past(p_next_xid xid8)
returns boolean language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return p_next_xid <= pg_snapshot_xmin(pg_current_snapshot())
        or p_next_xid > pg_snapshot_xmax(pg_current_snapshot());
end
$$;

-- Copies up to p_limit titles into the index. Returns how many. p_margin is the longest time that a
-- statement can take between generating a task id and getting its transaction id.
create or replace function devart_private.index_titles(
    p_limit int, p_margin interval default '10 seconds'
)
returns int language plpgsql
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_progress devart_private.task_title_progress;
    v_count int := 0;
    v_last uuid;
begin
    -- No lock is needed, because a concurrent call would copy the same titles.
    select p.* into v_progress from devart_private.task_title_progress p;
    if devart_private.is_past(v_progress.next_xid) then
        with batch as materialized (
            select t.id, t.title from devart.tasks t
            where t.id > v_progress.indexed_to and t.id <= v_progress.next_to
            order by t.id limit p_limit
        ), added as (
            insert into devart_private.task_titles (task_id, title)
            select b.id, b.title from batch b
            on conflict (task_id) do nothing
        )
        select count(*), (array_agg(b.id order by b.id desc))[1] into v_count, v_last from batch b;
        v_progress.indexed_to := case
            when v_count < p_limit then greatest(v_progress.next_to, v_progress.indexed_to)
            else v_last end;
    end if;
    if v_count > 0 then
        -- Merging in bulk costs a tenth of merging one by one, and spares searches the pending
        -- list.
        perform gin_clean_pending_list('devart_private.task_titles_title_idx');
    end if;
    -- As in add_up_charges, do not advance to a time that the clock has just jumped to.
    if coalesce(v_progress.indexed_to >= v_progress.next_to, true)
       and exists (select from devart.tasks t where t.id > v_progress.indexed_to)
       and devart_private.clock_is_steady() then
        v_progress.next_to := devart_private.first_id_at(clock_timestamp() - p_margin);
        v_progress.next_xid := pg_snapshot_xmax(pg_current_snapshot());
    end if;
    update devart_private.task_title_progress p
    set indexed_to = v_progress.indexed_to, next_to = v_progress.next_to,
        next_xid = v_progress.next_xid
    where (p.indexed_to, p.next_to, p.next_xid) is distinct from
          (v_progress.indexed_to, v_progress.next_to, v_progress.next_xid);
    return v_count;
end
$$;
