-- The audit log is filtered by date.

set local role devart_owner;

create index audit_log_at_idx on devart.audit_log (at);
