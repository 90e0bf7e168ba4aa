-- Opens a workspace for an attempt. The runner's workspace, named runner, continues from its last
-- save. Any other starts empty, and gets its files from replayed calls.

create or replace function devart_private.room_for_archives(p_task_id uuid)
returns bigint language plpgsql stable
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
begin
    return (
        select (1 << 30) - coalesce(sum(f.size), 0) from devart_private.files f
        where f.task_id = p_task_id and f.kind = 'workspace' and f.is_complete);
end
$$;

-- Voids the unused approvals that were requested after p_saved_at, or all if it is null. They were
-- given for files that this attempt lacks. Such requests that wait in place are withdrawn.
create or replace function devart_private.void_unsaved_approvals(
    p_task_id uuid, p_saved_at timestamptz
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    update devart.approvals a set status = 'EXPIRED', decided_at = now()
    where a.subject_id = p_task_id and a.status = 'PENDING' and a.detail ? 'waits_until'
      and a.created_at >= coalesce(p_saved_at, '-infinity');
    update devart.approvals a
    set voided_at = now(), detail = coalesce(a.detail, '{}') || '{"state_lost": true}'
    where a.id in (select o.id from devart_private.open_approvals(p_task_id) o)
      and a.created_at >= coalesce(p_saved_at, '-infinity');
end
$$;

-- Errors: those of lock_lease.
create or replace function devart.report_lost_state(task_id uuid, lease_token uuid)
returns void language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.lock_lease(task_id, lease_token);
    perform devart_private.void_unsaved_approvals(task_id, null);
end
$$;

-- Prepares the task to continue from the runner's last save. Returns the `once` calls after it.
create or replace function devart_private.rewind_to_save(p_workspace devart_private.workspaces)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_ids uuid[];
    v_calls jsonb;
begin
    perform devart_private.void_unsaved_approvals(p_workspace.task_id, p_workspace.saved_at);
    select array_agg(c.id), jsonb_agg(jsonb_build_object(
        'tool', devart_private.tool_name(c), 'arguments', coalesce(left(c.arguments, 2000), ''),
        'outcome', c.outcome) order by c.created_at)
    into v_ids, v_calls from devart.tool_calls c
    where c.task_id = p_workspace.task_id and c.effect = 'once' and c.replay_of is null
      and c.outcome in ('running', 'succeeded', 'failed', 'unknown') and c.had_no_effect is not true
      and coalesce(c.finished_at, 'infinity') > p_workspace.saved_at
          -- A program that was stopped for a periodic save may not have written down a result yet.
          - case when p_workspace.is_closed then '0' else interval '5 seconds' end;
    update devart_private.workspaces w
    set unsaved_calls = array(select distinct unnest(w.unsaved_calls || v_ids))
    where w.task_id = p_workspace.task_id and w.name = p_workspace.name;
    return coalesce(v_calls, '[]');
end
$$;

-- The changes of each finished step other than a tool call, by its key.
create or replace function devart_private.changes_of_steps(p_task_id uuid, p_name text)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    select coalesce(jsonb_object_agg(x.key, x.ids), '{}') from (
        select s.key, jsonb_agg(f.id order by c.linked_at) as ids
        from devart_private.plain_steps(p_task_id) s
        join devart_private.step_changes c
            on c.task_id = p_task_id and c.key = s.key and c.step_started_at = s.started_at
        join devart_private.files f on f.upload_id = c.upload_id and f.name = p_name
        where s.status = 'DONE' group by s.key) x
$$;

-- Errors: those of lock_lease, 22023 name or path.
create or replace function devart.open_workspace(
    task_id uuid, lease_token uuid, name text, path text default null, wait boolean default false
)
returns jsonb language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
#variable_conflict use_variable
declare
    v_attempt constant int := devart_private.lock_lease(task_id, lease_token);
    v_workspace devart_private.workspaces;
    v_is_pending boolean;
    v_later_calls jsonb := '[]';
begin
    if coalesce(name, '') !~ '^[a-z0-9_-]{1,64}$' then
        perform devart_private.refuse_argument(
            'name', 'must have 1 to 64 lowercase letters, digits, hyphens or underscores');
    end if;
    perform devart_private.check_length('path', path, 4096);
    insert into devart_private.workspaces as w (task_id, name, path, first_attempt, secrets_key)
    values (task_id, name, path, v_attempt, case when name = 'runner' then gen_random_uuid() end)
    on conflict on constraint workspaces_pkey do update
        set path = coalesce(w.path, excluded.path),
            secrets_key = coalesce(w.secrets_key, excluded.secrets_key)
    returning w.* into v_workspace;
    perform devart_private.refuse_argument('name', 'A task can have at most 1000 workspaces.')
    from devart_private.workspaces w where w.task_id = task_id having count(*) > 1000;
    v_is_pending := wait is true and name = 'runner' and not v_workspace.is_closed
        and v_workspace.attempt between 1 and v_attempt - 1 and exists (
            select from devart.task_events e
            where e.task_id = task_id and e.attempt = v_workspace.attempt
              and e.from_status = 'IN_PROGRESS' and e.at > now() - interval '5 minutes'
              and e.to_status in ('WAITING', 'AWAITING_APPROVAL', 'CANCELLED'));
    if not v_is_pending then
        if name = 'runner' then
            v_later_calls := devart_private.rewind_to_save(v_workspace);
        end if;
        update devart_private.workspaces w
        set attempt = v_attempt, agent_id = devart.my_agent_id(), has_saved = false,
            is_closed = false, lease_digest = sha256(uuid_send(lease_token))
        where w.task_id = task_id and w.name = name and w.attempt <> v_attempt;
    end if;
    return jsonb_build_object(
        'path', v_workspace.path, 'changes', v_workspace.changes, 'pending', v_is_pending,
        'steps', devart_private.changes_of_steps(task_id, name), 'later_calls', v_later_calls,
        'unrecorded_steps', array(
            select s.key from devart_private.plain_steps(task_id) s
            where s.status = 'DONE' and s.effect <> 'wait'
              and s.attempt < v_workspace.first_attempt),
        'secrets_key', v_workspace.secrets_key,
        'room_bytes', greatest(devart_private.room_for_archives(task_id), 0));
end
$$;
