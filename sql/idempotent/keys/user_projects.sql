-- Each user's role, personal keys and spending, by project.

-- Admins of the installation get all projects, a project's admins the current one, and others
-- nothing. A former member is listed without a role while they have keys or spending.
create or replace function devart.user_projects()
returns table (user_id uuid, project text, role devart.app_role, keys bigint, spent_usd numeric)
language sql stable security definer
set search_path = pg_catalog, pg_temp set jit = off as $$
    with shown as materialized (
        select p.id, p.name from devart.projects p
        where (select not devart_private.is_api_caller() or devart.may_administer())
           or p.id = (select devart.current_project())
              and (select devart.may_write('people', 'admin'))
    ),
    facts (project_id, user_id, role, keys, usd) as (
        select devart.default_project(), r.user_id, r.role, 0, 0.0 from devart.user_roles r
        union all
        select m.project_id, m.user_id, m.role, 0, 0 from devart.project_members m
        union all
        select m.project_id, i.id, m.role, 0, 0
        from devart_private.pending_roles() m join devart_private.invitations i using (email)
        union all
        select k.project_id, k.user_id, null, 1, 0 from devart.gateway_keys k
        where k.revoked_at is null and coalesce(k.expires_at > now(), true)
        union all
        select p.id, d.user_id, null, 0, d.spent_usd
        from shown p, devart_private.month_spending(p.id) d
    )
    select f.user_id, p.name, min(least(f.role, a.role)), sum(f.keys), sum(f.usd)
    from facts f
    join shown p on p.id = f.project_id
    left join devart.user_roles a on a.user_id = f.user_id and a.role = 'admin'
    where f.user_id <> '00000000-0000-0000-0000-000000000000'
    group by f.user_id, p.name
$$;
