-- The signs of other work that a correct program shows too: a system prompt that has lost words, as
-- after a deploy, and another value in a method's object. The setting weak_signs chooses a question
-- or an alert.

-- Names words of a prompt. The digest has a secret key, because short words could be guessed by
-- users who may not read prompts.
create or replace function devart_private.name_of_words(p_project_id uuid, p_words jsonb)
returns text language sql stable
set search_path = pg_catalog, pg_temp as $$
    select left(encode(sha256(w.digest || k.secret), 'hex'), 16)
    from devart_private.lease_key k,
        sha256(convert_to(concat('prompt', p_project_id, p_words), 'UTF8')) w (digest)
$$;

-- The members of a difference (change_questions.sql) for a rewording from compare_requests. An
-- answer covers the lost words whatever replaces them, or a random id would ask in every attempt. A
-- grant covers only this change.
create or replace function devart_private.rewording_as_difference(
    p_project_id uuid, p_rewording jsonb
)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    select jsonb_build_object(
        'key', 'prompt:' || devart_private.name_of_words(p_project_id, p_rewording -> 'lost'),
        'grant', 'prompt change ' || devart_private.name_of_words(p_project_id, p_rewording))
$$;

-- Whether these differences send an alert instead of a question.
create or replace function devart_private.only_alerts(p_changed jsonb)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    select devart_private.setting('weak_signs') = '"alert"'
        and bool_and((c ? 'grant' or split_part(c ->> 'field', '.', 1) = 'self') is true) is true
    from jsonb_array_elements(p_changed) c
$$;

create or replace function devart_private.alert_weak_sign(p_task devart.tasks, p_change jsonb)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.alert('possible_other_work', p_task.id::text, jsonb_build_object(
        'task_id', p_task.id, 'message', format(
            'The task %s may have got the result of another item. %s Read a changing list in a '
            'step. If it is the same work, a standing grant for "%s" stops this alert.',
            p_task.id, devart_private.change_in_words(p_change),
            devart_private.grant_pattern(p_change))), p_task.project_id);
end
$$;
