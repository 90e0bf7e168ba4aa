-- A digest of the default project's rows in each table that has a project.
select c.oid::regclass::text, query_to_xml(
    format(
        'select md5(string_agg(t::text, '''' order by t::text)) from %s t where project_id = %L',
        c.oid::regclass, devart.default_project()),
    true, true, '')::text
from pg_class c join pg_attribute a on a.attrelid = c.oid and a.attname = 'project_id'
where c.relkind in ('r', 'p') and not c.relispartition
  and c.relnamespace in ('devart'::regnamespace, 'devart_private'::regnamespace)
order by 1
