-- A task's timeline: the statuses that it has been in and its children, with their costs.

-- Returns a task's latest max_rows (at most 1000) statuses with their start and end times. until is
-- null for the current status. IN_PROGRESS rows include the attempt's spent and held amounts.
create or replace function devart.task_phases(task_id uuid, max_rows int default 500)
returns table (
    id bigint, status devart.task_status, since timestamptz, until timestamptz, attempt int,
    agent_id uuid, agent text, spent_usd numeric, held_usd numeric, detail jsonb
)
language sql stable
set search_path = pg_catalog, pg_temp as $$
    with latest as (
        select e.* from devart.task_events e where e.task_id = task_phases.task_id
        order by e.id desc limit least(task_phases.max_rows, 1000)
    ), spent as (
        select c.attempt, sum(c.amount_usd) as usd from devart.charges c
        where c.task_id = task_phases.task_id and c.kind in ('settle', 'overage', 'adjustment')
        group by c.attempt
    ), held as (
        select h.attempt, sum(h.amount_usd) as usd from devart.holds h
        where h.task_id = task_phases.task_id and h.status = 'HELD' group by h.attempt
    )
    select l.id, l.to_status, l.at, lead(l.at) over (order by l.id), l.attempt, l.agent_id, a.name,
           case when l.to_status = 'IN_PROGRESS' then coalesce(s.usd, 0) end,
           case when l.to_status = 'IN_PROGRESS' then coalesce(h.usd, 0) end,
           devart.readable_json(l.detail)
    from latest l
    left join devart.agents a on a.id = l.agent_id
    left join spent s on s.attempt = l.attempt
    left join held h on h.attempt = l.attempt
    order by l.id
$$;

-- Returns the first max_rows (at most 1000) children of a task. The spent and held amounts include
-- each child's descendants.
create or replace function devart.task_children(task_id uuid, max_rows int default 200)
returns table (
    id uuid, title text, status devart.task_status, agent_id uuid, created_at timestamptz,
    claimed_at timestamptz, finished_at timestamptz, spent_usd numeric, held_usd numeric
)
language sql stable
set search_path = pg_catalog, pg_temp as $$
    with recursive children as materialized (
        select t.* from devart.tasks t where t.parent_task_id = task_children.task_id
        order by t.id limit least(task_children.max_rows, 1000)
    ), work (child, id) as (
        select c.id, c.id from children c
        union
        select w.child, t.id from work w join devart.tasks t on t.parent_task_id = w.id
    ), money as (
        select w.child,
            sum((
                select sum(c.amount_usd) from devart.charges c
                where c.task_id = w.id and c.kind in ('settle', 'overage', 'adjustment'))) as spent,
            sum((
                select sum(h.amount_usd) from devart.holds h
                where h.task_id = w.id and h.status = 'HELD')) as held
        from work w group by w.child
    )
    select c.id, c.title, c.status, c.agent_id, c.created_at, c.claimed_at, c.finished_at,
           coalesce(m.spent, 0), coalesce(m.held, 0)
    from children c join money m on m.child = c.id
    order by c.id
$$;
