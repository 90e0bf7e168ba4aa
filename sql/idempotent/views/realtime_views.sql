-- Describes which rows of a table a role can see, for devart-realtime. Replication bypasses
-- policies, so the service evaluates this condition on each row, with the subscriber's role and
-- claims. docs/design/api.md explains why it does not look the row up.

-- Returns:
-- - condition: the combined read policies, or null if the role sees no row.
-- - looks_at: the columns that the condition reads.
-- - by_role: whether the condition depends only on the user's project and roles, so that users with
--   the same ones see the same rows. services/realtime/src/viewer.rs groups by the same functions.
-- - columns: the columns that the role can read.
create or replace function devart_private.realtime_view(
    p_schema text, p_table text, p_role text,
    out condition text, out looks_at text[], out by_role boolean, out columns text[]
)
language sql stable
set search_path = pg_catalog, pg_temp as $$
    with viewed as (
        select c.oid, c.relrowsecurity, n.oid as schema_id
        from pg_class c join pg_namespace n on n.oid = c.relnamespace
        where n.nspname = p_schema and c.relname = p_table and c.relkind in ('r', 'p')
    ), policy as (
        select p.oid, p.polpermissive as is_permissive,
            '(' || pg_get_expr(p.polqual, p.polrelid) || ')' as condition
        from viewed v join pg_policy p on p.polrelid = v.oid
        where v.relrowsecurity and p.polcmd in ('r', '*') and exists (
            select from unnest(p.polroles) r
            where r = 0 or pg_has_role(p_role::name, r, 'usage'))
    ), used as (
        select d.refclassid as kind, d.refobjid as id, d.refobjsubid as part
        from policy p
        join pg_depend d on d.classid = 'pg_policy'::regclass and d.objid = p.oid
    )
    select
        case
            when not v.relrowsecurity then 'true'
            -- Null if there is no permissive policy.
            else (
                select '(' || string_agg(p.condition, ' or ') filter (where p.is_permissive) || ')'
                    || coalesce(
                        ' and ' || string_agg(p.condition, ' and ')
                            filter (where not p.is_permissive), '')
                from policy p)
        end,
        array(
            select a.attname::text from pg_attribute a
            where a.attrelid = v.oid and a.attnum in (
                select u.part from used u
                where u.kind = 'pg_class'::regclass and u.id = v.oid and u.part > 0)),
        not exists (
            select from used u
            where not (u.kind = 'pg_class'::regclass and u.id = v.oid)
              and not (u.kind = 'pg_proc'::regclass and u.id = any (array[
                  'devart.get_my_role()', 'devart.current_project()', 'devart.default_project()',
                  'devart.installation_role()', 'devart.reads_all_costs()',
                  'devart.reads_shared_costs()']::regprocedure[]))
              and u.kind <> 'pg_type'::regclass)
            -- Also detect policies that read claims directly: pg_depend does not record built-in
            -- functions.
            and not exists (select from policy p where p.condition ~ 'setting|_to_xml'),
        array(
            select a.attname::text from pg_attribute a
            where a.attrelid = v.oid and a.attnum > 0 and not a.attisdropped
              and has_schema_privilege(p_role::name, v.schema_id, 'usage')
              and has_column_privilege(p_role::name, v.oid, a.attnum, 'select')
            order by a.attnum)
    from viewed v
$$;
