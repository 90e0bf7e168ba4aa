-- Monthly partitions of the history (devart.task_events) and the ledger (devart.charges).
-- Partitions are created in advance. An expired one is replaced by a table of the rows that must be
-- kept (docs/operations/retention.md; for the reasons, docs/design/maintenance.md).
--
-- thin_months copies those rows in batches, alongside normal traffic. Swapping partitions briefly
-- locks the whole table, so change_months does it in its own transaction.

-- Returns the partitions of devart.<p_table>, except the default partition.
create or replace function devart_private.months_of(p_table text)
returns table (part regclass, starts_at timestamptz, ends_at timestamptz) language plpgsql stable
set search_path = pg_catalog, pg_temp set timezone = 'UTC' set datestyle = 'ISO, YMD'
set standard_conforming_strings = on as $$
begin
    return query
    select p.part,
           coalesce(substring(p.bounds from 'FROM \(''([^'']+)''\)')::timestamptz, '-infinity'),
           substring(p.bounds from 'TO \(''([^'']+)''\)')::timestamptz
    from (
        select c.oid::regclass as part, pg_get_expr(c.relpartbound, c.oid) as bounds
        from pg_inherits i join pg_class c on c.oid = i.inhrelid
        where i.inhparent = format('devart.%I', p_table)::regclass
        offset 0 -- Stops the planner from calling pg_get_expr for each use of bounds.
    ) p
    where p.bounds <> 'DEFAULT';
end
$$;

-- Returns the table's partition key column.
create or replace function devart_private.time_column(p_table text)
returns name language sql immutable parallel safe
set search_path = pg_catalog, pg_temp as $$
    select case p_table when 'charges' then 'created_at' when 'task_events' then 'at' end::name
$$;

-- Returns the primary key columns of each partition. The parent table has no primary key, because
-- it would have to include the time column.
create or replace function devart_private.key_of_parts(p_table text)
returns text language sql immutable parallel safe
set search_path = pg_catalog, pg_temp as $$
    select case p_table when 'charges' then 'id' when 'task_events' then 'task_id, id' end
$$;

-- Creates a table that can become a partition of devart.<p_table>. It has its indexes and validated
-- constraints from the start, so attaching it needs no scan for them.
create or replace function devart_private.make_part(p_table text, p_name text)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    execute format(
        'create table devart_private.%I (
             like devart.%I including defaults including indexes, primary key (%s))',
        p_name, p_table, devart_private.key_of_parts(p_table));
    execute format('alter table devart_private.%I enable row level security', p_name);
    perform devart_private.add_constraints(p_table, p_name, true);
end
$$;

