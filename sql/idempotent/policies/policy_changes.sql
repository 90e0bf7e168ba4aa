-- Stores policies, and matches their patterns against tools.

-- A tool's name as the patterns of policy_pattern match it. The prefix keeps the patterns for
-- function tools from matching those of servers.
create or replace function devart_private.policy_subject(p_server text, p_tool text)
returns text language plpgsql immutable
set search_path = pg_catalog, pg_temp as $$
begin
    return coalesce('s ' || p_server || '/', 'f ') || p_tool;
end
$$;

-- An element of a policy's `tools` as a LIKE pattern.
create or replace function devart_private.policy_pattern(p_tools text)
returns text language sql immutable
set search_path = pg_catalog, pg_temp set standard_conforming_strings = on as $$
    select case when p_tools = '*' then '' when strpos(p_tools, '/') > 0 then 's ' else 'f ' end
        || devart_private.star_to_like(p_tools)
$$;

-- Validates a policy, and returns it as a row with the derived columns. Errors: 22023.
create or replace function devart_private.checked_policy(p_name text, p_definition jsonb)
returns devart.policies language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_policy devart.policies;
    v_zone text;
begin
    if coalesce(p_name, '') !~ '^[A-Za-z0-9][A-Za-z0-9_-]{0,63}$' then
        perform devart_private.refuse_argument(
            'name', 'must have 1 to 64 letters, digits, hyphens or underscores');
    end if;
    v_policy.name := p_name;
    v_policy.definition := p_definition;
    v_policy.reads := devart_private.check_policy(coalesce(p_definition, 'null'));
    v_policy.patterns := array(
        select devart_private.policy_pattern(t)
        from jsonb_array_elements_text(p_definition -> 'tools') t);
    v_zone := p_definition #>> '{total,time_zone}';
    begin
        perform devart_private.check_time_zone(v_zone) where v_zone is not null;
    exception when invalid_parameter_value then
        perform devart_private.refuse_argument(
            'total.time_zone', format('is not a known time zone: %s', left(v_zone, 100)));
    end;
    return v_policy;
end
$$;

-- Validates an object that maps names to definitions, and returns its policies. The field of an
-- error is a path such as policies.small-refunds.require. Errors: 22023.
create or replace function devart_private.checked_policies(p_policies jsonb)
returns setof devart.policies language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_name text;
    v_definition jsonb;
    v_detail text;
begin
    if jsonb_typeof(p_policies) is distinct from 'object'
       or (select count(*) from jsonb_object_keys(p_policies)) not between 1 and 100 then
        perform devart_private.refuse_argument('policies', 'must map 1 to 100 names to policies');
    end if;
    for v_name, v_definition in select e.key, e.value from jsonb_each(p_policies) e loop
        begin
            return next devart_private.checked_policy(v_name, v_definition);
        exception when invalid_parameter_value then
            get stacked diagnostics v_detail = pg_exception_detail;
            perform devart_private.refuse_argument(
                concat_ws('.', 'policies', left(v_name, 100),
                    nullif(nullif(v_detail::jsonb ->> 'field', 'name'), 'definition')),
                format('Policy %s: %s', left(v_name, 100), sqlerrm));
        end;
    end loop;
end
$$;

-- Refuses a pattern that matches no known tool, but nearly matches one that the policy leaves out.
-- Errors: 22023.
create or replace function devart_private.check_policy_spelling(
    p_project_id uuid, p_policy devart.policies
)
returns void language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_typo record;
begin
    with known as materialized (
        select coalesce(k.server || '/' || k.tool, k.tool) as name,
            devart_private.policy_subject(k.server, k.tool) as subject
        from devart_private.known_tools(p_project_id) k
        union
        select t, devart_private.policy_subject(null, t)
        from unnest('{publish_change,merge_change}'::text[]) t
    )
    select t as written, i.tool into v_typo
    from jsonb_array_elements_text(p_policy.definition -> 'tools') t,
        devart_private.intended_tool(t, array(
            select k.name from known k where not k.subject like any (p_policy.patterns))) i (tool)
    where i.tool is not null and (p_policy.definition -> 'new_tools' ? t) is not true
      and not exists (select from known k where k.subject like devart_private.policy_pattern(t))
    limit 1;
    if found then
        perform devart_private.refuse_argument('tools', format(
            'No known tool matches %1$s. Did you mean %2$s? If it is another tool that has not '
            'been called yet, add `new_tools: [%3$s]` to the policy.',
            v_typo.written, v_typo.tool, to_json(v_typo.written)));
    end if;
end
$$;

-- The log has the fields of the definition, so that an entry shows which of them changed.
create or replace function devart_private.audit_policy()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    insert into devart.audit_log (actor, action, table_name, row_id, before, after, project_id)
    values (devart_private.actor(), lower(tg_op), 'policies', coalesce(new.id, old.id),
        old.definition || jsonb_build_object('name', old.name),
        new.definition || jsonb_build_object('name', new.name),
        coalesce(new.project_id, old.project_id));
    return null;
end
$$;
create or replace trigger policies_audit after insert or update or delete on devart.policies
    for each row execute function devart_private.audit_policy();

-- Adds a policy to the current project, or replaces the whole policy with this name.
-- Errors: 22023 with the path of the invalid field, 55000 the change would restart a count or the
-- project has 100 policies, 42501 not an admin.
create or replace function devart.set_policy(name text, definition jsonb)
returns devart.policies language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_project_id constant uuid := devart.current_project();
    v_policy devart.policies;
begin
    perform devart_private.require_admin('people');
    v_policy := devart_private.checked_policy(set_policy.name, set_policy.definition);
    perform devart_private.check_policy_spelling(v_project_id, v_policy);
    if (select count(*) from devart.policies p
        where p.project_id = v_project_id and p.name <> v_policy.name) >= 100 then
        perform devart_private.refuse_argument(
            'name', 'A project can have at most 100 policies.', '55000');
    end if;
    if v_policy.definition ? 'total' then
        perform devart_private.require_same_basis(v_project_id, v_policy);
    end if;
    insert into devart.policies as p (project_id, name, definition, patterns, reads)
    values (v_project_id, v_policy.name, v_policy.definition, v_policy.patterns, v_policy.reads)
    on conflict on constraint policies_name_key do update
        set definition = excluded.definition, patterns = excluded.patterns, reads = excluded.reads,
            updated_at = now()
        where p.definition <> excluded.definition;
    return (
        select p from devart.policies p
        where p.project_id = v_project_id and p.name = v_policy.name);
end
$$;

-- Errors: P0002 no such policy, 42501 not an admin.
create or replace function devart.delete_policy(name text)
returns void language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.require_admin('people');
    delete from devart.policies p
    where p.project_id = devart.current_project() and p.name = delete_policy.name;
    if not found then
        perform devart_private.refuse_argument(
            'name', format('No policy has the name %s.', left(delete_policy.name, 100)), 'P0002');
    end if;
end
$$;
