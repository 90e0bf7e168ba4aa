-- A raise that is void stays known until it is taken back (353_money_raises.sql), or its window
-- closes.

set local role devart_owner;

-- From a retry or a deletion until its commit.
alter table devart_private.granted_raises rename column is_void to is_due;
alter index devart_private.granted_raises_void_idx rename to granted_raises_due_idx;

alter table devart_private.granted_raises
    -- Then raised_usd is what is not taken back yet, and the row is changed with its limit locked.
    add column is_void boolean not null default false,
    -- The limit without its raises, at the grant.
    add column base_usd devart.window_usd not null default 0;
update devart_private.granted_raises r
set base_usd = l.usd
from (
    select b.id, b.budget_usd - b.raised_usd from devart.budgets b
    union all
    select s.id, s.budget_usd - s.raised_usd from devart.service_registry s) l (id, usd)
where l.id = r.limit_id and l.usd is not null;
alter table devart_private.granted_raises alter column base_usd drop default;

create index granted_raises_window_idx on devart_private.granted_raises (window_id, is_void);
