-- The repositories that the bridge can reach, over which campaigns fan out.

-- For the bridge: replaces the list. Each element is {id, name, default_branch, topics,
-- is_archived, installation_id}. The rows of failed_installations, which could not be listed, stay.
-- Errors: 22023 not an array, 55000 the bridge has not called report_github_bridge.
create or replace function devart_private.report_repositories(
    repositories jsonb, failed_installations bigint[] default '{}'
)
returns void language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    if jsonb_typeof(repositories) is distinct from 'array' then
        perform devart_private.refuse_argument('repositories', 'must be an array');
    end if;
    -- The lock on this row serializes reports.
    update devart_private.github_bridge b set repositories_listed_at = now() where b.is_only;
    if not found then
        raise exception 'the GitHub bridge has not reported its credential yet'
            using errcode = '55000';
    end if;
    with listed as (
        -- Two installations can list a repository during its transfer.
        select distinct on (l.id) l.id, l.name, l.default_branch,
            coalesce(l.topics, '{}') as topics, l.is_archived is true as is_archived,
            l.installation_id
        from jsonb_to_recordset(repositories) l (
            id bigint, name text, default_branch text, topics text[], is_archived boolean,
            installation_id bigint)
        order by l.id, l.installation_id
    ), remembered as (
        insert into devart_private.former_repository_names (name, repository_id)
        select lower(r.name), r.id from devart_private.github_repositories r
        where not exists (select from listed l where l.id = r.id and lower(l.name) = lower(r.name))
        on conflict (name, repository_id) do update set ended_at = now()
    ), removed as (
        delete from devart_private.github_repositories r
        where not exists (select from listed l where l.id = r.id)
          and (r.installation_id = any (failed_installations)) is not true
    )
    insert into devart_private.github_repositories as r (
        id, name, default_branch, topics, is_archived, installation_id)
    select l.* from listed l
    except
    select k.id, k.name, k.default_branch, k.topics, k.is_archived, k.installation_id
    from devart_private.github_repositories k
    on conflict (id) do update
    set name = excluded.name, default_branch = excluded.default_branch, topics = excluded.topics,
        is_archived = excluded.is_archived, installation_id = excluded.installation_id;
end
$$;
