    -- The columns that a worker receives for its task t, plus the estimate if the task costs money.
    -- claimed.rs reads them in this order.
    t.id, t.title, t.description, t.priority::text, t.payload, t.attempt, t.lease_token,
    t.lease_expires_at, t.service_id, t.workflow_run_id, t.traceparent,
    case when t.service_id is not null then t.estimated_cost_usd end
