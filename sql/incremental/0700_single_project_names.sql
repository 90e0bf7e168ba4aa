-- Names are unique per project. These indexes keep upserts with "on conflict (name)" working in an
-- installation that has only one. create_project drops them.

set local role devart_owner;

create unique index agents_single_project_idx on devart.agents (name);
create unique index schedules_single_project_idx on devart.schedules (name);
create unique index workflows_single_project_idx on devart.workflows (name, version);
