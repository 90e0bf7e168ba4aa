-- Locks the budgets $1 in id order and returns their open windows. $2 is whether to wait for
-- budgets that another transaction has locked.
select b.id, b.scope::text, b.hard_limit, b.budget_usd, b.spent_usd + b.held_usd, b.window_id
from devart_private.lock_budgets($1, $2) b
order by b.id
