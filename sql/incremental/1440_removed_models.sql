-- The services that removed models have left. add_model takes over no other service.

set local role devart_owner;

create table devart_private.removed_models (
    id uuid primary key constraint removed_models_id_fkey
        references devart.service_registry (id) on delete cascade
);

-- Earlier versions left a disabled, shared service with the model's prices.
insert into devart_private.removed_models (id)
select s.id from devart.service_registry s
where s.shared and s.status = 'DISABLED'
  and s.id not in (
      select m.id from devart.models m union all select t.id from devart.tool_servers t)
  and exists (
      select from devart.service_prices p where p.service_id = s.id and p.unit = 'output_token');
