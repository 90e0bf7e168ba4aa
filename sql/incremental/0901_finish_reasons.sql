-- Why a model's response ended, for callers that may not read the response.

set local role devart_owner;

alter table devart.model_calls add column finish_reason text;
comment on column devart.model_calls.finish_reason is
    'length, content_filter or tool_calls. Null for any other end, and for calls before 0.9.0.';
