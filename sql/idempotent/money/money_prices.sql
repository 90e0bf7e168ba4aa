-- Setting, ending and correcting prices. A new price ends the previous one. Charges made at a wrong
-- price are corrected separately, with correct_charge.

-- Validates a price. It rejects one that is missing, not a number, negative or too large, or that
-- is positive but rounds to zero, since paid usage must never be free. It also rejects a threshold
-- that is incomplete or negative, or that makes large calls cheaper. Errors: 22023.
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

-- The price of one unit, in the format that devart_core::price::Prices reads. It sets no
-- search_path, so that Postgres inlines it: every reservation runs a statement that calls it.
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

-- Archives the old version of a price on every update or delete. A hold settles at the price from
-- when it was made, however late (pg_devart/src/money/prices_then.sql). A correction therefore does
-- not have to find the affected holds, which may be released, presumed spent, approved but
-- unclaimed, or not yet committed.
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

-- Sets the price of a service's unit (US dollars, at most twelve decimals) from effective_from
-- (default: now) until further notice. Existing holds keep the price that they were made with.
-- above_units and usd_per_unit_above go together: in a call (one hold or settlement) that uses more
-- than above_units, every unit costs usd_per_unit_above, which must not be lower. For a model,
-- above_units is compared with the call's total input tokens, as providers do.
-- Errors: P0002 no such service; 22023 effective_from is out of range or not after the previous
-- price, the unit is missing, or the price or threshold is missing or invalid; 23514 invalid unit
-- name; 42501 not an admin.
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

-- Locks and returns the price, and locks its service against other price changes. Errors: P0002.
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

-- Ends a price at effective_to (default: now). After that, its unit is refused until another price
-- is set. A price that would end before it begins is deleted, and the previous price continues in
-- its place. Returns the price that was ended or deleted.
-- Errors: P0002 no such price, 22023 effective_to is out of range or later than the price's end,
-- 42501 not an admin.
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

-- Corrects a price's amount, start time or threshold. Null arguments keep their values. To
-- neutralize a threshold, give both prices the same value. The previous price is adjusted to end at
-- the new start. Existing holds keep the price that they were made with.
-- Errors: P0002 no such price; 22023 nothing to correct, an invalid price, threshold or time, or a
-- start that is not between the previous price's start and this price's end; 42501 not an admin.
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
