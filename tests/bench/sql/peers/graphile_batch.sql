-- Claims 100 jobs and deletes them.
with claimed as (
    update graphile_worker._private_jobs
    set locked_by = 'bench', locked_at = now(), attempts = attempts + 1
    where id = any (array(
        select id from graphile_worker._private_jobs where is_available and run_at <= now()
        order by priority, run_at limit 100 for update skip locked))
    returning id
)
select array_agg(id) as ids from claimed having count(*) = 100 \gset
delete from graphile_worker._private_jobs where id = any (:ids::bigint[]);
