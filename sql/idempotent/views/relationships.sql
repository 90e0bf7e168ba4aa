-- Computed relationships, by which PostgREST embeds rows that no foreign key links, as in
-- tasks?select=*,agents(name). Each is named after the table that it returns, and "rows 1" makes it
-- an object instead of an array. They run with the caller's rights, so the policies apply.

create or replace function devart.agents(task devart.tasks)
returns setof devart.agents language sql stable strict rows 1
set search_path = pg_catalog, pg_temp as $$
    select r.* from devart.agents r where r.id = task.agent_id
$$;

create or replace function devart.task_events(task devart.tasks)
returns setof devart.task_events language sql stable strict
set search_path = pg_catalog, pg_temp as $$
    select r.* from devart.task_events r where r.task_id = task.id
$$;

create or replace function devart.task_steps(task devart.tasks)
returns setof devart.task_steps language sql stable strict
set search_path = pg_catalog, pg_temp as $$
    select r.* from devart.task_steps r where r.task_id = task.id
$$;

create or replace function devart.charges(task devart.tasks)
returns setof devart.charges language sql stable strict
set search_path = pg_catalog, pg_temp as $$
    select r.* from devart.charges r where r.task_id = task.id
$$;

create or replace function devart.approvals(task devart.tasks)
returns setof devart.approvals language sql stable strict
set search_path = pg_catalog, pg_temp as $$
    select r.* from devart.approvals r where r.subject_id = task.id
$$;

create or replace function devart.workflow_runs(task devart.tasks)
returns setof devart.workflow_runs language sql stable strict rows 1
set search_path = pg_catalog, pg_temp as $$
    select r.* from devart.workflow_runs r where r.id = task.workflow_run_id
$$;

create or replace function devart.tasks(event devart.task_events)
returns setof devart.tasks language sql stable strict rows 1
set search_path = pg_catalog, pg_temp as $$
    select r.* from devart.tasks r where r.id = event.task_id
$$;

create or replace function devart.tasks(step devart.task_steps)
returns setof devart.tasks language sql stable strict rows 1
set search_path = pg_catalog, pg_temp as $$
    select r.* from devart.tasks r where r.id = step.task_id
$$;

create or replace function devart.tasks(charge devart.charges)
returns setof devart.tasks language sql stable strict rows 1
set search_path = pg_catalog, pg_temp as $$
    select r.* from devart.tasks r where r.id = charge.task_id
$$;

create or replace function devart.tasks(approval devart.approvals)
returns setof devart.tasks language sql stable strict rows 1
set search_path = pg_catalog, pg_temp as $$
    select r.* from devart.tasks r where r.id = approval.subject_id
$$;

create or replace function devart.tasks(run devart.workflow_runs)
returns setof devart.tasks language sql stable strict
set search_path = pg_catalog, pg_temp as $$
    select r.* from devart.tasks r where r.workflow_run_id = run.id
$$;
