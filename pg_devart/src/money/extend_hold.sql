-- Extends the locked hold $1 by $2 US dollars, to last at least $6 seconds from now. $3 is the
-- increase in the call's upper bound, $4 the added usage, and $5 the hold's total usage. See
-- sql/idempotent/money/money_extensions.sql.
select
    e.code, e.reason, e.scope, e.scope_id, e.remaining_usd, e.held_usd, e.most_usd, e.expires_at,
    case when e.code = 'service_deferred' then (
        select s.deferred_until from devart.holds h
        join devart.service_registry s on s.id = h.service_id
        where h.id = $1) end
from devart_private.extend_hold($1, $2, $3, $4, $5, $6) e
