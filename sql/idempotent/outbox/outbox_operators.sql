-- Functions behind `devart outbox`: operators inspect the outbox, and replay or purge dead letters.

-- Returns a row's state: buried (dead-lettered), leased or waiting.
create or replace function devart_private.outbox_state(p_row devart_private.outbox)
returns text language sql stable
set search_path = pg_catalog, pg_temp as $$
    select case
        when p_row.buried_at is not null then 'buried'
        when p_row.lease_expires_at > now() then 'leased'
        else 'waiting'
    end
$$;

-- For each topic that has rows, returns the counts of waiting, leased and dead-lettered rows, the
-- creation time of the oldest row that is not dead-lettered, and the newest failed row's error. The
-- console calls this most when a bridge is down and has a large backlog, so it calls no function
-- per row.
create or replace function devart_private.outbox_topics()
returns table (
    topic text, waiting bigint, leased bigint, buried bigint, oldest_at timestamptz, last_error text
)
language sql stable security definer
set search_path = pg_catalog, pg_temp set jit = off as $$
    select t.topic, t.open - t.leased, t.leased, t.buried, t.oldest_at, f.last_error
    from (
        select o.topic, count(*) filter (where o.buried_at is null) as open,
               count(*) filter (where o.buried_at is null and o.lease_expires_at > now()) as leased,
               count(o.buried_at) as buried,
               min(o.created_at) filter (where o.buried_at is null) as oldest_at,
               max(o.id) filter (where o.last_error is not null) as failed
        from devart_private.outbox o group by o.topic
    ) t
    left join devart_private.outbox f on f.id = t.failed
    order by t.topic
$$;

-- Returns rows with ids above p_after, oldest first. A null p_topic matches all topics. due_at is
-- null for a row that is parked behind another with the same key.
create or replace function devart_private.outbox_rows(
    p_topic text, p_only_buried boolean, p_limit int, p_after bigint default 0
)
returns table (
    id bigint, topic text, key text, state text, attempt int, created_at timestamptz,
    due_at timestamptz, last_error text, payload jsonb
)
language plpgsql stable security definer
-- Plan each call for its arguments, because the few dead-lettered rows have their own index.
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_custom_plan as $$
begin
    return query
    select o.id, o.topic, o.key, devart_private.outbox_state(o), o.attempt, o.created_at,
           nullif(o.next_attempt_at, 'infinity'), o.last_error, devart.readable_json(o.payload)
    from devart_private.outbox o
    where o.id > p_after and (p_topic is null or o.topic = p_topic)
      and (not p_only_buried or o.buried_at is not null)
    order by o.id limit p_limit;
end
$$;

-- Returns the ids of the rows of p_topic (null for any) that are currently dead-lettered. A bulk
-- command works on this snapshot, because more rows may be dead-lettered while it runs.
create or replace function devart_private.buried_outbox_ids(p_topic text)
returns bigint[] language sql stable security definer
set search_path = pg_catalog, pg_temp as $$
    select coalesce(array_agg(o.id order by o.id), '{}')
    from devart_private.outbox o
    where o.buried_at is not null and (p_topic is null or o.topic = p_topic)
$$;

-- Requeues up to 1000 dead-lettered rows that match p_ids and p_topic (null matches any), and
-- resets their attempt counts. A superseded GitHub message is deleted instead or, if it is a
-- review, sent as a plain comment. Returns how many were requeued. Call it again until it returns
-- 0.
create or replace function devart_private.replay_outbox(p_topic text, p_ids bigint[])
returns int language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_ids bigint[] := array(
        select o.id from devart_private.outbox o
        where o.buried_at is not null and (p_topic is null or o.topic = p_topic)
          and (p_ids is null or o.id = any (p_ids))
        order by o.id limit 1000
    );
    v_is_full constant boolean := cardinality(v_ids) = 1000;
    v_count int;
begin
    perform devart_private.lock_outbox_keys(null, v_ids);
    v_ids := devart_private.discard_superseded_posts(v_ids);
    -- Returning 0 here would tell the caller that no rows are left.
    if v_is_full and v_ids = '{}' then
        return devart_private.replay_outbox(p_topic, p_ids);
    end if;
    -- The row becomes the first of its key again. If a later row of that key is leased, park this
    -- one until that row leaves.
    update devart_private.outbox o
    set buried_at = null, attempt = 0, next_attempt_at = case when exists (
            select from devart_private.outbox l
            where l.topic = o.topic and l.key = o.key and l.buried_at is null
              and l.lease_expires_at > now()
        ) then 'infinity' else now() end
    where o.id = any (v_ids) and o.buried_at is not null;
    get diagnostics v_count = row_count;
    perform devart_private.wake(t.topic) from (
        select distinct o.topic from devart_private.outbox o where o.id = any (v_ids)
    ) t;
    return v_count;
end
$$;

-- Deletes up to 1000 rows of p_topic (null for any). Without p_ids, deletes only dead-lettered
-- rows. With p_ids, deletes those rows in any state unless p_only_buried is set. Returns how many.
-- Call it again until it returns 0.
create or replace function devart_private.purge_outbox(
    p_topic text, p_ids bigint[], p_only_buried boolean default false
)
returns int language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_only_buried boolean := p_ids is null or coalesce(p_only_buried, true);
    v_ids bigint[] := array(
        select o.id from devart_private.outbox o
        where (p_topic is null or o.topic = p_topic)
          and (p_ids is null or o.id = any (p_ids))
          and (o.buried_at is not null or not v_only_buried)
        order by o.id limit 1000
    );
    v_count int := 0;
    v_topic record;
begin
    perform devart_private.lock_outbox_keys(null, v_ids);
    for v_topic in
        with gone as (
            delete from devart_private.outbox o
            where o.id = any (v_ids) and (o.buried_at is not null or not v_only_buried)
            returning o.topic, o.key
        )
        select g.topic, count(*) as rows,
            array_agg(distinct g.key) filter (where g.key is not null) as keys
        from gone g group by g.topic
    loop
        v_count := v_count + v_topic.rows;
        perform devart_private.let_next_outbox_rows_go(v_topic.topic, v_topic.keys);
    end loop;
    return v_count;
end
$$;
