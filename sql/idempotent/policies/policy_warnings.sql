-- Warnings about policies that probably do not do what their author expects.

-- The tools of the project's servers, and those among its latest 100,000 calls of the last 30 days.
-- effect is that of the latest call that no approval made `once`, and null without such a call.
-- last_id is the latest call that is not a replay.
create or replace function devart_private.known_tools(p_project_id uuid)
returns table (
    server text, tool text, effect devart.step_effect, first_at timestamptz, last_at timestamptz,
    last_id uuid
)
language sql stable
set search_path = pg_catalog, pg_temp set jit = off as $$
    select k.server, k.tool, (array_agg(k.effect order by k.effect is null, k.last_at desc))[1],
        min(k.first_at), max(k.last_at), max(k.last_id)::uuid
    from (
        select c.server, c.tool, c.effect, min(c.created_at), max(c.created_at),
            max(c.id::text collate "C") filter (where c.replay_of is null)
        from (
            select l.id, l.replay_of, l.server, l.tool, l.created_at,
                case when l.approval_id is null and l.replay_of is null then l.effect end as effect
            from devart.tool_calls l
            where l.project_id = p_project_id and (l.outcome <> 'refused' or l.denied)
              and l.id >= (select devart_private.first_id_at(now() - interval '30 days'))
            order by l.id desc limit 100000) c
        group by c.server, c.tool, c.effect
        union all
        select s.name, t.name, null, null, null, null
        from devart.server_tools t join devart.tool_servers s on s.id = t.server_id
        where devart_private.service_usable(s.id, p_project_id)
    ) k (server, tool, effect, first_at, last_at, last_id)
    group by k.server, k.tool
$$;

-- What a definition reads, or why it is invalid, as one stored by an earlier release can be.
create or replace function devart_private.recheck_policy(
    p_definition jsonb, out reads jsonb, out problem text
)
language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    reads := devart_private.check_policy(p_definition);
exception when invalid_parameter_value then
    problem := sqlerrm;
end
$$;

-- p_policies maps names to definitions that are valid or stored.
create or replace function devart_private.warnings_of_policies(p_project_id uuid, p_policies jsonb)
returns table (policy text, message text) language sql stable
set search_path = pg_catalog, pg_temp set jit = off as $$
    with known as materialized (
        select coalesce(k.server || '/' || k.tool, k.tool) as name, k.effect, k.first_at, k.last_at,
            devart_private.policy_subject(k.server, k.tool) as subject, k.last_id
        from devart_private.known_tools(p_project_id) k
    ), pattern as materialized (
        select p.key as policy, p.value ? 'total' as has_total, t as written,
            devart_private.policy_pattern(t) as pattern
        from jsonb_each(p_policies) p, jsonb_array_elements_text(p.value -> 'tools') t
        -- devart's own tools exist before their first call, and are never renamed.
        where t not in ('publish_change', 'merge_change')
    ), checked as materialized (
        select p.key, p.value ->> 'else' as action, c.reads, c.problem
        from jsonb_each(p_policies) p, devart_private.recheck_policy(p.value) c
    )
    select p.key, format(
        'it is no longer valid, so `else: %s` applies to every call: %s', p.action, p.problem)
    from checked p where p.problem is not null
    union all
    select p.policy, format(
        'the pattern %s matches no tool that a server offers or that was called recently. '
        'Check its spelling', p.written)
    from pattern p where not exists (select from known k where k.subject like p.pattern)
    union all
    select p.policy, format(
        'no call has matched the pattern %s since the first call of %s, which no policy covers. '
        'Check whether the tool was renamed', p.written,
        left(string_agg(distinct n.name, ', '), 200))
    from pattern p join (
        -- A tool has one former name: the best match, or without any evidence the last one called.
        select u.name, u.first_at, o.subject, rank() over (partition by u.name
            order by s.score desc, case when s.score = 0 then o.last_at end desc) as place
        from known u join known o on o.last_at < u.first_at,
            devart_private.rename_score(o.last_id, u.last_id) s (score)
        where u.effect is distinct from 'pure' and s.score is not null
          and u.name not in ('publish_change', 'merge_change')
          and not u.subject like any (array(select c.pattern from pattern c))
          and o.subject like any (array(select c.pattern from pattern c))
    ) n on n.place = 1 and n.subject like p.pattern
    where n.first_at > (select max(k.last_at) from known k where k.subject like p.pattern)
    group by p.policy, p.written
    union all
    select p.key, format(
        'it reads the results of %s, which no server offers and which was not called recently. '
        'Check its spelling', r)
    from checked p, jsonb_array_elements_text(p.reads -> 'results') r
    where not exists (select from known k where k.name = r)
    union all
    select p.policy, format(
        'it has a total over %s, whose effect is not once. After a crash such a call runs and is '
        'counted again. Give a tool that must not repeat the effect once',
        left(string_agg(distinct k.name, ', '), 200))
    from pattern p join known k on k.subject like p.pattern
    where p.has_total and k.effect <> 'once' group by p.policy
    order by 1, 2
$$;

-- The warnings about the current project's policies. Errors: 42501.
create or replace function devart.policy_warnings()
returns table (policy text, message text) language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.require_member();
    return query
    select w.policy, w.message
    from (
        select p.project_id, jsonb_object_agg(p.name, p.definition) as policies
        from devart.policies p where p.project_id = devart.current_project() group by p.project_id
    ) d cross join lateral devart_private.warnings_of_policies(d.project_id, d.policies) w;
end
$$;
