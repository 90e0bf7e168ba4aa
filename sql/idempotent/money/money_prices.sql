-- Prices: an admin sets one from a moment on, which ends the one before; ends one; or corrects one
-- that is wrong, its start as well. What was charged at a wrong price, correct_charge corrects.

drop function if exists devart_private.check_price(numeric);

-- Refuses what is no price: none or no number, too much, or more than nothing and yet rounded to
-- nothing, since what costs something is never free; and a threshold that is none, or makes large
-- calls cheaper. Errors: 22023.
create or replace function devart_private.check_price(
    p_price numeric, p_above_units numeric, p_price_above numeric
)
returns void language plpgsql immutable
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.check_amount('usd_per_unit', p_price, 1e12, 12);
    perform devart_private.check_amount('above_units', p_above_units, 1e15);
    perform devart_private.check_amount('usd_per_unit_above', p_price_above, 1e12, 12);
    if p_price is null then
        perform devart_private.refuse_argument('usd_per_unit', 'must be given');
    elsif p_price < 0 or p_price > 0 and round(p_price, 12) = 0 then
        perform devart_private.refuse_argument(
            'usd_per_unit', 'must be 0 or at least 0.000000000001');
    elsif p_price_above > 0 and round(p_price_above, 12) = 0 then
        perform devart_private.refuse_argument(
            'usd_per_unit_above', 'must be 0 or at least 0.000000000001');
    elsif num_nonnulls(p_above_units, p_price_above) = 1 then
        perform devart_private.refuse_argument(
            'above_units', 'and usd_per_unit_above must be given together');
    elsif p_price_above < p_price then
        perform devart_private.refuse_argument(
            'usd_per_unit_above', 'must not be less than usd_per_unit');
    elsif p_above_units < 0 then
        perform devart_private.refuse_argument('above_units', 'must be 0 or more');
    end if;
end
$$;

drop function if exists devart_private.keep_prices_of_holds(uuid, text);
drop function if exists devart_private.price_json(numeric, numeric, numeric);

-- What one of a unit costs, as devart_core::price::Prices reads it. No search_path of its own, so
-- that it becomes part of the statements that call it, of which one is part of each reservation.
create or replace function devart_private.price_json(
    p_usd numeric, p_above_units numeric, p_usd_above numeric, p_total_input boolean
)
returns jsonb language sql stable as $$
    select case
        when p_above_units is null then pg_catalog.to_jsonb(p_usd)
        when p_total_input then pg_catalog.jsonb_build_object(
            'usd', p_usd, 'above_units', p_above_units, 'usd_above', p_usd_above,
            'total_input', true)
        else pg_catalog.jsonb_build_object(
            'usd', p_usd, 'above_units', p_above_units, 'usd_above', p_usd_above)
    end
$$;

-- Keeps what a price was until now, whoever changes it and however: whatever was set aside
-- meanwhile settles at that, however late (pg_devart/src/money/prices_then.sql). So a correction
-- has to find no hold: not one that was given back or presumed spent, nor what people granted and
-- no claim has taken up, nor one that a claim is just making.
create or replace function devart_private.service_prices_after_change()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    insert into devart_private.past_prices (
        price_id, service_id, unit, price, effective_from, effective_to, known_from, known_until
    ) values (
        old.id, old.service_id, old.unit,
        devart_private.price_json(
            old.usd_per_unit, old.above_units, old.usd_per_unit_above, old.above_total_input),
        old.effective_from, old.effective_to,
        coalesce(
            (select max(p.known_until) from devart_private.past_prices p
             where p.service_id = old.service_id and p.price_id = old.id),
            old.created_at),
        clock_timestamp()
    );
    return null;
end
$$;
create or replace trigger service_prices_after_change
    after update or delete on devart.service_prices
    for each row execute function devart_private.service_prices_after_change();

