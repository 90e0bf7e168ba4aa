-- The changes and warnings that apply_config reports, computed from the entries before and after.

-- Each added or removed entry, and each changed field of the others.
create or replace function devart_private.config_changes(p_before jsonb, p_after jsonb)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp set jit = off as $$
    with masked as materialized (
        select devart_private.config_masked(p_before) as old,
            devart_private.config_masked(p_after) as new
    )
    select coalesce(jsonb_agg(
        jsonb_build_object('path', array_to_string(c.path, '.'), 'before', c.old,
            'after', case when c.old = c.new then '"a new value"' else c.new end)
        order by c.path), '[]')
    from masked m, jsonb_each(p_before) b full join jsonb_each(p_after) a using (key), lateral (
        select key::text[], devart_private.config_without_defaults(key::text[], m.old -> key),
            devart_private.config_without_defaults(key::text[], m.new -> key)
        where a.value is null or b.value is null
        union all
        select key::text[], b.value, a.value
        where a.value <> b.value and jsonb_typeof(a.value) <> 'object'
        union all
        select key::text[] || f.name, m.old -> key -> f.name, m.new -> key -> f.name
        from jsonb_object_keys(
            case jsonb_typeof(a.value) when 'object' then a.value || b.value end) f (name)
        where a.value -> f.name is distinct from b.value -> f.name
    ) c (path, old, new)
    where a.value is distinct from b.value and coalesce(c.old, c.new) is not null
$$;

-- The entries at these paths, and those that belong to a model or a project at these paths. Any
-- other entry can only have been changed by another transaction.
create or replace function devart_private.config_among(p_state jsonb, p_paths jsonb)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    select coalesce(jsonb_object_agg(e.key, e.value), '{}') from jsonb_each(p_state) e
    where p_paths ? e.key or p_paths ? (e.key::text[])[:2]::text
$$;

-- The warnings about an apply. p_entries are the file's entries.
create or replace function devart_private.config_warnings(
    p_entries jsonb, p_before jsonb, p_after jsonb
)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp set jit = off as $$
    with entry as (select e.key, e.key::text[] as path, e.value from jsonb_each(p_entries) e)
    select coalesce(jsonb_agg(
        jsonb_build_object('path', array_to_string(w.path, '.'), 'message', w.message)
        order by w.path), '[]')
    from (
        select trim_array(e.path, 1),
            'skipped, because it does not exist. Create it, and apply the file again'
        from entry e
        where devart_private.config_kind(e.path) in ('budget', 'limits', 'shared_with')
          and trim_array(e.path, 1) not in (select u.path from devart_private.config_subjects() u)
        union
        select e.path || u.field, format('%s is not set, so the stored value is kept', u.variable)
        from entry e, devart_private.config_unset_variables(e.value) u where e.path[3] = 'webhooks'
        union
        select e.path, 'its signing secret is random. Set `secret`, or get a new one with '
            '`devart webhook rotate`'
        from entry e
        where p_after -> e.key ->> 'format' = 'json' and not p_before ? e.key
          and not e.value ? 'secret'
        union
        select k.path, 'removing a budget discards its count of spending. If you add it '
            'again, it starts at $0'
        from jsonb_each(p_before) b, cast(b.key as text[]) k (path)
        where case devart_private.config_kind(k.path)
            -- Services are exempt, because they track their spending even without a budget.
            when 'budget' then not p_after ? b.key and k.path[1] in ('budget', 'projects')
                and k.path[3] is distinct from 'services'
            when 'budget_defaults' then exists (
                select from unnest('{member_budget_usd,customer_budget_usd}'::text[]) f (name)
                where b.value ? f.name and not p_after -> b.key ? f.name) end
        union
        select k.path, 'removing a model ends its count of spending, and keys that are limited to '
            'it lose it. To rename it, set `renamed_from` under its new name'
        from jsonb_object_keys(p_before) b (key), cast(b.key as text[]) k (path)
        where devart_private.config_kind(k.path) = 'models' and not p_after ? b.key and (
            exists (select from devart.gateway_keys g
                    where k.path[2] = any (g.models) and g.revoked_at is null)
            or exists (select from entry e
                       where devart_private.config_kind(e.path) = 'models'
                         and not p_before ? e.key))
        union
        select k.path, 'removing a policy lets the calls that it asked about or denied run. Its '
            'counts are kept, and a policy with another name does not take them over'
        from jsonb_object_keys(p_before) b (key), cast(b.key as text[]) k (path)
        where k.path[3] = 'policies' and not p_after ? b.key
        union
        select array['projects', d.name, 'policies', o.policy], o.message
        from (
            select p.id, p.name, jsonb_object_agg(e.path[4], e.value) as policies
            from entry e join devart.projects p on p.name = e.path[2]
            where e.path[3] = 'policies' group by p.id) d,
            devart_private.warnings_of_policies(d.id, d.policies) o
        union
        select e.path[:2], format('The gateway has no provider named %s (it has: %s). Correct the '
            'name, or configure it and restart the gateway', split_part(e.path[4], '/', 1),
            coalesce(nullif(array_to_string(g.names, ', '), ''), 'none'))
        from entry e, (
            select array_remove(array_agg(distinct k.name), null) as names from devart.gateways w
            left join jsonb_object_keys(w.providers) as k (name) on true
            where w.online_until > now()) g
        where e.path[3] = 'deployments' and e.path[1] = 'models'
          and split_part(e.path[4], '/', 1) <> all (g.names)
        union
        select array['projects', p.name, 'webhooks', n.name], format(
            'the webhook %s has the same URL, so events that match both arrive twice', o.name)
        from devart_private.webhook_endpoints n join devart.projects p on p.id = n.project_id
        join devart_private.webhook_endpoints o
            on (o.project_id, o.url) = (n.project_id, n.url) and o.id < n.id
    ) w (path, message)
$$;
