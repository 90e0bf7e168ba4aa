-- The repositories of the host `git`: folders, and remotes such as GitLab and Gitea. Which ones the
-- bridge may reach is in its own settings, so adding one here gives no access.

create or replace trigger git_repositories_audit
    after insert or update of location, push_options or delete on devart_private.git_repositories
    for each row execute function devart_private.audit();

-- One name has one host. If GitHub later lists a name that was added here, this one keeps it.
create or replace view devart_private.listed_repositories with (security_invoker = true) as
    select h.id, h.name, 'github'::text as host, h.default_branch, h.topics, h.is_archived,
        h.installation_id, h.is_fork, h.is_read_only
    from devart_private.github_repositories h
    where not exists (
        select from devart_private.git_repositories g where lower(g.name) = lower(h.name))
    union all
    select g.id, g.name, 'git', g.base, '{}', false, null, false, false
    from devart_private.git_repositories g where g.base is not null;

-- What the bridge needs to reach a repository, or null if it was removed.
create or replace function devart_private.git_source_of(p_id text)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    select jsonb_build_object(
        'id', g.id, 'name', g.name, 'location', g.location, 'push_options', g.push_options)
    from devart_private.git_repositories g where g.id = p_id::bigint
$$;

-- The repositories of both hosts that the caller may know. status is ready, checking or refused.
-- Only an admin of the installation gets the locations. Errors: 42501.
create or replace function devart.list_repositories()
returns table (
    name text, host text, location text, base text, push_options text[], status text, problem text,
    is_assignable boolean
)
language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
#variable_conflict use_column
declare
    v_viewer constant uuid := devart_private.project_of_viewer();
    v_project_id constant uuid := devart.current_project();
begin
    perform devart_private.require_supervisor('tasks');
    return query
    select l.name, l.host, case when v_viewer is null then l.location end, l.base, l.push_options,
        l.status, l.problem, (r.project_id = v_project_id and r.assignable) is true
    from (
        select h.name, h.host, null as location, h.default_branch as base,
            '{}'::text[] as push_options, 'ready' as status, null as problem
        from devart_private.listed_repositories h where h.host = 'github'
        union all
        select g.name, 'git', g.location, g.base, g.push_options, case
            when g.check_id is not null then 'checking'
            when g.problem is not null then 'refused' else 'ready' end, g.problem
        from devart_private.git_repositories g) l,
        devart_private.rule_of_repository(l.name, 'work') r
    where v_viewer is null or r.project_id = v_viewer
    order by lower(l.name);
end
$$;

-- Adds a folder or a remote, or with a known name changes it, and has the bridge check it. Returns
-- its name. Errors: 22023, 23505 the name or the location is taken, 55000 no bridge, 42501.
create or replace function devart.add_repository(
    location text, name text default null, base text default null, push_options text[] default null
)
returns text language plpgsql security definer
set search_path = pg_catalog, pg_temp set standard_conforming_strings = on as $$
#variable_conflict use_variable
declare
    v_read jsonb;
    v_same devart_private.git_repositories;
    v_row devart_private.git_repositories;
