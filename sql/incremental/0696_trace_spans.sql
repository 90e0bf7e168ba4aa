-- A span of a trace, as the functions in sql/idempotent/traces build it.

set local role devart_owner;

create type devart_private.span as (
    -- Names that are unique in the trace. The ids are their hashes.
    key text,
    parent_key text,
    name text,
    started_at timestamptz,
    ended_at timestamptz,
    error text,
    attributes jsonb
);
