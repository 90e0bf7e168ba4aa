-- Takes devart's tables, always in the same order. A statement that wants more of a table than this
-- transaction has already would end whoever reads the table and writes it next with a deadlock, at
-- once: nobody could give way.
do $$
declare
    v_table regclass;
begin
    for v_table in
        select c.oid::regclass from pg_class c
        where c.relkind in ('r', 'p')
          and c.relnamespace in ('devart'::regnamespace, 'devart_private'::regnamespace)
        order by c.relnamespace::regnamespace::text, c.relname
    loop
        execute format('lock table %s in access exclusive mode', v_table);
    end loop;
end
$$;
