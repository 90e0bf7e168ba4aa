-- Marketplace items and GitHub deliveries belong to the installation, but concern one project.

set local role devart_owner;

alter table devart.marketplace_items
    add column publisher_project_id uuid not null default '00000000-0000-0000-0000-000000000001';
comment on column devart.marketplace_items.publisher_project_id is
    'The project that first published this name. Every project can install the item.';

alter table devart_private.webhook_deliveries
    add column project_id uuid not null default '00000000-0000-0000-0000-000000000001';
create index webhook_deliveries_project_idx on devart_private.webhook_deliveries (project_id, id);
