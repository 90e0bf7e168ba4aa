-- Writes the script that prepares a database for pg_restore: everything that pg_dump leaves out.
-- Unlike the output of pg_dumpall, it has only the roles that this database uses, and changes no
-- role that already exists. A superuser comes back as a role without rights, to own its objects.
with recursive used (oid) as (
    select d.refobjid from pg_shdepend d
    join pg_database b on b.oid = d.dbid
    where b.datname = current_database() and d.refclassid = 'pg_authid'::regclass
    union
    select r.oid from pg_roles r
    where r.rolname ^@ 'devart_' or r.oid = 10
    union
    select m.member from pg_auth_members m join used u on u.oid = m.roleid
    where pg_get_userbyid(m.roleid) !~ '^pg_'
), roles as (
    select a.* from pg_authid a join used u using (oid) where a.rolname !~ '^pg_'
), statements (step, statement) as (
    select 1, format('do %L;', format(
        'begin if to_regrole(%L) is null then create role %I %s; %s end if; end',
        quote_ident(r.rolname), r.rolname,
        case when not r.rolsuper then concat_ws(' ',
            case when r.rolcanlogin then 'login' end,
            case when not r.rolinherit then 'noinherit' end,
            case when r.rolreplication then 'replication' end,
            case when r.rolbypassrls then 'bypassrls' end,
            case when r.rolcreatedb then 'createdb' end,
            case when r.rolcreaterole then 'createrole' end,
            'connection limit ' || r.rolconnlimit,
            'password ' || quote_literal(r.rolpassword),
            'valid until ' || quote_literal(r.rolvaliduntil)) end,
        (select string_agg(format(
            -- A list such as search_path is stored with its elements quoted.
            case when n.name ~ '^(search_path|temp_tablespaces|\w+_preload_libraries)$'
                    and v.value <> '""'
                then 'alter role %I set %s = %s;' else 'alter role %I set %s = %L;' end,
            r.rolname, n.name, v.value), ' ')
         from pg_db_role_setting s, unnest(s.setconfig) c, split_part(c, '=', 1) n (name),
             substr(c, length(n.name) + 2) v (value)
         where s.setrole = r.oid and s.setdatabase = 0)))
    from roles r
    union all
    select 2, format('grant %I to %I;', g.rolname, r.rolname)
    from pg_auth_members m
    join roles r on r.oid = m.member and not r.rolsuper
    join pg_roles g on g.oid = m.roleid and not g.rolsuper
    where g.rolname ~ '^pg_' or g.oid in (select oid from roles)
    union all
    select 3, format('do %L;', $$begin
        execute format('revoke temporary on database %I from public', current_database()); end$$)
    where not has_database_privilege('public', current_database(), 'temporary')
    union all
    -- The dump does not name the extension's version, and its grants refer to this version's
    -- functions.
    select 4, format('create extension if not exists pg_devart version %L;', e.extversion)
    from pg_extension e where e.extname = 'pg_devart'
    union all
    select 5, format('alter schema %I owner to %s;', n.nspname, n.nspowner::regrole)
    from pg_namespace n where n.nspname in ('devart', 'devart_private')
)
select string_agg(distinct_statements.statement || e'\n', '' order by step, statement)
from (select distinct * from statements) distinct_statements
