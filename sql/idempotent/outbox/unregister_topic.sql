-- Disables a topic whose bridge has started without the settings for it, and discards the messages
-- that are waiting. Errors: 42501 another bridge's topic.
create or replace function devart_private.unregister_topic(p_topic text)
returns void language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.require_bridge_of(p_topic);
    update devart.system_settings s set value = s.value - p_topic, updated_at = now()
    where s.key = 'outbox_topics' and s.value ? p_topic;
    delete from devart_private.outbox o where o.topic = p_topic and o.buried_at is null;
end
$$;
