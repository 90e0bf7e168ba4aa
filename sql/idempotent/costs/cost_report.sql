-- Cost reports by project, user, key, model, month and tag.

-- The one project that cost_report covers with these arguments, or null if it covers all.
create or replace function devart.cost_report_project(
    groups text[], all_projects boolean default null
)
returns text language sql stable security definer
set search_path = pg_catalog, pg_temp as $$
    select p.name::text from devart.projects p
    where p.id = (select devart.current_project())
      -- A billing user without a role has no project of their own to report on.
      and (devart.reads_all_costs() and coalesce(all_projects, 'project' = any (groups)
          or devart.my_user_id() is not null and devart.get_my_role() is null)) is not true
$$;

-- Returns the spending by the given groups: any of project, user, key, model, month and day, and
-- either customer or one tag:NAME, whose value is in the column tag. The other grouping columns are
-- null. For callers who may read all costs, grouping by project covers all projects unless
-- all_projects is false.
-- Errors: 22023, 42501 all_projects without that right.
create or replace function devart.cost_report(
    groups text[], since date default null, until date default null,
    all_projects boolean default null
)
returns table (
    project text, user_id uuid, email text, key_id uuid, key text, model text, month text, day date,
    tag text, calls bigint, spent_usd numeric
)
language plpgsql stable security definer
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_custom_plan set jit = off as $$
declare
    v_none constant uuid := '00000000-0000-0000-0000-000000000000';
    v_tags constant text[] := array(
        select g from unnest(groups) g where g like 'tag:_%' or g = 'customer');
    v_tag constant text :=
        case v_tags[1] when 'customer' then 'devart:customer' else substr(v_tags[1], 5) end;
    v_reads_all constant boolean := devart.reads_all_costs();
    v_role constant devart.app_role := devart.get_my_role();
    v_me constant uuid := devart.my_user_id();
    v_only constant text := devart.cost_report_project(groups, all_projects);
    v_project_id constant uuid := case when v_only is not null then devart.current_project() end;
begin
    if not coalesce(groups <@ ('{project,user,key,model,month,day}' || v_tags[1:1]), false)
       or groups = '{}' then
        perform devart_private.refuse_argument(
            'groups',
            'must contain only project, user, key, model, month, day and one tag:NAME or customer');
    elsif all_projects and not v_reads_all then
        perform devart_private.refuse_argument(
            'all_projects',
            'Only billing users and admins of the installation can read all projects.', '42501');
    elsif v_role is null and not v_reads_all then
        return;
    end if;
    -- API callers get this in the response instead.
    if v_only is not null and all_projects is null and session_user <> 'authenticator' then
        raise notice 'This report covers only the project "%".', v_only;
    end if;
    return query
    select p.name, g.user_id, u.email::text, g.key_id, k.name, s.name::text, g.month, g.day, g.tag,
           g.calls, g.spent_usd
    from (
        select
            case when 'project' = any (groups) then d.project_id end as project_id,
            case when 'user' = any (groups) then nullif(d.user_id, v_none) end as user_id,
            case when 'key' = any (groups) then nullif(d.key_id, v_none) end as key_id,
            case when 'model' = any (groups) then d.service_id end as service_id,
            case when 'month' = any (groups) then to_char(d.day::timestamp, 'YYYY-MM') end as month,
            case when 'day' = any (groups) then d.day end as day,
            d.tags ->> v_tag as tag,
            sum(d.calls)::bigint as calls, sum(d.spent_usd) as spent_usd
        from (
            select r.* from devart_private.report_days r
            where v_project_id is null or r.project_id = v_project_id
            union all
            select r.* from devart_private.report_between(
                devart_private.summed_up_to(), 'ffffffff-ffff-ffff-ffff-ffffffffffff', null,
                v_project_id) r
        ) d
        where d.day between coalesce(since, '-infinity') and coalesce(until, 'infinity')
        group by 1, 2, 3, 4, 5, 6, 7
    ) g
    left join devart.projects p on p.id = g.project_id
    left join auth.users u on u.id = g.user_id and (v_reads_all or v_role = 'admin' or u.id = v_me)
    left join devart.gateway_keys k on k.id = g.key_id
    left join devart.service_registry s on s.id = g.service_id
    order by g.month, g.day, g.spent_usd desc, p.name, g.user_id, g.key_id, s.name, g.tag;
end
$$;
