-- The health of models: gateway heartbeats, alerts about providers, and model tests.

-- Records that a gateway is running. Returns the model tests that admins have requested, as an
-- array of id, name, provider and upstream. A pattern is tested with its cheapest current match. A
-- null p_providers means that the gateway is stopping. p_details has its name, version and
-- tool_servers (names).
create or replace function devart_private.report_gateway(
    p_id uuid, p_providers jsonb, p_details jsonb default null
)
returns jsonb language plpgsql security definer
set search_path = pg_catalog, pg_temp set jit = off as $$
declare
    v_tests jsonb;
    -- Stored as ids, because every project reads this row and some may not see a server's name.
    v_servers uuid[] := case when p_details is not null then array(
        select s.id from devart.tool_servers s
        where p_details -> 'tool_servers' ? s.name order by s.id) end;
begin
    if p_providers is null then
        delete from devart.gateways g where g.id = p_id;
        return '[]';
    elsif not exists (
        select from devart.gateways g
        where g.id = p_id and g.online_until > now() + interval '20 seconds'
          and g.tool_server_ids is not distinct from v_servers
    ) then
        insert into devart.gateways (id, providers, online_until, name, version, tool_server_ids)
        values (p_id, p_providers, now() + interval '30 seconds', p_details ->> 'name',
                p_details ->> 'version', v_servers)
        on conflict (id) do update
            set online_until = excluded.online_until, tool_server_ids = excluded.tool_server_ids;
        delete from devart.gateways g where g.id in (
            select o.id from devart.gateways o where o.online_until < now() for update skip locked);
    end if;
    with started as (
        update devart.model_health h set test_started_at = now()
        where h.id in (
            select o.id from devart.model_health o join devart.models m on m.id = o.id
            where o.test_requested_at > now() - interval '30 seconds' and o.test_started_at is null
              and o.test_result is null and p_providers ? m.provider
            for no key update of o skip locked)
        returning h.id
    )
    select jsonb_agg(jsonb_build_object(
        'id', m.id, 'name', coalesce(c.model, s.name), 'provider', m.provider,
        'upstream', coalesce(c.model, m.upstream)))
    into v_tests
    from started t
    join devart.models m on m.id = t.id
    join devart.service_registry s on s.id = m.id
    left join lateral (
        select e.model from devart_private.catalog_matches(m.provider, m.upstream) e
        where strpos(m.upstream, '*') > 0
        order by e.max_output_tokens is null, e.output_price limit 1) c on true;
    return coalesce(v_tests, '[]');
end
$$;

-- Asks a gateway to make one small call. The result appears in devart.model_health.test_result. A
-- test that is already under way is shared. Errors: P0002 no such model, 42501 not an admin.
create or replace function devart.test_model(model_id uuid)
returns void language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_error text;
begin
    perform devart_private.require_installation_admin('money');
    select case m.health
        when 'no_gateway' then 'No gateway is running. Start devart-gateway.'
        when 'no_provider' then m.last_error end
    into v_error from devart.model_status m where m.id = test_model.model_id;
    if not found then
        perform devart_private.refuse_argument(
            'model_id', format('%s is not the id of a model', test_model.model_id), 'P0002');
    end if;
    v_error := coalesce(v_error, (
        select format(
            'The gateway has no provider named %s. Set GATEWAY_PROVIDER_%s_URL and restart the '
            'gateway.', d.provider, upper(d.provider))
        from devart.deployment_status d
        where d.model_id = test_model.model_id and d.health = 'no_provider' limit 1));
    insert into devart.model_health as h (id, test_requested_at, test_result)
    values (test_model.model_id, now(), case when v_error is not null
        then jsonb_build_object('ok', false, 'error', v_error) end)
    on conflict (id) do update
        set test_requested_at = now(), test_started_at = null, test_result = excluded.test_result
        where v_error is not null or h.test_result is not null
           or coalesce(h.test_requested_at < now() - interval '25 seconds', true);
end
$$;

create or replace function devart_private.finish_model_test(
    p_model_id uuid, p_call_id uuid, p_error text
)
returns void language sql security definer
set search_path = pg_catalog, pg_temp as $$
    update devart.model_health h
    set test_result = jsonb_build_object(
        'ok', p_error is null, 'error', p_error, 'call_id', p_call_id) || coalesce((
            select jsonb_build_object(
                'cost_usd', c.cost_usd, 'duration_ms', c.duration_ms,
                'error', case when exists (
                    select from devart.model_deployments d
                    where d.model_id = p_model_id and d.id <> c.deployment_id)
                    then format('Deployment %s: ', c.provider) else '' end || p_error)
            from devart.model_calls c where c.id = p_call_id), '{}')
    where h.id = p_model_id and h.test_started_at is not null
$$;

-- Alerts once per outage, and at most once an hour: at once if the provider is unreachable or
-- refuses the account, otherwise at the third server error in a row.
create or replace function devart_private.note_provider_failure(
    p_provider text, p_call devart.model_calls
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    insert into devart_private.provider_failures as f (provider) values (p_provider)
    on conflict (provider) do update set failures = f.failures + 1;
    update devart_private.provider_failures f set is_alerted = true, alerted_at = now()
    where f.provider = p_provider and not f.is_alerted
      and coalesce(f.alerted_at < now() - interval '1 hour', true)
      and (f.failures >= 3 or coalesce(p_call.status_code in (401, 402), true));
    if found then
        perform devart_private.alert('provider_failing', p_provider, jsonb_build_object(
            'provider', p_provider, 'service_id', p_call.service_id, 'service', p_call.model_used,
            'call_id', p_call.id, 'error', left(p_call.error, 500)));
    end if;
end
$$;

-- Updates a model's health from a finished call. A success of a working model writes nothing. An
-- invalid request does not mark the model as failing, unless it is a test.
create or replace function devart_private.note_model_health(p_call devart.model_calls)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_is_test constant boolean := p_call.agent_id is null and p_call.key_id is null;
    v_model record;
begin
    select coalesce(p_call.provider, m.provider) as provider, h.is_working, f.failures into v_model
    from devart.models m
    left join devart.model_health h on h.id = m.id
    left join devart_private.provider_failures f
        on f.provider = coalesce(p_call.provider, m.provider)
    where m.id = p_call.service_id;
    if not found then
        return;
    elsif p_call.outcome = 'succeeded' then
        if v_model.is_working is not true then
            insert into devart.model_health (id, is_working) values (p_call.service_id, true)
            on conflict (id) do update set is_working = true;
        end if;
        if v_model.failures > 0 then
            update devart_private.provider_failures f set failures = 0, is_alerted = false
            where f.provider = v_model.provider;
        end if;
    elsif p_call.error is not null then
        -- Every project reads the model's health.
        if not v_is_test and (select count(*) > 1 from devart.projects) then
            p_call.error := devart_private.error_without_prompt(p_call.status_code, p_call.error);
        end if;
        insert into devart.model_health as h (id, is_working, last_error, last_error_at)
        values (
            p_call.service_id,
            case when not v_is_test and (p_call.status_code in (400, 413, 422)
                or p_call.status_code in (404, 429) and strpos(p_call.model_used, '*') > 0)
                then null else false end,
            left(p_call.error, 1000), now())
        on conflict (id) do update
            set is_working = coalesce(excluded.is_working, h.is_working),
                last_error = excluded.last_error, last_error_at = excluded.last_error_at;
        if coalesce(p_call.status_code not between 400 and 499, true)
            or p_call.status_code between 401 and 403 then
            perform devart_private.note_provider_failure(v_model.provider, p_call);
        end if;
    end if;
end
$$;
