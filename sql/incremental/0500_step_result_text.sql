-- jsonb sorts the keys of objects, so a replayed step needs the text that its agent sent.

set local role devart_owner;

alter table devart.task_steps add column result_json json;
comment on column devart.task_steps.result_json is
    'The result with its keys in the order in which complete_step_json received them; else null.';
