-- Rules of money and of the service registry that a constraint cannot say.

-- An amount of money rounded up to a millionth: what costs something is never free. Strict, so that
-- the many tasks without an estimate do not pay for it.
create or replace function devart.round_up_usd(amount numeric)
returns numeric language plpgsql immutable strict parallel safe
set search_path = pg_catalog, pg_temp as $$
begin
    return round(ceil(amount * 1e6) / 1e6, 6);
end
$$;

-- A service stays as long as the ledger tells of it. Not a foreign key of the ledger, which each
-- charge would pay for. Errors: 23503.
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

-- How many services lead to this one as a substitute of a substitute.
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

-- Refuses a substitute that leads back to the service itself, or a chain of more than five.
-- One writer at a time: two could each write half of a circle.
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
        -- As the foreign key would, which does not tell projects apart.
        raise exception 'No service has the id %.', v_next using errcode = '23503',
            table = 'service_registry', constraint = 'service_registry_substitute_service_id_fkey';
    end if;
    perform devart_private.take_lock(hashtext('devart substitutes'));
    -- Locked: who sees the services as they were before another writer fails with 40001.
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
-- Not when it is only named: the service is locked by now, and others may come before it.
create or replace trigger service_registry_before_new_substitute
    before update of id, substitute_service_id on devart.service_registry
    for each row when (
        (new.id, new.substitute_service_id) is distinct from (old.id, old.substitute_service_id))
    execute function devart_private.service_registry_before_write();

-- The least that is held for a call is never rounded to nothing, whoever writes it and however. (Of
-- what a task is thought to cost the native triggers see to it.)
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
