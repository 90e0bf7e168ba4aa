-- How many tasks ended in each hour. Each part of the history is read once, a minute later.

-- For who reads a short time of the history. It is written in the order of time, so that this index
-- costs an append next to nothing, and takes no room. Here, since months make their parts by it
-- (months.sql), and the whole table is younger than its first part.
create index if not exists task_events_at_idx on devart.task_events
    using brin (at) with (pages_per_range = 32, autosummarize = on);

drop function if exists devart_private.ended_between(timestamptz, timestamptz);

-- Tasks that were done or failed after one time and up to another, by the hour. Beside a long
-- history Postgres would start processes for it, each time that somebody looks at the Overview.
create or replace function devart_private.ended_between(p_after timestamptz, p_to timestamptz)
returns table (hour timestamptz, done bigint, failed bigint, project_id uuid) language sql stable
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
    select date_trunc('hour', e.at, 'UTC'), count(*) filter (where e.to_status = 'DONE'),
           count(*) filter (where e.to_status = 'FAILED'), e.project_id
    from devart.task_events e
    where e.at > p_after and e.at <= p_to and e.to_status in ('DONE', 'FAILED')
    group by 1, e.project_id
$$;

-- Counts those of the next hour at most, up to a minute ago. (What commits later than that
-- is in no sum: nothing is decided by it.) Returns how many.
create or replace function devart_private.count_ended_tasks()
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_from timestamptz := (
        select greatest(m.ended_tasks_counted_to, now() - interval '1 day')
        from devart_private.maintenance m);
    v_to timestamptz := least(now() - interval '1 minute', v_from + interval '1 hour');
    v_count int;
begin
    if v_to < v_from + interval '10 seconds' then
        return 0;
    end if;
    with added as (
        insert into devart_private.task_hours as h (hour, done, failed, project_id)
        select e.hour, e.done, e.failed, e.project_id
        from devart_private.ended_between(v_from, v_to) e
        on conflict (project_id, hour) do update
            set done = h.done + excluded.done, failed = h.failed + excluded.failed
        returning 1
    )
    select count(*) into v_count from added;
    update devart_private.maintenance m set ended_tasks_counted_to = v_to where m.only_row;
    return v_count;
end
$$;

-- The last p_hours hours, this one included, the oldest first: what ended, and what was spent. What
-- is not in the sums yet is read from history and ledger.
create or replace function devart_private.last_hours(p_hours int)
returns table (hour timestamptz, done bigint, failed bigint, spent_usd numeric)
language sql stable
set search_path = pg_catalog, pg_temp set jit = off as $$
    with part (hour, done, failed, usd) as (
        select h.hour, h.done, h.failed, 0 from devart_private.task_hours h
        where h.hour > now() - make_interval(hours => p_hours)
          and h.project_id = (select devart.current_project())
        union all
        select e.hour, e.done, e.failed, 0
        from devart_private.ended_between(
            (select greatest(m.ended_tasks_counted_to, now() - interval '15 minutes')
             from devart_private.maintenance m), 'infinity') e
        where e.project_id = (select devart.current_project())
        union all
        select h.hour, 0, 0, h.spent_usd from devart.usage_hours h
        where h.hour > now() - make_interval(hours => p_hours)
          and h.project_id = (select devart.current_project())
        union all
        select date_trunc('hour', c.created_at, 'UTC'), 0, 0, c.amount_usd from devart.charges c
        where c.id > devart_private.summed_up_to()
          and c.project_id = (select devart.current_project())
          and c.kind in ('settle', 'overage', 'adjustment')
    )
    select s, coalesce(sum(p.done), 0)::bigint, coalesce(sum(p.failed), 0)::bigint,
           coalesce(sum(p.usd), 0)
    from generate_series(
        date_trunc('hour', now(), 'UTC') - make_interval(hours => p_hours - 1),
        date_trunc('hour', now(), 'UTC'), interval '1 hour') s
    left join part p on p.hour = s
    group by s order by s
$$;
