-- Outbox management for admins through the API. These wrap the functions that operators use with
-- `devart outbox` (outbox_operators.sql).

-- Returns up to max_rows (1 to 1000) rows with ids above `after`, oldest first. A null only_topic
-- matches all topics.
-- Errors: 22023 max_rows out of range, 42501.
create or replace function devart.outbox_rows(
    only_topic text default null, only_buried boolean default false, after bigint default 0,
    max_rows int default 50
)
returns table (
    id bigint, topic text, key text, state text, attempt int, created_at timestamptz,
    due_at timestamptz, last_error text, payload jsonb
)
language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.check_max_rows(outbox_rows.max_rows);
    perform devart_private.require_admin_to_look();
    if devart_private.is_api_caller() and devart.installation_role() is distinct from 'admin' then
        raise exception 'only admins of the installation may see this' using errcode = '42501';
    end if;
    return query
    select r.* from devart_private.outbox_rows(
        outbox_rows.only_topic, coalesce(outbox_rows.only_buried, false), outbox_rows.max_rows,
        coalesce(outbox_rows.after, 0)) r;
end
$$;

-- Requires an installation admin, and either a topic or at most 1000 ids. Errors: 22023, 42501.
create or replace function devart_private.check_buried_rows(p_topic text, p_ids bigint[])
returns void language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.require_installation_admin();
    if num_nonnulls(p_topic, p_ids) <> 1 then
        perform devart_private.refuse_argument('ids', 'Specify exactly one of ids and topic.');
    elsif cardinality(p_ids) > 1000 then
        perform devart_private.refuse_argument('ids', 'must contain at most 1000 ids');
    end if;
end
$$;

-- Requeues dead-lettered rows: those with these ids, or up to 1000 of a topic. Returns how many.
-- Errors: 22023, 42501.
create or replace function devart.replay_outbox(topic text default null, ids bigint[] default null)
returns int language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.check_buried_rows(replay_outbox.topic, replay_outbox.ids);
    return devart_private.replay_outbox(replay_outbox.topic, replay_outbox.ids);
end
$$;

-- Deletes dead-lettered rows, selected as in replay_outbox. Returns how many. Errors: 22023, 42501.
create or replace function devart.purge_outbox(topic text default null, ids bigint[] default null)
returns int language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.check_buried_rows(purge_outbox.topic, purge_outbox.ids);
    return devart_private.purge_outbox(purge_outbox.topic, purge_outbox.ids, true);
end
$$;
