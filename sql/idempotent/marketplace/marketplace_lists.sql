-- Lists and searches marketplace items, with their usage statistics in the current project.

-- The default version of each item: the newest installable one, preferring releases to
-- pre-releases, and then active versions to deprecated ones.
create or replace view devart.marketplace with (security_invoker = true) as
select distinct on (i.name)
    i.id, i.name, i.version, i.type, i.description, i.tags, i.repository_url, i.digest,
    i.publisher, i.status, i.status_reason, i.created_at
from devart.marketplace_items i
where i.status in ('active', 'deprecated')
order by i.name, strpos(i.version, '-') > 0, i.status, i.precedence desc;

-- Returns the outcome and ledger cost of the latest uses of these versions: the runs of installed
-- workflows and the tasks of installed agents. It reads at most p_most per workflow and agent, to
-- bound its running time.
create or replace function devart_private.uses_of_items(p_item_ids uuid[], p_most int)
returns table (installed_id uuid, ended_at timestamptz, has_failed boolean, cost_usd numeric)
language plpgsql stable
set search_path = pg_catalog, pg_temp set enable_seqscan = off
set enable_hashjoin = off set enable_mergejoin = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
begin
    return query
    select w.id, r.finished_at, r.status = 'FAILED', devart_private.cost_of_run(r)
    from devart.workflows w cross join lateral (
        select r.* from devart.workflow_runs r
        where r.workflow_id = w.id and r.status in ('COMPLETED', 'FAILED')
        order by r.id desc limit p_most
    ) r
    where w.item_id = any (p_item_ids) and w.project_id = (select devart.current_project());
    return query
    select a.id, t.finished_at, t.status = 'FAILED', coalesce((
        select sum(c.amount_usd) from devart.charges c
        where c.task_id = t.id and c.kind in ('settle', 'overage', 'adjustment')), 0)
    from devart.agents a cross join lateral (
        select l.* from unnest('{DONE,FAILED}'::devart.task_status[]) s
        cross join unnest(enum_range(null::devart.task_priority)) p
        cross join unnest(enum_range(null::devart.task_trust)) r
        cross join lateral (
            select t.id, t.status, t.finished_at from devart.tasks t
            where t.agent_id = a.id and t.status = s and t.priority = p and t.trust = r
              -- Matches the predicate of tasks_agent_idx.
              and t.status <> 'IN_PROGRESS'
            order by uuid_send(t.id) desc limit p_most
        ) l
        order by l.id desc limit p_most
    ) t
    where a.item_id = any (p_item_ids) and a.project_id = (select devart.current_project());
end
$$;

-- Returns the statistics of the last 30 days for a version, or for all versions if it is null:
-- - uses: finished runs of the workflow or tasks of the agent, estimated from 200 upward
-- - failure_rate: the share that failed, from 0 to 1
-- - p50_cost_usd, p95_cost_usd: percentiles of the cost
--
-- The last three are null before the first use. Returns null if the caller cannot see the project.
create or replace function devart.item_figures(name text, version text default null)
returns jsonb language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_most constant int := 200;
    v_days constant interval := interval '30 days';
    v_figures jsonb;
begin
    if not devart_private.sees_project(devart.current_project()) then
        return null;
    end if;
    with used as (
        select u.* from devart_private.uses_of_items(array(
            select i.id from devart.marketplace_items i
            where i.name = item_figures.name
              and i.version = coalesce(item_figures.version, i.version)), v_most) u
        where u.ended_at > now() - v_days
    ), installed (uses) as (
        select count(*) * case when count(*) < v_most then 1
            -- Extrapolate the rate of the sample to 30 days.
            else extract(epoch from v_days)
                / greatest(extract(epoch from now() - min(u.ended_at)), 1) end
        from used u group by u.installed_id
    )
    select jsonb_build_object(
        'uses', coalesce((select round(sum(n.uses)) from installed n), 0),
        'failure_rate', round(avg(u.has_failed::int), 4),
        'p50_cost_usd', percentile_disc(0.5) within group (order by u.cost_usd),
        'p95_cost_usd', percentile_disc(0.95) within group (order by u.cost_usd))
    into v_figures from used u;
    return v_figures;
end
$$;

