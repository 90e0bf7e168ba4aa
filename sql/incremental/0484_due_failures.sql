-- Who completes a task locks no run, and leaves its failure to maintain()
-- (sql/idempotent/411_due_run_ends.sql).

set local role devart_owner;

alter table devart_private.due_runs add column failure text;
comment on column devart_private.due_runs.failure is 'Why the run is to fail; null: it is not.';
