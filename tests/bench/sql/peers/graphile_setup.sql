-- A worker registers its task list when it starts. This one gets the id 1, which the claims name.
insert into graphile_worker._private_tasks (identifier) values ('bench');

-- A thousand jobs as one argument, for bulk creation.
create table public.bulk as
select array_agg(json_populate_record(null::graphile_worker.job_spec, '{"identifier": "bench"}')) as jobs
from generate_series(1, 1000);
