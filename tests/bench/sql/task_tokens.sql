-- Starts $TASKS tasks for each of $AGENTS new agents, and returns their gateway tokens.
insert into devart.agents (name) select 'worker ' || n from generate_series(1, $AGENTS) n;
insert into devart.tasks (title) select 'bench' from generate_series(1, $AGENTS * $TASKS);
create temporary table leases as
select c.task_id, c.lease_token
from devart.agents a, devart.claim_tasks(a.id, $TASKS) c
where a.name like 'worker %';
select devart.gateway_token(l.task_id, l.lease_token)
from leases l, devart.extend_lease(l.task_id, l.lease_token, 3600)
order by md5(l.task_id::text);
