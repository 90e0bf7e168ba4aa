-- $PROJECTS projects, each with an agent and 10 lanes, and $TASKS waiting tasks among them.
select count(devart.create_project('team-' || n)) from generate_series(2, $PROJECTS) n;
insert into devart.agents (id, project_id, name, capabilities)
select md5((row_number() over (order by p.id))::text)::uuid, p.id, 'worker', '{triage}'
from devart.projects p;
select count(devart_private.lane_of(array['other-' || n], p_project_id => p.id))
from devart.projects p, generate_series(1, 8) n;
insert into devart.tasks (project_id, title)
select p.id, 'bench' from generate_series(1, $TASKS / $PROJECTS) n, devart.projects p order by n;
