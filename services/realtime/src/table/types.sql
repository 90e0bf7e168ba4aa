-- The given types and, recursively, their component types. $1: their OIDs.
with recursive wanted (id) as (
    select unnest($1::bigint[])::oid
    union
    select part.id
    from wanted w
    join pg_type t on t.oid = w.id
    cross join lateral (
        select t.typbasetype as id where t.typtype = 'd'
        union all
        select t.typelem where t.typcategory = 'A'
        union all
        select a.atttypid from pg_attribute a
        where t.typtype = 'c' and a.attrelid = t.typrelid and a.attnum > 0 and not a.attisdropped
    ) part
)
select t.oid::bigint as id, t.typname::text as name, format_type(t.oid, null) as sql_name,
    case when t.typtype = 'd' then 'domain'
         when t.typcategory = 'A' then 'array'
         when t.typtype = 'c' then 'composite'
         else 'base' end as form,
    (select e.typdelim::text from pg_type e where e.oid = t.typelem) as delimiter,
    case when t.typtype = 'd' then array[t.typbasetype::bigint]
         when t.typcategory = 'A' then array[t.typelem::bigint]
         else array(
            select a.atttypid::bigint from pg_attribute a
            where a.attrelid = t.typrelid and a.attnum > 0 and not a.attisdropped
            order by a.attnum) end as parts,
    array(
        select a.attname::text from pg_attribute a
        where t.typtype = 'c' and a.attrelid = t.typrelid and a.attnum > 0 and not a.attisdropped
        order by a.attnum) as part_names
from wanted w join pg_type t on t.oid = w.id
