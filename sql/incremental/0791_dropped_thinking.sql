-- Calls for which the gateway let Anthropic drop thinking blocks.

set local role devart_owner;

alter table devart.model_calls add column dropped_thinking boolean;

-- The column stays null for all other calls, so the update that ends them is still HOT.
create index model_calls_dropped_thinking_idx on devart.model_calls (task_id)
    where dropped_thinking;
