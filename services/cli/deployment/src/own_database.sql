-- What everybody who can log in may do by Postgres' defaults, and nobody needs here: it would fill
-- the disk, or the server's table of locks, for all and without a limit.
revoke connect on database postgres, template1 from public;
do $$
begin
    execute format('revoke temporary on database %I from public', current_database());
    execute (
        select format('revoke execute on function %s from public',
                      string_agg(p.oid::regprocedure::text, ', '))
        from pg_catalog.pg_proc p
        where p.pronamespace = 'pg_catalog'::regnamespace and p.proname ~ 'advisory(_xact)?_lock');
end
$$;
revoke execute on function
    pg_catalog.lo_create(oid), pg_catalog.lo_creat(int), pg_catalog.lo_from_bytea(oid, bytea),
    pg_catalog.lowrite(int, bytea), pg_catalog.lo_put(oid, bigint, bytea)
    from public;
