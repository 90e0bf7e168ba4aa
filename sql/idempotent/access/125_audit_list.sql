-- The audit log as admins look through it.

-- Refuses who may not see what only admins do. (Policies give others no rows; a page says why.)
-- Errors: 42501.
create or replace function devart_private.require_admin_to_look()
returns void language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    if devart_private.is_api_caller() and devart.get_my_role() is distinct from 'admin' then
        raise exception 'only admins may see this' using errcode = '42501';
    end if;
end
$$;

-- Entries of the audit log, the newest first: at most max_rows (1 to 1000), of those before an id.
-- What is null is not asked for.
-- Errors: 22023 max_rows out of range, 42501.
create or replace function devart.audit_entries(
    table_name text default null, row_id text default null, actor text default null,
    before bigint default null, max_rows int default 50
)
returns setof devart.audit_log language plpgsql stable security definer
-- Planned for what is asked for: each has its index.
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_custom_plan as $$
declare
    v_project_id uuid := devart.current_project();
begin
    perform devart_private.check_max_rows(audit_entries.max_rows);
    perform devart_private.require_admin_to_look();
    return query
    select l.* from devart.audit_log l
    where l.project_id = v_project_id
      and (audit_entries.table_name is null or l.table_name = audit_entries.table_name)
      and (audit_entries.row_id is null or l.row_id = audit_entries.row_id)
      and (audit_entries.actor is null or l.actor = audit_entries.actor)
      and (audit_entries.before is null or l.id < audit_entries.before)
    order by l.id desc limit audit_entries.max_rows;
end
$$;
