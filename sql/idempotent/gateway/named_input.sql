-- Holding money for input that a request only names, such as a file or a stored response
-- (docs/design/gateway.md). p_named is a NamedInput (services/gateway/src/named_input.rs).

-- The tokens of the stored response and items that a request names, by the usage of the calls that
-- returned them. Null if one of them has no reported usage.
create or replace function devart_private.recorded_context(p_named jsonb)
returns bigint language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return (
        select case when count(*) = count(r.tokens) then coalesce(sum(r.tokens), 0) end
        from (
            select distinct c.id, (
                select coalesce(sum(u.value::numeric) filter (
                    where u.key = 'output_token' or n.has_input and u.key in (
                        'input_token', 'cached_input_token', 'cache_write_token',
                        'cache_write_1h_token', 'cache_write_12h_token')), 0)
                from jsonb_each(c.usage) u having c.id is not null) as tokens
            from (
                select p_named ->> 'response', true where p_named ->> 'response' is not null
                union all
                select jsonb_array_elements_text(p_named -> 'items'), false) n (digest, has_input)
            left join lateral (
                select m.id, m.usage from devart_private.provider_objects o
                join devart.model_calls m on m.id = o.call_id
                where o.digest = n.digest::uuid and not m.estimated limit 1) c on true) r);
end
$$;

-- The hard limits on a call to this model, and what each has left.
create or replace function devart_private.hard_limits_of_call(
    p_call devart.model_calls, p_model_id uuid
)
returns table (id uuid, room_usd numeric) language sql stable
set search_path = pg_catalog, pg_temp as $$
    select l.id, l.room_usd from (
        select s.id, devart_private.limit_room(devart_private.limit_of(s)) as room_usd
        from devart.service_registry s where s.id = p_model_id
        union all
        select b.id, devart_private.limit_room(devart_private.limit_of(b)) from devart.budgets b
        where b.id = any (devart_private.budgets_of(
            coalesce(p_call.key_id, p_call.agent_id), coalesce(p_call.task_id,
                devart_private.customer_scope_id(p_call.project_id, p_call.customer))))) l
    where l.room_usd < 'infinity'
$$;

-- The open holds with a margin on a service, a budgets row or an agent's share.
create or replace function devart_private.margins_on(p_limit_id uuid)
returns setof devart.holds language sql stable
set search_path = pg_catalog, pg_temp as $$
    select h.* from devart.holds h
    where h.status = 'HELD' and h.margin_usd is not null
      and p_limit_id = any (h.service_id || h.budget_ids || h.agent_id)
$$;

-- Adds to an open hold, or releases a part of it if p_usd is negative. It checks no limit. The
-- caller has locked the hold and its limits.
create or replace function devart_private.resize_hold(p_id uuid, p_usd numeric)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    h devart.holds;
begin
    if p_usd = 0 then
        return;
    end if;
    update devart.holds o set amount_usd = o.amount_usd + p_usd where o.id = p_id
    returning o.* into h;
    update devart.budgets b set held_usd = b.held_usd + p_usd
    where b.id = any (h.budget_ids) and b.window_id = any (h.budget_window_ids);
    update devart.service_registry s set held_usd = s.held_usd + p_usd
    where s.id = h.service_id and s.window_id = h.window_id;
    update devart.budget_windows w set held_usd = w.held_usd + p_usd
    where w.id = any (h.window_id || h.budget_window_ids);
    insert into devart.charges (
        service_id, window_id, budget_window_ids, hold_id, task_id, agent_id, attempt, amount_usd,
        kind, delegated_from, project_id, key_id, user_id, tags
    ) values (
        h.service_id, h.window_id, nullif(h.budget_window_ids, '{}'), h.id, h.task_id, h.agent_id,
        h.attempt, abs(p_usd),
        case when p_usd > 0 then 'hold' else 'release' end::devart.charge_kind,
        h.delegated_from, h.project_id, h.key_id, h.user_id, h.tags);
end
$$;

