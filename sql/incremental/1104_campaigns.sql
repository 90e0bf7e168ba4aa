-- Campaigns: workflows whose tasks are assignments, and budgets that a run gets at its start.

set local role devart_owner;

alter table devart.task_templates add column assign jsonb;

-- The constraint comes last, so that the table is not rewritten.
create domain devart.run_budget_usd as numeric(18, 6);
alter table devart.workflow_runs add column initial_budget_usd devart.run_budget_usd;
alter domain devart.run_budget_usd add constraint workflow_runs_initial_budget_usd_check
    check (value >= 0 and value < 'Infinity') not valid;

alter table devart.schedules add column budget_usd numeric(18, 6)
    constraint schedules_budget_usd_check check (budget_usd >= 0 and budget_usd < 'Infinity');

alter table devart_private.assignments
    -- The digest of the project, the workflow's name, the template's key and a variable prompt.
    add column work bytea,
    -- The digest of work, the repository's id and the base. Null until that id is known.
    add column key bytea,
    add column is_cancelled_with_run boolean not null default false;
create index assignments_key_idx on devart_private.assignments (key) where key is not null;

-- Work that runs do not propose again. A row outlasts its assignment.
create table devart_private.declined_keys (
    key bytea primary key,
    reason text not null
);
