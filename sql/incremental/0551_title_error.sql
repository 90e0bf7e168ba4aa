-- An empty or overlong title is refused with a sentence instead of the name of a constraint. The
-- SQLSTATE stays 23514, and the function runs only for a title that is refused.

set local role devart_owner;

-- Defined here because the constraint needs it before the idempotent files run.
create or replace function devart_private.refuse_title()
returns boolean language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    raise exception 'title must have 1 to 500 characters'
        using errcode = '23514', constraint = 'tasks_title_check', detail = '{"field": "title"}';
end
$$;

-- "not valid" skips the scan: every stored title has passed the same rule.
alter domain devart.task_title drop constraint tasks_title_check;
alter domain devart.task_title add constraint tasks_title_check check (
    case when char_length(value) not between 1 and 500 then devart_private.refuse_title()
         else true end
) not valid;
