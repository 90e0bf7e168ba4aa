-- Reading the installation's configuration.

-- Returns every object whose budget or limits a configuration file can set.
create or replace function devart_private.config_subjects()
returns table (path text[], scope text, id uuid) language sql stable
set search_path = pg_catalog, pg_temp as $$
    select '{}'::text[], 'total', uuid '00000000-0000-0000-0000-000000000000'
    union all
    select array['projects', p.name], 'project', p.id from devart.projects p
    union all
    select array['projects', p.name, 'agents', a.name], 'agent', a.id
    from devart.agents a join devart.projects p on p.id = a.project_id
    union all
    select array['projects', p.name, 'keys', k.name], 'key', k.id
    from devart.gateway_keys k join devart.projects p on p.id = k.project_id
    where k.user_id is null and k.revoked_at is null
    union all
    select array['tool_servers', t.name], 'tool_server', t.id from devart.tool_servers t
    union all
    select array['models', s.name], 'model', s.id
    from devart.models m join devart.service_registry s on s.id = m.id
    union all
    select array['models', s.name, 'deployments', d.provider || '/' || d.upstream], 'deployment',
        d.id
    from devart.model_deployments d join devart.service_registry s on s.id = d.model_id
    union all
    select array['projects', p.name, 'services', s.name], 'service', s.id
    from devart.service_registry s join devart.projects p on p.id = s.project_id
    -- A removed model leaves a disabled, shared service.
    where not (s.shared and s.status = 'DISABLED') and s.id not in (
        select m.id from devart.models m union all select t.id from devart.tool_servers t)
$$;

-- A model's entry, with the prices that do not follow the catalog.
create or replace function devart_private.config_of_model(p_model devart.models)
returns jsonb language sql
set search_path = pg_catalog, pg_temp as $$
    select jsonb_build_object(
        'provider', p_model.provider, 'upstream', p_model.upstream, 'max_output_tokens',
        case when p_model.enforces_max_output then p_model.max_output_tokens end
    ) || coalesce(jsonb_object_agg(
        replace(l.unit, '_token', '') || '_price', trim_scale(p.usd_per_unit * l.quoted_per)), '{}')
    from devart_private.listed_prices(
        devart_private.catalog_defaults(p_model.provider, p_model.upstream)) l
    join devart_private.current_prices(p_model.id) p on p.unit = l.unit
    -- An entry has no fields for the surcharges for media.
    where l.place <= 6 and (l.usd is null
        or p.usd_per_unit is distinct from (p_model.catalog_prices ->> l.unit)::numeric)
$$;

create or replace function devart_private.config_of_projects()
returns table (path text[], value jsonb) language sql stable
set search_path = pg_catalog, pg_temp as $$
    select array['projects', p.name] || e.path, e.value
    from devart.projects p, lateral (
        values ('{}'::text[], jsonb '{}'),
            ('{prompt_role}', to_jsonb(p.prompt_role)),
            ('{archived}', to_jsonb(p.archived_at is not null)),
            ('{budget_defaults}', jsonb_build_object(
                'member_budget_usd', trim_scale(p.member_budget_usd),
                'member_budget_period', p.member_budget_period,
                'customer_budget_usd', trim_scale(p.customer_budget_usd),
                'customer_budget_period', p.customer_budget_period,
                'task_budget_usd', trim_scale(p.task_budget_usd),
                'task_call_limit', p.task_call_limit))
        union all
        select '{retention}', r.periods
        from devart_private.project_retention r where r.project_id = p.id and r.periods <> '{}'
        union all
        select array['groups', g.group_name], to_jsonb(g.role)
        from devart_private.group_roles g where g.project_id = p.id
        union all
        select array['tool_rules', r.pattern], to_jsonb(r.action)
        from devart.tool_rules r where r.project_id = p.id
        union all
        select array['policies', o.name], o.definition
        from devart.policies o where o.project_id = p.id
        union all
        select array['webhooks', w.name], jsonb_build_object(
            'url', w.url, 'events', w.events, 'format', w.format,
            'secret', 'whsec_' || replace(encode(w.secret, 'base64'), chr(10), ''),
            -- An endpoint that was disabled for its failures is still configured as enabled.
            'enabled', w.disabled_reason is distinct from 'An admin disabled it.')
        from devart_private.webhook_endpoints w where w.project_id = p.id
    ) e (path, value)
