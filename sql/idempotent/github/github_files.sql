-- The changed files of pull request heads. The bridge fetches them for agents and the console.

-- Asks the bridge for the changed files of a head, unless they are stored. If the request cannot be
-- queued, records that as the failure.
create or replace function devart_private.ask_for_files(
    p_pull_request devart_private.pull_requests, p_head text
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    delete from devart_private.github_files f
    where f.pull_request_id = p_pull_request.id and f.head_sha = p_head and f.failure is not null;
    if exists (
        select from devart_private.github_files f
        where f.pull_request_id = p_pull_request.id and f.head_sha = p_head
    ) or devart_private.message_github(
        'github.diff', devart_private.name_of_pull_request(p_pull_request), p_pull_request,
        jsonb_build_object('pull_number', p_pull_request.pull_number, 'head_sha', p_head)
    ) is not null then
        return;
    end if;
    insert into devart_private.github_files (pull_request_id, head_sha, is_truncated, failure)
    values (
        p_pull_request.id, p_head, false,
        'cannot query GitHub: no bridge is enabled, or the App''s installation there is not active')
    on conflict do nothing;
end
$$;

-- Retries a failed fetch of the head's files. Called when work on the head is in progress.
create or replace function devart_private.ask_again_for_files(p_link devart_private.github_links)
returns void language sql
set search_path = pg_catalog, pg_temp as $$
    select devart_private.ask_for_files(p, p_link.head_sha)
    from devart_private.pull_requests p
    join devart_private.github_files f
        on f.pull_request_id = p.id and f.head_sha = p_link.head_sha
    where p.id = p_link.pull_request_id and f.failure is not null
$$;

-- Stores the files that the bridge fetched: an array of at most 300 {"path", "previous_path",
-- "status", "additions", "deletions", "patch"}, or null with the reason in failure. Stores nothing
-- for an unknown pull request. Errors: 22023 files.
create or replace function devart_private.store_github_files(
    repository text, pull_number int, head_sha text, files jsonb, is_truncated boolean, failure text
)
returns void language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_schema constant jsonb := '{"type": "array", "maxItems": 300, "items": {
        "type": "object", "required": ["path", "status"], "properties": {
            "path": {"type": "string"}, "previous_path": {"type": ["string", "null"]},
            "status": {"type": "string"}, "patch": {"type": ["string", "null"]},
            "additions": {"type": ["integer", "null"]},
            "deletions": {"type": ["integer", "null"]}}}}';
    v_files jsonb := nullif(store_github_files.files, 'null');
    v_misfit jsonb;
begin
    perform devart_private.check_json(v_files, 'files', 1048576);
    v_misfit := devart_private.misfit(v_schema, v_files);
    if v_misfit is not null then
        perform devart_private.refuse_argument(
            'files' || (v_misfit ->> 'path'), v_misfit ->> 'problem');
    end if;
    insert into devart_private.github_files (
        pull_request_id, head_sha, files, is_truncated, failure)
    select p.id, store_github_files.head_sha, v_files,
        coalesce(store_github_files.is_truncated, false), left(store_github_files.failure, 1000)
    from devart_private.pull_requests p
    where lower(p.name) = lower(store_github_files.repository)
      and p.pull_number = store_github_files.pull_number
    on conflict on constraint github_files_pkey do update
        set files = excluded.files, is_truncated = excluded.is_truncated,
            failure = excluded.failure, fetched_at = excluded.fetched_at
        -- A failure never overwrites stored files.
        where excluded.failure is null or github_files.failure is not null;
end
$$;

-- Returns the newest 50 posts for this link, oldest first. state is waiting, sent or given_up.
create or replace function devart_private.said_on_github(p_link devart_private.github_links)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    select coalesce(jsonb_agg(jsonb_build_object(
        'what', s.what, 'kind', s.kind, 'outcome', s.outcome, 'title', s.title, 'body', s.body,
        'comments', s.comments, 'at', s.at, 'state', case
            when o.id is null then 'sent' when o.buried_at is null then 'waiting'
            else 'given_up' end) order by s.outbox_id), '[]')
    from (
        select n.* from devart_private.github_said n where n.link_id = p_link.id
        order by n.outbox_id desc limit 50
    ) s
    left join devart_private.outbox o on o.id = s.outbox_id
$$;

-- Returns the pull request of a task or its run, or null if there is none. The caller must be able
-- to see the task. files has the format of store_github_files. It is null until fetched, or if the
-- fetch failed, with the reason in failure.
-- Errors: P0002 no such task, 42501.
create or replace function devart.task_pull_request(task_id uuid)
returns jsonb language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_link devart_private.github_links;
begin
    if not devart_private.sees_project(devart.current_project())
       and not devart.is_my_task(task_pull_request.task_id) then
        raise exception 'you do not have access to this task' using errcode = '42501';
    end if;
    if not exists (
        select from devart.tasks t
        where t.id = task_pull_request.task_id and devart_private.in_project(t.project_id)
    ) then
        perform devart_private.refuse_argument(
            'task_id', format('No task has the id %s.', task_pull_request.task_id), 'P0002');
    end if;
    v_link := devart_private.link_of_task(task_pull_request.task_id);
    return (
        select jsonb_build_object(
            'repository', p.name, 'pull_number', p.pull_number, 'head_sha', v_link.head_sha,
            'title', p.about -> 'title', 'url', p.about -> 'url', 'author', p.about -> 'author',
            'base_ref', p.about -> 'base_ref', 'head_ref', p.about -> 'head_ref',
            'files', f.files, 'is_truncated', coalesce(f.is_truncated, false),
            'failure', f.failure, 'said', devart_private.said_on_github(v_link))
        from devart_private.pull_requests p
        left join devart_private.github_files f
            on f.pull_request_id = p.id and f.head_sha = v_link.head_sha
        where p.id = v_link.pull_request_id);
end
$$;
