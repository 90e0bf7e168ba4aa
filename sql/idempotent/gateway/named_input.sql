-- Holding money for input whose size a request does not show, such as a file or a stored response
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

-- Whether a hard limit applies to a call to this model. A member's or a customer's default budget
-- is created first, as for a hold.
create or replace function devart_private.has_hard_limit(p_call devart.model_calls, p_model_id uuid)
returns boolean language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.member_budget(p_call.project_id, p_call.user_id)
    where p_call.user_id is not null;
    perform devart_private.customer_budget(p_call.project_id, p_call.customer)
    where p_call.customer is not null;
    return exists (
        select from devart.service_registry s
        where s.id = p_model_id
          and devart_private.limit_room(devart_private.limit_of(s)) < 'infinity'
        union all
        select from devart.budgets b
        where b.id = any (devart_private.budgets_of(
                coalesce(p_call.key_id, p_call.agent_id), coalesce(p_call.task_id,
                    devart_private.customer_scope_id(p_call.project_id, p_call.customer))))
          and devart_private.limit_room(devart_private.limit_of(b)) < 'infinity');
end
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

-- The most tokens that one image can have beyond its estimate of 1,600. These families of models
-- scale it down to 5,000 at most. GPT-4o mini counts up to 48,200, and the others keep more detail.
create or replace function devart_private.further_image_tokens(p_upstream text)
returns int language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select case when p_upstream ~ 'claude|gemini|gpt-4|gpt-5(-|$|[.][0-3](-|$))|^o[134]'
        and p_upstream !~ '4o-mini' then 5000 else 48200 end - 1600
$$;

-- The most tokens that the images of a call can have beyond their estimates. An image of known size
-- costs no more than its patches, or than the model's price for a small one. That price is below
-- 1,600 tokens on Claude and GPT, and below 8,000 on models that enlarge it to a grid of tiles.
-- Gemini and GPT-4o mini can bill a small image like a large one.
create or replace function devart_private.image_margin(p_upstream text, p_named jsonb)
returns bigint language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select ((p_named -> 'images')::bigint - s.count) * m.further + s.further
    from devart_private.further_image_tokens(p_upstream) m (further), lateral (
        select count(*), coalesce(sum(
            least(m.further + 1600, greatest(i.patches::bigint, case
                when p_upstream ~ 'gemini|4o-mini' then m.further + 1600
                when p_upstream ~ 'claude|gpt-[4-9]|^o[134]' then 1600 else 8000 end))
            - least(i.patches::bigint, 1600)), 0)::bigint as further
        from jsonb_array_elements(p_named -> 'sized_images') i (patches)) s
$$;

-- What an input token costs in addition if it is audio.
create or replace function devart_private.audio_surcharge(p_model devart.models)
returns numeric language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    return devart_private.first_price(
        devart_private.model_call_prices(p_model.id, p_model.upstream),
        '{audio_token,audio_input_token}');
end
$$;

-- The margin of a call with p_known input tokens: how many more it can have, what those cost, and
-- the part of that which is the surcharge for audio. p_is_unbounded: they can fill the context.
create or replace function devart_private.margin_of_call(
    p_model devart.models, p_deployment_id uuid, p_tiers jsonb, p_input_unit text, p_known bigint,
    p_named jsonb, p_is_unbounded boolean, out tokens bigint, out usd numeric,
    out audio_usd numeric
)
language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_audio constant bigint := (p_named -> 'audio_tokens')::bigint;
begin
    tokens := greatest(0, least(
        devart_private.context_window(p_model, p_deployment_id) - p_known,
        case when not p_is_unbounded
            then v_audio + devart_private.image_margin(p_model.upstream, p_named) end));
    audio_usd := devart_private.audio_surcharge(p_model)
        * case when p_named @> '{"may_be_audio": true}' then tokens else least(tokens, v_audio) end;
    usd := audio_usd + tokens * devart_private.token_price(
        (devart_private.prices_in_tiers(p_model, p_tiers - 'flex',
            devart_private.model_call_prices(p_model.id, p_model.upstream))).prices,
        p_input_unit, p_known + tokens);
end
$$;

-- Like hold_affordable_call, for input of unknown size. Under a hard limit, the hold includes a
-- margin for the most that the input can cost. If the provider can count the input, the verdict is
-- count_input instead where that margin is a whole context window, or does not fit. The hold is
-- tried first even then, so that a stopped or paused call sends nothing to the provider.
create or replace function devart_private.hold_unsized_call(
    p_call devart.model_calls, p_model devart.models, p_is_pattern boolean, p_tiers jsonb,
    p_input_unit text, p_input_tokens bigint, p_least_output int, p_most_output int, p_choices int,
    p_may_wait boolean, p_hold_seconds float8, p_named jsonb, p_is_unbounded boolean
)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_is_limited constant boolean := devart_private.has_hard_limit(p_call, p_model.id);
    v_can_count constant boolean := v_is_limited and p_named @> '{"can_count": true}';
    v_has_margin constant boolean := v_is_limited and not (v_can_count and p_is_unbounded);
    v_context constant bigint := (p_call.usage -> 'named_input_token')::bigint;
    v_margin record := devart_private.margin_of_call(
        p_model, p_call.deployment_id, p_tiers, p_input_unit, p_input_tokens + v_context, p_named,
        p_is_unbounded);
    v_answer jsonb;
begin
    if v_has_margin then
        p_call.usage := p_call.usage
            || jsonb_build_object('named_input_token', v_context + v_margin.tokens);
        p_call.cost_usd := coalesce(p_call.cost_usd, 0) + v_margin.audio_usd;
    end if;
    v_answer := devart_private.hold_affordable_call(
        p_call, p_model, p_is_pattern, p_tiers, p_input_unit, p_input_tokens, p_least_output,
        p_most_output, p_choices, p_may_wait, p_hold_seconds);
    if (v_answer ->> 'admitted')::boolean then
        if v_can_count and (p_is_unbounded or v_answer ? 'budget_cap') then
            raise sqlstate 'DV429';
        end if;
        -- A call whose gateway dies is presumed to have cost its hold without the margin.
        update devart.holds h
        set margin_usd = least(h.amount_usd, trunc(v_margin.usd, 6)), usage = h.usage || (
            select jsonb_build_object(u.key, p_input_tokens + v_context) from jsonb_each(h.usage) u
            where u.key <> 'output_token' limit 1)
        where h.id = (v_answer ->> 'call_id')::uuid and v_has_margin and v_margin.usd > 0;
    elsif v_can_count and v_has_margin and v_answer ? 'verdict' then
        raise sqlstate 'DV429';
    elsif v_answer ->> 'code' in ('budget_exceeded', 'service_suspended', 'too_much_held') then
        -- A task must ask for the whole cost.
        if v_can_count and (v_has_margin or p_call.task_id is not null) then
            raise sqlstate 'DV429';
        elsif v_has_margin then
            v_answer := v_answer || jsonb_build_object('reason', format(
                '%s; the size of its files, images or audio is unknown, and can be %s more tokens',
                v_answer ->> 'reason', v_margin.tokens));
        end if;
    end if;
    return v_answer;
exception when sqlstate 'DV429' then
    return jsonb_build_object(
        'verdict', case when v_can_count then 'count_input' else 'wait_for_response' end);
end
$$;
