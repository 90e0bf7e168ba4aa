-- Alerts for users. The code that raises an alert does not choose a bridge: the alert is sent to
-- each enabled `<bridge>.alert` topic, and stored for the console.

-- Stores an alert in devart.alerts and writes one outbox message for each enabled alert topic.
-- Alerts with the same key are delivered in order. The message is p_payload, a JSON object, plus
-- the field kind. Invalid topics in the setting are ignored, so that a bad direct write cannot fail
-- the charge that raised the alert. Alerts about the installation belong to the project "default".
create or replace function devart_private.alert(
    p_kind text, p_key text, p_payload jsonb, p_project_id uuid default devart.default_project()
)
returns void language sql
set search_path = pg_catalog, pg_temp as $$
    insert into devart.alerts (project_id, kind, key, payload, messages)
    select p_project_id, p_kind, p_key, p_payload,
        coalesce(jsonb_object_agg(t.topic, devart_private.put_message(
        t.topic, p_key, jsonb_build_object('kind', p_kind) || p_payload)), '{}')
    from (
        select distinct e #>> '{}' as topic
        from jsonb_path_query(
            devart_private.setting('outbox_topics'),
            '$[0 to 99] ? (@ like_regex "^[a-z][a-z0-9_]{0,30}[.]alert$")') e
    ) t
    -- Telegram's shared chats belong to "default" (telegram/telegram_projects.sql).
    where t.topic <> 'telegram.alert' or p_project_id = devart.default_project()
$$;

-- Deletes up to p_limit alerts that are older than 30 days. Returns how many.
create or replace function devart_private.forget_old_alerts(p_limit int)
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_count int;
begin
    delete from devart.alerts a where a.id in (
        select o.id from devart.alerts o
        where o.id < devart_private.first_id_at(now() - interval '30 days')
        order by o.id limit p_limit);
    get diagnostics v_count = row_count;
    return v_count;
end
$$;
