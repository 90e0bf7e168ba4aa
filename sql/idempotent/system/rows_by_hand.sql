-- Validates direct writes, which operators can make to most tables. pg_devart/src/direct_writes.rs
-- checks each time or JSON column that has no domain. The triggers on tasks call it themselves.

do $$
declare
    v_table regclass;
    v_columns text;
begin
    for v_table, v_columns in
        select c.oid, string_agg(quote_ident(a.attname), ', ' order by a.attname)
        from pg_catalog.pg_class c join pg_catalog.pg_attribute a on a.attrelid = c.oid
        where c.relnamespace = 'devart'::regnamespace and c.relkind in ('r', 'p')
          and c.oid <> 'devart.tasks'::regclass
          and a.atttypid = any ('{timestamptz, date, tstzrange[], jsonb}'::regtype[])
        group by c.oid order by c.relname
    loop
        -- Triggers fire in name order. This one runs first, so that no other sees an invalid value.
        execute format(
            'create or replace trigger admit_insert before insert on %s
             for each row execute function devart_private.check_row_by_hand()', v_table);
        -- A BEFORE trigger would lock each row first, whichever columns change.
        execute format(
            'create or replace trigger admit_update after update of %s on %s
             for each row execute function devart_private.check_row_by_hand()', v_columns, v_table);
    end loop;
end
$$;
