-- Stored versions of workflows keep their rules for for_each, and new ones get the strict rule.

set local role devart_owner;

alter table devart.task_templates add column strict_for_each boolean not null default false;
alter table devart.task_templates alter column strict_for_each set default true;
comment on column devart.task_templates.strict_for_each is
    'Whether for_each fails on a field of text that is not JSON. False if stored before 0.9.0.';
