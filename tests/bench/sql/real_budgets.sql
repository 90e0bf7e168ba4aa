-- A budget for each agent, for the project and for the installation. No run uses them up.
insert into devart.budgets (scope, scope_id, budget_usd)
select 'agent', a.id, 1000000 from devart.agents a;
insert into devart.budgets (scope, scope_id, budget_usd)
values ('project', devart.default_project(), 1000000);
insert into devart.budgets (scope, budget_usd) values ('total', 1000000);
