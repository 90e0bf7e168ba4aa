-- Setting and listing rate limits.

create or replace trigger rate_limits_audit
    after insert or update or delete on devart_private.rate_limits
    for each row execute function devart_private.audit();

-- Looks up the key, agent, project, deployment or tool server that a limit applies to. All columns
-- are null if it does not exist. user_id is the owner of a personal key.
create or replace function devart_private.rate_limit_subject(
    p_scope text, p_id uuid,
    out name text, out project_id uuid, out service_id uuid, out user_id uuid
)
language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    case p_scope
    when 'key' then
        select k.name, k.project_id, k.user_id into name, project_id, user_id
        from devart.gateway_keys k where k.id = p_id and k.revoked_at is null;
    when 'agent' then
        select a.name, a.project_id into name, project_id from devart.agents a where a.id = p_id;
    when 'project' then
        select p.name, p.id into name, project_id from devart.projects p where p.id = p_id;
    when 'deployment' then
        select s.name || '@' || d.provider, s.id into name, service_id
        from devart.model_deployments d join devart.service_registry s on s.id = d.model_id
        where d.id = p_id;
    when 'tool_server' then
        select s.name, s.id into name, service_id from devart.tool_servers s where s.id = p_id;
    end case;
end
$$;

-- Errors: 22023.
create or replace function devart_private.check_rate_limit(p_field text, p_value bigint)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    if p_value < 1 then
        perform devart_private.refuse_argument(p_field, 'must be at least 1');
    elsif p_value > 1e12 then
        perform devart_private.refuse_argument(p_field, 'must be at most 1000000000000');
    end if;
end
$$;

-- Replaces all three limits; null is unlimited. Errors: 22023, P0002 no such scope_id, 42501 not an
-- admin of the project (key, agent) or of the installation (other scopes).
create or replace function devart.set_rate_limit(
    scope text, scope_id uuid default null, requests_per_minute bigint default null,
    tokens_per_minute bigint default null, calls_in_flight bigint default null
)
returns void language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
#variable_conflict use_variable
declare
    v_id uuid := coalesce(scope_id, case scope when 'project' then devart.current_project() end);
    v_subject record;
begin
    perform devart_private.require_admin('money');
    if scope in ('project', 'deployment', 'tool_server') then
        perform devart_private.require_installation_admin('money');
    elsif coalesce(scope, '') not in ('key', 'agent') then
        perform devart_private.refuse_argument(
            'scope', 'must be key, agent, project, deployment or tool_server');
    end if;
    perform devart_private.check_rate_limit('requests_per_minute', requests_per_minute),
        devart_private.check_rate_limit('tokens_per_minute', tokens_per_minute),
        devart_private.check_rate_limit('calls_in_flight', calls_in_flight);
    if scope = 'tool_server' and tokens_per_minute is not null then
        perform devart_private.refuse_argument(
            'tokens_per_minute', 'does not apply to a tool server');
    elsif v_id is null then
        perform devart_private.refuse_argument('scope_id', 'is required');
    end if;
    v_subject := devart_private.rate_limit_subject(scope, v_id);
    if v_subject.name is null
       or scope in ('key', 'agent') and not devart_private.in_project(v_subject.project_id) then
        perform devart_private.refuse_argument(
            'scope_id', format('No %s has the id %s.', replace(scope, '_', ' '), v_id), 'P0002');
    end if;

    if coalesce(requests_per_minute, tokens_per_minute, calls_in_flight) is null then
        delete from devart_private.rate_limits l where l.id = v_id;
        return;
    end if;
    insert into devart_private.rate_limits values (
        v_id, scope, v_subject.project_id, requests_per_minute, tokens_per_minute, calls_in_flight)
    on conflict (id) do update
        set requests_per_minute = excluded.requests_per_minute,
            tokens_per_minute = excluded.tokens_per_minute,
            calls_in_flight = excluded.calls_in_flight;
end
$$;

-- Lists the rate limits and their usage. Deployments and tool servers are listed even without a
-- limit. Their usage is that of all projects, so it is shown only to callers who may read shared
-- costs.
create or replace function devart.rate_limits()
returns table (
    scope text, scope_id uuid, name text, requests_per_minute bigint, tokens_per_minute bigint,
    calls_in_flight bigint, requests_used bigint, tokens_used bigint, calls_running bigint
)
language plpgsql stable security definer
set search_path = pg_catalog, pg_temp set jit = off as $$
declare
    v_project_id uuid := devart.current_project();
    v_is_operator boolean := not devart_private.is_api_caller();
    v_is_admin boolean := v_is_operator or devart.get_my_role() = 'admin';
    v_sees_all boolean := v_is_operator or devart.may_administer('money');
    v_sees_shared boolean := v_sees_all or devart.reads_shared_costs();
begin
    if not devart_private.sees_project(v_project_id) then
        return;
    end if;
    return query
    select i.scope, i.id, s.name, l.requests_per_minute, l.tokens_per_minute, l.calls_in_flight,
        u.requests, u.tokens, u.running
    from (
        select o.scope, o.id from devart_private.rate_limits o
        where o.project_id = v_project_id or o.scope = 'project' and v_sees_all
        union all
        select 'deployment', d.id from devart.model_deployments d
        union all
        select 'tool_server', t.id from devart.tool_servers t) i
    cross join devart_private.rate_limit_subject(i.scope, i.id) s
    left join devart_private.rate_limits l on l.id = i.id
    left join lateral (
        select coalesce(sum(w.requests), 0)::bigint as requests,
            coalesce(sum(w.tokens), 0)::bigint as tokens,
            devart_private.count_in_flight(l.id) as running
        from devart_private.rate_limit_usage w
        where w.limit_id = l.id and w.counted_until > now()
    ) u on l.id is not null and (s.service_id is null or v_sees_shared)
    where s.name is not null
      and (s.user_id is null or v_is_admin or s.user_id = devart.my_user_id())
      and (s.service_id is null or v_sees_all
           or devart_private.service_usable(s.service_id, v_project_id))
    order by i.scope, s.name, i.id;
end
$$;
