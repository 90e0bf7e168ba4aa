-- The input files that the bridge gives a turn: the logs of failed checks, and pictures.

-- p_file has a name, and either a text as content or bytes as base64.
create or replace function devart_private.attach_input(p_task devart.tasks, p_file jsonb)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_content constant bytea := coalesce(
        convert_to(p_file ->> 'content', 'UTF8'), decode(p_file ->> 'base64', 'base64'));
    v_upload_id constant uuid := devart_private.begin_upload(
        null, p_file ->> 'name', case when p_file ? 'content' then 'text/plain' end);
begin
    update devart_private.files f
    set task_id = p_task.id, project_id = p_task.project_id, size = octet_length(v_content),
        id = left(encode(sha256(uuid_send(f.id) || sha256(v_content)), 'hex'), 32)::uuid,
        is_complete = true
    where f.upload_id = v_upload_id;
    insert into devart_private.file_parts (upload_id, start, content)
    select v_upload_id, 0, v_content where v_content <> '';
end
$$;

-- Gives a new turn the files of the turn before it. Its prompt repeats the earlier messages, so it
-- needs their pictures. It needs the logs only if it continues that turn's work.
create or replace function devart_private.inherit_inputs(p_turn devart_private.coding_turns)
returns void language sql
set search_path = pg_catalog, pg_temp as $$
    select devart_private.copy_file(f, p_turn.task_id)
    from devart.tasks t join devart_private.files f on f.task_id = t.id and f.kind = 'input'
    where (f.name ^@ 'picture-' or t.status <> 'DONE' and p_turn.kind <> 'checks')
      and f.name not in (select h.name from devart_private.files h where h.task_id = p_turn.task_id)
      and t.id = (
        select u.task_id from devart_private.coding_turns u
        where u.issue_id = p_turn.issue_id and u.created_at < p_turn.created_at
          and u.subject is not null
        order by u.created_at desc limit 1)
$$;
