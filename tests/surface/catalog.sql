-- The public surface of schema devart, as pairs of an object and one of its members.
with functions as (
    select f.*, 'function devart.' || f.proname as name
    from pg_proc f
    where f.pronamespace = 'devart'::regnamespace and f.prorettype <> 'trigger'::regtype
)
select f.name, format('%s arguments', n)
from functions f, generate_series(f.pronargs::int - f.pronargdefaults, f.pronargs::int) n
union all
select f.name, case
    when coalesce(a.mode, 'i') in ('i', 'v') then format('$%s %s %s', a.n, a.name, a.type::regtype)
    else format('returns %s', a.name)
end
from functions f,
    unnest(coalesce(f.proallargtypes, f.proargtypes::oid[]), f.proargnames, f.proargmodes)
        with ordinality a (type, name, mode, n)
union all
select f.name, format('returns %s', f.prorettype::regtype) from functions f
union all
select 'columns devart.' || c.relname, a.attname
from pg_class c join pg_attribute a on a.attrelid = c.oid and a.attnum > 0 and not a.attisdropped
where c.relnamespace = 'devart'::regnamespace and c.relkind in ('r', 'p', 'v', 'c')
union all
select 'enum devart.' || t.typname, e.enumlabel
from pg_enum e join pg_type t on t.oid = e.enumtypid
where t.typnamespace = 'devart'::regnamespace
union all
select 'settings', s.key from devart.settings() s;
