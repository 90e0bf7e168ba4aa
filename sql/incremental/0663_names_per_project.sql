-- Agent names, event names, lanes and hourly counts are per project.

set local role devart_owner;

alter table devart.agents drop constraint agents_name_key,
    add constraint agents_name_key unique (name, project_id);

alter table devart.events drop constraint events_pkey,
    add constraint events_pkey primary key (name, key, project_id);

alter table devart_private.lanes
    add column project_id uuid not null default '00000000-0000-0000-0000-000000000001',
    drop constraint lanes_required_capabilities_key,
    add constraint lanes_required_capabilities_key unique (required_capabilities, project_id);

alter table devart_private.task_hours
    add column project_id uuid not null default '00000000-0000-0000-0000-000000000001',
    drop constraint task_hours_pkey,
    add constraint task_hours_pkey primary key (project_id, hour);
