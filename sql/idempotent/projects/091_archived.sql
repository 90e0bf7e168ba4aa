-- For maintenance and bridges, which skip the work of an archived project instead of failing.

create or replace function devart_private.is_archived(p_project_id uuid)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    select exists (
        select from devart.projects p where p.id = p_project_id and p.archived_at is not null)
$$;
