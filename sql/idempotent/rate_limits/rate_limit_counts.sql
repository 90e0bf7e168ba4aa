-- Counting calls against rate limits. The counts of a limit change only while its row is locked.
--
-- p_tokens is a call's token count for its caller's limits, and p_sent_tokens is its count for a
-- deployment's limit. They differ when the gateway adds an output cap.

-- Counts the calls with an unexpired hold. The holds of a killed gateway expire, so its calls stop
-- counting without any cleanup.
create or replace function devart_private.count_in_flight(p_limit_id uuid)
returns bigint language plpgsql stable
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
begin
    return (
        select count(*) from devart_private.rate_limit_calls c
        where c.limit_id = p_limit_id and (
            select h.status = 'HELD' and h.expires_at > clock_timestamp()
            from devart.holds h where h.id = c.call_id));
end
$$;

-- Returns one limit's refusal of p_calls calls with p_tokens tokens in total, or null if they fit.
create or replace function devart_private.refusal_by_limit(
    p_limit devart_private.rate_limits, p_tokens bigint, p_calls bigint default 1
)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_now constant timestamptz := clock_timestamp();
    v_until timestamptz;
    v_measure text;
    v_subject text;
    v_amount text;
begin
    if p_tokens > p_limit.tokens_per_minute then
        v_measure := 'tokens_per_minute';
    elsif p_calls > p_limit.requests_per_minute then
        v_measure := 'requests_per_minute';
    else
        -- The latest second that must leave the window before the call fits.
        select w.counted_until, case when w.requests + p_calls > p_limit.requests_per_minute
            then 'requests_per_minute' else 'tokens_per_minute' end
        into v_until, v_measure
        from (
            select u.counted_until, sum(u.requests) over later as requests,
                sum(u.tokens) over later as tokens
            from devart_private.rate_limit_usage u
            where u.limit_id = p_limit.id and u.counted_until > v_now
            window later as (order by u.counted_until desc)) w
        where w.requests + p_calls > p_limit.requests_per_minute
           or w.tokens + p_tokens > p_limit.tokens_per_minute
        order by w.counted_until desc limit 1;
        if v_measure = 'tokens_per_minute' then
            -- If only estimated output blocks the call, it may fit as soon as the running calls
            -- end.
            select case when sum(u.tokens) + p_tokens <= p_limit.tokens_per_minute + (
                    select sum(c.likely_output) from devart_private.rate_limit_calls c
                    where c.limit_id = p_limit.id and c.counted_until > v_now)
                then v_now + interval '1 second' else v_until end
            into v_until
            from devart_private.rate_limit_usage u
            where u.limit_id = p_limit.id and u.counted_until > v_now;
        end if;
    end if;
    if v_measure is null then
        if p_limit.calls_in_flight is null
           or devart_private.count_in_flight(p_limit.id) + p_calls <= p_limit.calls_in_flight then
            return null;
        end if;
        v_measure := 'calls_in_flight';
        v_until := v_now + interval '1 second';
    end if;

    v_subject := format('the %s "%s"', replace(p_limit.scope, '_', ' '),
        (devart_private.rate_limit_subject(p_limit.scope, p_limit.id)).name);
    v_amount := format('%s (%s)', replace(v_measure, '_', ' '), to_jsonb(p_limit) ->> v_measure);
    return jsonb_build_object(
        'admitted', false, 'scope', p_limit.scope, 'rate_limit', p_limit.scope || '.' || v_measure
    ) || case when v_until is null then jsonb_build_object(
        'code', 'request_too_large',
        'reason', format(
            'the request counts as %s tokens, and exceeds the whole limit on %s of %s',
            p_tokens, v_amount, v_subject))
    else jsonb_build_object(
        'code', 'rate_limited',
        'reason', format('%s has reached its limit on %s', v_subject, v_amount),
        -- The clients of OpenAI and Anthropic ignore a Retry-After above 60.
        'retry_after', least(ceil(extract(epoch from v_until - v_now)), 60)) end;
end
$$;

