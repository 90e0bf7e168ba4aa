-- The columns of a hold. hold.rs adds the condition.
select
    h.id, h.service_id, h.window_id, h.budget_ids, h.budget_window_ids, h.amount_usd,
    h.status::text, h.task_id, h.agent_id, h.attempt, h.project_id, h.key_id,
    h.prices, h.delegated_from, h.settlement, h.created_at, h.presumed, h.expires_at, h.usage,
    h.for_sandbox, h.for_gateway
from devart.holds h
