-- The submodules that a turn may fetch through the git proxy.

-- The entries that the bridge read from the default branch, numbered from 0. Each has a source for
-- the proxy, or else a problem. The current rule decides, so removing a name ends access at once.
-- A public repository has a key of its own, so that the bridge fetches it without a token.
create or replace function devart_private.submodules_of_turn(p_task_id uuid)
returns table (number bigint, path text, url text, source jsonb, problem text) language sql stable
set search_path = pg_catalog, pg_temp as $$
    select e.place - 1, s.path, s.url, a.source,
        case when a.source is null then coalesce(s.problem, format(
            '%s is private or does not exist, so an admin must add --submodule %1$s to the work '
            'rule before devart fetches it.', s.repository)) end
    from devart_private.coding_turns u
    join devart_private.coding_conversations i on i.id = u.issue_id,
        devart_private.rule_of_issue(i) r,
        jsonb_array_elements(u.submodules) with ordinality e (entry, place),
        jsonb_to_record(e.entry)
            s (path text, url text, repository text, is_public boolean, problem text),
        lateral (select case
            when s.is_public then jsonb_build_object(
                'public_repository', s.repository, 'parent', i.name)
            when lower(s.repository) = any (r.submodules || lower(i.name))
                then jsonb_build_object('repository', s.repository) end) a (source)
    where u.task_id = p_task_id
$$;
