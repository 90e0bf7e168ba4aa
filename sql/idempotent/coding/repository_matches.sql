-- The repositories that the patterns of a campaign select, among those that the bridge lists.

-- The listed repositories that these names or patterns match.
create or replace function devart_private.repositories_like(p_patterns jsonb)
returns table (id bigint) language sql stable
set search_path = pg_catalog, pg_temp set standard_conforming_strings = on as $$
    select g.id from jsonb_array_elements_text(p_patterns) p
    join devart_private.listed_repositories g on lower(g.name) = lower(p)
    union
    select g.id from devart_private.listed_repositories g
    where lower(g.name) like any (array(
        select devart_private.star_to_like(lower(p))
        from jsonb_array_elements_text(p_patterns) p where strpos(p, '*') > 0))
$$;

-- The repositories that were renamed, and that these names or patterns matched before. A pattern
-- matches only the names that they had after p_since, when it was written.
create or replace function devart_private.repositories_formerly_like(
    p_patterns jsonb, p_since timestamptz
)
returns table (id bigint) language sql stable
set search_path = pg_catalog, pg_temp set standard_conforming_strings = on as $$
    select f.repository_id
    from jsonb_array_elements_text(p_patterns) p, devart_private.former_repository_names f
    where f.name like devart_private.star_to_like(lower(p))
      and (strpos(p, '*') = 0 or f.ended_at > p_since)
$$;

-- The project to whose work rules the caller's view of the list is confined. Null for an admin of
-- the installation, who could give any repository a rule.
create or replace function devart_private.project_of_viewer()
returns uuid language sql stable
set search_path = pg_catalog, pg_temp as $$
    select devart.current_project()
    where devart_private.is_api_caller() and not devart.may_administer()
$$;

-- Whether a project may know that a repository of this name exists. Null stands for any viewer.
create or replace function devart_private.knows_repository(p_project_id uuid, p_name text)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    select p_project_id is null
        or ((devart_private.rule_of_repository(p_name, 'work')).project_id = p_project_id) is true
$$;

-- The names without * in a selection's `except` that no listed repository has ever had, as far as
-- this project may know. It may except a name that another project's rule takes out of its own.
create or replace function devart_private.unknown_exceptions(p_selection jsonb, p_project_id uuid)
returns text[] language sql stable
set search_path = pg_catalog, pg_temp as $$
    select array(
        select e from jsonb_array_elements_text(nullif(p_selection -> 'except', 'null')) e
        where strpos(e, '*') = 0 and not case
            when devart_private.knows_repository(p_project_id, e) then exists (
                select from devart_private.listed_repositories g where lower(g.name) = lower(e)
                union all
                select from devart_private.former_repository_names f where f.name = lower(e))
            else devart_private.knows_repository(p_project_id, split_part(e, '/', 1) || '/*') end)
$$;

-- After a typo, a campaign would change the repository that it was to leave out. Nothing can be
-- checked before the bridge has listed the repositories. Errors: 22023 for p_field.
create or replace function devart_private.require_known_exceptions(
    p_field text, p_selection jsonb, p_project_id uuid
)
returns void language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_unknown constant text[] := devart_private.unknown_exceptions(p_selection, p_project_id);
begin
    if v_unknown <> '{}' and (exists (
        select from devart_private.github_bridge b where b.repositories_listed_at is not null
    ) or exists (select from devart_private.git_repositories)) then
        perform devart_private.refuse_argument(p_field, format(
            'The list `except` names %s, which the GitHub bridge has never listed under a work '
            'rule of this project. Correct or remove the name. For a repository that does not '
            'exist yet, end it with *.', array_to_string(v_unknown[:10], ', ')));
    end if;
end
$$;

-- Explains that repositories may be missing, if GitHub has left an organization out of the list and
-- the selection could mean that one. Otherwise null.
create or replace function devart_private.sso_problem(p_project_id uuid, p_selection jsonb)
returns text language sql stable
set search_path = pg_catalog, pg_temp as $$
    select 'GitHub hides the repositories of an organization, because GITHUB_BRIDGE_TOKEN is not '
        'authorized for its single sign-on. Choose "Configure SSO" in the token''s settings.'
    from devart_private.github_bridge b
    where b.needs_sso and exists (
        select from (
            select distinct lower(split_part(p, '/', 1))
            from jsonb_array_elements_text(p_selection -> 'match') p) o (owner)
        where not exists (
            select from devart_private.listed_repositories g
            where lower(g.name) ^@ (o.owner || '/')
              and devart_private.knows_repository(p_project_id, g.name)))
$$;

