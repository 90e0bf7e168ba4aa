-- Counts calls against their rate limits. A single call is a batch of one. A limit takes all calls
-- of a batch or none, and those that it does not take are decided one by one.

-- The tokens that each call counts against each of its limits. least_output counts even if the
-- reply is shorter: Azure OpenAI does not refund the unused part of a cap, but Anthropic's
-- providers do.
create or replace function devart_private.planned_usage(p_plans devart_private.planned_call[])
returns table (
    limit_id uuid, call_id uuid, tokens bigint, least_output bigint, likely_output bigint
)
language plpgsql immutable rows 10
set search_path = pg_catalog, pg_temp as $$
begin
    return query
    select l.id, (p.call).id,
        p.input_tokens
            + case l.id when (p.call).deployment_id then p.sent_output
                else p.asked_output + p.likely_output end,
        case when l.id = (p.call).deployment_id and (p.call).route <> 'messages'
            then p.sent_output else 0 end,
        case l.id when (p.call).deployment_id then 0 else p.likely_output end
    from unnest(p_plans) p, unnest(p.limit_ids) as l (id);
end
$$;

-- Returns the calls whose limits all have room for the whole batch. Takes no lock. A running call's
-- estimated output counts against a limit, but the last call of the batch needs no room for its own
-- estimate.
create or replace function devart_private.plans_within_limits(
    p_plans devart_private.planned_call[]
)
returns devart_private.planned_call[] language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_full constant uuid[] := array(
        select u.limit_id from devart_private.planned_usage(p_plans) u group by u.limit_id
        having devart_private.refusal_by_limit(
            (select l from devart_private.rate_limits l where l.id = u.limit_id),
            least(sum(u.tokens) - min(u.likely_output), 1e18)::bigint, count(*)) is not null);
begin
    if v_full = '{}' then
        return p_plans;
    end if;
    return array(select p from unnest(p_plans) p where not p.limit_ids && v_full);
end
$$;

-- Locks the limits and counts the calls, whose money is already held.
-- Errors: DV429 concurrent calls have used up the capacity.
create or replace function devart_private.count_planned_calls(
    p_plans devart_private.planned_call[]
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_locked constant uuid[] := array(
        select l.id from devart_private.rate_limits l
        where l.id = any (array(select unnest(p.limit_ids) from unnest(p_plans) p))
        order by l.id for no key update);
begin
    if v_locked = '{}' then
        return;
    elsif cardinality(devart_private.plans_within_limits(p_plans)) < cardinality(p_plans) then
        raise exception 'concurrent calls have reached a rate limit' using errcode = 'DV429';
    end if;
    with usage as (
        select * from devart_private.planned_usage(p_plans) u where u.limit_id = any (v_locked)
    ),
    counted as (
        select u.limit_id,
            devart_private.add_rate_usage(u.limit_id, count(*), sum(u.tokens)::bigint) as until
        from usage u group by u.limit_id
    )
    insert into devart_private.rate_limit_calls
    select u.limit_id, u.call_id, c.until, u.tokens, u.least_output, u.likely_output
    from usage u join counted c using (limit_id);
    perform devart_private.forget_rate_limited(
        (p.call).task_id, (p.call).attempt, (p.call).request_digest)
    from unnest(p_plans) p where p.limit_ids <> '{}';
end
$$;
