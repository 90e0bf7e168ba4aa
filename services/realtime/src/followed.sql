-- The columns that a filter may use. $1, $2: schema and table; $3: the subscriber's role. Returns
-- no rows if the role may not read the table, or the table is not published.
select a.attname::text as name, format_type(a.atttypid, a.atttypmod) as sql_type,
    -- Whether values are equal exactly when their texts are.
    coalesce(b.typtype = 'e', false) or b.typname in (
        'bool', 'int2', 'int4', 'int8', 'uuid', 'date', 'timestamp', 'timestamptz')
    or b.typname in ('text', 'varchar') and coalesce(l.collisdeterministic, true)
        as is_equal_by_text
from pg_class c
join pg_namespace n on n.oid = c.relnamespace
join pg_attribute a on a.attrelid = c.oid and a.attnum > 0 and not a.attisdropped
join pg_type t on t.oid = a.atttypid
join pg_type b on b.oid = case when t.typtype = 'd' then t.typbasetype else t.oid end
left join pg_collation l on l.oid = a.attcollation
where n.nspname = $1 and c.relname = $2
  and has_schema_privilege($3::name, n.oid, 'usage')
  and has_column_privilege($3::name, c.oid, a.attnum, 'select')
  and exists (
    select from pg_publication_tables p
    where p.pubname = 'supabase_realtime' and p.schemaname = $1 and p.tablename = $2)
