-- Who sees a task does not learn the token of its lease (pg_devart/src/tasks/lease_token.rs).

set local role devart_owner;

-- One row: the key with which lease tokens are sealed. With another one all leases are lost.
create table devart_private.lease_key (
    is_only boolean not null default true constraint lease_key_pkey primary key
        constraint lease_key_is_only_check check (is_only),
    -- Each of these has 122 bits of the server's strong random source.
    secret bytea not null
        default sha256(uuid_send(gen_random_uuid()) || uuid_send(gen_random_uuid()))
        constraint lease_key_secret_check check (length(secret) = 32)
);
insert into devart_private.lease_key default values;

comment on column devart.tasks.lease_token is
    'Tells one lease from another. Sealed: functions take the token that the claim has answered.';

-- New functions of the extension are not the owner's yet.
reset role;

-- Agents go on with the tokens that they have; also who has yet to hear that a task is done.
update devart.tasks t set lease_token = devart_private.seal_lease_token(t.lease_token)
where t.status = 'IN_PROGRESS' or t.status = 'DONE' and t.finished_at > now() - interval '1 hour';
update devart_private.sandbox_identities i
set lease_token = devart_private.seal_lease_token(i.lease_token);