-- Copies the parent's check constraints to the table: the validated ones or the NOT VALID ones.
create or replace function devart_private.add_constraints(
    p_table text, p_name text, p_are_valid boolean
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_constraint record;
begin
    for v_constraint in
        select k.conname, pg_get_constraintdef(k.oid) as definition from pg_constraint k
        where k.conrelid = format('devart.%I', p_table)::regclass and k.contype = 'c'
          and k.convalidated = p_are_valid
          -- The table may already have it. One created by an older version may not.
          and not exists (
              select from pg_constraint o
              where o.conrelid = format('devart_private.%I', p_name)::regclass
                and o.conname = k.conname)
    loop
        execute format('alter table devart_private.%I add constraint %I %s',
                       p_name, v_constraint.conname, v_constraint.definition);
    end loop;
end
$$;

-- Attaches the table as a partition. NOT VALID constraints are added only at this point, so that
-- older rows that violate them can be kept.
create or replace function devart_private.attach_part(
    p_table text, p_name text, p_starts_at timestamptz, p_ends_at timestamptz
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.add_constraints(p_table, p_name, true);
    perform devart_private.add_constraints(p_table, p_name, false);
    execute format(
        'alter table devart.%I attach partition devart_private.%I for values from (%s) to (%L)',
        p_table, p_name,
        case p_starts_at when '-infinity' then 'minvalue' else quote_literal(p_starts_at) end,
        p_ends_at);
end
$$;

-- Creates the partition for the month that begins at p_starts_at, and moves that month's rows into
-- it from the default partition. If there are too many to move while holding the lock, the month
-- gets no partition and its rows stay in the default one. Returns whether it was created.
create or replace function devart_private.make_month(p_table text, p_starts_at timestamptz)
returns boolean language plpgsql
set search_path = pg_catalog, pg_temp set timezone = 'UTC' as $$
declare
    v_name text := p_table || to_char(p_starts_at, '_YYYY_MM');
    v_ends_at timestamptz := p_starts_at + interval '1 month';
    v_ours text := format('%I >= $1 and %1$I < $2', devart_private.time_column(p_table));
    v_rows int;
begin
    execute format('lock table devart_private.%I in access exclusive mode', p_table || '_other');
    execute format(
        'select count(*) from (select from devart_private.%I o where %s limit 10001) o',
        p_table || '_other', v_ours)
    into v_rows using p_starts_at, v_ends_at;
    if v_rows > 10000 then
        return false;
    end if;
    perform devart_private.make_part(p_table, v_name);
    execute format(
        'with moved as (delete from devart_private.%I o where %s returning o.*)
         insert into devart_private.%I select m.* from moved m',
        p_table || '_other', v_ours, v_name)
    using p_starts_at, v_ends_at;
    perform devart_private.attach_part(p_table, v_name, p_starts_at, v_ends_at);
    return true;
end
$$;

-- Creates any missing partitions for this month and the next. Returns how many.
create or replace function devart_private.make_months(p_table text)
returns int language sql
set search_path = pg_catalog, pg_temp set timezone = 'UTC' as $$
    select count(*) filter (where devart_private.make_month(p_table, s))::int
    from generate_series(
        date_trunc('month', now()), now() + interval '1 month', interval '1 month') s
    where not exists (
        select from devart_private.months_of(p_table) m where m.starts_at <= s and m.ends_at > s)
$$;

-- Returns the oldest partition that has not been thinned yet.
create or replace function devart_private.next_month(p_table text)
returns table (part regclass, starts_at timestamptz, ends_at timestamptz) language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return query
    select m.part, m.starts_at, m.ends_at
    from devart_private.monthly_tables t cross join lateral devart_private.months_of(p_table) m
    where t.table_name = p_table and m.ends_at > t.thinned_to
    order by m.ends_at limit 1;
end
$$;

-- Returns whether the month that ends at p_ends_at can be thinned. Both tables wait until retention
-- has processed that month's tasks and holds. The ledger also waits for retention_days_charges, and
-- until the month is rolled up for analytics.
create or replace function devart_private.month_is_due(p_table text, p_ends_at timestamptz)
returns boolean language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    if exists (
        select from devart_private.retention_rounds r
        where r.table_name in ('tasks', 'holds') and r.gone_before < p_ends_at
    ) then
        return false;
    end if;
    if p_table = 'charges' then
        if p_ends_at > devart_private.retention_begin('retention_days_charges')
           or not devart_private.clock_is_steady() then
            return false;
        end if;
        return devart_private.roll_up_charges((p_ends_at at time zone 'UTC')::date);
    end if;
    return true;
end
$$;

-- Reads the next p_limit history rows after the given key, and copies those whose task still
-- exists. Returns the number of rows read and the last key.
create or replace function devart_private.thin_task_events(
    p_part regclass, p_limit int, p_place_uuid uuid, p_place_number bigint,
    out rows_read int, out place_uuid uuid, out place_number bigint
)
language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    execute format(
        'with batch as materialized (
             select e from %s e where (e.task_id, e.id) > ($1, $2)
             order by e.task_id, e.id limit $3
         ), kept as (
             insert into devart_private.task_events_kept
             select (b.e).* from batch b
             where exists (select from devart.tasks t where t.id = (b.e).task_id)
         )
         select count(*) over (), (b.e).task_id, (b.e).id from batch b
         order by (b.e).task_id desc, (b.e).id desc limit 1', p_part)
    into rows_read, place_uuid, place_number using p_place_uuid, p_place_number, p_limit;
    rows_read := coalesce(rows_read, 0);
end
$$;

-- Like thin_task_events, for the ledger, in id order. Copies the rows whose task or hold still
-- exists. The others become daily sums per set of budget windows, so that spent and held totals
-- still match the ledger. A sum gets an id from the time of its rows, so it is not mistaken for a
-- new charge. Amounts large enough to overflow a sum are copied as they are.
create or replace function devart_private.thin_charges(
    p_part regclass, p_limit int, p_place_uuid uuid, p_place_number bigint,
    out rows_read int, out place_uuid uuid, out place_number bigint
)
language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    execute format(
        'with batch as materialized (
             select c, exists (select from devart.tasks t where t.id = c.task_id)
                    or exists (select from devart.holds h where h.id = c.hold_id)
                    or not c.amount_usd between -1e7 and 1e7 as stays
             from %s c where c.id > $1 order by c.id limit $2
         ), kept as (
             insert into devart_private.charges_kept select (b.c).* from batch b where b.stays
         ), parts as (
             select (b.c).*, v.is_spent, v.usd
             from batch b cross join lateral (values
                 (true, case when (b.c).kind in (''settle'', ''overage'', ''adjustment'')
                     then (b.c).amount_usd end),
                 (false, case when (b.c).kind = ''hold'' then (b.c).amount_usd
                     when (b.c).kind = ''release''
                         or (b.c).kind = ''settle'' and (b.c).hold_id is not null
                         then -(b.c).amount_usd end)) as v (is_spent, usd)
             where not b.stays and v.usd is not null
         ), sums as (
             select left(min(p.id::text), 24) || right(gen_random_uuid()::text, 12) as id,
                    p.service_id, p.window_id, p.budget_window_ids, p.delegated_from, p.is_spent,
                    date_trunc(''day'', p.created_at, ''UTC'') as day, sum(p.usd) as usd,
                    count(*) as rows, p.project_id
             from parts p
             group by p.service_id, p.window_id, p.budget_window_ids, p.delegated_from, p.is_spent,
                      date_trunc(''day'', p.created_at, ''UTC''), p.project_id
         ), summed as (
             insert into devart_private.charges_kept (
                 id, service_id, window_id, budget_window_ids, delegated_from, created_at,
                 amount_usd, kind, reason, project_id)
             select s.id::uuid, s.service_id, s.window_id, s.budget_window_ids, s.delegated_from,
                    s.day,
                    case when s.is_spent then s.usd else abs(s.usd) end,
                    case when s.is_spent then ''settle'' when s.usd > 0 then ''hold''
                         else ''release'' end::devart.charge_kind,
                    format(''sum of %%s rows'', s.rows), s.project_id
             from sums s where s.usd <> 0
         )
         select count(*) over (), (b.c).id from batch b order by (b.c).id desc limit 1', p_part)
    into rows_read, place_uuid using p_place_uuid, p_limit;
    rows_read := coalesce(rows_read, 0);
end
$$;

-- Creates the table for a month's kept rows. A check constraint on the month lets it be attached
-- without a scan while the lock is held.
create or replace function devart_private.make_successor(
    p_table text, p_starts_at timestamptz, p_ends_at timestamptz
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.make_part(p_table, p_table || '_kept');
    execute format(
        'alter table devart_private.%I
             add constraint month_check check (%I >= %L and %2$I < %4$L)',
        p_table || '_kept', devart_private.time_column(p_table), p_starts_at, p_ends_at);
end
$$;

-- For each table, reads the next batch of the oldest month that is due, and writes the rows to keep
-- into its replacement table. Returns the number of rows read.
create or replace function devart_private.thin_months(p_limit int)
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_table devart_private.monthly_tables;
    v_part regclass;
    v_starts_at timestamptz;
    v_ends_at timestamptz;
    v_batch record;
    v_count int := 0;
begin
    for v_table in select t.* from devart_private.monthly_tables t where not t.is_read loop
        select m.part, m.starts_at, m.ends_at into v_part, v_starts_at, v_ends_at
        from devart_private.next_month(v_table.table_name) m;
        if v_table.place_uuid is null then
            continue when v_part is null
                or not devart_private.month_is_due(v_table.table_name, v_ends_at);
            perform devart_private.make_successor(v_table.table_name, v_starts_at, v_ends_at);
            v_table.place_uuid := '00000000-0000-0000-0000-000000000000';
        end if;
        execute format('select * from devart_private.%I($1, $2, $3, $4)',
                       'thin_' || v_table.table_name)
        into v_batch
        using v_part, p_limit, v_table.place_uuid, coalesce(v_table.place_number, 0);
        update devart_private.monthly_tables t
        set place_uuid = coalesce(v_batch.place_uuid, v_table.place_uuid),
            place_number = v_batch.place_number, is_read = v_batch.rows_read < p_limit
        where t.table_name = v_table.table_name;
        v_count := v_count + v_batch.rows_read;
    end loop;
    return v_count;
end
$$;

-- Drops a fully read partition and attaches its replacement. This blocks writers until commit.
create or replace function devart_private.replace_month(p_table text)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_month record;
    v_name name;
    v_stays boolean;
begin
    select m.* into v_month from devart_private.next_month(p_table) m;
    select c.relname into v_name from pg_class c where c.oid = v_month.part;
    execute format('select exists (select from devart_private.%I k)', p_table || '_kept')
    into v_stays;
    execute format('drop table %s', v_month.part);
    if v_stays then
        execute format('alter table devart_private.%I rename to %I', p_table || '_kept', v_name);
        perform devart_private.attach_part(
            p_table, v_name, v_month.starts_at, v_month.ends_at);
        execute format(
            'alter table devart_private.%I drop constraint if exists month_check', v_name);
    else
        execute format('drop table devart_private.%I', p_table || '_kept');
    end if;
    update devart_private.monthly_tables t
    set thinned_to = v_month.ends_at, place_uuid = null, place_number = null, is_read = false
    where t.table_name = p_table;
end
$$;

-- Once a minute for each table, creates missing partitions or replaces a fully read one. Returns
-- true if it did either. The caller must then commit immediately, because the table is locked. If
-- the lock is not available quickly, gives up until the next minute.
create or replace function devart_private.change_months()
returns boolean language plpgsql
set search_path = pg_catalog, pg_temp set lock_timeout = '100ms' as $$
declare
    v_table devart_private.monthly_tables;
begin
    update devart_private.monthly_tables t set looked_at = now()
    where t.table_name = (
        select o.table_name from devart_private.monthly_tables o
        -- A time in the future means that the clock went back.
        where o.looked_at not between now() - interval '1 minute' and now() + interval '1 minute'
        order by o.looked_at limit 1)
    returning t.* into v_table;
    if not found then
        return false;
    end if;
    if devart_private.make_months(v_table.table_name) > 0 then
        return true;
    end if;
    if v_table.is_read then
        perform devart_private.replace_month(v_table.table_name);
    end if;
    return v_table.is_read;
exception when lock_not_available or deadlock_detected then
    update devart_private.monthly_tables t set looked_at = now()
    where t.table_name = v_table.table_name;
    return false;
end
$$;