-- Adds a price that the caller has checked, and ends the one before it.
create or replace function devart_private.begin_price(
    p_service_id uuid, p_unit text, p_usd numeric, p_from timestamptz, p_above_units numeric,
    p_usd_above numeric
)
returns devart.service_prices language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_price devart.service_prices;
begin
    update devart.service_prices p set effective_to = p_from
    where p.service_id = p_service_id and p.unit = p_unit
      and coalesce(p.effective_to > p_from, true);
    insert into devart.service_prices as p (
        service_id, unit, usd_per_unit, effective_from, created_by, above_units,
        usd_per_unit_above, above_total_input
    ) values (
        p_service_id, p_unit, p_usd, p_from, devart.my_id(), p_above_units, p_usd_above,
        exists (select from devart.models m where m.id = p_service_id)
    )
    returning p.* into v_price;
    return v_price;
end
$$;

-- Sets what a unit of a service costs from effective_from (US dollars, at most twelve decimals;
-- null: now) until further notice. Holds that are already made keep the price that they were made
-- with. above_units, usd_per_unit_above: in a call (one hold or settlement) that uses more than so
-- many, each of them costs that, which is not less; both or neither. For a model, above_units is
-- compared with the call's total input tokens, as providers do.
-- Errors: P0002 no such service, 22023 effective_from is no sensible time or not after the price
-- before it, unit or price is missing, or a price or threshold is no sensible number, one of the
-- two is missing or not dearer, 23514 the unit's name, 42501 not an admin.
-- (Dropped: its form without a threshold, beside which calls would be ambiguous.)
drop function if exists devart.set_service_price(uuid, text, numeric, timestamptz);
create or replace function devart.set_service_price(
    service_id uuid, unit text, usd_per_unit numeric, effective_from timestamptz default null,
    above_units numeric default null, usd_per_unit_above numeric default null
)
returns devart.service_prices language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_from timestamptz := coalesce(set_service_price.effective_from, clock_timestamp());
begin
    perform devart_private.require_installation_admin('money');
    perform devart_private.check_moment('effective_from', v_from);
    if set_service_price.unit is null then
        perform devart_private.refuse_argument('unit', 'must be given');
    end if;
    perform devart_private.check_price(
        set_service_price.usd_per_unit, set_service_price.above_units,
        set_service_price.usd_per_unit_above);
    perform devart_private.require_service_manager(set_service_price.service_id);
    perform s.id from devart.service_registry s
    where s.id = set_service_price.service_id for key share;
    if not found then
        perform devart_private.refuse_argument(
            'service_id',
            format('No service has the id %s.', set_service_price.service_id), 'P0002');
    end if;
    if exists (
        select from devart.service_prices p
        where p.service_id = set_service_price.service_id and p.unit = set_service_price.unit
          and p.effective_from >= v_from
    ) then
        perform devart_private.refuse_argument(
            'effective_from', 'must be later than that of every earlier price');
    end if;
    return devart_private.begin_price(
        set_service_price.service_id, set_service_price.unit, set_service_price.usd_per_unit,
        v_from, set_service_price.above_units, set_service_price.usd_per_unit_above);
end
$$;

-- The price, with its service locked against other changes of prices. Errors: P0002.
create or replace function devart_private.price_to_change(p_price_id uuid)
returns devart.service_prices language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_price devart.service_prices;
begin
    perform s.id from devart.service_registry s
    where s.id = (select p.service_id from devart.service_prices p where p.id = p_price_id)
    for no key update;
    select p.* into v_price from devart.service_prices p where p.id = p_price_id for update;
    if not found then
        perform devart_private.refuse_argument(
            'price_id', format('No price has the id %s.', p_price_id), 'P0002');
    end if;
    return v_price;
end
$$;

