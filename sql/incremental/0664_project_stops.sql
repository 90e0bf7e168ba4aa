-- A stop belongs to a project, or to the installation.

set local role devart_owner;

alter table devart.stops add column project_id uuid default '00000000-0000-0000-0000-000000000001';
comment on column devart.stops.project_id is
    'The project that the stop applies to, or null if it applies to all projects.';
alter table devart.stops alter project_id drop default;

-- The previous put_stop needs stops_scope_idx. 270_stops.sql drops it.
create unique index stops_target_idx on devart.stops (
    scope, coalesce(scope_id, project_id, '00000000-0000-0000-0000-000000000000'));

update devart.stops set project_id = null where scope in ('all', 'service');

alter table devart_private.past_stops add column project_id uuid;
