-- Lists and reads the saved state of workspaces, which is as private as prompts.

-- The net effect of a workspace's changes: the members files (at most 1000) and is_truncated.
create or replace function devart_private.files_of_workspace(p_workspace devart_private.workspaces)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp set jit = off as $$
    with entries as (
        select c.place, e.path, e.status, e.size, e.number
        from unnest(p_workspace.changes) with ordinality c (id, place)
        join devart_private.files f on f.task_id = p_workspace.task_id and f.id = c.id,
            rows from (jsonb_to_recordset(f.changed_files) as (path text, status text, size bigint))
                with ordinality e (path, status, size, number)
    ), paths as (
        select e.path, (array_agg(e.status order by e.place))[1] = 'added' as is_new,
            (array_agg(e.status order by e.place desc))[1] = 'deleted' as is_gone,
            (array_agg(e.size order by e.place desc))[1] as size
        from entries e group by e.path
    ), changed as (
        select p.*, row_number() over (order by p.path collate "C") as number
        from paths p where not (p.is_new and p.is_gone)
    )
    select jsonb_build_object(
        'is_truncated', count(*) > 1000 or exists (select from entries e where e.number = 1000),
        'files', coalesce(jsonb_agg(jsonb_build_object(
            'path', c.path, 'size', coalesce(c.size, 0), 'status',
            case when c.is_gone then 'deleted' when c.is_new then 'added' else 'modified' end
        ) order by c.number) filter (where c.number <= 1000), '[]'))
    from changed c
$$;

-- Errors: those of check_content_access.
create or replace function devart.task_workspaces(task_id uuid)
returns jsonb language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
#variable_conflict use_variable
begin
    perform devart_private.visible_task(task_id);
    if not exists (select from devart_private.workspaces w where w.task_id = task_id) then
        return '[]';
    end if;
    perform devart.check_content_access(task_id);
    return (
        select jsonb_agg(devart_private.files_of_workspace(w) || jsonb_build_object(
            'name', w.name, 'changes', w.changes, 'saved_at', w.saved_at) order by w.name)
        from devart_private.workspaces w where w.task_id = task_id);
end
$$;

-- Errors: those of check_content_access, P0002 file_id, 22023 start.
create or replace function devart.read_workspace_archive(
    task_id uuid, file_id uuid, start bigint default 0
)
returns bytea language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart.check_content_access(task_id);
    return devart_private.file_part(task_id, file_id, 'workspace', start);
end
$$;
