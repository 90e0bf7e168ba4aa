-- Computed relationships, by which PostgREST embeds rows that no foreign key links, as in
-- tasks?select=*,agents(name). Each is named after the table that it returns, and "rows 1" makes it
-- an object instead of an array. They run with the caller's rights, so the policies apply.
--
-- Postgres inlines a function only if it is not strict and has no settings. Without inlining, a
-- filter on the embedded table takes one call for each row. So all names and operators have a
-- schema.

-- Independent of search_path.
create or replace function devart.agents(task devart.tasks)
returns setof devart.agents language sql stable rows 1 as $$
    select r.* from devart.agents r where r.id operator(pg_catalog.=) task.agent_id
$$;

-- Independent of search_path.
create or replace function devart.task_events(task devart.tasks)
returns setof devart.task_events language sql stable as $$
    select r.* from devart.task_events r where r.task_id operator(pg_catalog.=) task.id
$$;

-- Independent of search_path.
create or replace function devart.task_steps(task devart.tasks)
returns setof devart.task_steps language sql stable as $$
    select r.* from devart.task_steps r where r.task_id operator(pg_catalog.=) task.id
$$;

-- Independent of search_path.
create or replace function devart.charges(task devart.tasks)
returns setof devart.charges language sql stable as $$
    select r.* from devart.charges r where r.task_id operator(pg_catalog.=) task.id
$$;

-- Independent of search_path.
create or replace function devart.approvals(task devart.tasks)
returns setof devart.approvals language sql stable as $$
    select r.* from devart.approvals r where r.subject_id operator(pg_catalog.=) task.id
$$;

-- Independent of search_path.
create or replace function devart.workflow_runs(task devart.tasks)
returns setof devart.workflow_runs language sql stable rows 1 as $$
    select r.* from devart.workflow_runs r where r.id operator(pg_catalog.=) task.workflow_run_id
$$;

-- Independent of search_path.
create or replace function devart.tasks(event devart.task_events)
returns setof devart.tasks language sql stable rows 1 as $$
    select r.* from devart.tasks r where r.id operator(pg_catalog.=) event.task_id
$$;

-- Independent of search_path.
create or replace function devart.tasks(step devart.task_steps)
returns setof devart.tasks language sql stable rows 1 as $$
    select r.* from devart.tasks r where r.id operator(pg_catalog.=) step.task_id
$$;

-- Independent of search_path.
create or replace function devart.tasks(charge devart.charges)
returns setof devart.tasks language sql stable rows 1 as $$
    select r.* from devart.tasks r where r.id operator(pg_catalog.=) charge.task_id
$$;

-- Independent of search_path.
create or replace function devart.tasks(approval devart.approvals)
returns setof devart.tasks language sql stable rows 1 as $$
    select r.* from devart.tasks r where r.id operator(pg_catalog.=) approval.subject_id
$$;

-- Independent of search_path.
create or replace function devart.tasks(run devart.workflow_runs)
returns setof devart.tasks language sql stable as $$
    select r.* from devart.tasks r where r.workflow_run_id operator(pg_catalog.=) run.id
$$;
