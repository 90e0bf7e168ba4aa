-- The functions with which devart-notify sends webhooks. It leases an endpoint rather than single
-- messages, so a slow endpoint occupies only its own sender, and a delivery costs one row update.
-- Lock order: endpoint, then its messages or the setting outbox_topics.

-- The endpoints that have a message due and no sender.
create or replace function devart_private.due_webhook_endpoints()
returns setof uuid language plpgsql security definer
set search_path = pg_catalog, pg_temp set jit = off as $$
begin
    -- Task events must not stop because an admin has replaced the list of topics.
    if exists (select from devart_private.webhook_endpoints)
       and not devart_private.setting('outbox_topics') ? 'notify.webhook' then
        perform devart_private.sync_webhook_topic();
    end if;
    return query
    select e.id from devart_private.webhook_endpoints e
    where e.disabled_reason is null and (e.lease_expires_at > now()) is not true
      and now() >= (
          select min(m.next_attempt_at) from devart_private.webhook_messages m
          where m.endpoint_id = e.id);
end
$$;

-- Leases an endpoint for 30 seconds, and returns up to 500 of its due messages. No row if it is
-- leased, disabled or deleted. The previous secret also signs for a day after a rotation.
create or replace function devart_private.claim_webhooks(p_endpoint_id uuid)
returns table (
    lease_token uuid, project text, url text, format text, secrets bytea[], messages json
)
language plpgsql security definer rows 1
set search_path = pg_catalog, pg_temp set timezone = 'UTC' set enable_seqscan = off
set enable_bitmapscan = off set jit = off set max_parallel_workers_per_gather = 0 as $$
declare
    v_endpoint devart_private.webhook_endpoints;
begin
    update devart_private.webhook_endpoints e
    set lease_token = gen_random_uuid(), lease_expires_at = now() + interval '30 seconds'
    where e.id = p_endpoint_id and e.disabled_reason is null
      and (e.lease_expires_at > now()) is not true
    returning e.* into v_endpoint;
    return query
    select v_endpoint.lease_token, p.name, v_endpoint.url, v_endpoint.format,
        array[v_endpoint.secret] || case when v_endpoint.rotated_at > now() - interval '1 day'
            then array[v_endpoint.previous_secret] end,
        (select coalesce(json_agg(d), '[]') from (
            select m.id, m.type, m.created_at, m.page, m.data
            from devart_private.webhook_messages m
            where m.endpoint_id = p_endpoint_id and m.next_attempt_at <= now()
            order by m.next_attempt_at limit 500) d)
    from devart.projects p where p.id = v_endpoint.project_id;
end
$$;

-- The schedule of Standard Webhooks, 75 hours in all, plus up to 10% of jitter. Retry-After can
-- lengthen a delay to a day. Null after the tenth failure.
create or replace function devart_private.webhook_retry_at(p_failures int, p_retry_after float8)
returns timestamptz language sql
set search_path = pg_catalog, pg_temp as $$
    select now() + greatest(
        d.delay * (1 + random() / 10),
        make_interval(secs => least(coalesce(p_retry_after, 0), 86400)))
    from unnest('{5 s, 5 min, 30 min, 2 h, 5 h, 10 h, 14 h, 20 h, 24 h}'::interval[])
        with ordinality d (delay, failures)
    where d.failures = p_failures
$$;

create or replace function devart_private.disable_webhook(
    p_endpoint devart_private.webhook_endpoints, p_reason text
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    -- Viewers read alerts, and the rest of a URL can hold a token.
    v_origin text := devart_private.webhook_origin(p_endpoint.url);
begin
    update devart_private.webhook_endpoints e set disabled_reason = p_reason
    where e.id = p_endpoint.id and e.disabled_reason is null;
    if found then
        perform devart_private.alert('webhook_disabled', p_endpoint.id::text, jsonb_build_object(
            'endpoint_id', p_endpoint.id, 'origin', v_origin, 'reason', p_reason,
            'message', format('The webhook endpoint at %s was disabled. %s', v_origin, p_reason)),
            p_endpoint.project_id);
    end if;
end
$$;

-- Records deliveries and ends the lease; does nothing if another sender has taken over.
-- p_deliveries: an array of {id, at, duration_ms, status, response, error, retry_after}.
-- A failed test is not retried and does not count against the endpoint.
create or replace function devart_private.record_webhooks(
    p_endpoint_id uuid, p_lease_token uuid, p_deliveries jsonb
)
returns void language plpgsql security definer
set search_path = pg_catalog, pg_temp set enable_seqscan = off set enable_hashjoin = off
set enable_mergejoin = off set jit = off set max_parallel_workers_per_gather = 0 as $$
declare
    v_endpoint devart_private.webhook_endpoints;
    v_succeeded boolean;
    v_failed boolean;
    v_is_gone boolean;
begin
    select e.* into v_endpoint from devart_private.webhook_endpoints e
    where e.id = p_endpoint_id and e.lease_token = p_lease_token for no key update;
    if not found then
        return;
    end if;
    with delivery as materialized (
        select (d ->> 'id')::uuid as id, d - 'id' as entry,
            coalesce((d ->> 'status')::int between 200 and 299, false) as ok
        from jsonb_array_elements(p_deliveries) d
    ), recorded as (
        update devart_private.webhook_messages m
        set deliveries = d.entry || (m.deliveries - 19),
            failures = case when d.ok then 0 else m.failures + 1 end,
            next_attempt_at = case when not d.ok and m.type <> 'webhook.test'
                then devart_private.webhook_retry_at(
                    m.failures + 1, (d.entry ->> 'retry_after')::float8) end
        from delivery d
        -- Not "=", with which stale statistics can lead to a scan of the endpoint's whole log.
        where m.id = d.id and m.endpoint_id is not distinct from p_endpoint_id
        returning d.ok, d.entry, not d.ok and m.type <> 'webhook.test' as failed
    )
    select bool_or(r.ok), bool_or(r.failed), bool_or(r.failed and r.entry -> 'status' = '410')
    into v_succeeded, v_failed, v_is_gone from recorded r;
    update devart_private.webhook_endpoints e
    set lease_token = null, lease_expires_at = null, failing_since = case
        when v_succeeded then null
        when v_failed then coalesce(e.failing_since, now())
        else e.failing_since end
    where e.id = p_endpoint_id
    returning e.* into v_endpoint;
    if v_is_gone then
        perform devart_private.disable_webhook(v_endpoint, 'It responded with 410 Gone.');
    elsif v_failed and v_endpoint.failing_since < now() - interval '72 hours' then
        perform devart_private.disable_webhook(v_endpoint, 'Every delivery failed for three days.');
    end if;
end
$$;
