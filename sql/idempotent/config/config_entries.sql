-- A configuration as entries, the units in which it is compared and applied: a JSON object from
-- paths such as {projects,support,budget} to values. In a path, fields and names alternate.

-- The last field of a path.
create or replace function devart_private.config_kind(p_path text[])
returns text language plpgsql immutable
set search_path = pg_catalog, pg_temp as $$
begin
    return p_path[(cardinality(p_path) - 1) / 2 * 2 + 1];
end
$$;

-- Flattens a validated file into entries, including the implied ones: the project "default" and
-- each model's primary deployment.
create or replace function devart_private.config_entries(p_config jsonb)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    select jsonb '{"{projects,default}": {}}' || (
        select coalesce(jsonb_object_agg(array['models', m.key, 'deployments',
            concat(m.value ->> 'provider', '/', coalesce(m.value ->> 'upstream', m.key))]::text,
            jsonb '{}'), '{}')
        from jsonb_each(p_config -> 'models') m
    ) || coalesce(jsonb_object_agg(m.path::text, case k.kind
        when 'projects' then '{}'
        when 'deployments' then m.value - 'limits'
        when 'models' then jsonb_build_object('upstream', m.path[2])
            || (m.value - '{budget,deployments,fallback,shared_with,renamed_from}'::text[])
        else m.value end), '{}')
    from devart_private.config_members(p_config) m, devart_private.config_kind(m.path) k (kind)
    where k.kind = any (case cardinality(m.path) % 2
        when 0
        then '{settings,projects,models,deployments,groups,tool_rules,policies,webhooks,
            repositories}'::text[]
        else '{prompt_role,archived,budget,budget_defaults,limits,retention,fallback,shared_with}'
    end)
$$;

-- The default value of an entry, or the defaults of its fields.
create or replace function devart_private.config_default(p_path text[], p_value jsonb)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    if p_path[1] = 'settings' then
        return (select d.value from devart_private.setting_defaults d where d.key = p_path[2]);
    end if;
    return case devart_private.config_kind(p_path)
        when 'prompt_role' then '"viewer"'
        when 'archived' then 'false'
        when 'repositories' then '{"push_options": []}'
        when 'models' then jsonb_build_object('upstream', p_path[2])
        when 'deployments' then '{"weight": 1}'
        when 'budget' then '{"period": "none", "time_zone": "UTC", "hard_limit": true,
            "alert_thresholds": [50, 80, 100]}'
        when 'budget_defaults'
            then '{"member_budget_period": "month", "customer_budget_period": "month"}'
        when 'webhooks' then jsonb_build_object('format', 'json', 'enabled', true,
            'events', array[case p_value ->> 'format' when 'slack' then 'alert.*' else '*' end])
    end;
end
$$;

-- A value with its defaults. Null, for an omitted entry, stays null unless the entry always exists.
create or replace function devart_private.config_with_defaults(p_path text[], p_value jsonb)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_default jsonb := devart_private.config_default(p_path, p_value);
begin
    if devart_private.config_kind(p_path) in ('budget_defaults', 'limits', 'retention') then
        p_value := coalesce(p_value, '{}');
    end if;
    return case jsonb_typeof(v_default)
        when 'object' then v_default || p_value else coalesce(p_value, v_default) end;
end
$$;

-- The fields of p_new that p_old does not have with the same value.
create or replace function devart_private.config_changed_fields(p_old jsonb, p_new jsonb)
returns jsonb language plpgsql immutable
set search_path = pg_catalog, pg_temp as $$
begin
    return (
        select coalesce(jsonb_object_agg(f.key, f.value), '{}') from jsonb_each(p_new) f
        where f.value is distinct from p_old -> f.key);
end
$$;

-- The inverse of config_with_defaults.
create or replace function devart_private.config_without_defaults(p_path text[], p_value jsonb)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return case
        when p_value = devart_private.config_with_defaults(p_path, null) then null
        when jsonb_typeof(p_value) = 'object' then devart_private.config_changed_fields(
            devart_private.config_default(p_path, p_value), p_value)
        else p_value end;
end
$$;

-- Entries as a nested document. The first p_depth elements of their paths are equal.
create or replace function devart_private.config_document(p_entries jsonb, p_depth int)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_own jsonb := (
        select e.value from jsonb_each(p_entries) e where cardinality(e.key::text[]) = p_depth);
    v_below jsonb;
begin
    select jsonb_object_agg(g.name, devart_private.config_document(g.entries, p_depth + 1))
    into v_below
    from (
        select (e.key::text[])[p_depth + 1] as name, jsonb_object_agg(e.key, e.value) as entries
        from jsonb_each(p_entries) e where cardinality(e.key::text[]) > p_depth group by 1) g;
    return coalesce(v_own || v_below, v_own, v_below);
end
$$;
