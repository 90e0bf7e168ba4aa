-- Sums of the ledger by project, and the sums that cost reports read.

set local role devart_owner;

alter table devart.usage_days
    add column project_id uuid not null default '00000000-0000-0000-0000-000000000001',
    drop constraint usage_days_pkey,
    add primary key (project_id, day, service_id, agent_id, workflow_id, kind);
create index usage_days_day_idx on devart.usage_days (day);

alter table devart_private.unit_days
    add column project_id uuid not null default '00000000-0000-0000-0000-000000000001',
    drop constraint unit_days_pkey,
    add primary key (project_id, day, service_id, agent_id, workflow_id, kind, unit);

alter table devart.usage_hours
    add column project_id uuid not null default '00000000-0000-0000-0000-000000000001',
    drop constraint usage_hours_pkey,
    add primary key (service_id, hour, project_id);

alter table devart_private.task_cost_days
    add column project_id uuid not null default '00000000-0000-0000-0000-000000000001',
    drop constraint task_cost_days_pkey,
    add primary key (project_id, day, kind, bucket);

-- The default of its last argument has the table's row type. 650_outliers.sql creates it again.
drop function if exists devart_private.judge_costs;
alter table devart_private.task_totals
    add column project_id uuid not null default '00000000-0000-0000-0000-000000000001';
drop index devart_private.task_totals_live_idx, devart_private.task_totals_kind_idx;
create index task_totals_live_idx on devart_private.task_totals (project_id, day)
    where not is_folded;
create index task_totals_kind_idx on devart_private.task_totals (project_id, kind, ended_at)
    where status is not null;

alter table devart.task_flags
    add column project_id uuid not null default '00000000-0000-0000-0000-000000000001';

-- The nil UUID stands for no user and no key. Tags can be too long for an index.
create table devart_private.report_days (
    project_id uuid not null,
    day date not null,
    service_id uuid not null,
    user_id uuid not null,
    key_id uuid not null,
    tags_sha256 bytea not null,
    tags jsonb,
    spent_usd numeric(28, 6) not null
        constraint report_days_spent_usd_check check (spent_usd < 'Infinity'),
    calls bigint not null,
    primary key (project_id, day, service_id, user_id, key_id, tags_sha256)
) with (fillfactor = 80);

insert into devart_private.report_days
select d.project_id, d.day, d.service_id, '00000000-0000-0000-0000-000000000000',
       '00000000-0000-0000-0000-000000000000', '', null, sum(d.spent_usd), sum(d.calls)
from devart.usage_days d group by d.project_id, d.day, d.service_id;

-- What each project has spent in a window of a service.
create table devart_private.project_windows (
    window_id uuid not null,
    project_id uuid not null,
    spent_usd numeric(28, 6) not null
        constraint project_windows_spent_usd_check check (spent_usd < 'Infinity'),
    primary key (window_id, project_id)
) with (fillfactor = 80);

insert into devart_private.project_windows
select s.window_id, s.project_id, s.spent_usd - coalesce(n.usd, 0)
from devart.service_registry s
left join (
    select c.window_id, sum(c.amount_usd) as usd from devart.charges c
    where c.id > (select p.indexed_to from devart_private.ledger_progress p)
      and c.kind in ('settle', 'overage', 'adjustment')
    group by c.window_id
) n on n.window_id = s.window_id
where s.spent_usd - coalesce(n.usd, 0) < 'Infinity';
