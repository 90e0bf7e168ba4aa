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

-- A change of the model has its own entry.
create or replace trigger model_deployments_audit after insert or update of weight or delete
    on devart.model_deployments
    for each row when (pg_catalog.pg_trigger_depth() = 0) execute function devart_private.audit();
