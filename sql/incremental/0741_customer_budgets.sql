-- Budgets of customers, and a project's defaults for customers and tasks.

set local role devart_owner;

alter type devart.budget_scope add value 'customer';

alter table devart.budgets
    add column customer text, add column with_task boolean not null default false;
create index budgets_customer_idx on devart.budgets (customer) where customer is not null;

alter table devart.projects
    add column customer_budget_usd devart.budget_usd,
    add column customer_budget_period devart.budget_period not null default 'month',
    add column task_budget_usd devart.budget_usd,
    add column task_call_limit int constraint projects_task_call_limit_check
        check (task_call_limit between 1 and 1000000);

alter table devart.model_calls add column customer text;
create index model_calls_customer_idx on devart.model_calls (customer, id)
    where customer is not null;
