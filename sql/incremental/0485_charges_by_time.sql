-- The ledger is listed by time, of all services and of one, so that days are found through an index
-- (sql/idempotent/367_charge_lists.sql). As many indexes as before: each costs every charge.

set local role devart_owner;

drop index devart.charges_list_idx, devart.charges_service_idx;
create index charges_list_idx on devart.charges (created_at, id);
create index charges_service_idx on devart.charges (service_id, created_at, id);
