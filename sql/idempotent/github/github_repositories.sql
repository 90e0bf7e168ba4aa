-- The repositories that the bridge can reach, over which campaigns fan out.

-- Whether the bridge has yet to read a list that begins after p_since. If so, it is asked for one.
create or replace function devart_private.awaits_repositories(p_since timestamptz)
returns boolean language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    if not exists (select from devart_private.github_bridge b where b.listing_began_at < p_since)
    then
        return false;
    elsif exists (
        select from devart_private.outbox o
        where o.topic = 'github.repositories' and o.key = 'list' and o.buried_at is null
    ) then
        return true;
    end if;
    return devart_private.put_message('github.repositories', 'list', '{}') is not null;
end
$$;

-- For the bridge: replaces the list, which took these seconds to read. Each element is {id, name,
-- default_branch, topics, is_archived, is_fork, is_read_only, installation_id}. The rows of
-- failed_installations, which could not be listed, stay.
-- Errors: 22023 not an array, 55000 the bridge has not called report_github_bridge.
create or replace function devart_private.report_repositories(
    repositories jsonb, failed_installations bigint[] default '{}', seconds float8 default null,
    needs_sso boolean default false
)
returns void language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    if jsonb_typeof(repositories) is distinct from 'array' then
        perform devart_private.refuse_argument('repositories', 'must be an array');
    end if;
    -- The lock on this row serializes reports.
    update devart_private.github_bridge b
    set repositories_listed_at = now(), listing_began_at = now() - make_interval(secs => seconds),
        needs_sso = report_repositories.needs_sso is true
    where b.is_only;
    if not found then
        raise exception 'the GitHub bridge has not reported its credential yet'
            using errcode = '55000';
    end if;
    with listed as (
        -- Two installations can list a repository during its transfer.
        select distinct on (l.id) l.id, l.name, l.default_branch,
            coalesce(l.topics, '{}') as topics, l.is_archived is true as is_archived,
            l.installation_id, l.is_fork is true as is_fork, l.is_read_only is true as is_read_only
        from jsonb_to_recordset(repositories) l (
            id bigint, name text, default_branch text, topics text[], is_archived boolean,
            installation_id bigint, is_fork boolean, is_read_only boolean)
        order by l.id, l.installation_id
    ), remembered as (
        insert into devart_private.former_repository_names (name, spelling, repository_id)
        select lower(r.name), r.name, r.id from devart_private.github_repositories r
        where not exists (select from listed l where l.id = r.id and lower(l.name) = lower(r.name))
        on conflict (name, repository_id) do update set ended_at = now()
    ), removed as (
        delete from devart_private.github_repositories r
        where not exists (select from listed l where l.id = r.id)
          and (r.installation_id = any (failed_installations)) is not true
    )
    insert into devart_private.github_repositories as r (
        id, name, default_branch, topics, is_archived, installation_id, is_fork, is_read_only)
    select l.* from listed l
    except
    select k.id, k.name, k.default_branch, k.topics, k.is_archived, k.installation_id, k.is_fork,
        k.is_read_only
    from devart_private.github_repositories k
    on conflict (id) do update
    set name = excluded.name, default_branch = excluded.default_branch, topics = excluded.topics,
        is_archived = excluded.is_archived, installation_id = excluded.installation_id,
        is_fork = excluded.is_fork, is_read_only = excluded.is_read_only;
    -- An old name stops redirecting when it is reused. A locked row is left to the next list.
    update devart_private.coding_conversations i set name = g.name
    from devart_private.github_repositories g
    where g.id::text = i.repository and i.id = any (array(
        select o.id from devart_private.former_repository_names f
        join devart_private.github_repositories r on r.id = f.repository_id
        join devart_private.coding_conversations o on o.repository = r.id::text
        where lower(o.name) = f.name and lower(r.name) <> f.name
        for no key update of o skip locked));
end
$$;
