-- Stores the changes of a workspace: the parts of an archive, and then the save that names it.

-- Locks a workspace that this lease has opened. The runner learns of a wait only when its lease has
-- ended, so it needs no current lease. Errors: those of lock_lease, 55000.
create or replace function devart_private.own_workspace(
    p_task_id uuid, p_lease_token uuid, p_name text
)
returns devart_private.workspaces language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_workspace devart_private.workspaces;
begin
    if p_name is distinct from 'runner' or devart.my_agent_id() is null then
        perform devart_private.lock_lease(p_task_id, p_lease_token);
    end if;
    select w.* into v_workspace from devart_private.workspaces w
    where w.task_id = p_task_id and w.name = p_name
      and w.lease_digest = sha256(uuid_send(p_lease_token))
      and (p_name <> 'runner' or w.agent_id is not distinct from devart.my_agent_id())
    for no key update;
    if not found then
        perform devart_private.refuse_argument('name',
            'This attempt has not opened the workspace, or a later one has restored it.', '55000');
    end if;
    return v_workspace;
end
$$;

-- Errors: 55000, 22023.
create or replace function devart_private.check_room(
    p_workspace devart_private.workspaces, p_bytes bigint
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    if p_workspace.is_closed then
        perform devart_private.refuse_argument(
            'name', 'This attempt has made its last save of the workspace.', '55000');
    elsif p_bytes > devart_private.room_for_archives(p_workspace.task_id) then
        perform devart_private.refuse_argument('content',
            'The changes to a task''s workspaces must be at most 1 GiB. Exclude large folders.');
    end if;
end
$$;

-- Errors: those of own_workspace and check_room, P0002 archive_id, 53400.
create or replace function devart.upload_workspace_archive(
    task_id uuid, lease_token uuid, name text, content bytea, archive_id uuid default null
)
returns uuid language plpgsql security definer
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
#variable_conflict use_variable
declare
    v_workspace constant devart_private.workspaces :=
        devart_private.own_workspace(task_id, lease_token, name);
    v_id uuid := archive_id;
    v_size bigint;
begin
    if coalesce(octet_length(content), 0) not between 1 and 25 << 20 then
        perform devart_private.refuse_argument('content', 'must have from 1 byte to 25 MiB');
    end if;
    v_id := coalesce(v_id, devart_private.begin_upload(task_id, name, 'application/gzip'));
    update devart_private.files f
    set size = f.size + octet_length(content), kind = 'workspace', id = v_id
    where f.upload_id = v_id and f.task_id = task_id and f.name = name and not f.is_complete
      and (archive_id is null or f.kind = 'workspace')
    returning f.size into v_size;
    if not found then
        perform devart_private.refuse_argument(
            'archive_id', format('No unfinished archive has the id %s.', v_id), 'P0002');
    end if;
    -- A full save frees the runner's earlier archives.
    perform devart_private.check_room(v_workspace, v_size - coalesce(sum(f.size), 0)::bigint)
    from devart_private.files f
    where name = 'runner' and f.task_id = task_id and f.kind = 'workspace' and f.name = name
      and f.is_complete;
    insert into devart_private.file_parts (upload_id, start, content)
    values (v_id, v_size - octet_length(content), content);
    return v_id;
end
$$;

-- Errors: 22023.
create or replace function devart_private.check_changed_files(p_files jsonb)
returns void language plpgsql strict
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.check_json(p_files, 'files', 4 << 20);
    if jsonb_typeof(p_files) <> 'array' or p_files -> 1000 is not null or exists (
        select from jsonb_array_elements(p_files) f
        where (jsonb_typeof(f -> 'path') = 'string'
            and f ->> 'status' in ('added', 'modified', 'deleted')
            and coalesce(f ->> 'size', '0') ~ '^[0-9]{1,18}$') is not true
    ) then
        perform devart_private.refuse_argument('files', 'must list at most 1000 files, each with '
            'a path, a size, and the status added, modified or deleted');
    end if;
end
$$;

-- Errors: P0002.
create or replace function devart_private.archive_of(
    p_workspace devart_private.workspaces, p_id uuid, p_is_saved boolean
)
returns devart_private.files language plpgsql stable
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_file devart_private.files;
begin
    select f.* into v_file from devart_private.files f
    where f.task_id = p_workspace.task_id and f.id = p_id and f.kind = 'workspace'
      and f.name = p_workspace.name and (f.is_complete or not p_is_saved);
    if not found then
        perform devart_private.refuse_argument(
            case when p_is_saved then 'replayed' else 'archive_id' end,
            format('The workspace has no archive with the id %s.', p_id), 'P0002');
    end if;
    return v_file;
end
$$;

-- Makes a change part of the current run of a step. Errors: P0002.
create or replace function devart_private.link_change(p_archive devart_private.files, p_key text)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    insert into devart_private.step_changes (task_id, key, upload_id, step_started_at)
    select s.task_id, s.key, p_archive.upload_id, s.started_at from devart.task_steps s
    where s.task_id = p_archive.task_id and s.key = p_key
    on conflict (task_id, key, upload_id) do update
        set step_started_at = excluded.step_started_at, linked_at = excluded.linked_at;
    if not found then
        perform devart_private.refuse_argument('step', 'The task has no such step.', 'P0002');
    end if;
end
$$;

-- Errors: those of own_workspace and check_room, P0002 an id or the step, 22023.
create or replace function devart.save_workspace(
    task_id uuid, lease_token uuid, name text, archive_id uuid default null,
    files jsonb default null, call_id uuid default null, step text default null,
    replayed uuid[] default null, is_full boolean default false, is_last boolean default false,
    age_ms int default 0
)
returns bigint language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
#variable_conflict use_variable
declare
    v_workspace devart_private.workspaces :=
        devart_private.own_workspace(task_id, lease_token, name);
    v_archive devart_private.files;
begin
    perform devart_private.check_changed_files(files);
    if age_ms < 0 then
        perform devart_private.refuse_argument('age_ms', 'must be 0 or more');
    elsif name <> 'runner' and (is_full or is_last) then
        perform devart_private.refuse_argument('name', 'must be runner for a full or last save');
    elsif name = 'runner' and (call_id is not null or step is not null) then
        perform devart_private.refuse_argument('name', 'must not be runner for a call or a step');
    end if;
    if archive_id is not null then
        v_archive := devart_private.archive_of(v_workspace, archive_id, false);
    elsif name <> 'runner' then
        -- An SDK saves like this before it completes its task.
        perform devart_private.refuse_argument('replayed', e)
        from devart_private.skipped_change(task_id, v_workspace.attempt, null) e
        where e is not null;
    end if;
    if name = 'runner' and coalesce(v_archive.is_complete, v_workspace.is_closed and is_last) then
        -- The client is retrying its request.
        return greatest(devart_private.room_for_archives(task_id), 0);
    elsif is_full then
        delete from devart_private.files f
        where f.task_id = task_id and f.kind = 'workspace' and f.name = name and f.is_complete;
    end if;
    perform devart_private.check_room(
        v_workspace, case when not v_archive.is_complete then v_archive.size end);
    perform devart_private.archive_of(v_workspace, r, true) from unnest(replayed) r;
    update devart_private.files f set is_complete = true, changed_files = files
    where f.upload_id = v_archive.upload_id and not f.is_complete;
    if call_id is not null then
        step := devart_private.tool_step_key(
            devart_private.own_tool_call(task_id, lease_token, call_id));
    end if;
    if step is not null and archive_id is not null then
        perform devart_private.link_change(v_archive, step);
    end if;
    if is_full or name <> 'runner' and not v_workspace.has_saved then
        v_workspace.changes := '{}';
    end if;
    update devart_private.workspaces w
    set has_saved = true, is_closed = is_last is true,
        saved_at = clock_timestamp() - coalesce(age_ms, 0) * interval '1 millisecond',
        changes = v_workspace.changes || array(
            select n.id
            from unnest(array(select unnest(replayed)) || archive_id) with ordinality n (id, place)
            where n.id is not null and n.id <> all (v_workspace.changes)
            group by n.id order by min(n.place))
    where w.task_id = task_id and w.name = name;
    return greatest(devart_private.room_for_archives(task_id), 0);
end
$$;
