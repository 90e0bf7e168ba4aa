-- The time for which a schedule planned a run, which may be long before the run starts.

set local role devart_owner;

alter table devart.workflow_runs add column planned_at timestamptz, add column time_zone text;
