-- Money for model input of unknown size, and output caps that a budget has set.

set local role devart_owner;

-- The constraint comes last, so that the table is not rewritten.
create domain devart.hold_margin_usd as numeric(18, 6);
alter table devart.holds
    add column margin_usd devart.hold_margin_usd, add column unheld_usd devart.hold_margin_usd;
alter domain devart.hold_margin_usd add constraint holds_margin_usd_check
    check (value >= 0 and value < 'Infinity') not valid;
comment on column devart.holds.margin_usd is
    'The amount added for model input of unknown size. It is never presumed spent.';
comment on column devart.holds.unheld_usd is
    'How much more than margin_usd that input can cost.';
create index holds_margin_idx on devart.holds (id) where status = 'HELD' and margin_usd is not null;

alter table devart.model_calls add column budget_cap jsonb;
comment on column devart.model_calls.budget_cap is
    'If a budget set the output cap of a task''s call: its scope and scope_id, and the needed_usd to lift the cap.';
