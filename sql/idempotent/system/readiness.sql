-- Whether the database can serve a program.

-- Returns why the database cannot serve a program that was built for these files of
-- sql/incremental, or null if it can. A running program tolerates a newer schema, but none starts
-- on one.
create or replace function devart_private.readiness(migrations text[])
returns text language sql stable security definer
set search_path = pg_catalog, pg_temp as $$
    select case
        when not exists (select from devart_private.migrations)
            or exists (
                select from unnest(readiness.migrations) as known (name)
                where known.name not in (select m.name from devart_private.migrations m))
            then 'the schema of the database is older than this program: run devart migrate'
        when readiness.migrations <> '{}' and exists (
            select from devart_private.migrations m where m.name <> all (readiness.migrations))
            then 'the schema of the database is newer than this program: it has ' || (
                select max(m.name) from devart_private.migrations m
                where m.name <> all (readiness.migrations))
        when pg_is_in_recovery() then 'the database is a standby, which only reads'
        when current_setting('transaction_read_only')::boolean then 'the database is read-only'
    end
$$;

-- Like readiness, as a boolean and without comparing migration files.
create or replace function devart_private.is_ready()
returns boolean language sql stable security definer
set search_path = pg_catalog, pg_temp as $$
    select devart_private.readiness('{}') is null
$$;

-- Returns whether the disk has room for new pages, so that a caller that got 53100 (disk full) can
-- detect recovery. Writes about half a megabyte into a new table and rolls back. A new table needs
-- no lock, whereas truncating an existing one would wait for a running dump.
create or replace function devart_private.can_grow()
returns boolean language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    create table devart_private.disk_probe_now
        (like devart_private.disk_probe including storage);
    insert into devart_private.disk_probe_now (id, filler)
    select n, repeat('x', 7000) from generate_series(1, 64) n;
    raise sqlstate 'DV000';
exception
    when sqlstate 'DV000' then return true;
    when disk_full then return false;
end
$$;