-- Builds the SQL condition that item i is a default version and matches the search. Each word gets
-- its own LIKE, since a trigram index does not support "like all".
create or replace function devart_private.item_condition(
    p_query text, p_tag text, p_type devart.item_type
)
returns text language sql stable
set search_path = pg_catalog, pg_temp as $$
    select concat_ws(' and ',
        'i.id = (select m.id from devart.marketplace m where m.name = i.name)',
        'i.type = ' || quote_literal(p_type),
        'i.tags @> array[' || quote_literal(lower(p_tag)) || ']',
        (select string_agg(distinct format(
            'devart_private.words_of_item(i.name, i.description, i.tags) like %L',
            devart_private.like_pattern(w)), ' and ')
         from regexp_split_to_table(lower(p_query), '[[:space:]]+') w where w <> ''))
$$;

-- Returns the prefix of an item's sort key, which orders items by descending use.
create or replace function devart_private.rank_of_uses(p_uses numeric)
returns text language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select lpad((1e15 - p_uses)::bigint::text, 16, '0') || ' '
$$;

-- Searches the marketplace. Every word of query must occur in the name, description or tags,
-- ignoring case. place is the sort key: the name, preceded with by_use by the rank of its uses in
-- the last 30 days. Returns at most max_rows (1 to 1000, or null for all) whose place follows
-- after. It runs with the owner's rights, since LIKE uses no index under a policy.
-- Errors: 22023 max_rows out of range.
create or replace function devart.search_marketplace(
    query text default null, tag text default null, type devart.item_type default null,
    by_use boolean default false, after text default null, max_rows int default null
)
returns table (item_id uuid, place text) language plpgsql stable security definer
set search_path = pg_catalog, pg_temp set jit = off as $$
declare
    v_after text := coalesce(search_marketplace.after, '');
    v_unused text := case when by_use then devart_private.rank_of_uses(0) else '' end;
    v_installed text[] := '{}';
begin
    perform devart_private.check_max_rows(coalesce(max_rows, 1));
    -- An oversized query returns nothing, since comparing it with each item would be expensive.
    if greatest(char_length(query), char_length(tag)) > 2000
       or not devart_private.sees_project(devart.current_project()) then
        return;
    end if;
    -- Only installed items have uses. The others are sorted by name.
    if by_use then
        v_installed := array(
            select distinct i.name from devart.marketplace_items i where i.id = any (array(
                select w.item_id from devart.workflows w
                where w.item_id is not null and w.project_id = (select devart.current_project())
                union
                select a.item_id from devart.agents a
                where a.item_id is not null and a.project_id = (select devart.current_project()))));
    end if;
    return query execute format($sql$
        select * from (
            (select i.id, devart_private.rank_of_uses(
                    (devart.item_figures(i.name) ->> 'uses')::numeric) || i.name as place
             from devart.marketplace_items i where i.name = any ($1) and %1$s offset 0)
            union all
            (select i.id, $2 || i.name from devart.marketplace_items i
             where i.name <> all ($1) and i.name > $3 and %1$s order by i.name limit $5)
        ) f where f.place > $4 order by f.place limit $5 $sql$,
        devart_private.item_condition(query, tag, search_marketplace.type))
    using v_installed, v_unused,
        case when v_after ^@ v_unused then substr(v_after, length(v_unused) + 1) else '' end,
        v_after, max_rows;
end
$$;

-- Returns an agent's A2A agent card (version 1.0), or null if there is no such agent. url is the
-- agent's A2A endpoint, which only its operator knows.
create or replace function devart.agent_card(name text, version text, url text)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    select jsonb_strip_nulls(jsonb_build_object(
        'name', i.name,
        'description', coalesce(i.description, i.name),
        'version', i.version,
        'provider', case when i.repository_url is not null then jsonb_build_object(
            'organization', split_part(i.name, '/', 1), 'url', i.repository_url) end,
        'documentationUrl', i.repository_url,
        'supportedInterfaces', jsonb_build_array(jsonb_build_object(
            'url', agent_card.url, 'protocolBinding', 'JSONRPC', 'protocolVersion', '1.0')),
        'capabilities', '{}'::jsonb,
        'defaultInputModes', '["application/json"]'::jsonb,
        'defaultOutputModes', '["application/json"]'::jsonb,
        'skills', (
            select jsonb_agg(jsonb_build_object(
                'id', s, 'name', s, 'description', coalesce(i.description, s),
                'tags', to_jsonb(array_append(i.tags, s))))
            -- An agent without capabilities gets one skill, named after the item.
            from unnest(coalesce(nullif(array(
                select jsonb_array_elements_text(i.manifest -> 'capabilities')), '{}'),
                array[split_part(i.name, '/', 2)])) s)))
    from devart.marketplace_items i
    where i.name = agent_card.name and i.version = agent_card.version and i.type = 'AGENT'
$$;
