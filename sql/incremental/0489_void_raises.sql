-- A raise that is void stays known until it is taken back (353_money_raises.sql), or its window
-- closes.

set local role devart_owner;

-- From a retry or a deletion until its commit.
alter table devart_private.granted_raises rename column is_void to is_due;
alter index devart_private.granted_raises_void_idx rename to granted_raises_due_idx;

alter table devart_private.granted_raises
    -- From then on the row is changed with its limit locked, and raised_usd and granted_usd are
    -- less by what is taken back.
    add column voided_at timestamptz,
    -- What the task's calls from before that have spent or hold.
    add column used_usd devart.window_usd not null default 0;

create index granted_raises_window_idx on devart_private.granted_raises (window_id, voided_at);

-- What a later grant counted on of a raise that its task had left unused.
create table devart_private.lent_raises (
    raise_id bigint not null constraint lent_raises_raise_id_fkey
        references devart_private.granted_raises (id) on delete cascade,
    lent_to bigint not null constraint lent_raises_lent_to_fkey
        references devart_private.granted_raises (id) on delete cascade,
    lent_usd devart.window_usd not null,
    constraint lent_raises_pkey primary key (raise_id, lent_to)
);
create index lent_raises_lent_to_idx on devart_private.lent_raises (lent_to);
alter table devart_private.lent_raises enable row level security;
