-- For each distinct project $1, agent or key $2 and task $3: the budgets that apply, and the
-- services on which the task has a hold that its call must use first (../unused_holds.sql).
select p.payer_id, p.task_id,
    array(
        select b.id
        from devart_private.applicable_budgets(p.project_id, p.payer_id, p.task_id) as b (id)),
    coalesce(devart_private.services_with_unused_holds(p.task_id), '{}')
from (select distinct * from unnest($1, $2, $3)) as p (project_id, payer_id, task_id)
