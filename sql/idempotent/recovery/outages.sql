-- After an outage, agents and gateways get time to renew their leases and holds.

-- Extends the leases and holds that were open when the scheduler last ran to one lease period from
-- now. Does nothing if another replica has run the scheduler recently. The API calls this before
-- maintain() after it starts or loses its database connection. p_interval_seconds is its interval
-- between two rounds. ran_at can lag by five seconds.
create or replace function devart_private.extend_after_outage(p_interval_seconds float8)
returns int language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_ran_at constant timestamptz := (select m.ran_at from devart_private.maintenance m);
    v_until constant timestamptz := clock_timestamp()
        + make_interval(secs => devart_private.setting_number('lease_seconds')::float8);
    v_leases int;
    v_holds int;
begin
    if (extract(epoch from clock_timestamp() - v_ran_at) > p_interval_seconds + 7) is not true then
        return 0;
    end if;
    update devart.tasks t set lease_expires_at = v_until
    where t.id = any (array(
        select o.id from devart.tasks o
        where o.status = 'IN_PROGRESS' and o.lease_expires_at between v_ran_at and v_until
        order by o.id for no key update skip locked));
    get diagnostics v_leases = row_count;
    update devart.holds h set expires_at = v_until
    where h.id = any (array(
        select o.id from devart.holds o
        where o.status = 'HELD' and o.expires_at between v_ran_at and v_until
        order by o.id for no key update skip locked));
    get diagnostics v_holds = row_count;
    return v_leases + v_holds;
end
$$;
