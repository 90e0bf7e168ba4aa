select array_agg(msg_id) as ids from pgmq.read('bench', 60, 100) having count(*) = 100 \gset
select count(*) from pgmq.delete('bench', :ids::bigint[]);
