-- Operators may write most tables past devart's functions. Each column of times or of JSON there
-- that has no domain is checked by pg_devart/src/direct_writes.rs, which task triggers call by
-- themselves.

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
        -- Triggers go by their names: this one first, lest another stumbles over such a value.
        execute format(
            'create or replace trigger admit_insert before insert on %s
             for each row execute function devart_private.check_row_by_hand()', v_table);
        -- Not before: that would lock each row first, whichever columns change.
        execute format(
            'create or replace trigger admit_update after update of %s on %s
             for each row execute function devart_private.check_row_by_hand()', v_columns, v_table);
    end loop;
end
$$;
