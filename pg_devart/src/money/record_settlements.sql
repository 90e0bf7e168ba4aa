-- Appends to the ledger: $1 holds, $2 kinds, $3 US dollars, $4 usages, $5 the entry of a
-- presumed cost that these correct.
insert into devart.charges
    (service_id, window_id, budget_window_ids, hold_id, task_id, agent_id, attempt, amount_usd,
     usage, kind, delegated_from, project_id, key_id, user_id, tags, corrects, reason)
select h.service_id, h.window_id, nullif(h.budget_window_ids, '{}'), h.id, h.task_id, h.agent_id,
    h.attempt, e.amount_usd, e.usage, e.kind::devart.charge_kind, h.delegated_from, h.project_id,
    h.key_id, h.user_id, h.tags, $5, case when $5 is not null then 'settled late' end
from unnest($1, $2, $3, $4) as e (hold_id, kind, amount_usd, usage)
cross join lateral (select o.* from devart.holds o where o.id = e.hold_id limit 1) h
