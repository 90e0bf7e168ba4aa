-- Services, budgets and the ledger in projects. Budgets of projects and of gateway keys.

set local role devart_owner;

alter type devart.budget_scope add value 'project';
alter type devart.budget_scope add value 'key';

alter table devart.service_registry
    add column project_id uuid not null default '00000000-0000-0000-0000-000000000001',
    add column shared boolean not null default false,
    add column shared_with uuid[];

alter table devart.budgets
    add column project_id uuid not null default '00000000-0000-0000-0000-000000000001',
    add column user_id uuid,
    add column from_default boolean not null default false;
drop index devart.budgets_list_idx;
create index budgets_list_idx on devart.budgets (project_id, scope, uuid_send(id));

alter table devart.budget_windows
    add column project_id uuid not null default '00000000-0000-0000-0000-000000000001';

alter table devart.projects
    add column member_budget_usd devart.budget_usd,
    add column member_budget_period devart.budget_period not null default 'month';

alter table devart.holds add column key_id uuid, add column user_id uuid, add column tags jsonb;
alter table devart.charges add column key_id uuid, add column user_id uuid, add column tags jsonb;
-- Exists while a month of the ledger is being thinned, and then takes its place.
alter table if exists devart_private.charges_kept
    add column if not exists project_id uuid not null
        default '00000000-0000-0000-0000-000000000001',
    add column key_id uuid, add column user_id uuid, add column tags jsonb;
-- Partial, so that an installation with one project does not maintain it.
create index charges_project_idx on devart.charges (project_id, service_id, created_at, id)
    where project_id <> '00000000-0000-0000-0000-000000000001';

update devart.budgets set user_id = scope_id where scope = 'user';
update devart.service_registry s set shared = true
where s.id in (select id from devart.models union all select id from devart.tool_servers)
   or s.id in (select service_id from devart_private.embedder)
   or s.name in (select value #>> '{}' from devart.system_settings where key = 'sandbox_service');
