-- What can be done with each function and relation of schema devart, and which of the callers'
-- roles are granted it; of tables also where that is so for some columns alone.
with roles (role) as (
    values ('anon'), ('authenticated'), ('devart_agent')
)
select 'execute' as deed, p.proname::text as name,
    array(select r.role from roles r
          where has_function_privilege(r.role, p.oid, 'execute')) as roles
from pg_proc p
where p.pronamespace = 'devart'::regnamespace
union all
select d.deed, c.relname::text,
    array(select r.role from roles r
          where has_table_privilege(r.role, c.oid, d.deed)
             or d.by_column and has_any_column_privilege(r.role, c.oid, d.deed))
from pg_class c
cross join (values ('select', true), ('insert', true), ('update', true),
                   ('delete', false), ('truncate', false)) d (deed, by_column)
where c.relnamespace = 'devart'::regnamespace and c.relkind in ('r', 'p', 'v', 'm', 'f')
order by 1, 2
