set local role devart_owner;
alter table devart.github_rules add column allows_workflows boolean not null default false;
