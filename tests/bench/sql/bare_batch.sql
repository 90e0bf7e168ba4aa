with next as (select id from bare.queue where status = 0 and lane_id = 1 order by priority, ready_at limit 100 for update skip locked),
claimed as (update bare.queue set status = 1 where id = any (array(select id from next)) returning id)
select array_agg(id) as ids from claimed having count(*) = 100 \gset
update bare.queue set status = 2, finished_at = now() where id = any (:ids::uuid[]);
