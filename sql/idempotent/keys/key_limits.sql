-- The limits of a gateway key: its models, tools, expiry and budget.

-- Validates a list of names. SQL null and JSON null are accepted.
-- Errors: 22023 not an array of at most 100 names.
create or replace function devart_private.check_name_list(p_field text, p_names jsonb)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    if coalesce(p_names, 'null') = 'null' then
        return;
    elsif jsonb_typeof(p_names) <> 'array' then
        perform devart_private.refuse_argument(p_field, 'must be an array of names');
    elsif jsonb_array_length(p_names) > 100 or exists (
        select from jsonb_array_elements(p_names) as e (name)
        where jsonb_typeof(e.name) <> 'string'
           or char_length(e.name #>> '{}') not between 1 and 200
    ) then
        perform devart_private.refuse_argument(
            p_field, 'must have at most 100 names, each 1 to 200 characters long');
    end if;
end
$$;

-- Errors: 22023 an invalid list, a model that the project does not have, or a past expiry.
create or replace function devart_private.check_key_limits(
    p_project_id uuid, p_models jsonb, p_tools jsonb, p_expires_at timestamptz
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.check_name_list('models', p_models);
    perform devart_private.check_name_list('tools', p_tools);
    perform devart_private.refuse_argument(
        'models', format('This project has no model named %s. See `devart model list`.', m.name))
    from jsonb_array_elements_text(nullif(p_models, 'null')) as m (name)
    where strpos(m.name, '*') = 0 and (devart_private.model_serving(
        devart_private.model_id_for(m.name, p_project_id), m.name)).id is null;
    perform devart_private.check_tool_pattern('tools', t.pattern)
    from jsonb_array_elements_text(nullif(p_tools, 'null')) as t (pattern);
    perform devart_private.check_moment('expires_at', p_expires_at);
    if p_expires_at <= now() then
        perform devart_private.refuse_argument('expires_at', 'must be in the future');
    end if;
end
$$;

-- Sets a key's budget, or removes it if p_usd is null. A null period stays as it is. Errors: 22023.
create or replace function devart_private.set_key_budget(
    p_key devart.gateway_keys, p_usd numeric, p_period devart.budget_period
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.check_amount('budget_usd', p_usd, 1e12);
    if p_usd < 0 then
        perform devart_private.refuse_argument('budget_usd', 'must be 0 or more');
    elsif p_usd is null and p_period <> 'none' then
        perform devart_private.refuse_argument('budget_usd', 'is required with a period');
    elsif p_usd is null then
        delete from devart.budgets b where b.scope = 'key' and b.scope_id = p_key.id;
        return;
    end if;
    update devart.budgets b
    set budget_usd = p_usd, period = coalesce(p_period, b.period), raised_usd = 0
    where b.scope = 'key' and b.scope_id = p_key.id;
    if not found then
        insert into devart.budgets (project_id, scope, scope_id, budget_usd, period)
        values (p_key.project_id, 'key', p_key.id, p_usd, coalesce(p_period, 'none'));
    end if;
end
$$;
