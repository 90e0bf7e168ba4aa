-- Rules for amounts and for the service registry that constraints cannot express.

-- Rounds an amount up to a millionth, so that paid usage is never free. It is strict, so that the
-- many tasks without an estimate skip the call.
create or replace function devart.round_up_usd(amount numeric)
returns numeric language plpgsql immutable strict parallel safe
set search_path = pg_catalog, pg_temp as $$
begin
    return round(ceil(amount * 1e6) / 1e6, 6);
end
$$;

-- Prevents the deletion of a service that has ledger rows. A foreign key would slow down every
-- charge. Errors: 23503.
create or replace function devart_private.service_registry_before_delete()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    if exists (select from devart.charges c where c.service_id = old.id) then
        raise exception 'service % has charges: disable it instead', old.name
            using errcode = '23503';
    end if;
    return old;
end
$$;
create or replace trigger service_registry_before_delete before delete on devart.service_registry
    for each row execute function devart_private.service_registry_before_delete();

-- The length of the longest fallback chain that leads to this service.
create or replace function devart_private.services_above(p_service_id uuid)
returns int language sql stable
set search_path = pg_catalog, pg_temp as $$
    with recursive above (id, depth) as (
        select p_service_id, 0
        union all
        select s.id, a.depth + 1
        from above a join devart.service_registry s on s.substitute_service_id = a.id
        where a.depth < 6
    )
    select max(a.depth) from above a
$$;

-- Rejects a fallback that forms a cycle or a chain of more than five. Writers are serialized, since
-- two of them could each add half of a cycle.
create or replace function devart_private.service_registry_before_write()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_next uuid := new.substitute_service_id;
    v_depth int;
begin
    if v_next is null then
        return new;
    end if;
    if v_next <> new.id and not exists (
        select from devart.service_registry s
        where s.id = v_next
          and (devart_private.serves(s, new.project_id) or s.shared and new.shared)
    ) then
        -- Raises the error of the foreign key, which does not check projects itself.
        raise exception 'No service has the id %.', v_next using errcode = '23503',
            table = 'service_registry', constraint = 'service_registry_substitute_service_id_fkey';
    end if;
    perform devart_private.take_lock(hashtext('devart substitutes'));
    -- The row locks make a writer with an outdated snapshot of the chain fail with 40001.
    perform s.id from devart.service_registry s
    where s.id in (select c.id from devart_private.substitute_chain(v_next) c)
    order by s.id for share;
    v_depth := devart_private.services_above(new.id);
    while v_next is not null loop
        v_depth := v_depth + 1;
        if v_next = new.id or v_depth > 5 then
            perform devart_private.refuse_argument(
                'substitute_service_id', 'must form a chain of at most five fallbacks, '
                'without a cycle');
        end if;
        select s.substitute_service_id into v_next from devart.service_registry s
        where s.id = v_next;
    end loop;
    return new;
end
$$;

create or replace trigger service_registry_before_write
    before insert on devart.service_registry
    for each row execute function devart_private.service_registry_before_write();
-- Fires only if the value changes. The service is already locked at this point, so locking its
-- chain could break the id order.
create or replace trigger service_registry_before_new_substitute
    before update of id, substitute_service_id on devart.service_registry
    for each row when (
        (new.id, new.substitute_service_id) is distinct from (old.id, old.substitute_service_id))
    execute function devart_private.service_registry_before_write();

-- Rounds the minimum hold up on every write, so that it never rounds to zero. The native triggers
-- do the same for a task's estimate.
create or replace function devart_private.service_registry_round_floor()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    new.estimate_floor_usd := devart.round_up_usd(new.estimate_floor_usd);
    return new;
end
$$;
create or replace trigger service_registry_round_floor
    before insert or update of estimate_floor_usd on devart.service_registry
    for each row execute function devart_private.service_registry_round_floor();
