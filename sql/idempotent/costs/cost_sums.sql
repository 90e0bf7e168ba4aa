-- Sums of the ledger: the same functions add up what is new for the tables of 0130_costs.sql, and
-- what those do not have yet for who asks now.

drop function if exists
    devart_private.entries_between(uuid, uuid, date),
    devart_private.usage_between(uuid, uuid, date),
    devart_private.units_between(uuid, uuid, date),
    devart_private.task_costs_between(uuid, uuid);

-- Rows of the ledger after one id and up to another, with what their tasks are; p_day: only those
-- of this day; p_project_id: only those of this project.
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
        -- What is older than its constraint may be anything.
        case when jsonb_typeof(c.usage) = 'object' then c.usage::jsonb end, c.project_id
    from devart.charges c left join devart_private.task_kinds k on k.task_id = c.task_id
    where c.id > p_after and c.id <= p_to and c.kind <> 'hold'
      and (p_day is null or (c.created_at at time zone 'UTC')::date = p_day)
      and (p_project_id is null or c.project_id = p_project_id)
$$;

-- What was spent by them, as devart.usage_days has it.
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

-- What was used by them, as devart_private.unit_days has it.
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

-- The same rows as devart_private.report_days has them. The user is the owner of the personal key,
-- or the first user among the creators of the task's ancestors and the task. The customer is a tag.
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

-- What tasks were charged by the same rows, and the day of the first. Not those that are deleted.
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

-- Adds these rows of the ledger to the sums.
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

-- The same of at most p_limit rows that are new; gives how many. Those of the last minute wait
-- (p_margin, as in index_titles): a transaction that has an earlier id may not have committed yet,
-- and the clock may go back a little, as after a failover. (For more: recount_day.)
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
    -- Nobody else adds up the same rows.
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
    -- Never up to a time that a clock has just jumped to: when it is back, what is new would have
    -- earlier ids, and be in no sum and no answer.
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

-- Adds up the next day again that is over for an hour: rows whose ids the clock had put among those
-- that were added up already are in its sums then. Returns how many days.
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

-- For who drops old rows of the ledger: adds up what it can, and says whether all that was charged
-- before this day (of UTC) is in the sums now. If not, ask again later.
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
