-- The project $NAME with $TASKS finished tasks and a charge for each of the first 200,000.
-- Triggers would take too long.
select from devart.create_project('$NAME');
set devart.project = '$NAME';
insert into devart.service_registry (name) values ('$NAME');
set session_replication_role = replica;
with finished as (
    insert into devart.tasks (project_id, title, status, priority, attempt, finished_at)
    select (select devart.current_project()), 'finished', 'DONE', 'MEDIUM', 1, now()
    from generate_series(1, $TASKS)
    returning id, project_id
)
insert into devart.charges (project_id, service_id, window_id, task_id, attempt, amount_usd, kind)
select t.project_id, s.id, s.window_id, t.id, 1, 0.01, 'settle'
from (select * from finished limit 200000) t
join devart.service_registry s on s.name = '$NAME';
