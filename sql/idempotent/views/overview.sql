-- The console's overview and the health of devart's components, each as one JSON document.

-- Raises an error unless the caller is an operator or has a role in the project. Errors: 42501.
create or replace function devart_private.require_role()
returns void language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    if not devart_private.sees_project(devart.current_project()) then
        raise exception 'only users with a role may see this' using errcode = '42501';
    end if;
end
$$;

-- The ten services that are nearest to their limits, suspended ones first.
create or replace function devart_private.nearest_limits()
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    select coalesce(jsonb_agg(to_jsonb(l) - 'place' order by l.place), '[]')
    from (
        select s.id as service_id, s.name as service, s.status, w.budget_usd, w.spent_usd,
               s.held_usd, w.window_end, s.deferred_until,
               row_number() over (
                   order by s.status = 'SUSPENDED' desc,
                       (w.spent_usd + s.held_usd) / nullif(w.budget_usd, 0) desc nulls last,
                       s.name) as place
        -- A shared service has no budget here for callers who may not read its total.
        from devart_private.project_services() s
        join devart.service_windows w on w.service_id = s.id
        where s.budget_usd is not null and s.status <> 'DISABLED'
        order by place limit 10
    ) l
$$;

-- Agents by status, each status once.
create or replace function devart_private.agents_by_status()
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    select jsonb_agg(
        jsonb_build_object('status', s, 'agents', coalesce(a.agents, 0),
                           'active_tasks', coalesce(a.active_tasks, 0)) order by s)
    from unnest(enum_range(null::devart.agent_status)) s
    left join (
        select o.status, count(*) as agents, sum(o.active_task_count) as active_tasks
        from devart.agents o where o.project_id = (select devart.current_project())
        group by o.status
    ) a on a.status = s
$$;

-- Returns the data for the overview: stopped; spent_today_usd (since 0:00 UTC) and held_usd of all
-- services; limits; tasks by status (devart.task_counts); agents by status; inbox items by kind
-- (devart.inbox), counting at most 1000 of each; and the last 24 hours. Errors: 42501.
create or replace function devart.overview()
returns jsonb language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_today date := (now() at time zone 'UTC')::date;
begin
    perform devart_private.require_role();
    return jsonb_build_object(
        'stopped', exists (
            select from devart_private.stops_in(devart.current_project()) s where s.scope = 'all'),
        'spent_today_usd', coalesce((
            select sum(u.spent_usd) from devart.usage_by('{day}', v_today, v_today) u), 0),
        'held_usd', coalesce((
            select sum(s.held_usd) from devart_private.project_services() s), 0),
        'limits', devart_private.nearest_limits(),
        'queue', (select jsonb_agg(to_jsonb(c) order by c.status) from devart.task_counts() c),
        'agents', devart_private.agents_by_status(),
        'waiting', (
            select coalesce(jsonb_agg(
                jsonb_build_object('kind', w.kind, 'items', w.items) order by w.kind), '[]')
            from (
                select l.kind, count(*) as items
                from devart_private.what_waits(
                    '00000000-0000-0000-0000-000000000000', 1000, false) l
                group by l.kind) w),
        'hours', (
            select jsonb_agg(to_jsonb(h) order by h.hour) from devart_private.last_hours(24) h));
end
$$;

-- Returns each bridge that has a login, with its enabled topics and its number of connections to
-- this database. A bridge with topics but no connections is down.
create or replace function devart_private.bridges()
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    select coalesce(jsonb_agg(jsonb_build_object(
        'name', b.name,
        'topics', array(
            select t #>> '{}' from jsonb_array_elements(devart_private.setting('outbox_topics')) t
            where t #>> '{}' ^@ (b.name || '.') order by 1),
        'connections', (
            select count(*) from pg_stat_activity a
            where a.usesysid = b.oid and a.datname = current_database())) order by b.name), '[]')
    from (
        select r.oid, substr(r.rolname, 15) as name from pg_roles r
        where r.rolname ^@ 'devart_bridge_' and r.rolcanlogin
    ) b
$$;

-- Returns the health of maintenance (seconds_since_success, and put_off for rows deferred after an
-- error), running gateways, bridges, sandbox runners, and the outbox by topic. Only operators and
-- installation admins see delivery errors. Errors: 42501.
create or replace function devart.health()
returns jsonb language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_sees_errors boolean :=
        not devart_private.is_api_caller() or devart.installation_role() = 'admin';
    -- The counts cover all projects.
    v_sees_counts boolean := v_sees_errors or devart_private.has_one_project();
begin
    perform devart_private.require_role();
    return jsonb_build_object(
        'maintenance', jsonb_build_object(
            'seconds_since_success', devart_private.seconds_since_maintenance(),
            'put_off', (select count(*) from devart_private.put_off_rows where v_sees_counts)),
        'gateways', (
            select coalesce(jsonb_agg(jsonb_build_object(
                'id', g.id, 'name', g.name, 'version', g.version, 'online_since', g.online_since,
                'providers', array(select jsonb_object_keys(g.providers) order by 1),
                'tool_servers', cardinality(g.tool_server_ids)) order by g.name, g.id), '[]')
            from devart.gateways g where g.online_until > now()),
        'needs_gateway', exists (
            select from devart.service_registry s
            where s.status <> 'DISABLED' and s.id in (
                select m.id from devart.models m union all select t.id from devart.tool_servers t)),
        'bridges', devart_private.bridges(),
        'sandbox_runners', (
            select coalesce(jsonb_agg(jsonb_build_object(
                'name', r.runner, 'is_alive', r.seen_at > now() - interval '1 minute',
                'problem', r.trouble) order by r.runner), '[]')
            from devart_private.sandbox_runners r),
        'outbox', (
            select coalesce(jsonb_agg(
                case when v_sees_errors then to_jsonb(t)
                     else to_jsonb(t) || '{"last_error": null}' end order by t.topic), '[]')
            from devart_private.outbox_topics() t where v_sees_counts));
end
$$;