begin
    perform devart_private.require_installation_admin();
    v_read := devart_private.read_location(coalesce(location, ''));
    select g.* into v_same from devart_private.git_repositories g
    where g.location_key = v_read ->> 'key';
    perform devart_private.check_base(base);
    perform devart_private.check_proposed_json(
        'push_options', to_jsonb(coalesce(push_options, '{}')),
        '{"maxItems": 20, "items": {"type": "string", "pattern": "^[^\\r\\n]{1,500}$"}}');
    if name is null and v_same.id is null and exists (
        select from devart_private.git_repositories g where lower(g.name) = lower(v_read ->> 'name')
    ) then
        perform devart_private.refuse_argument('location', format('Another repository is already '
            'called %s. Give this one another --name, or that name to replace its location.',
            v_read ->> 'name'), '23505');
    end if;
    name := coalesce(name, v_same.name, v_read ->> 'name');
    if devart_private.github_full_name(name) is null or name ~* '(^|/)[.]+(/|$)|[.]git$' then
        perform devart_private.refuse_argument('name', 'must be owner/name, such as acme/shop');
    elsif lower(v_same.name) <> lower(name) then
        perform devart_private.refuse_argument(
            'location', format('This repository is already called %s.', v_same.name), '23505');
    elsif exists (
        select from devart_private.listed_repositories h
        where h.host = 'github' and lower(h.name) = lower(name)
    ) then
        perform devart_private.refuse_argument('name', format(
            'GitHub has a repository called %s. Give this one another --name.', name), '23505');
    end if;
    insert into devart_private.git_repositories as g (
        name, location, location_key, base, push_options, check_id)
    values (name, location, v_read ->> 'key', base, coalesce(push_options, '{}'), gen_random_uuid())
    on conflict (lower(g.name)) do update
    set location = excluded.location, location_key = excluded.location_key,
        base = coalesce(excluded.base, g.base), push_options = excluded.push_options,
        check_id = excluded.check_id
    returning g.* into v_row;
    if devart_private.put_message('git.check', v_row.name, jsonb_build_object(
        'id', v_row.check_id, 'source', devart_private.git_source_of(v_row.id::text),
        'base', v_row.base, 'branch', concat(
            (devart_private.rule_of_repository(name, 'work')).branch_prefix, 'devart/task'))
    ) is null then
        perform devart_private.refuse_argument('location',
            'The git bridge has never run. Start devart-git, and add the repository again.',
                '55000');
    end if;
    return v_row.name;
end
$$;

-- Errors: P0002, 55000 it has open work, 42501.
create or replace function devart.remove_repository(name text)
returns void language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_id bigint;
begin
    perform devart_private.require_installation_admin();
    delete from devart_private.git_repositories g
    where lower(g.name) = lower(remove_repository.name) returning g.id into v_id;
    if not found then
        perform devart_private.refuse_argument('name', format(
            'No folder or remote was added as %s.', left(remove_repository.name, 200)), 'P0002');
    elsif exists (
        select from devart_private.coding_conversations i
        where i.repository = v_id::text and not devart_private.has_assignment_ended(i.id)
    ) then
        perform devart_private.refuse_argument(
            'name', 'The repository has open assignments. Close or cancel them first.', '55000');
    end if;
end
$$;

-- The name of the repository at a clone's folder or remote, or null. A remote on another host never
-- stands for GitHub's repository of the same name. Errors: 22023, 42501.
create or replace function devart.repository_at(location text)
returns text language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_key text;
    v_host constant text := (select lower(b.host) from devart_private.github_bridge b);
begin
    perform devart_private.require_supervisor('tasks');
    v_key := devart_private.read_location(coalesce(location, '')) ->> 'key';
    return coalesce((
        select g.name from devart_private.git_repositories g
        where g.location_key = v_key
          and devart_private.knows_repository(devart_private.project_of_viewer(), g.name)
    ), (
        select n from coalesce(devart_private.read_location(location) ->> 'name') n
        where v_key ~ '^[^/]+/[^/]+/[^/]+$'
            and regexp_replace(split_part(v_key, '/', 1), '^(ssh|www)[.]', '')
            -- A bridge on this machine's own address reaches a mock of github.com.
            in (v_host, case when coalesce(v_host, '127.0.0.1') = '127.0.0.1' then 'github.com' end)
          and not exists (
              select from devart_private.git_repositories g where lower(g.name) = lower(n))));
end
$$;

-- For the bridge: the result of a check. That of a replaced check is ignored.
create or replace function devart_private.report_git_repository(id uuid, base text, problem text)
returns void language sql security definer
set search_path = pg_catalog, pg_temp as $$
    update devart_private.git_repositories g
    set check_id = null, base = coalesce(report_git_repository.base, g.base),
        problem = left(report_git_repository.problem, 2000)
    where g.check_id = report_git_repository.id
$$;
