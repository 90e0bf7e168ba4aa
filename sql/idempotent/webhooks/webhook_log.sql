-- An endpoint's messages with their deliveries; sending a test, and resending.

create or replace function devart_private.webhook_message_json(
    p_message devart_private.webhook_messages
)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    select jsonb_build_object(
        'id', p_message.id, 'type', p_message.type, 'data', p_message.data,
        'created_at', p_message.created_at, 'deliveries', p_message.deliveries,
        'next_attempt_at', case when p_message.next_attempt_at is not null
            then greatest(p_message.next_attempt_at, now()) end,
        'status', case
            when p_message.next_attempt_at is not null then 'pending'
            when p_message.failures > 0 then 'failed'
            else 'delivered' end)
$$;

-- Newest first. Errors: 22023, 42501, P0002.
create or replace function devart.webhook_messages(
    endpoint_id uuid, undelivered boolean default false, before uuid default null,
    max_rows int default 50
)
returns setof jsonb language plpgsql stable security definer
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_custom_plan as $$
#variable_conflict use_variable
begin
    perform devart_private.require_admin_to_look();
    perform devart_private.visible_webhook(endpoint_id);
    perform devart_private.check_max_rows(max_rows);
    return query
    select devart_private.webhook_message_json(m) from devart_private.webhook_messages m
    where m.endpoint_id = endpoint_id and (before is null or m.id < before)
      and (undelivered is not true or m.next_attempt_at is not null or m.failures > 0)
    order by m.id desc limit max_rows;
end
$$;

-- Sends a message ahead of its endpoint's backlog, with a fresh retry schedule.
-- Errors: 42501, P0002, 55000 the endpoint is disabled.
create or replace function devart.resend_webhook(message_id uuid)
returns jsonb language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_message devart_private.webhook_messages;
begin
    perform devart_private.require_admin();
    update devart_private.webhook_messages m set next_attempt_at = 'epoch', failures = 0
    from devart_private.webhook_endpoints e
    where m.id = message_id and e.id = m.endpoint_id and devart_private.in_project(e.project_id)
    returning m.* into v_message;
    if not found then
        perform devart_private.refuse_argument(
            'message_id', format('No webhook message has the id %s.', message_id), 'P0002');
    elsif (devart_private.visible_webhook(v_message.endpoint_id)).disabled_reason is not null then
        perform devart_private.refuse_argument(
            'endpoint_id', 'The webhook endpoint is disabled. Enable it first.', '55000');
    end if;
    perform devart_private.wake('notify.webhook');
    return devart_private.webhook_message_json(v_message);
end
$$;

-- Errors: 42501, P0002, 55000 the endpoint is disabled.
create or replace function devart.test_webhook_endpoint(endpoint_id uuid)
returns jsonb language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_id uuid;
begin
    perform devart_private.require_admin();
    perform devart_private.visible_webhook(endpoint_id);
    insert into devart_private.webhook_messages as m (endpoint_id, type, page, data)
    values (endpoint_id, 'webhook.test', '/webhooks/' || endpoint_id,
            '{"message": "This is a test from devart."}')
    returning m.id into v_id;
    return devart.resend_webhook(v_id);
end
$$;

-- Deletes at most p_limit messages that are older than 14 days, sent or not. Returns how many.
create or replace function devart_private.forget_old_webhooks(p_limit int)
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_count int;
begin
    delete from devart_private.webhook_messages m where m.id = any (array(
        select o.id from devart_private.webhook_messages o
        where o.id < (select devart_private.first_id_at(now() - interval '14 days'))
        order by o.id limit p_limit for update skip locked));
    get diagnostics v_count = row_count;
    return v_count;
end
$$;
