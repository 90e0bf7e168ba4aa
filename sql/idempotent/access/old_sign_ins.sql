-- Deletes expired invitations, links, codes, sessions and refresh tokens.

-- Ends sessions that have reached their maximum age, and deletes up to p_limit rows of each kind.
-- Returns the total number of rows changed.
create or replace function devart_private.forget_old_sign_ins(p_limit int)
returns int language plpgsql
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_idle constant interval := make_interval(
        secs => devart_private.setting_number('session_idle_seconds')::float8);
    v_cutoff constant timestamptz := devart_private.session_cutoff();
    v_table text;
    v_rows tid[];
    v_count int;
    v_all int := 0;
begin
    if isfinite(v_cutoff) then
        update devart_private.sessions s set ended_at = clock_timestamp()
        where s.id = any (array(
            select o.id from devart_private.sessions o
            where o.ended_at is null and o.created_at < v_cutoff
            limit p_limit for no key update skip locked));
        get diagnostics v_all = row_count;
    end if;
    for v_table, v_rows in
        select f.* from (values
            ('invitations', array(
                select o.ctid from devart_private.invitations o
                where o.expires_at < now()
                limit p_limit for update skip locked)),
            ('mailed_links', array(
                select o.ctid from devart_private.mailed_links o
                where o.expires_at < now()
                limit p_limit for update skip locked)),
            -- Keep expired codes for an hour, so that a late user gets "expired" instead of "not
            -- found".
            ('sign_in_codes', array(
                select o.ctid from devart_private.sign_in_codes o
                where o.expires_at < now() - interval '1 hour'
                limit p_limit for update skip locked)),
            ('tool_authorizations', array(
                select o.ctid from devart_private.tool_authorizations o
                where o.expires_at < now() - interval '1 hour'
                limit p_limit for update skip locked)),
            ('github_trips', array(
                select o.ctid from devart_private.github_trips o
                where o.expires_at < now()
                limit p_limit for update skip locked)),
            ('device_logins', array(
                select o.ctid from devart_private.device_logins o
                where o.expires_at < now()
                limit p_limit for update skip locked)),
            -- The delete cascades to refresh tokens. No access token lasts longer than a day.
            ('sessions', array(
                select o.ctid from devart_private.sessions o
                where o.ended_at < now() - interval '1 day'
                limit p_limit for update skip locked)),
            ('sessions', array(
                select o.ctid from devart_private.sessions o
                where o.refreshed_at < now() - interval '1 day' - v_idle
                limit p_limit for update skip locked)),
            -- Used refresh tokens of sessions that are still active.
            ('refresh_tokens', array(
                select o.ctid from devart_private.refresh_tokens o
                where o.used_at < now() - interval '30 days'
                limit p_limit for update skip locked)),
            ('known_addresses', array(
                select o.ctid from devart_private.known_addresses o
                where o.last_used_at < now() - interval '180 days'
                limit p_limit for update skip locked)),
            -- Dead-lettered emails. Unauthenticated callers can trigger emails to invalid
            -- addresses, and none is useful after 30 days.
            ('outbox', array(
                select o.ctid from devart_private.outbox o
                where o.buried_at < now() - interval '30 days' and o.id in (
                    -- Check only the oldest rows by id, because buried_at is not indexed by time.
                    select b.id from devart_private.outbox b
                    where b.topic = 'api.letter' and b.buried_at is not null
                    order by b.id limit p_limit)
                for update skip locked))
        ) f (table_name, rows)
        where f.rows <> '{}'
    loop
        execute format('delete from devart_private.%I where ctid = any ($1)', v_table)
        using v_rows;
        get diagnostics v_count = row_count;
        v_all := v_all + v_count;
    end loop;
    return v_all;
end
$$;
