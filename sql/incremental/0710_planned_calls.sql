-- A model call of a batch that is authenticated and routed, and has no hold yet.

set local role devart_owner;

create type devart_private.planned_call as (
    -- Its position in the batch, from 1.
    place int,
    -- Its row, and the gateway's answer, if it is admitted.
    call devart.model_calls,
    verdict jsonb,
    -- What to hold money for.
    input_unit text,
    input_tokens bigint,
    held_output int,
    choices int,
    -- The prices of the hold's amount, and those to pin on it. Null: the model's own.
    held_prices jsonb,
    pinned_prices jsonb,
    -- Its rate limits, and the output tokens that a caller's and a deployment's limit count.
    limit_ids uuid[],
    asked_output bigint,
    sent_output bigint
);
