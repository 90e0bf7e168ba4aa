select msg_id from pgmq.read('bench', 60, 1) \gset
select pgmq.delete('bench', :msg_id::bigint);
