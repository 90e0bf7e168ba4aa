-- Locks all of devart's tables up front, always in the same order. Upgrading a lock later in the
-- transaction would immediately deadlock with a session that has read the table and writes it next,
-- and that session would be aborted.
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
