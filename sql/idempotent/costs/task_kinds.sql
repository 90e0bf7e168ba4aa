-- The kind of a task: what its costs are compared by, and what people read beside them.

-- Its workflow and template, as "release/test"; without them what it requires, as "code-review"; or
-- "any", as any agent may take it. As long as an index can hold. And the workflow that it belongs
-- to, by its own run or one above it.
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