-- Why these limits refuse a call now, or null. Takes no lock. A caller's limit is named before a
-- deployment's, since another deployment would not help.
create or replace function devart_private.rate_refusal(
    p_ids uuid[], p_tokens bigint, p_sent_tokens bigint default null
)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
begin
    return (
        select r.refusal
        from devart_private.rate_limits l, devart_private.refusal_by_limit(l, coalesce(
            case l.scope when 'deployment' then p_sent_tokens end, p_tokens)) as r (refusal)
        where l.id = any (p_ids) and r.refusal is not null
        order by l.scope = 'deployment', (r.refusal ->> 'retry_after')::int desc nulls first, l.id
        limit 1);
end
$$;

-- Adds usage to the current second of a locked limit, and returns when it stops counting. The
-- window is at least a second longer than a minute, since a provider sees each call a little later.
create or replace function devart_private.add_rate_usage(
    p_limit_id uuid, p_requests bigint, p_tokens bigint
)
returns timestamptz language plpgsql
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_now constant timestamptz := clock_timestamp();
    v_until constant timestamptz := date_trunc('second', v_now) + interval '62 seconds';
begin
    update devart_private.rate_limit_usage u
    set requests = u.requests + p_requests, tokens = u.tokens + p_tokens
    where u.limit_id = p_limit_id and u.counted_until = v_until;
    if not found then
        insert into devart_private.rate_limit_usage
        values (p_limit_id, v_until, p_requests, p_tokens);
        delete from devart_private.rate_limit_usage u
        where u.limit_id = p_limit_id and u.counted_until <= v_now;
        delete from devart_private.rate_limit_calls c
        where c.limit_id = p_limit_id
          and (select h.status = 'HELD' from devart.holds h where h.id = c.call_id) is not true;
    end if;
    return v_until;
end
$$;

-- Replaces each call's estimate by its usage, which is null if the provider served nothing. If the
-- provider was at fault, the request is refunded to the caller's limits, so that a failover counts
-- once. The arguments are those of finish_model_calls.
create or replace function devart_private.end_limited_calls(
    p_ids uuid[], p_usages jsonb[], p_results jsonb[] default null
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_ids uuid[] := array(
        select c.limit_id from devart_private.rate_limit_calls c where c.call_id = any (p_ids));
    v_second record;
begin
    if v_ids = '{}' then
        return;
    end if;
    perform from devart_private.rate_limits l where l.id = any (v_ids)
    order by l.id for no key update;
    -- All are deleted first, since add_rate_usage forgets calls whose hold is closed.
    for v_second in
        with ended as (
            delete from devart_private.rate_limit_calls c where c.call_id = any (p_ids)
            returning c.*, p_usages[array_position(p_ids, c.call_id)] as usage,
                (p_results[array_position(p_ids, c.call_id)] ->> 'status_code')::int as status
        )
        select e.limit_id, e.counted_until, sum(greatest(t.used - e.tokens, 0))::bigint as excess,
            sum(greatest(e.tokens - t.used, 0)) as unused,
            count(*) filter (
                where e.usage is null and coalesce(e.status = 429 or e.status >= 500, true) and (
                    select l.scope <> 'deployment' from devart_private.rate_limits l
                    where l.id = e.limit_id)) as returned
        from ended e cross join lateral (
            select case when e.usage is null then 0 else least(
                coalesce(sum(u.value::numeric), 0)
                    + greatest((e.usage ->> 'output_token')::numeric, e.least_output), 1e12) end
            -- Audio and image tokens are part of the input and output.
            from jsonb_each_text(e.usage - 'output_token') u
            where u.key like '%token' and u.key !~ '^(audio|image)_') as t (used)
        group by e.limit_id, e.counted_until
    loop
        if v_second.excess > 0 then
            perform devart_private.add_rate_usage(v_second.limit_id, 0, v_second.excess);
        end if;
        if v_second.unused > 0 or v_second.returned > 0 then
            update devart_private.rate_limit_usage u
            set tokens = u.tokens - v_second.unused, requests = u.requests - v_second.returned
            where u.limit_id = v_second.limit_id and u.counted_until = v_second.counted_until;
        end if;
    end loop;
end
$$;
