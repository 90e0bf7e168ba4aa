-- Inserts a hold and its ledger row, which has the same id. Parameters: $1 service, $2 its window,
-- $3 budgets, $4 their windows, $5 US dollars, $6 task, $7 agent, $8 attempt, $9 whether the hold
-- follows the lease, $10 usage, $11 prices, $12 the requested service if $1 is a fallback, $13
-- seconds to live, $14 idempotency key, $15 whether it is dispatched, $16 the cost's upper bound if
-- above $5, $17 whether it is for a model call, $18 project, $19 gateway key, $20 tags.
with made as (
    insert into devart.holds
        (service_id, window_id, budget_ids, budget_window_ids, amount_usd, task_id, agent_id,
         attempt, follows_lease, usage, prices, delegated_from, dispatched, most_usd, for_gateway,
         expires_at, project_id, key_id, user_id, tags)
    values ($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11, $12, $15, $16, $17,
        clock_timestamp() + make_interval(secs => $13), $18, $19,
        (select k.user_id from devart.gateway_keys k where k.id = $19), $20)
    returning id, expires_at, user_id
),
ledger as (
    insert into devart.charges
        (id, hold_id, service_id, window_id, budget_window_ids, task_id, agent_id, attempt,
         amount_usd, usage, kind, idempotency_key, delegated_from,
         project_id, key_id, user_id, tags)
    select m.id, m.id, $1, $2, nullif($4, '{}'), $6, $7, $8, $5, $10, 'hold', $14, $12,
        $18, $19, m.user_id, $20
    from made m
)
select m.id, m.expires_at from made m
