-- The service $1 and its fallbacks, in the order in which they are tried. Takes no locks. Returns
-- only services that project $2 can use, except that the service of task $3 is returned as disabled
-- if it has been unshared from the project.
select
    s.id, case when devart_private.serves(s, $2) then s.status::text else 'DISABLED' end,
    s.spent_usd, s.held_usd,
    case when s.hard_limit then s.budget_usd end,
    s.next_alert_usd,
    s.window_end <= clock_timestamp(),
    s.spent_usd > 0 or exists (
        select from devart_private.cost_estimates e
        where e.service_id = s.id and e.kind = '' and e.max_usd > 0),
    case when s.deferred_until > clock_timestamp() then s.deferred_until end
from devart_private.substitute_chain($1) c
join devart.service_registry s on s.id = c.id
where devart_private.serves(s, $2)
   or s.id = (select t.service_id from devart.tasks t where t.id = $3)
order by c."position"
