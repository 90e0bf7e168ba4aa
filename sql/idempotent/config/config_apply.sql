-- Applies a configuration by calling the same functions as the individual commands, so their rules
-- hold. It runs as an operator, because it spans projects and the scope config gives access to none
-- of them.

-- The entries of these kinds (null for all) that must change. new is null for an entry to remove.
create or replace function devart_private.config_plan(
    p_state jsonb, p_entries jsonb, p_prune boolean, p_kinds text[]
)
returns table (path text[], kind text, old jsonb, new jsonb) language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    for path, old, new in
        select key::text[], s.value, e.value
        from jsonb_each(p_state) s full join jsonb_each(p_entries) e using (key)
        where (p_prune or e.value is not null) and s.value is distinct from e.value
    loop
        kind := devart_private.config_kind(path);
        continue when kind <> all (p_kinds);
        if kind = 'webhooks' and old is not null then
            new := jsonb_build_object('url', old -> 'url', 'secret', old -> 'secret')
                || (new - array(select u.field from devart_private.config_unset_variables(new) u));
        end if;
        continue when kind = 'shared_with' and old @> new and new @> old;
        -- A model with another provider or upstream does not inherit the prices. A policy is
        -- replaced whole.
        if not p_prune and jsonb_typeof(old) = 'object' and kind <> 'policies'
           and (old -> 'provider', old -> 'upstream')
           is not distinct from (new -> 'provider', new -> 'upstream') then
            new := old || new;
        end if;
        old := devart_private.config_with_defaults(path, old);
        new := devart_private.config_with_defaults(path, new);
        if old is distinct from new then
            return next;
        end if;
    end loop;
end
$$;