-- p_selection has match, except and topic. left_out is not_assignable, archived, fork, read_only or
-- null. A name without * is never left out, so that its assignment can fail with the cause. p_since
-- is when the selection was first stored. Without p_sees_all, a repository that the project may not
-- know counts as not listed. Errors: 55000 there is no list yet.
create or replace function devart_private.selected_repositories(
    p_project_id uuid, p_selection jsonb, p_since timestamptz default 'infinity',
    p_sees_all boolean default false
)
returns table (name text, left_out text) language plpgsql stable
set search_path = pg_catalog, pg_temp set enable_seqscan = on set enable_hashjoin = on as $$
begin
    if not exists (
        select from devart_private.github_bridge b where b.repositories_listed_at is not null
    ) and not exists (select from devart_private.git_repositories) then
        perform devart_private.refuse_argument('repositories', 'The GitHub bridge has not listed '
            'the repositories yet. To see whether it runs: devart status', '55000');
    end if;
    return query
    with named as materialized (
        select lower(p) as name, min(p) as written
        from jsonb_array_elements_text(p_selection -> 'match') p
        where strpos(p, '*') = 0 group by 1
    ), chosen as (
        select l.id from devart_private.repositories_like(p_selection -> 'match') l
        except
        select l.id from devart_private.repositories_like(p_selection -> 'except') l
        except
        select f.id
        from devart_private.repositories_formerly_like(p_selection -> 'except', p_since) f
    )
    select g.name, case when lower(g.name) in (select n.name from named n) then null
        when (r.project_id = p_project_id and r.assignable) is not true then 'not_assignable'
        when g.is_archived then 'archived'
        when g.is_fork then 'fork'
        when g.is_read_only then 'read_only' end
    from chosen c join devart_private.listed_repositories g on g.id = c.id,
        devart_private.rule_of_repository(g.name, 'work') r
    where (p_sees_all or r.project_id = p_project_id)
      and (p_selection ->> 'topic' is null or lower(p_selection ->> 'topic') = any (g.topics))
    union all
    select n.written, null from named n
    where not exists (
            select from devart_private.listed_repositories g
            where lower(g.name) = n.name
              and (p_sees_all or devart_private.knows_repository(p_project_id, g.name)))
      and n.name not in (select lower(e) from jsonb_array_elements_text(p_selection -> 'except') e);
end
$$;

-- Returns the selection with its defaults, by the rules of a workflow file. Errors: 22023.
create or replace function devart_private.checked_selection(p_selection jsonb)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.check_json(p_selection, 'repositories', 1 << 18);
    return devart_private.check_workflow(jsonb_build_object(
        'name', 'n', 'templates', jsonb_build_array(jsonb_build_object(
            'key', 'k', 'assign', jsonb_build_object(
                'prompt', 'p', 'repositories', coalesce(nullif(p_selection, 'null'), '{}'))))))
        #> '{0,assign,repositories}';
exception when invalid_parameter_value then
    perform devart_private.refuse_argument('repositories',
        'The selection is invalid: ' || replace(sqlerrm, 'templates.k.assign.', ''));
end
$$;

-- What a campaign over these repositories would find. It asks the bridge for a new list if the last
-- is old, and then says is_refreshing. Errors: 22023, 55000 there is no list yet, 42501.
create or replace function devart.match_repositories(repositories jsonb)
returns jsonb language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_project_id constant uuid := devart.current_project();
    v_viewer constant uuid := devart_private.project_of_viewer();
    v_selection jsonb;
    v_is_refreshing boolean;
begin
    perform devart_private.require_supervisor('tasks');
    v_selection := devart_private.checked_selection(match_repositories.repositories);
    v_is_refreshing := devart_private.awaits_repositories(now() - interval '5 seconds');
    return (
        with open_work as (
            select lower(coalesce(g.name, i.name)) as name, jsonb_agg(jsonb_build_object(
                'id', t.id, 'title', t.title, 'run_id', t.workflow_run_id,
                'pull_request', devart_private.pull_request_json(i)) order by t.id) as list
            from devart_private.assignments a join devart.tasks t on t.id = a.task_id
            join devart_private.coding_conversations i on i.id = a.issue_id
            left join devart_private.listed_repositories g on g.id::text = i.repository
            where i.project_id = v_project_id and not t.payload ? 'dry_run'
              and (t.status <> all (devart_private.finished_statuses()) or i.pull_state = 'open')
            group by 1
        )
        select jsonb_build_object(
            'repositories', coalesce(jsonb_agg(jsonb_build_object(
                'name', s.name, 'open_assignments', coalesce(o.list, '[]')
            ) order by lower(s.name) collate "C") filter (where s.left_out is null), '[]'),
            'archived', count(*) filter (where s.left_out = 'archived'),
            'not_assignable', count(*) filter (where s.left_out = 'not_assignable'),
            'forks', count(*) filter (where s.left_out = 'fork'),
            'read_only', count(*) filter (where s.left_out = 'read_only'),
            'unknown_except', devart_private.unknown_exceptions(v_selection, v_viewer),
            'warning', devart_private.sso_problem(v_viewer, v_selection),
            'is_refreshing', v_is_refreshing,
            'listed_at', coalesce(
                (select b.repositories_listed_at from devart_private.github_bridge b), now()))
        from devart_private.selected_repositories(
            v_project_id, v_selection, p_sees_all => v_viewer is null) s
        left join open_work o on o.name = lower(s.name));
end
$$;
