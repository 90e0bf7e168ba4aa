-- Hourly counts of finished tasks. Each history row is counted once, a minute after it is written.

-- Supports queries over a short time range of the history. Rows are written in time order, so a
-- BRIN index is tiny and nearly free on insert. It is created here because new partitions copy
-- their indexes from the parent (months.sql), and the parent table is newer than its first
-- partition.
create index if not exists task_events_at_idx on devart.task_events
    using brin (at) with (pages_per_range = 32, autosummarize = on);

-- Counts by hour the tasks that completed or failed after p_after and up to p_to. Parallelism is
-- off, because with a long history Postgres would start workers on each load of the Overview.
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

-- Adds up to one more hour of history to task_hours, stopping one minute ago. Rows that commit
-- later than that are never counted, which is acceptable because no decision depends on the counts.
-- Returns the number of task_hours rows written.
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

-- Returns finished tasks and spending for the last p_hours hours, including this one, oldest first.
-- Rows that are not aggregated yet are read from the history and the ledger.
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
