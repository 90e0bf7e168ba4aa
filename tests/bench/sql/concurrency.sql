-- A full key with $WAITING urgent tasks that wait for it, and $TASKS tasks to claim.
insert into devart.agents (id, name) values ('$AGENT', 'worker');
insert into devart.tasks (title, priority, concurrency_key)
select 'waiting', 'CRITICAL', 'full' from generate_series(0, $WAITING);
select from devart.claim_next_task('$AGENT');
insert into devart.tasks (title, concurrency_key)
select 'bench', $KEY from generate_series(1, $TASKS) n;
