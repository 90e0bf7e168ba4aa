-- Functions that admins read the audit log with.

-- Raises an error unless the caller is an admin or an operator. Policies alone would return no
-- rows, and the console could not say why. Errors: 42501.
create or replace function devart_private.require_admin_to_look()
returns void language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    if devart_private.is_api_caller() and devart.get_my_role() is distinct from 'admin' then
        raise exception 'only admins may see this' using errcode = '42501';
    end if;
end
$$;

-- Returns up to max_rows (1 to 1000) audit log entries with ids below `before`, newest first. A
-- null filter is ignored.
-- Errors: 22023 max_rows out of range, 42501.
create or replace function devart.audit_entries(
    table_name text default null, row_id text default null, actor text default null,
    before bigint default null, max_rows int default 50
)
returns setof devart.audit_log language plpgsql stable security definer
-- Plan each call for its arguments, because each filter has its own index.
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

-- The users, agents and service accounts in the log that have this name.
create or replace function devart_private.actors_named(p_name text)
returns text[] language sql stable strict
set search_path = pg_catalog, pg_temp as $$
    -- One index probe for each distinct actor.
    with recursive actors (actor) as (
        select min(l.actor) from devart.audit_log l
        union all
        select (select min(l.actor) from devart.audit_log l where l.actor > a.actor)
        from actors a where a.actor is not null
    )
    select array(
        select a.actor from actors a
        where not a.actor ^@ 'role:' and lower(p_name) in (
            lower(devart_private.actor_name(a.actor)),
            lower(devart_private.audit_name_of(split_part(a.actor, ':', 2)))))
$$;

-- Entries with names, newest first. Days are UTC and inclusive. Errors: 22023, 42501.
create or replace function devart.audit_report(
    since date default null, until date default null, only_actor text default null,
    all_projects boolean default false, only_table text default null, only_row text default null,
    before_id bigint default null, max_rows int default 50
)
returns table (
    id bigint, at timestamptz, project text, actor_name text, summary text, changes text,
    name text, names jsonb, actor text, action text, table_name text, row_id text, before jsonb,
    after jsonb
)
language plpgsql stable security definer
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_custom_plan set jit = off
set timezone = 'UTC' as $$
declare
    v_project_id constant uuid := devart.current_project();
    v_is_name constant boolean := only_actor !~ '^(user|agent|service|role):';
    v_actors text[];
begin
    perform devart_private.check_max_rows(max_rows);
    perform devart_private.require_admin_to_look();
    if all_projects and devart_private.is_api_caller()
       and devart.installation_role() is distinct from 'admin' then
        perform devart_private.refuse_argument(
            'all_projects', 'Only admins of the installation can read all projects.', '42501');
    elsif since > until then
        perform devart_private.refuse_argument('since', 'must not be after until');
    end if;
    v_actors := case when v_is_name then devart_private.actors_named(only_actor) end;
    return query
    select l.id, l.at, p.name::text, devart_private.audit_actor_name(l),
           devart_private.audit_action(l.table_name, l.action) || ' ' || s.name || coalesce(
               case when l.table_name <> 'projects' then ' in the deleted project '
                   || (coalesce(l.after, l.before) ->> 'deleted_project') end, ''),
           devart_private.audit_changes(l, n.names), s.name, n.names,
           l.actor, l.action, l.table_name, l.row_id, l.before, l.after
    from devart.audit_log stored
    cross join devart_private.readable_entry(stored) l
    left join devart.projects p on p.id = l.project_id
    cross join devart_private.audit_subject(l) s (name)
    cross join devart_private.audit_names(l) n (names)
    where stored.id = any (array(
        select e.id from devart.audit_log e
        where (all_projects or e.project_id = v_project_id)
          and (since is null or e.at >= since)
          and (until is null or e.at < least(until, '9999-01-01') + 1)
          and (only_table is null or e.table_name = only_table)
          and (only_row is null or e.row_id = only_row)
          and (before_id is null or e.id < before_id)
          and (only_actor is null or e.actor = only_actor or v_is_name and (
              e.actor = any (v_actors) or e.actor ^@ 'role:' and lower(
                  devart_private.audit_actor_name(e)) in (
                      lower(only_actor), 'the ' || lower(only_actor),
                      'database user ' || lower(only_actor))))
          -- Earlier releases logged updates that changed nothing. A webhook's entry can look like
          -- one, because its URL is masked.
          and (e.action <> 'update' or e.table_name = 'webhook_endpoints'
               or devart_private.is_change(e.before, e.after))
        order by e.id desc limit max_rows))
    order by l.id desc;
end
$$;
