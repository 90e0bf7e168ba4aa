-- Work of seven months ago, by titles that say what becomes of it. No function can make it, as ids
-- tell the time: so it is written without triggers.

set session_replication_role = replica;

create function pg_temp.id(n int) returns uuid language sql as $$
    select (left(devart_private.first_id_at(current_date - 200)::text, 13) || '-7000-8000-'
        || lpad(n::text, 12, '0'))::uuid
$$;

-- The first parts end a month or two after it.
do $$
declare
    v_until timestamptz := date_trunc('month', now() - interval '150 days', 'UTC');
begin
    alter table devart.charges detach partition devart_private.charges_first;
    alter table devart.task_events detach partition devart_private.task_events_first;
    execute format('alter table devart.charges attach partition devart_private.charges_first
                    for values from (minvalue) to (%L)', v_until);
    execute format('alter table devart.task_events attach partition devart_private.task_events_first
                    for values from (minvalue) to (%L)', v_until);
end
$$;

insert into devart.workflows (id, name, version, definition) values (pg_temp.id(900), 'w', 1, '{}');
insert into devart.workflow_runs (id, workflow_id, status, started_at, finished_at)
select pg_temp.id(r.n), pg_temp.id(900), r.status::devart.run_status, now() - interval '200 days',
       now() - make_interval(days => r.ended)
from (values
    (901, 'COMPLETED', 199), (902, 'FAILED', 199), (903, 'COMPLETED', 199), (904, 'RUNNING', null),
    (905, 'COMPLETED', 199), (906, 'COMPLETED', 7)
) r (n, status, ended);
insert into devart.run_nodes (run_id, position, status, open_predecessors, tasks_of)
values (pg_temp.id(901), 0, 'DONE', 0, pg_temp.id(901)),
       (pg_temp.id(904), 0, 'DONE', 0, pg_temp.id(903)),
       (pg_temp.id(906), 0, 'DONE', 0, pg_temp.id(905));

insert into devart.tasks (
    id, title, priority, status, lane_id, attempt, parent_task_id, workflow_run_id, created_at,
    ready_at, finished_at, open_dependencies
)
select pg_temp.id(t.n), t.title, 'LOW', t.status::devart.task_status, 1, 1, pg_temp.id(t.parent),
       pg_temp.id(t.run), now() - interval '200 days', now() - interval '200 days',
       now() - make_interval(days => t.ended), (t.status = 'BLOCKED')::int
from (values
    (1, 'goes: done', 'DONE', null, null, 199),
    (2, 'goes: skipped', 'SKIPPED', null, null, 199),
    (3, 'goes: cancelled', 'CANCELLED', null, null, 199),
    (4, 'stays: failed', 'FAILED', null, null, 199),
    (5, 'stays: ended a week ago', 'DONE', null, null, 7),
    (6, 'stays: is above a failure', 'DONE', null, null, 199),
    (7, 'stays: is between', 'DONE', 6, null, 199),
    (8, 'stays: failed below others', 'FAILED', 7, null, 199),
    (9, 'goes: beside a failure', 'DONE', 7, null, 199),
    (10, 'stays: failed with a child', 'FAILED', null, null, 199),
    (11, 'stays: its parent can be tried again', 'DONE', 10, null, 199),
    (12, 'goes: parent', 'DONE', null, null, 199),
    (13, 'goes: child', 'DONE', 12, null, 199),
    (14, 'stays: an open task reads it', 'DONE', null, null, 199),
    (15, 'stays: waits', 'BLOCKED', null, null, null),
    (16, 'goes: only a finished task has read it', 'DONE', null, null, 199),
    (17, 'goes: has read another', 'DONE', null, null, 199),
    (18, 'stays: has money set aside', 'DONE', null, null, 199),
    (19, 'goes: of a run', 'DONE', null, 901, 199),
    (20, 'stays: of a run that failed', 'DONE', null, 902, 199),
    (21, 'stays: a fork reads it', 'DONE', null, 903, 199),
    (22, 'stays: a fork that can be forked has read it', 'DONE', null, 905, 199)
) t (n, title, status, parent, run, ended);
insert into devart.task_dependencies (task_id, depends_on)
values (pg_temp.id(15), pg_temp.id(14)), (pg_temp.id(15), pg_temp.id(4)),
       (pg_temp.id(17), pg_temp.id(16));
insert into devart.task_logs (task_id, seq, attempt, level, message, total_bytes)
select t.id, 1, 1, 'info', 'line', 4 from devart.tasks t;
insert into devart.task_steps (task_id, key, effect, status, attempt)
select t.id, 'step', 'pure', 'DONE', 1 from devart.tasks t;
insert into devart.approvals (subject, subject_id, digest, status)
select 'task', t.id, 'x', 'APPROVED' from devart.tasks t;
insert into devart.task_events (task_id, to_status, actor, attempt, at)
select t.id, s.status, 'role:test', 1, now() - interval '200 days'
from devart.tasks t cross join unnest('{TODO,IN_PROGRESS}'::devart.task_status[]) s (status);

-- Each task has spent 0.4 of 0.5 that were held.
insert into devart.service_registry (id, name, budget_usd, spent_usd, held_usd)
values (pg_temp.id(800), 'model', 1000, 0.4 * 22, 0.5);
insert into devart.holds (
    id, service_id, window_id, amount_usd, status, task_id, expires_at, created_at, closed_at
)
select pg_temp.id(1000 + t.n), s.id, s.window_id, 0.5, 'SETTLED'::devart.hold_status,
       pg_temp.id(t.n), now() - interval '200 days', now() - interval '200 days',
       now() - interval '200 days'
from generate_series(1, 22) t (n), devart.service_registry s
union all
select pg_temp.id(1100), s.id, s.window_id, 0.5, 'HELD', pg_temp.id(18), now() + interval '1 day',
       now() - interval '200 days', null
from devart.service_registry s;
insert into devart.charges (
    id, service_id, window_id, hold_id, task_id, amount_usd, kind, created_at
)
select case c.kind when 'hold' then h.id else pg_temp.id(2000 + c.place + h.number::int * 2) end,
       h.service_id, h.window_id, h.id, h.task_id, c.usd, c.kind::devart.charge_kind, h.created_at
from (select h.*, row_number() over () as number from devart.holds h) h
cross join (values ('hold', 0.5, 0), ('settle', 0.4, 0), ('release', 0.1, 1)) c (kind, usd, place)
where h.status = 'SETTLED' or c.kind = 'hold';

reset session_replication_role;
