-- Spending and usage from day $2 to day $3, grouped by the dimensions in $1.
select * from (
    select
        row_number() over (
            order by u.day, u.spent_usd desc, u.service_id, u.agent_id, u.workflow_id, u.kind, u.unit
        ) as place,
        u.day::text as day, u.service_id, s.name as service, u.agent_id, a.name as agent,
        u.workflow_id, w.name as workflow, u.kind, u.unit, u.quantity::float8 as quantity,
        u.spent_usd, u.calls
    from devart.usage_by($1, $2, $3) u
    left join devart.service_status s on s.id = u.service_id
    left join devart.agents a on a.id = u.agent_id
    left join devart.workflows w on w.id = u.workflow_id
) listed where true
