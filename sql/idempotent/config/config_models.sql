-- Applying a model's entry.

-- The prices of an entry, as set_model_prices takes them.
create or replace function devart_private.config_prices(p_model jsonb)
returns numeric[] language sql stable
set search_path = pg_catalog, pg_temp as $$
    select array_agg(
        (p_model ->> (replace(l.unit, '_token', '') || '_price'))::numeric * (1e6 / l.quoted_per)
        order by l.place)
    from devart_private.listed_prices(null) l
$$;

-- Creates or updates a model. p_id and p_old are null for a new one. Errors: those of add_model.
create or replace function devart_private.put_config_model(
    p_id uuid, p_name text, p_old jsonb, p_new jsonb
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_entry devart.model_catalog :=
        devart_private.catalog_defaults(p_new ->> 'provider', p_new ->> 'upstream');
    v_changed jsonb := devart_private.config_changed_fields(p_old, p_new);
    v_prices numeric[] := devart_private.config_prices(p_new);
begin
    if not v_changed ?| '{provider,upstream}' then
        if not p_new ?& array(select k from jsonb_object_keys(p_old) k where k like '%price') then
            perform devart_private.set_model_prices(p_id, v_prices, v_entry, true);
        end if;
        v_prices := devart_private.config_prices(v_changed);
        update devart.models m
        set enforces_max_output = false, max_output_tokens = v_entry.max_output_tokens
        where m.id = p_id and m.enforces_max_output and not p_new ? 'max_output_tokens';
    end if;
    if v_entry.input_price is null and not p_new ?& '{input_price,output_price}' then
        perform devart_private.refuse_argument('upstream', format(
            'The catalog has no model %s at %s. Correct the name, or set input_price and '
            'output_price.', left(p_new ->> 'upstream', 200), p_new ->> 'provider'));
    end if;
    perform devart_private.set_model_prices(
        devart.add_model(
            p_name, p_new ->> 'provider', p_new ->> 'upstream', v_prices[1], v_prices[2],
            v_prices[3], v_prices[4], (p_new -> 'max_output_tokens')::int),
        '{null,null,null,null}' || v_prices[5:], v_entry, false);
end
$$;

-- Renames each model that still has its previous name, also in keys' lists. Returns the changes.
-- Errors: 22023.
create or replace function devart_private.rename_config_models(p_models jsonb)
returns setof jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_new text;
    v_old text;
    v_id uuid;
begin
    for v_new, v_old in
        select m.key, m.value ->> 'renamed_from' from jsonb_each(p_models) m
        where m.value ? 'renamed_from' order by m.key
    loop
        select s.id into v_id from devart.service_registry s join devart.models m on m.id = s.id
        where s.name = v_old;
        -- The file has been applied before, or the installation is new.
        continue when v_id is null;
        if p_models ? v_old then
            perform devart_private.refuse_config(array['models', v_new, 'renamed_from'],
                format('the file still has a model named %s', v_old));
        elsif exists (select from devart.service_registry s where s.name = v_new) then
            perform devart_private.refuse_config(array['models', v_new, 'renamed_from'], format(
                'a model or a service named %s exists too, possibly a removed one. Rename it '
                'first, or omit renamed_from', v_new));
        end if;
        perform devart.update_service(v_id, jsonb_build_object('name', v_new));
        update devart.gateway_keys k set models = array_replace(k.models, v_old, v_new)
        where v_old = any (k.models) and k.revoked_at is null;
        return next jsonb_build_object('path', 'models', 'before', v_old, 'after', v_new);
    end loop;
end
$$;
