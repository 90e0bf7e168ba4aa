select pgmq.create('bench');

-- Notifications are off by default and slow sending down, so only this queue has them.
select pgmq.create('pickup');
select pgmq.enable_notify_insert('pickup', throttle_interval_ms => 0);

-- A thousand messages as one argument, for bulk creation.
create table public.bulk as select array_agg('{}'::jsonb) as messages from generate_series(1, 1000);
