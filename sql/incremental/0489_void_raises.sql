-- What a limit is still raised by for a task whose grant is void (353_money_raises.sql), until its
-- window closes. Rows are changed with that limit locked.

set local role devart_owner;

create table devart_private.void_raises (
    id bigint generated always as identity constraint void_raises_pkey primary key,
    task_id uuid not null,
    limit_id uuid not null,
    window_id uuid not null,
    -- Not taken back yet.
    raised_usd devart.window_usd not null,
    -- What the task left of its grant, less what is taken back.
    unused_usd devart.window_usd not null,
    granted_at timestamptz not null,
    voided_at timestamptz not null default clock_timestamp()
);
create index void_raises_window_idx on devart_private.void_raises (window_id, voided_at);
alter table devart_private.void_raises enable row level security;
