-- Makes devart_owner the owner of everything. Definer functions then run with its privileges, which
-- cover only devart's tables, instead of those of the superuser who installed the extension. A dump
-- does not record the owners of extension members, so this runs again after a restore.

alter schema devart owner to devart_owner;
alter schema devart_private owner to devart_owner;

-- With Supabase Auth, only 0003_identity.sql needed this privilege (granted in sql/prepare.sql).
do $$
begin
    if (select n.nspowner <> 'devart_owner'::regrole from pg_namespace n where n.nspname = 'auth')
    then
        revoke create on schema auth from devart_owner;
    end if;
end
$$;

do $$
declare
    v_function regprocedure;
begin
    for v_function in
        select p.oid::regprocedure from pg_proc p
        where p.pronamespace in ('devart'::regnamespace, 'devart_private'::regnamespace)
          and p.proowner <> 'devart_owner'::regrole
    loop
        execute format('alter function %s owner to devart_owner', v_function);
    end loop;
end
$$;

do $$
declare
    v_relation regclass;
begin
    for v_relation in
        select c.oid::regclass from pg_class c
        where c.relkind in ('r', 'p', 'v') and c.relowner <> 'devart_owner'::regrole
          and c.relnamespace in ('devart'::regnamespace, 'devart_private'::regnamespace)
    loop
        execute format('alter table %s owner to devart_owner', v_relation);
    end loop;
end
$$;