$$;

-- The installation's entries, with defaults and secrets. A budget excludes approved increases.
create or replace function devart_private.config_state()
returns jsonb language sql
set search_path = pg_catalog, pg_temp set jit = off as $$
    with subject as (select * from devart_private.config_subjects())
    select jsonb_object_agg(e.path::text, jsonb_strip_nulls(e.value))
    from (
        select * from devart_private.config_of_projects()
        union all
        select array['settings', d.key], devart_private.setting(d.key)
        from devart_private.config_settings() d
        union all
        select array['repositories', g.name], jsonb_build_object(
            'location', g.location, 'base', g.base, 'push_options', g.push_options)
        from devart_private.git_repositories g
        union all
        select u.path, devart_private.config_of_model(m)
        from subject u join devart.models m on m.id = u.id
        union all
        select u.path, jsonb_build_object('weight', d.weight)
        from subject u join devart.model_deployments d on d.id = u.id
        union all
        select u.path || '{fallback}', to_jsonb(f.path[2])
        from subject u join devart.service_registry s on s.id = u.id
        join subject f on f.id = s.substitute_service_id
        where u.scope = 'model' and f.scope = 'model'
        union all
        select u.path || '{shared_with}', to_jsonb(array(
            select p.name from devart.projects p where devart_private.serves(s, p.id)
            order by p.name collate "C"))
        from subject u join devart.service_registry s on s.id = u.id
        where u.scope <> 'service' and (s.shared_with is not null or not s.shared)
        union all
        select u.path || '{limits}', to_jsonb(l) - '{id,scope,project_id}'::text[]
        from subject u join devart_private.rate_limits l on l.id = u.id
        union all
        select u.path || '{budget}', to_jsonb(b) - 'id'
        from subject u join (
            select o.scope_id as id, trim_scale(o.budget_usd - o.raised_usd) as usd, o.period,
                o.time_zone, o.hard_limit, o.alert_thresholds
            from devart.budgets o where o.scope in ('total', 'project', 'agent', 'key')
            union all
            select s.id, trim_scale(s.budget_usd - s.raised_usd), s.period, s.time_zone,
                s.hard_limit, s.alert_thresholds
            from devart.service_registry s where s.budget_usd is not null
        ) b on b.id = u.id
    ) e
$$;

-- Entries with variables in place of their secrets.
create or replace function devart_private.config_masked(p_entries jsonb)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    select p_entries || coalesce(jsonb_object_agg(w.key, jsonb_strip_nulls(
        w.value || jsonb_build_object(
            'secret', case w.value ->> 'format' when 'json' then w.prefix || '_SECRET}' end,
            'url', case
                when devart_private.is_plain_webhook_url(w.value ->> 'url', w.value ->> 'format')
                then w.value ->> 'url' else w.prefix || '_URL}' end))), '{}')
    from (
        select e.key, e.value, upper(concat('${WEBHOOK_', n.name,
            case when count(*) over (partition by lower(n.name)) > 1
                then '_' || left(md5(e.key), 6) end) collate "C") as prefix
        from jsonb_each(p_entries) e, regexp_replace(
            (e.key::text[])[2] || '_' || (e.key::text[])[4], '[^A-Za-z0-9]+', '_', 'g') n (name)
        where (e.key::text[])[3] = 'webhooks') w
$$;

-- Returns the installation's configuration, without defaults and with secrets masked.
-- Errors: 42501.
create or replace function devart.export_config()
returns jsonb language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_entries jsonb;
begin
    perform devart_private.require_installation_admin('config');
    v_entries := devart_private.config_masked(devart_private.config_state());
    select jsonb_strip_nulls(
        jsonb_object_agg(e.key, devart_private.config_without_defaults(e.key::text[], e.value)))
    into v_entries
    from jsonb_each(v_entries) e
    -- A model implies its primary deployment.
    where e.value <> '{"weight": 1}' or e.key not in (
        select array['models', s.name, 'deployments', m.provider || '/' || m.upstream]::text
        from devart.models m join devart.service_registry s on s.id = m.id);
    return '{"version": 1}' || devart_private.config_document(v_entries, 0);
end
$$;
