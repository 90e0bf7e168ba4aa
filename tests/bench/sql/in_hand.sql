-- Takes all waiting tasks, with their places in a row.
create table if not exists bare.in_hand (place int primary key, task_id uuid, lease_token uuid);
truncate bare.in_hand;
create sequence if not exists bare.place;
alter sequence bare.place restart;
update devart.tasks
set status = 'IN_PROGRESS', lease_token = gen_random_uuid(),
    lease_expires_at = now() + interval '1 day', attempt = 1
where status = 'TODO';
insert into bare.in_hand
select row_number() over (), id, devart_private.unseal_lease_token(lease_token)
from devart.tasks where status = 'IN_PROGRESS';
