-- Deployments: the providers that serve a model under its one name, price list and budget.

-- Keeps a deployment for the provider and upstream that devart.models names, the primary one.
create or replace function devart_private.sync_primary_deployment()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    if (new.provider, new.upstream) = (old.provider, old.upstream) then
        return null;
    elsif exists (
        select from devart.model_deployments d
        where (d.model_id, d.provider, d.upstream) = (new.id, new.provider, new.upstream)) then
        delete from devart.model_deployments d
        where (d.model_id, d.provider, d.upstream) = (new.id, old.provider, old.upstream);
        return null;
    end if;
    update devart.model_deployments d
    set provider = new.provider, upstream = new.upstream, failures = null, cooling_until = null,
        last_error = null
    where (d.model_id, d.provider, d.upstream) = (new.id, old.provider, old.upstream);
    if not found then
        insert into devart.model_deployments (model_id, provider, upstream)
        values (new.id, new.provider, new.upstream);
    end if;
    return null;
end
$$;

create or replace trigger models_sync_deployment after insert or update of provider, upstream
    on devart.models
    for each row execute function devart_private.sync_primary_deployment();

-- Changes made by the trigger on models are skipped, since the model has its own audit entry.
create or replace trigger model_deployments_audit after insert or update of weight or delete
    on devart.model_deployments
    for each row when (pg_catalog.pg_trigger_depth() = 0) execute function devart_private.audit();

create or replace view devart.deployment_status with (security_invoker = true) as
select
    d.id, d.model_id, m.name as model, d.provider, d.upstream, d.weight,
    (d.provider, d.upstream) = (m.provider, m.upstream) as is_primary,
    case
        when n.is_alone or m.health = 'no_gateway' then m.health
        when not exists (
            select from devart.gateways g where g.online_until > now() and g.providers ? d.provider)
            then 'no_provider'
        when d.failures = 0 then 'ok'
        when d.failures > 0 then 'failing'
        else 'untested'
    end as health,
    case when not n.is_alone and d.cooling_until > now() then d.cooling_until end as cooling_until,
    case when n.is_alone then m.last_error else d.last_error end as last_error,
    d.created_at
from devart.model_deployments d
join devart.model_status m on m.id = d.model_id
cross join lateral (
    select count(*) = 1 as is_alone from devart.model_deployments o where o.model_id = d.model_id
) n;

-- Adds a deployment to a model, or changes the weight of the one with this provider and upstream.
-- upstream defaults to that of the provider's only deployment of the model, or else to the model's.
-- Errors: 22023 an argument is out of range, or the provider speaks another API, P0002 no such
-- model, 42501 not an admin.
create or replace function devart.add_model_deployment(
    model_id uuid, provider text, upstream text default null, weight int default null
)
returns uuid language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_provider constant text := replace(lower(add_model_deployment.provider), '-', '_');
    v_model devart.models;
    v_upstream text;
    v_id uuid;
begin
    perform devart_private.require_installation_admin('money');
    perform devart_private.check_length('upstream', add_model_deployment.upstream, 200);
    if coalesce(v_provider !~ '^[a-z0-9][a-z0-9_]{0,63}$', true) then
        perform devart_private.refuse_argument(
            'provider', 'must be a name of up to 64 letters, digits and underscores');
    elsif add_model_deployment.weight not between 1 and 1000000 then
        perform devart_private.refuse_argument('weight', 'must be between 1 and 1000000');
    end if;
    perform devart_private.lock_services(array[add_model_deployment.model_id], true);
    select m.* into v_model from devart.models m where m.id = add_model_deployment.model_id
    for no key update;
    if not found then
        perform devart_private.refuse_argument('model_id',
            format('%s is not the id of a model', add_model_deployment.model_id), 'P0002');
    end if;
    v_upstream := coalesce(add_model_deployment.upstream, (
        select min(d.upstream) from devart.model_deployments d
        where d.model_id = v_model.id and d.provider = v_provider having count(*) = 1
    ), v_model.upstream);
    if v_upstream <> v_model.upstream and strpos(v_upstream || v_model.upstream, '*') > 0 then
        perform devart_private.refuse_argument(
            'upstream', 'cannot be a pattern, or be set for a model that is a pattern');
    elsif exists (
        select from devart.gateways g
        where g.online_until > now()
          and g.providers -> v_provider -> 'kind' <> g.providers -> v_model.provider -> 'kind') then
        perform devart_private.refuse_argument('provider', format(
            '%s does not speak the same API as %s. Check GATEWAY_PROVIDER_%s_KIND',
            v_provider, v_model.provider, upper(v_provider)));
    end if;
    update devart.model_deployments d set weight = coalesce(add_model_deployment.weight, d.weight)
    where (d.model_id, d.provider, d.upstream) = (v_model.id, v_provider, v_upstream)
    returning d.id into v_id;
    if not found then
        insert into devart.model_deployments as d (model_id, provider, upstream, weight)
        values (v_model.id, v_provider, v_upstream, coalesce(add_model_deployment.weight, 1))
        returning d.id into v_id;
        -- The new deployment has quota, so end a deferral made by defer_model.
        perform devart_private.set_service_deferral(s.id, null, null) from devart.service_registry s
        where s.id = v_model.id and s.deferred_until > now()
          and s.deferred_reason = 'the provider returned 429';
    end if;
    return v_id;
end
$$;

-- Removes a deployment. If it is the primary one, the oldest other takes its place, and the model
-- keeps its prices.
-- Errors: 22023 the model cannot do without it, P0002 no such deployment, 42501 not an admin.
create or replace function devart.remove_model_deployment(deployment_id uuid)
returns void language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_model devart.models;
    v_removed devart.model_deployments;
    v_next devart.model_deployments;
begin
    perform devart_private.require_installation_admin('money');
    select d.* into v_removed from devart.model_deployments d
    where d.id = remove_model_deployment.deployment_id;
    perform devart_private.lock_services(array[v_removed.model_id], true);
    select m.* into v_model from devart.models m where m.id = v_removed.model_id for no key update;
    delete from devart.model_deployments d where d.id = v_removed.id returning d.* into v_removed;
    if not found then
        perform devart_private.refuse_argument('deployment_id', format(
            '%s is not the id of a deployment', remove_model_deployment.deployment_id), 'P0002');
    elsif (v_removed.provider, v_removed.upstream) <> (v_model.provider, v_model.upstream) then
        return;
    end if;
    select d.* into v_next from devart.model_deployments d where d.model_id = v_model.id
    order by d.created_at limit 1;
    if not found then
        perform devart_private.refuse_argument('deployment_id',
            'This is the only deployment of the model. Add another first, or remove the model.');
    elsif strpos(v_model.upstream, '*') > 0 then
        perform devart_private.refuse_argument('deployment_id',
            'The prices of a pattern come from its primary deployment. Change the provider of the '
            'model instead.');
    end if;
    update devart.models m set provider = v_next.provider, upstream = v_next.upstream
    where m.id = v_model.id;
end
$$;