-- Ends a price at effective_to (null: now), after which its unit has none and is refused until
-- another is set. One that would end before it begins is taken back: the price before it goes on
-- as if it had never been set. Gives the price that was ended or taken back.
-- Errors: P0002 no such price, 22023 effective_to is no sensible time, or later than its end, 42501
-- not an admin.
create or replace function devart.end_service_price(
    price_id uuid, effective_to timestamptz default null
)
returns devart.service_prices language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_to timestamptz := coalesce(end_service_price.effective_to, clock_timestamp());
    v_price devart.service_prices;
begin
    perform devart_private.require_installation_admin('money');
    perform devart_private.check_moment('effective_to', v_to);
    v_price := devart_private.price_to_change(end_service_price.price_id);
    if v_price.effective_to < v_to then
        perform devart_private.refuse_argument(
            'effective_to', 'must not be later than the current end of the price');
    end if;
    if v_to > v_price.effective_from then
        update devart.service_prices p set effective_to = v_to
        where p.id = v_price.id returning p.* into v_price;
        return v_price;
    end if;
    delete from devart.service_prices p where p.id = v_price.id;
    update devart.service_prices p set effective_to = v_price.effective_to
    where p.service_id = v_price.service_id and p.unit = v_price.unit
      and p.effective_to = v_price.effective_from;
    return v_price;
end
$$;

-- Corrects a price that was set wrongly: what a unit costs, from when on, and the threshold above
-- which it costs more (null: as it is; one that costs the same above is none). The price before it
-- ends when it begins. Holds that are already made keep the price that they were made with.
-- Errors: P0002 no such price, 22023 nothing to correct, no sensible price, threshold or time, or a
-- start that is not between those of its neighbours, 42501 not an admin.
-- (Dropped: its form without a threshold, beside which calls would be ambiguous.)
drop function if exists devart.correct_service_price(uuid, numeric, timestamptz);
create or replace function devart.correct_service_price(
    price_id uuid, usd_per_unit numeric default null, effective_from timestamptz default null,
    above_units numeric default null, usd_per_unit_above numeric default null
)
returns devart.service_prices language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_old devart.service_prices;
    v_usd numeric;
    v_above numeric;
    v_usd_above numeric;
    v_from timestamptz;
    v_price devart.service_prices;
begin
    perform devart_private.require_installation_admin('money');
    if num_nonnulls(
        correct_service_price.usd_per_unit, correct_service_price.effective_from,
        correct_service_price.above_units, correct_service_price.usd_per_unit_above) = 0 then
        perform devart_private.refuse_argument('usd_per_unit', 'or effective_from must be given');
    end if;
    v_old := devart_private.price_to_change(correct_service_price.price_id);
    v_usd := coalesce(correct_service_price.usd_per_unit, v_old.usd_per_unit);
    v_above := coalesce(correct_service_price.above_units, v_old.above_units);
    v_usd_above := coalesce(correct_service_price.usd_per_unit_above, v_old.usd_per_unit_above);
    perform devart_private.check_price(v_usd, v_above, v_usd_above);
    v_from := coalesce(correct_service_price.effective_from, v_old.effective_from);
    perform devart_private.check_moment('effective_from', v_from);
    if v_from >= v_old.effective_to or exists (
        select from devart.service_prices p
        where p.service_id = v_old.service_id and p.unit = v_old.unit and p.id <> v_old.id
          and p.effective_from < v_old.effective_from and p.effective_from >= v_from
    ) then
        perform devart_private.refuse_argument(
            'effective_from',
            'must be after the start of the previous price and before the end of this one');
    end if;
    update devart.service_prices p set effective_to = v_from
    where p.service_id = v_old.service_id and p.unit = v_old.unit
      and p.effective_from < v_old.effective_from
      and (p.effective_to = v_old.effective_from or p.effective_to > v_from);
    update devart.service_prices p
    set usd_per_unit = v_usd, above_units = v_above, usd_per_unit_above = v_usd_above,
        effective_from = v_from
    where p.id = v_old.id
    returning p.* into v_price;
    return v_price;
end
$$;
