-- jsonb sorts the keys of objects, so a replayed step needs the text that its agent sent.

set local role devart_owner;

create domain devart.step_result_text as json
    constraint task_steps_result_json_check
        check (devart_private.check_json(value::jsonb, 'result_json', 4194304));

alter table devart.task_steps add column result_json devart.step_result_text;
comment on column devart.task_steps.result_json is
    'The result with its keys in the order in which complete_step_json received them; else null.';
