-- What Supabase's linter would find, a row each: the number and name of the lint, and what it is
-- about. Written by what its documentation says of each (supabase.github.io/splinter), for a
-- project whose API shows the schemas that supabase/config.toml names. Not here are 0012 and 0025,
-- about sign-in settings and file storage, and what only a database in use can tell: 0005, 0020 and
-- 0022.
with schemas as (
    select oid, nspname <> 'devart_private' as is_exposed from pg_namespace
    where nspname in ('devart', 'devart_private', 'public')
),
-- What extensions bring, they answer for.
relations as (
    select c.*, c.oid::regclass::text as name, s.is_exposed
    from pg_class c join schemas s on s.oid = c.relnamespace
    where not exists (
        select from pg_depend d
        where d.classid = 'pg_class'::regclass and d.objid = c.oid and d.deptype = 'e')
),
tables as (
    select * from relations where relkind in ('r', 'p')
),
functions as (
    select p.*, p.oid::regproc::text as name, s.is_exposed, exists (
        select from pg_depend d
        where d.classid = 'pg_proc'::regclass and d.objid = p.oid and d.deptype = 'e'
    ) as is_extensions
    from pg_proc p join schemas s on s.oid = p.pronamespace
),
policies as (
    select p.*, t.name || ' ' || p.polname as name, t.relrowsecurity, t.is_exposed,
        -- Without what is asked once for all rows.
        regexp_replace(
            pg_get_expr(p.polqual, p.polrelid), '\( SELECT \w+\.\w+\(', '', 'g') as each_row,
        concat_ws(' ', pg_get_expr(p.polqual, p.polrelid), pg_get_expr(p.polwithcheck, p.polrelid))
            as asked
    from pg_policy p join tables t on t.oid = p.polrelid
)
select '0001 unindexed_foreign_keys' as lint, k.conname::text as name
from pg_constraint k join tables t on t.oid = k.conrelid
where k.contype = 'f' and not exists (
    select from pg_index i
    where i.indrelid = k.conrelid and i.indisvalid
      and (string_to_array(i.indkey::text, ' ')::int2[])[1:cardinality(k.conkey)] = k.conkey)
union all
select '0002 auth_users_exposed', r.name
from relations r
where r.relkind in ('v', 'm') and r.is_exposed and exists (
    select from pg_rewrite w
    join pg_depend d on d.classid = 'pg_rewrite'::regclass and d.objid = w.oid
    where w.ev_class = r.oid and d.refobjid = 'auth.users'::regclass)
union all
select '0003 auth_rls_initplan', p.name
from policies p
-- Also what devart has in the place of Supabase's functions.
where p.each_row ~ '(auth\.\w+|current_setting|devart\.(my_\w+|get_my_role|may_write))\('
union all
select '0004 no_primary_key', t.name
from tables t
where not exists (select from pg_index i where i.indrelid = t.oid and i.indisprimary)
union all
select '0006 multiple_permissive_policies', format('%s %s %s', t.name, r.rolname, c)
from policies p
join tables t on t.oid = p.polrelid
join pg_roles r on (r.oid = any (p.polroles) or p.polroles = '{0}')
    and not r.rolbypassrls and r.rolname !~ '^pg_'
cross join unnest(case p.polcmd when '*' then '{r,a,w,d}' else array[p.polcmd] end) c
where p.polpermissive
group by t.name, r.rolname, c having count(*) > 1
union all
select '0007 policy_exists_rls_disabled', p.name from policies p where not p.relrowsecurity
union all
-- Beyond what the API shows it is as it should be: nobody gets in.
select '0008 rls_enabled_no_policy', t.name
from tables t
where t.is_exposed and t.relrowsecurity
  and not exists (select from policies p where p.polrelid = t.oid)
union all
select '0009 duplicate_index', min(x.relname)
from pg_index i
join tables t on t.oid = i.indrelid
join pg_class x on x.oid = i.indexrelid
group by t.oid, replace(pg_get_indexdef(x.oid), format('INDEX %I ON', x.relname), '')
having count(*) > 1
union all
select '0010 security_definer_view', r.name
from relations r
where r.relkind = 'v' and r.is_exposed
  and not coalesce(r.reloptions && '{security_invoker=true,security_invoker=on}', false)
union all
-- The relationships for PostgREST share their names.
select distinct '0011 function_search_path_mutable', f.name
from functions f
where not f.is_extensions
  and not exists (select from unnest(f.proconfig) c where c like 'search_path=%')
union all
select '0013 rls_disabled_in_public', t.name
from tables t
where t.is_exposed and not t.relrowsecurity
union all
select '0014 extension_in_public', e.extname::text
from pg_extension e where e.extnamespace = 'public'::regnamespace
union all
select '0015 rls_references_user_metadata', p.name
from policies p
where p.asked like '%user_metadata%'
union all
select '0016 materialized_view_in_api', r.name
from relations r
where r.relkind = 'm' and r.is_exposed
union all
select '0017 foreign_table_in_api', r.name
from relations r
where r.relkind = 'f' and r.is_exposed
union all
select '0018 unsupported_reg_types', format('%s.%s', t.name, a.attname)
from tables t join pg_attribute a on a.attrelid = t.oid
where a.atttypid in (
    'regcollation'::regtype, 'regconfig'::regtype, 'regdictionary'::regtype,
    'regnamespace'::regtype, 'regoper'::regtype, 'regoperator'::regtype, 'regproc'::regtype,
    'regprocedure'::regtype)
union all
select '0021 fkey_to_auth_unique', k.conname::text
from pg_constraint k
join tables t on t.oid = k.conrelid
join pg_class r on r.oid = k.confrelid and r.relnamespace = 'auth'::regnamespace
join pg_index i on i.indexrelid = k.conindid and not i.indisprimary
where k.contype = 'f'
union all
select '0023 sensitive_columns_exposed', format('%s.%s', t.name, a.attname)
from tables t join pg_attribute a on a.attrelid = t.oid and a.attnum > 0
where t.is_exposed and not t.relrowsecurity
  and a.attname ~ '(pass(word|wd)|secret|token|api_key|jwt|otp|email|phone|card|iban|address)'
union all
select '0024 rls_policy_always_true', p.name
from policies p
where p.polpermissive and p.polcmd <> 'r'
  and p.polroles && array[0, 'anon'::regrole, 'authenticated'::regrole]::oid[]
  and 'true' in (pg_get_expr(p.polqual, p.polrelid), pg_get_expr(p.polwithcheck, p.polrelid))
union all
select '0026 pg_graphql_anon_table_exposed', r.name
from relations r
where r.relkind in ('r', 'p', 'v', 'm', 'f') and r.is_exposed
  and has_any_column_privilege('anon', r.oid, 'select')
union all
select '0027 pg_graphql_authenticated_table_exposed', r.name
from relations r
where r.relkind in ('r', 'p', 'v', 'm', 'f') and r.is_exposed
  and has_any_column_privilege('authenticated', r.oid, 'select')
union all
select '0028 anon_security_definer_function_executable', f.name
from functions f
where f.prosecdef and f.is_exposed and has_function_privilege('anon', f.oid, 'execute')
union all
select '0029 authenticated_security_definer_function_executable', f.name
from functions f
where f.prosecdef and f.is_exposed and has_function_privilege('authenticated', f.oid, 'execute')
order by 1, 2
