-- Archived projects.

-- Whether a project is archived. Maintenance and bridges use this to skip its work instead of
-- failing.
create or replace function devart_private.is_archived(p_project_id uuid)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    select exists (
        select from devart.projects p where p.id = p_project_id and p.archived_at is not null)
$$;

-- Refuses new spending outside a task, by the same rule as the gateway. Errors: 55000.
create or replace function devart_private.require_active_payer(p_project_id uuid, p_agent_id uuid)
returns void language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    if devart_private.archive_refusal(p_project_id, p_agent_id) is not null then
        perform devart_private.require_active_project(p_project_id);
    end if;
end
$$;
