-- The context windows of models, which bound the hold for input of unknown size.

set local role devart_owner;

alter table devart.model_catalog add column max_input_tokens int
    constraint model_catalog_max_input_tokens_check
        check (max_input_tokens between 1 and 1000000000);
comment on column devart.model_catalog.max_input_tokens is
    'The most input tokens that a call can have. Null if unknown.';
