-- What limits were raised by for a task (431_approval_budget.sql), until that is void.

set local role devart_owner;

create table devart_private.granted_raises (
    id bigint generated always as identity constraint granted_raises_pkey primary key,
    task_id uuid not null,
    -- A service or a budgets row, and the window in which it was raised.
    limit_id uuid not null,
    window_id uuid not null,
    raised_usd devart.window_usd not null,
    -- What the task was to have then, with the room that there was.
    granted_usd devart.window_usd not null,
    granted_at timestamptz not null default now(),
    -- From a retry until its commit.
    is_void boolean not null default false
);
create index granted_raises_void_idx on devart_private.granted_raises (task_id) where is_void;
create index granted_raises_task_idx on devart_private.granted_raises (task_id);
alter table devart_private.granted_raises enable row level security;
