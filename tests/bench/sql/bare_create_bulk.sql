insert into bare.queue (title) select task ->> 'title' from bare.bulk, jsonb_array_elements(bulk.tasks) task;
