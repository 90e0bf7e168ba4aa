-- Settles into the closed windows $1. Adds $2 to the spend (negative for a correction) and
-- subtracts $3 from the held amount.
update devart.budget_windows w
set spent_usd = w.spent_usd + $2, held_usd = w.held_usd - $3
where w.id in (
    select l.id from devart.budget_windows l where l.id = any ($1) order by l.id for no key update
)
