-- Aggregates of the ledger. The same functions add new rows to the summary tables of
-- 0130_costs.sql, and compute at query time the part that those tables do not have yet.

-- The ledger rows after p_after and up to p_to, with the workflow and kind of their tasks. p_day
-- and p_project_id are optional filters.
create or replace function devart_private.entries_between(
    p_after uuid, p_to uuid, p_day date default null, p_project_id uuid default null
)
returns table (
    day date, service_id uuid, agent_id uuid, workflow_id uuid, task_kind text,
    kind devart.charge_kind, amount_usd numeric, usage jsonb, project_id uuid
)
language sql stable
set search_path = pg_catalog, pg_temp as $$
    select
        (c.created_at at time zone 'UTC')::date, c.service_id,
        coalesce(c.agent_id, '00000000-0000-0000-0000-000000000000'),
        coalesce(k.workflow_id, '00000000-0000-0000-0000-000000000000'),
        coalesce(k.kind, ''), c.kind, c.amount_usd,
        -- Rows that predate the constraint on usage may hold any JSON value.
        case when jsonb_typeof(c.usage) = 'object' then c.usage::jsonb end, c.project_id
    from devart.charges c left join devart_private.task_kinds k on k.task_id = c.task_id
    where c.id > p_after and c.id <= p_to and c.kind <> 'hold'
      and (p_day is null or (c.created_at at time zone 'UTC')::date = p_day)
      and (p_project_id is null or c.project_id = p_project_id)
$$;

-- The spending in these ledger rows, in the format of devart.usage_days.
create or replace function devart_private.usage_between(
    p_after uuid, p_to uuid, p_day date default null, p_project_id uuid default null
)
returns setof devart.usage_days language sql stable
set search_path = pg_catalog, pg_temp as $$
    select e.day, e.service_id, e.agent_id, e.workflow_id, e.task_kind, sum(e.amount_usd),
           count(*) filter (where e.kind = 'settle'), e.project_id
    from devart_private.entries_between(p_after, p_to, p_day, p_project_id) e
    where e.kind <> 'release'
    group by e.project_id, e.day, e.service_id, e.agent_id, e.workflow_id, e.task_kind
$$;

