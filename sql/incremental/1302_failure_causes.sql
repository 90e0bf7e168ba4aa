-- A decline and a turn's failure have a typed cause, which rules read instead of the error's words.

set local role devart_owner;

alter table devart_private.declined_tasks add column cause text;
update devart_private.declined_tasks d set cause = 'provider_unavailable'
where d.reason ^@ 'the model''s provider is unavailable';

alter table devart_private.issue_turns
    add column failure_cause text,
    -- The line of an invalid .github/devart.yml.
    add column failure_line int;

create table devart_private.timed_out_runs (
    run_id uuid primary key references devart.workflow_runs (id) on delete cascade
);
insert into devart_private.timed_out_runs
select r.id from devart.workflow_runs r where r.reason ^@ 'it ran for longer than timeout_seconds';
