-- Claims one job and deletes it.
update graphile_worker._private_jobs
set locked_by = 'bench', locked_at = now(), attempts = attempts + 1
where id = any (array(
    select id from graphile_worker._private_jobs where is_available and run_at <= now()
    order by priority, run_at limit 1 for update skip locked))
returning id \gset
delete from graphile_worker._private_jobs where id = :id::bigint;