-- The units used in these ledger rows, in the format of devart_private.unit_days.
create or replace function devart_private.units_between(
    p_after uuid, p_to uuid, p_day date default null, p_project_id uuid default null
)
returns setof devart_private.unit_days language sql stable
set search_path = pg_catalog, pg_temp as $$
    select e.day, e.service_id, e.agent_id, e.workflow_id, e.task_kind, left(u.key, 64),
           sum((u.value #>> '{}')::numeric), e.project_id
    from devart_private.entries_between(p_after, p_to, p_day, p_project_id) e
    cross join lateral jsonb_each(e.usage) u
    where jsonb_typeof(u.value) = 'number'
    group by e.project_id, e.day, e.service_id, e.agent_id, e.workflow_id, e.task_kind,
        left(u.key, 64)
$$;

-- These ledger rows in the format of devart_private.report_days. The user is the owner of the
-- personal key, or else the first user among the creators of the task's ancestors and the task. The
-- customer is a tag.
create or replace function devart_private.report_between(
    p_after uuid, p_to uuid, p_day date default null, p_project_id uuid default null
)
returns setof devart_private.report_days language sql stable
set search_path = pg_catalog, pg_temp set jit = off as $$
    select
        c.project_id, (c.created_at at time zone 'UTC')::date, c.service_id,
        coalesce(c.user_id, case when c.task_id is not null then (
            select u.id from devart.tasks t
            left join devart_private.task_lines l on l.task_id = t.id
            cross join unnest(l.creator_ids || t.created_by) with ordinality u (id, place)
            where t.id = c.task_id and exists (select from auth.users a where a.id = u.id)
            order by u.place limit 1) end, '00000000-0000-0000-0000-000000000000'),
        coalesce(c.key_id, '00000000-0000-0000-0000-000000000000'),
        coalesce(sha256(convert_to(g.tags::text, 'UTF8')), ''), g.tags,
        sum(c.amount_usd), count(*) filter (where c.kind = 'settle')
    from devart.charges c
    cross join lateral (
        select coalesce(case when c.task_id is not null then (
            select devart_private.with_customer(c.tags, t.customer) from devart.tasks t
            where t.id = c.task_id and t.customer is not null) end, c.tags) as tags offset 0) g
    where c.id > p_after and c.id <= p_to and c.kind in ('settle', 'overage', 'adjustment')
      and (p_day is null or (c.created_at at time zone 'UTC')::date = p_day)
      and (p_project_id is null or c.project_id = p_project_id)
    group by 1, 2, 3, 4, 5, 7
$$;

-- Each task's spending in these ledger rows, and the day of its first charge among them. Deleted
-- tasks are omitted.
create or replace function devart_private.task_costs_between(
    p_after uuid, p_to uuid, p_project_id uuid default null
)
returns table (task_id uuid, day date, kind text, spent_usd numeric, project_id uuid)
language sql stable
set search_path = pg_catalog, pg_temp as $$
    select c.task_id, c.day, k.kind, c.spent_usd, k.project_id
    from (
        select c.task_id, min((c.created_at at time zone 'UTC')::date) as day,
               sum(c.amount_usd) as spent_usd
        from devart.charges c
        where c.id > p_after and c.id <= p_to and c.task_id is not null
          and c.kind in ('settle', 'overage', 'adjustment')
          and (p_project_id is null or c.project_id = p_project_id)
        group by c.task_id
    ) c
    join devart_private.task_kinds k on k.task_id = c.task_id
$$;

-- Adds these ledger rows to the summary tables.
create or replace function devart_private.add_charges(p_after uuid, p_to uuid)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    insert into devart.usage_days as d
    select u.* from devart_private.usage_between(p_after, p_to) u
    on conflict (project_id, day, service_id, agent_id, workflow_id, kind) do update
        set spent_usd = d.spent_usd + excluded.spent_usd, calls = d.calls + excluded.calls;
    insert into devart_private.unit_days as d
    select u.* from devart_private.units_between(p_after, p_to) u
    on conflict (project_id, day, service_id, agent_id, workflow_id, kind, unit) do update
        set quantity = d.quantity + excluded.quantity;
    insert into devart.usage_hours as h
    select c.service_id, date_trunc('hour', c.created_at, 'UTC'), sum(c.amount_usd), c.project_id
    from devart.charges c
    where c.id > p_after and c.id <= p_to and c.kind in ('settle', 'overage', 'adjustment')
    group by 1, 2, 4
    on conflict (service_id, hour, project_id) do update
        set spent_usd = h.spent_usd + excluded.spent_usd;
    insert into devart_private.project_windows as w
    select c.window_id, c.project_id, sum(c.amount_usd)
    from devart.charges c
    where c.id > p_after and c.id <= p_to and c.kind in ('settle', 'overage', 'adjustment')
    group by 1, 2
    on conflict (window_id, project_id) do update set spent_usd = w.spent_usd + excluded.spent_usd;
    insert into devart_private.report_days as d
    select r.* from devart_private.report_between(p_after, p_to) r
    on conflict on constraint report_days_pkey do update
        set spent_usd = d.spent_usd + excluded.spent_usd, calls = d.calls + excluded.calls;
    perform devart_private.add_to_tasks(p_after, p_to);
    perform devart_private.add_call_costs(p_after, p_to);
end
$$;

-- Adds at most p_limit new ledger rows to the summary tables, and returns how many. Rows younger
-- than p_margin wait, as in index_titles: a transaction with an earlier id may not have committed
-- yet, and the clock may step back a little, for example after a failover. recount_day repairs
-- larger steps.
create or replace function devart_private.add_up_charges(
    p_limit int, p_margin interval default '1 minute'
)
returns int language plpgsql
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_progress devart_private.ledger_progress;
    v_count int := 0;
    v_last uuid;
begin
    if not exists (
        select from devart.charges c where c.id > (
            select p.indexed_to from devart_private.ledger_progress p)
    ) then
        return 0;
    end if;
    -- The lock keeps two sessions from adding the same rows.
    select p.* into v_progress from devart_private.ledger_progress p for no key update;
    if v_progress.next_to > v_progress.indexed_to
       and devart_private.is_past(v_progress.next_xid) then
        select count(*), (array_agg(b.id order by b.id desc))[1] into v_count, v_last
        from (
            select c.id from devart.charges c
            where c.id > v_progress.indexed_to and c.id <= v_progress.next_to
            order by c.id limit p_limit
        ) b;
        if v_count < p_limit then
            v_last := v_progress.next_to;
        end if;
        if v_count > 0 then
            perform devart_private.add_charges(v_progress.indexed_to, v_last);
        end if;
        v_progress.indexed_to := v_last;
    end if;
    -- Do not advance right after a clock jump. If the clock then went back, new rows would get
    -- earlier ids and be missing from both the sums and the reports.
    if coalesce(v_progress.indexed_to >= v_progress.next_to, true)
       and devart_private.clock_is_steady() then
        v_progress.next_to := devart_private.first_id_at(clock_timestamp() - p_margin);
        v_progress.next_xid := pg_snapshot_xmax(pg_current_snapshot());
    end if;
    update devart_private.ledger_progress p
    set indexed_to = v_progress.indexed_to, next_to = v_progress.next_to,
        next_xid = v_progress.next_xid
    where (p.indexed_to, p.next_to, p.next_xid) is distinct from
          (v_progress.indexed_to, v_progress.next_to, v_progress.next_xid);
    return v_count;
end
$$;

-- Recomputes the sums of the next day that ended at least an hour ago. This picks up rows that a
-- clock step gave ids in the range that was already summed. Returns the number of days (0 or 1).
create or replace function devart_private.recount_day()
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_progress devart_private.ledger_progress;
    v_day date;
    v_from uuid;
begin
    select p.recounted_to + 1 into v_day from devart_private.ledger_progress p;
    if (now() - interval '1 hour') at time zone 'UTC' < v_day + 1
       or not devart_private.clock_is_steady()
       or not devart_private.roll_up_charges(v_day + 1) then
        return 0;
    end if;
    select p.* into v_progress from devart_private.ledger_progress p for no key update;
    v_from := devart_private.first_id_at((v_day - 1)::timestamp at time zone 'UTC');
    delete from devart.usage_days d where d.day = v_day;
    insert into devart.usage_days
    select u.* from devart_private.usage_between(v_from, v_progress.indexed_to, v_day) u;
    delete from devart_private.unit_days d where d.day = v_day;
    insert into devart_private.unit_days
    select u.* from devart_private.units_between(v_from, v_progress.indexed_to, v_day) u;
    delete from devart_private.report_days d where d.day = v_day;
    insert into devart_private.report_days
    select r.* from devart_private.report_between(v_from, v_progress.indexed_to, v_day) r;
    update devart_private.ledger_progress p set recounted_to = v_day where p.is_only_row;
    return 1;
end
$$;

-- Call this before dropping old ledger rows. It sums one batch, and returns whether all charges
-- before the UTC day p_before are in the summary tables. If not, call it again later.
create or replace function devart_private.roll_up_charges(p_before date)
returns boolean language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.add_up_charges(10000);
    return not exists (
        select from devart.charges c
        where c.id > (select p.indexed_to from devart_private.ledger_progress p)
          and c.created_at < p_before::timestamp at time zone 'UTC');
end
$$;
