-- The kind of a task: the label by which costs are grouped, compared and displayed.

-- The kind is the workflow and template, such as "release/test". Otherwise it is the required
-- capabilities, such as "code-review", or "any" if there are none. Long names are shortened to fit
-- in an index. workflow_id comes from the task's own run or from an ancestor's.
create or replace view devart_private.task_kinds as
select
    t.id as task_id, coalesce(w.id, r.workflow_id) as workflow_id,
    case
        when char_length(n.name) <= 200 then n.name
        else left(n.name, 167) || ' ' || md5(n.name)
    end as kind,
    t.project_id
from devart.tasks t
left join devart.task_templates k on k.id = t.template_id
left join devart.workflows w on w.id = k.workflow_id
left join devart_private.task_lines l on l.task_id = t.id and t.workflow_run_id is null
left join devart.workflow_runs r
    on r.id = coalesce(t.workflow_run_id, l.run_ids[cardinality(l.run_ids)])
cross join lateral (
    select coalesce(
        w.name || '/' || k.key,
        (select string_agg(distinct c, ', ' order by c) from unnest(t.required_capabilities) c),
        'any') as name
) n;
