-- The input and output files of tasks. They are stored in parts, so that neither an upload nor a
-- download needs the whole file in memory, or a connection while it waits for the client.

create or replace function devart_private.file_json(p_file devart_private.files)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    select to_jsonb(p_file) - '{upload_id,project_id,uploaded_by,is_complete,changed_files}'::text[]
$$;

-- Returns a task's complete files as a JSON array. A null p_kind selects both inputs and outputs.
create or replace function devart_private.files_of(p_task_id uuid, p_kind text)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
begin
    return (
        select coalesce(jsonb_agg(devart_private.file_json(f) order by f.kind, f.name), '[]')
        from devart_private.files f
        where f.task_id = p_task_id and f.is_complete
          and f.kind = coalesce(p_kind, nullif(f.kind, 'workspace')));
end
$$;

-- Errors: 22023.
create or replace function devart_private.check_files_of(p_task_id uuid)
returns void language plpgsql
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
begin
    perform devart_private.refuse_argument('files', case
        when count(*) > count(distinct (f.kind, f.name)) then 'must have different names'
        else 'A task can have at most 100 files, with 100 MiB in total.' end)
    from devart_private.files f
    where f.task_id = p_task_id and f.is_complete and f.kind <> 'workspace'
    having count(*) > least(100, count(distinct (f.kind, f.name))) or sum(f.size) > 100 << 20;
end
$$;

-- Cuts a name to 255 bytes. It keeps its extension, and a hash keeps different names apart.
create or replace function devart_private.shortened_name(p_name text)
returns text language sql stable strict
set search_path = pg_catalog, pg_temp as $$
    select case when octet_length(p_name) <= 255 then p_name else (
        select left(p_name, max(n)) || e.ending
        from concat('-', left(encode(sha256(convert_to(p_name, 'UTF8')), 'hex'), 8),
                substring(p_name from '[.][0-9A-Za-z]{1,16}$')) e (ending),
            generate_series(1, 255) n
        where octet_length(left(p_name, n) || e.ending) <= 255 group by e.ending) end
$$;

-- Returns the declared content type, or else infers a common one from the file name's extension.
create or replace function devart_private.type_of_file(p_name text, p_type text)
returns text language sql stable
set search_path = pg_catalog, pg_temp as $$
    select coalesce(nullif(p_type, 'application/octet-stream'), '{
        "png": "image/png", "jpg": "image/jpeg", "jpeg": "image/jpeg", "gif": "image/gif",
        "webp": "image/webp", "avif": "image/avif", "heic": "image/heic", "pdf": "application/pdf",
        "txt": "text/plain", "md": "text/markdown", "csv": "text/csv", "json": "application/json"
    }'::jsonb ->> lower(substring(p_name from '[.]([^.]*)$')), 'application/octet-stream')
$$;

-- Creates an empty upload: an output of the task, or an input if p_task_id is null.
-- Errors: 22023, 53400.
create or replace function devart_private.begin_upload(p_task_id uuid, p_name text, p_type text)
returns uuid language plpgsql
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_kind text := case when p_task_id is null then 'input' else 'output' end;
    v_upload_id uuid;
begin
    if v_kind = 'input' and coalesce(char_length(p_name), 0) not between 1 and 255 then
        perform devart_private.refuse_argument('name', 'must be 1 to 255 characters long');
    elsif v_kind = 'output' and coalesce(octet_length(p_name), 0) not between 1 and 255 then
        perform devart_private.refuse_argument('name', 'must be 1 to 255 bytes long');
    elsif p_name ~ '[[:cntrl:]]|(^|/)[.]{0,2}(/|$)' or strpos(p_name, chr(92)) > 0 then
        perform devart_private.refuse_argument('name',
            'must not contain a backslash, a control character, or an empty, "." or ".." part');
    elsif v_kind = 'output' and (p_name = 'proposal.progress' or p_name ^@ 'proposal.output-')
          and devart.my_task_id() is not null then
        -- An agent's command could otherwise hide its repairs or a failure from the approver.
        perform devart_private.refuse_argument('name', 'is reserved for the runner');
    elsif v_kind = 'input' and strpos(p_name, '/') > 0 then
        perform devart_private.refuse_argument('name', 'of an input file must not contain a slash');
    end if;
    p_name := devart_private.shortened_name(p_name);
    p_type := devart_private.type_of_file(p_name, p_type);
    perform devart_private.check_length('content_type', p_type, 255);
    perform devart_private.refuse_argument('name', 'You have 4 GiB of uploads that are unfinished '
        'or belong to no task. They are deleted after an hour.', '53400')
    from devart_private.files f
    where (f.task_id is null or not f.is_complete) and f.uploaded_by = devart_private.actor()
    having sum(f.size) >= 4::bigint << 30;
    insert into devart_private.files as f (
        id, task_id, project_id, uploaded_by, kind, name, content_type)
    values (
        left(encode(sha256(convert_to(array[v_kind, p_name, p_type]::text, 'UTF8')), 'hex'), 32)
            ::uuid,
        p_task_id, devart.current_project(), devart_private.actor(), v_kind, p_name, p_type)
    returning f.upload_id into v_upload_id;
    return v_upload_id;
end
$$;

-- Errors: those of lock_lease, 22023 an argument or a limit, P0002 upload_id, 42501, 53400.
create or replace function devart.upload_file(
    name text, content bytea, content_type text default null, task_id uuid default null,
    lease_token uuid default null, upload_id uuid default null, more boolean default false
)
returns jsonb language plpgsql security definer
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
#variable_conflict use_variable
declare
    v_file devart_private.files;