-- The most input tokens of a call to this deployment. The default covers the models of OpenAI,
-- Anthropic and Google. A variant of a listed name gets it too, since its window may be larger.
create or replace function devart_private.context_window(
    p_model devart.models, p_deployment_id uuid
)
returns bigint language sql stable
set search_path = pg_catalog, pg_temp as $$
    select coalesce((
        select (l.entry).max_input_tokens
        from devart.model_deployments d, devart_private.catalog_lookup(d.provider,
            case when strpos(d.upstream, '*') > 0 then p_model.upstream else d.upstream end) l
        where d.id = p_deployment_id and not l.is_guess), 1050000)
$$;

-- Adds a margin to the hold that this transaction has made for a call with input of unknown size:
-- the cost of a full context window, or what the limits have left.
-- Errors: DV429 earlier calls of this kind may already exceed one of the limits.
create or replace function devart_private.hold_margin(
    p_call devart.model_calls, p_hold_id uuid, p_model devart.models, p_tiers jsonb,
    p_input_unit text
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_window constant bigint := devart_private.context_window(p_model, p_call.deployment_id);
    v_prices constant jsonb := (devart_private.prices_in_tiers(p_model, p_tiers - 'flex',
        devart_private.model_call_prices(p_model.id, p_model.upstream))).prices;
    v_most_usd constant numeric := devart.round_up_usd(
        v_window * devart_private.token_price(v_prices, p_input_unit, v_window));
    v_room_usd numeric;
    v_is_at_risk boolean;
begin
    select min(l.room_usd), bool_or(l.room_usd < (
        select nullif(sum(h.unheld_usd), 0) from devart_private.margins_on(l.id) h))
    into v_room_usd, v_is_at_risk
    from devart_private.hard_limits_of_call(p_call, p_model.id) l;
    if coalesce(v_most_usd, 0) = 0 then
        return;
    elsif v_is_at_risk then
        raise sqlstate 'DV429';
    end if;
    v_room_usd := greatest(0, least(v_most_usd, v_room_usd,
        (devart_private.share_of_agent(p_model.id, p_call.agent_id)).room_usd));
    perform devart_private.resize_hold(p_hold_id, v_room_usd);
    update devart.holds h set margin_usd = v_room_usd, unheld_usd = v_most_usd - v_room_usd
    where h.id = p_hold_id;
end
$$;

-- Like hold_affordable_call, for input of unknown size. If a hard limit applies, it returns the
-- verdict count_input if p_can_count, and otherwise adds a margin. The hold is tried first in both
-- cases, so that a stopped or paused call sends nothing to the provider.
create or replace function devart_private.hold_unsized_call(
    p_call devart.model_calls, p_model devart.models, p_is_pattern boolean, p_tiers jsonb,
    p_input_unit text, p_input_tokens bigint, p_least_output int, p_most_output int, p_choices int,
    p_may_wait boolean, p_hold_seconds float8, p_can_count boolean
)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_answer jsonb;
begin
    v_answer := devart_private.hold_affordable_call(
        p_call, p_model, p_is_pattern, p_tiers, p_input_unit, p_input_tokens, p_least_output,
        p_most_output, p_choices, p_may_wait, p_hold_seconds);
    if p_can_count and v_answer ->> 'code' in ('budget_exceeded', 'service_suspended')
        and p_call.task_id is not null then
        -- The task must ask for the whole cost.
        return '{"verdict": "count_input"}';
    elsif (v_answer ->> 'admitted')::boolean is not true
        or not exists (select from devart_private.hard_limits_of_call(p_call, p_model.id)) then
        return v_answer;
    elsif p_can_count then
        raise sqlstate 'DV429';
    end if;
    perform devart_private.hold_margin(
        p_call, (v_answer ->> 'call_id')::uuid, p_model, p_tiers, p_input_unit);
    return v_answer;
exception when sqlstate 'DV429' then
    return jsonb_build_object(
        'verdict', case when p_can_count then 'count_input' else 'wait_for_response' end);
end
$$;
