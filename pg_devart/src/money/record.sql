-- Appends to the ledger: $1 service, $2 its window, $3 windows of budgets, $4 hold, $5 task, $6
-- agent, $7 attempt, $8 US dollars, $9 usage, $10 kind, $11 idempotency key, $12 the requested
-- service if $1 is a fallback, $13 project. The gateway key, its user and the tags come from the
-- hold.
insert into devart.charges
    (service_id, window_id, budget_window_ids, hold_id, task_id, agent_id, attempt, amount_usd,
     usage, kind, idempotency_key, delegated_from, project_id, key_id, user_id, tags)
select $1, $2, $3, $4, $5, $6, $7, $8, $9, $10::devart.charge_kind, $11, $12, $13,
    h.key_id, h.user_id, h.tags
from (select) one left join devart.holds h on h.id = $4 and h.for_gateway