begin
    if task_id is not null then
        perform devart_private.lock_lease(task_id, lease_token);
    elsif not exists (select from devart.my_tasks_in_progress()) then
        perform devart_private.require_supervisor('tasks');
    end if;
    if content is null then
        perform devart_private.refuse_argument('content', 'must be given');
    end if;
    upload_id := coalesce(upload_id, devart_private.begin_upload(task_id, name, content_type));
    update devart_private.files f
    set size = f.size + octet_length(content), is_complete = more is not true,
        id = left(encode(sha256(uuid_send(f.id) || sha256(content)), 'hex'), 32)::uuid
    where f.upload_id = upload_id and not f.is_complete and f.uploaded_by = devart_private.actor()
      and f.task_id is not distinct from task_id and f.kind <> 'workspace'
    returning f.* into v_file;
    if not found then
        perform devart_private.refuse_argument(
            'upload_id', format('No unfinished upload has the id %s.', upload_id), 'P0002');
    elsif v_file.size > 25 << 20 then
        perform devart_private.refuse_argument('content', 'A file must be at most 25 MiB.');
    end if;
    insert into devart_private.file_parts (upload_id, start, content)
    select upload_id, v_file.size - octet_length(content), content where content <> '';
    if more then
        return jsonb_build_object('upload_id', upload_id);
    elsif task_id is not null then
        delete from devart_private.files f
        where f.task_id = task_id and f.kind = 'output' and f.name = v_file.name and f.is_complete
          and f.upload_id <> upload_id;
        perform devart_private.check_files_of(task_id);
    end if;
    return devart_private.file_json(v_file);
end
$$;

-- Makes the caller's uploads the input files of a new task. Errors: 22023.
create or replace function devart_private.attach_files(p_task_id uuid, p_ids uuid[])
returns void language plpgsql
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_id uuid;
begin
    perform devart_private.check_list('files', p_ids);
    foreach v_id in array p_ids loop
        update devart_private.files f set task_id = p_task_id
        where f.upload_id = (
            select u.upload_id from devart_private.files u
            where u.task_id is null and u.id = v_id and u.is_complete
              and u.uploaded_by = devart_private.actor() and devart_private.in_project(u.project_id)
            limit 1 for update skip locked);
        if not found then
            perform devart_private.refuse_argument('files', format(
                'You have no unused upload with the id %s. An upload serves one task, within an '
                'hour.', v_id));
        end if;
    end loop;
    perform devart_private.check_files_of(p_task_id);
end
$$;

-- Returns the copy's upload_id. Its public id is the original's.
create or replace function devart_private.copy_file(p_file devart_private.files, p_task_id uuid)
returns uuid language plpgsql
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_original constant uuid := p_file.upload_id;
begin
    p_file.upload_id := devart.uuid_v7();
    p_file.task_id := p_task_id;
    insert into devart_private.files values (p_file.*);
    insert into devart_private.file_parts (upload_id, start, content)
    select p_file.upload_id, p.start, p.content from devart_private.file_parts p
    where p.upload_id = v_original;
    return p_file.upload_id;
end
$$;

-- Errors: those of visible_task.
create or replace function devart.task_files(task_id uuid)
returns jsonb language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
begin
    if not devart_private.is_in_my_history(task_id) then
        perform devart_private.visible_task(task_id);
    end if;
    return devart_private.files_of(task_id, null);
end
$$;

-- Returns the bytes from p_start to the end of that part, or no bytes at the end of the file.
-- Errors: P0002, 22023.
create or replace function devart_private.file_part(
    p_task_id uuid, p_id uuid, p_kind text, p_start bigint
)
returns bytea language plpgsql stable
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_file devart_private.files;
begin
    select f.* into v_file from devart_private.files f
    where f.task_id = p_task_id and f.id = p_id and f.is_complete
      and f.kind = coalesce(p_kind, nullif(f.kind, 'workspace'));
    if not found then
        perform devart_private.refuse_argument(
            'file_id', format('The task has no file with the id %s.', p_id), 'P0002');
    elsif coalesce(p_start, -1) not between 0 and v_file.size then
        perform devart_private.refuse_argument('start', 'must be from 0 to the size of the file');
    end if;
    return coalesce((
        select substr(p.content, (p_start - p.start)::int + 1) from devart_private.file_parts p
        where p.upload_id = v_file.upload_id and p.start <= p_start
        order by p.start desc limit 1), '');
end
$$;

-- Files and streams are as private as prompts. A task's creator and its agent can always read them.
-- Errors: those of visible_task, 42501.
create or replace function devart.check_content_access(task_id uuid)
returns void language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_task constant devart.tasks := devart_private.visible_task(task_id);
begin
    -- Creating a copy of a task grants no access, because its files came from the original.
    if (devart.reads_prompts() or v_task.created_by = devart.my_id() and v_task.replay_of is null
        or devart.is_my_task(task_id)) is not true then
        raise exception 'Your role may not read prompts in this project, so it may not read files '
            'or streamed replies either.' using errcode = '42501';
    end if;
end
$$;

-- Errors: those of check_content_access, P0002 file_id, 22023 start.
create or replace function devart.read_task_file(task_id uuid, file_id uuid, start bigint default 0)
returns bytea language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
begin
    if not devart_private.is_in_my_history(task_id) then
        perform devart.check_content_access(task_id);
    end if;
    return devart_private.file_part(task_id, file_id, null, start);
end
$$;

create or replace function devart_private.forget_old_uploads(p_limit int)
returns int language plpgsql
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_count int;
begin
    delete from devart_private.files f where f.upload_id = any (array(
        select o.upload_id from devart_private.files o
        where (o.task_id is null or not o.is_complete) and o.created_at < now() - interval '1 hour'
        limit p_limit for update skip locked));
    get diagnostics v_count = row_count;
    return v_count;
end
$$;