-- Changes one entry in the current project. p_scope and p_id identify the subject that the entry
-- describes or belongs to.
create or replace function devart_private.put_config_entry(
    p_path text[], p_scope text, p_id uuid, p_old jsonb, p_new jsonb
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_kind text := devart_private.config_kind(p_path);
    v_name text := p_path[cardinality(p_path)];
    v_text text := p_new #>> '{}';
begin
    case
    when v_kind = 'settings' and p_new = devart_private.config_default(p_path, null) then
        perform devart.reset_setting(v_name);
    when v_kind = 'settings' then
        perform devart.set_setting(v_name, p_new);
    when v_kind = 'projects' and p_new is null then
        perform devart.delete_project(v_name);
    when v_kind = 'projects' then
        perform devart.create_project(v_name);
    when v_kind in ('prompt_role', 'archived') then
        perform devart.update_project(p_path[2], jsonb_build_object(v_kind, p_new));
    when v_kind = 'retention' then
        perform devart.set_project_retention(p_new);
    when v_kind = 'groups' then
        perform devart.set_group_role(v_name, p_path[2], v_text::devart.app_role);
    when v_kind = 'tool_rules' and p_new is null then
        perform devart.delete_tool_rule(r.id) from devart.tool_rules r
        where r.project_id = devart.current_project() and r.pattern = v_name;
    when v_kind = 'tool_rules' then
        perform devart.set_tool_rule(v_name, v_text);
    when v_kind = 'policies' and p_new is null then
        perform devart.delete_policy(v_name);
    when v_kind = 'policies' then
        perform devart.set_policy(v_name, p_new);
    when v_kind = 'repositories' and p_new is null then
        perform devart.remove_repository(v_name);
    when v_kind = 'repositories' then
        perform devart.add_repository(p_new ->> 'location', v_name, p_new ->> 'base',
            array(select jsonb_array_elements_text(p_new -> 'push_options')));
    when v_kind = 'webhooks' then
        perform devart_private.put_config_webhook(v_name, p_old, p_new);
    when v_kind = 'budget_defaults' then
        perform devart_private.put_config_budget_defaults(p_old, p_new);
    when v_kind = 'models' and p_new is null then
        perform devart.remove_model(p_id);
    when v_kind = 'models' then
        perform devart_private.put_config_model(p_id, v_name, p_old, p_new);
    when v_kind = 'deployments' and p_new is null then
        perform devart.remove_model_deployment(p_id);
    when v_kind = 'deployments' then
        perform devart.add_model_deployment(s.id, split_part(v_name, '/', 1),
            substr(v_name, strpos(v_name, '/') + 1), (p_new -> 'weight')::int)
        from devart.service_registry s where s.name = p_path[2];
    when v_kind = 'fallback' then
        -- write_config has already cleared the previous fallback.
        perform devart.add_model(p_path[2], fallback => v_text) where p_new is not null;
    when p_id is null and p_path[3] = 'services' then
        insert into devart.service_registry as s (name) values (p_path[4]) returning s.id into p_id;
        perform devart_private.put_config_budget('service', p_id, null, p_new);
    when p_id is null then
        -- An agent, a key or a tool server that does not exist: config_warnings reports it.
        null;
    when v_kind = 'budget' then
        perform devart_private.put_config_budget(p_scope, p_id, p_old, p_new);
    when v_kind = 'shared_with' then
        perform devart.share_service(p_id, true,
            case when p_new is not null then array(select jsonb_array_elements_text(p_new)) end);
    when v_kind = 'limits' then
        perform devart.set_rate_limit(p_scope, p_id, (p_new -> 'requests_per_minute')::bigint,
            (p_new -> 'tokens_per_minute')::bigint, (p_new -> 'calls_in_flight')::bigint);
    end case;
end
$$;

-- Changes the entries of these kinds in this order, removals first. An error gets the entry's path.
create or replace function devart_private.put_config_entries(
    p_entries jsonb, p_prune boolean, p_kinds text[]
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp set jit = off as $$
declare
    v_path text[];
    v_scope text;
    v_id uuid;
    v_old jsonb;
    v_new jsonb;
    v_detail text;
    v_field text;
begin
    for v_path, v_scope, v_id, v_old, v_new in
        select c.path, u.scope, u.id, c.old, c.new
        from devart_private.config_plan(
            devart_private.config_state(), p_entries, p_prune, p_kinds) c
        left join devart_private.config_subjects() u
            on u.path = trim_array(c.path, cardinality(c.path) % 2)
        -- An archived project accepts no new webhooks.
        order by c.kind = 'archived' and c.new = 'true', array_position(p_kinds, c.kind),
            c.new is not null, c.path
    loop
        perform set_config('devart.project', case
            when v_path[1] = 'projects' and cardinality(v_path) > 2 then v_path[2]
            else 'default' end, true);
        perform devart_private.put_config_entry(v_path, v_scope, v_id, v_old, v_new);
    end loop;
exception when data_exception or integrity_constraint_violation or no_data_found
    or sqlstate '55000' then
    get stacked diagnostics v_detail = pg_exception_detail;
    if sqlstate = '55P03' then
        raise;
    end if;
    v_field := substring(v_detail from '^[{]"field": ?"([^"]*)');
    v_path := v_path || case when v_new ? split_part(v_field, '.', 1) then v_field end;
    perform devart_private.refuse_config(v_path, case
        when v_field = 'substitute_service_id' then replace(sqlerrm, v_field || ' ', '')
        when v_field is not null then sqlerrm
        when sqlstate = '23505' then 'the name is already taken'
        else 'a value is out of range' end);
end
$$;

-- Applies the entries in rounds. Each round reads the state again, because earlier rounds create
-- and remove the objects that it refers to.
create or replace function devart_private.write_config(
    p_entries jsonb, p_prune boolean, p_models jsonb
)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_renamed jsonb := to_jsonb(array(select devart_private.rename_config_webhooks(p_entries)))
        || to_jsonb(array(select devart_private.rename_config_models(p_models)));
    v_before jsonb := devart_private.config_state();
    v_planned jsonb := (
        select coalesce(jsonb_object_agg(c.path::text, true), '{}')
        from devart_private.config_plan(v_before, p_entries, p_prune, null) c);
    v_after jsonb;
begin
    perform devart_private.put_config_entries(p_entries, p_prune,
        '{projects,settings,repositories}');
    perform devart_private.put_config_entries(
        p_entries, p_prune, '{archived,prompt_role,retention,groups,tool_rules,policies,webhooks}');
    perform devart_private.lock_config_money(
        array_agg(c.path[2]) filter (where c.kind = 'budget_defaults'))
    from devart_private.config_plan(v_before, p_entries, p_prune,
        '{models,deployments,fallback,shared_with,budget,budget_defaults,limits}') c
    having count(*) > 0;
    perform devart_private.put_config_entries(p_entries, p_prune, '{models}');
    -- Clears the changing fallbacks first, so that reversing one does not create a temporary cycle.
    perform devart.update_service(s.id, '{"substitute_service_id": null}')
    from devart_private.config_plan(v_before, p_entries, p_prune, '{fallback}') c
    join devart.service_registry s on s.name = c.path[2];
    perform devart_private.put_config_entries(p_entries, p_prune, '{deployments,fallback}');
    perform devart_private.put_config_entries(
        p_entries, p_prune, '{shared_with,budget,budget_defaults,limits}');
    v_after := v_before - array(
        select jsonb_object_keys(devart_private.config_among(v_before, v_planned))
    ) || devart_private.config_among(devart_private.config_state(), v_planned);
    return jsonb_build_object(
        'changes', v_renamed || devart_private.config_changes(v_before, v_after),
        'warnings', devart_private.config_warnings(p_entries, v_before, v_after));
end
$$;

-- Refuses the changes with which the holder of a service key could get a user account, or make or
-- remove an admin of the installation. Errors: 42501.
create or replace function devart_private.check_config_of_account(p_changes jsonb)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.refuse_config(array[c.path],
        'only a user who is an admin of the installation may change this; the scope config does '
        'not allow it. Have one apply the file', '42501')
    from jsonb_to_recordset(p_changes) as c (path text, before jsonb, after jsonb)
    where c.path like 'projects.default.groups.%' and '"admin"' in (c.before, c.after)
       or c.path in ('settings.sign_up_open', 'settings.new_user_domains',
           'settings.new_user_role', 'settings.password_sign_in');
end
$$;

-- The audit log names the caller of apply_config, not the operator as which it runs.
create or replace function devart_private.audit_config_actor()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    new.actor := coalesce((select a.actor from devart_private.config_applies a), new.actor);
    return new;
end
$$;
create or replace trigger audit_log_0_config_actor before insert on devart.audit_log
    for each row when (new.actor = 'role:devart_owner')
    execute function devart_private.audit_config_actor();

-- Applies a configuration, and returns the changes and warnings.
-- Errors: 22023 with the entry's path as its field, 42501.
create or replace function devart.apply_config(
    config jsonb, prune boolean default false, dry_run boolean default false
)
returns jsonb language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_project text := current_setting('devart.project', true);
    v_result jsonb;
begin
    perform devart_private.lock_own_account();
    perform devart_private.require_installation_admin('config');
    perform devart_private.check_config(config);
    -- One apply at a time.
    lock table devart_private.config_applies in exclusive mode;
    insert into devart_private.config_applies values (devart_private.actor());
    perform set_config('devart.is_dry_run', (dry_run is true)::text, true);
    v_result := devart_private.as_devart(
        'select devart_private.write_config($1 -> 0, ($1 -> 1)::boolean, $1 -> 2)',
        jsonb_build_array(devart_private.config_entries(config), prune is true,
            coalesce(nullif(config -> 'models', 'null'), '{}')));
    delete from devart_private.config_applies a where a.actor is not null;
    perform set_config('devart.project', coalesce(v_project, ''), true);
    if devart.my_account_id() is not null then
        perform devart_private.check_config_of_account(v_result -> 'changes');
    end if;
    if dry_run or v_result -> 'changes' = '[]' then
        raise sqlstate 'DVDRY';
    end if;
    return v_result;
exception when sqlstate 'DVDRY' then
    -- The writes are rolled back.
    return v_result;
end
$$;
