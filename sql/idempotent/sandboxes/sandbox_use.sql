-- Functions with which users and agents use, extend, terminate and list sandboxes.

-- Locks and returns a sandbox. The caller must be its agent or a supervisor. Errors: P0002, 42501.
create or replace function devart_private.sandbox_to_manage(p_id uuid)
returns devart.agent_sandboxes language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_me uuid := devart.my_agent_id();
    v_sandbox devart.agent_sandboxes;
begin
    if v_me is null then
        perform devart_private.require_supervisor('agents');
    end if;
    select s.* into v_sandbox from devart.agent_sandboxes s
    where s.id = p_id and devart_private.in_project(s.project_id) for no key update;
    if not found then
        perform devart_private.refuse_argument(
            'sandbox_id', format('No sandbox has the id %s.', p_id), 'P0002');
    elsif v_sandbox.agent_id <> v_me then
        raise exception 'the sandbox is another agent''s' using errcode = '42501';
    end if;
    return v_sandbox;
end
$$;

-- Raises an error if the sandbox has ended or is terminating. Errors: 55000.
create or replace function devart_private.refuse_ended_sandbox(p_sandbox devart.agent_sandboxes)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    if p_sandbox.ended_at is not null or p_sandbox.status = 'TERMINATING' then
        perform devart_private.refuse_argument(
            'sandbox_id',
            concat_ws(': ', format('The sandbox is %s', p_sandbox.status), p_sandbox.reason),
                      '55000');
    end if;
end
$$;

-- Authorizes and records an action in a sandbox: exec, logs, or the read or write of a file. Call
-- it before performing the action. detail is {"command": [...]} or {"path": "..."}. For the
-- sandbox's agent while it holds the lease, and for supervisors. For a task's sandbox, a supervisor
-- must also be allowed to issue agent keys.
-- Errors: P0002 no such sandbox; 42501 it is another agent's; 55000 it is not running, is stopped,
-- or has egress that has come to need an approval; 55P03 its task's lease has ended; 22023 an
-- argument.
create or replace function devart.use_sandbox(
    sandbox_id uuid, action text, detail jsonb default null
)
returns void language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_sandbox devart.agent_sandboxes := devart_private.sandbox_to_manage(use_sandbox.sandbox_id);
    v_detail jsonb := use_sandbox.detail;
begin
    if use_sandbox.action is null or use_sandbox.action not in ('exec', 'logs', 'read', 'write')
    then
        perform devart_private.refuse_argument('action', 'must be exec, logs, read or write');
    end if;
    perform devart_private.require_right_to_token(v_sandbox.task_id);
    perform devart_private.check_json(v_detail, 'detail', 2097152);
    if v_sandbox.status <> 'RUNNING' then
        perform devart_private.refuse_argument(
            'sandbox_id',
            concat_ws(': ', format('The sandbox is %s', v_sandbox.status), v_sandbox.reason,
                      v_sandbox.phase_reason), '55000');
    end if;
    perform devart_private.require_sandbox_lease(v_sandbox);
    if use_sandbox.action in ('exec', 'write') then
        perform devart_private.refuse_opened_network(v_sandbox);
    end if;
    if devart.my_agent_id() is not null then
        perform devart_private.begin_work(v_sandbox.agent_id, null, null, v_sandbox.task_id);
    end if;
    if octet_length(v_detail::text) > 8192 then
        v_detail := jsonb_build_object('begins', left(v_detail::text, 8000));
    end if;
    insert into devart.sandbox_uses (sandbox_id, actor, action, detail)
    values (v_sandbox.id, devart_private.actor(), use_sandbox.action, v_detail);
    perform devart_private.note_management(v_sandbox, use_sandbox.action, v_detail);
    update devart.agent_sandboxes s set last_used_at = clock_timestamp()
    where s.id = v_sandbox.id
      and coalesce(s.last_used_at < clock_timestamp() - interval '30 seconds', true);
end
$$;

-- Refuses agents and service accounts the use of a sandbox whose egress needed no approval when it
-- was requested, once the agent has untrusted input. Errors: 55000.
create or replace function devart_private.refuse_opened_network(p_sandbox devart.agent_sandboxes)
returns void language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    if p_sandbox.egress <> '{}' and p_sandbox.approval_id is null
       and not p_sandbox.is_opened_by_people and not devart_private.may_open_network()
       and 'egress' = any (devart.acts_to_approve(p_sandbox.task_id)) then
        perform devart_private.refuse_argument(
            'sandbox_id',
            'The sandbox has network access without approval, and its agent now has untrusted '
            'input. Request a new sandbox.', '55000');
    end if;
end
$$;

-- Refuses an agent whose lease on the sandbox's task has expired, even before maintenance notices.
-- Errors: 55P03.
create or replace function devart_private.require_sandbox_lease(p_sandbox devart.agent_sandboxes)
returns void language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    if devart.my_agent_id() is not null and p_sandbox.task_id is not null and not exists (
        select from devart_private.sandbox_identities i join devart.tasks t
            on t.id = p_sandbox.task_id and t.lease_token = i.lease_token
        where i.sandbox_id = p_sandbox.id and t.status = 'IN_PROGRESS'
          and t.lease_expires_at > clock_timestamp()) then
        perform devart_private.refuse_argument(
            'sandbox_id', 'The lease of the sandbox has ended.', '55P03');
    end if;
end
$$;

-- Adds seconds to a sandbox's lifetime, up to the setting sandbox_max_seconds from the present. For
-- its agent and for supervisors.
-- Errors: P0002, 55000 it has ended, 22023 seconds, 42501.
create or replace function devart.extend_sandbox(sandbox_id uuid, seconds int)
returns devart.agent_sandboxes language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_most_seconds int := devart_private.setting_number('sandbox_max_seconds');
    v_sandbox devart.agent_sandboxes := devart_private.sandbox_to_manage(extend_sandbox.sandbox_id);
begin
    perform devart_private.refuse_ended_sandbox(v_sandbox);
    if extend_sandbox.seconds is null or extend_sandbox.seconds < 1
       or v_sandbox.expires_at + make_interval(secs => extend_sandbox.seconds)
           > clock_timestamp() + make_interval(secs => v_most_seconds) then
        perform devart_private.refuse_argument(
            'seconds',
            format('must be at least 1, and the sandbox must expire within %s seconds (the '
                   'setting sandbox_max_seconds)', v_most_seconds));
    end if;
    update devart.agent_sandboxes s
    set expires_at = s.expires_at + make_interval(secs => extend_sandbox.seconds),
        generation = s.generation + 1,
        -- The current hold covers only the time up to the old expiry.
        pay_at = case when s.charge_id is not null
            then least(s.pay_at, s.expires_at - interval '1 minute') else s.pay_at end
    where s.id = v_sandbox.id
    returning s.* into v_sandbox;
    perform devart_private.wake('sandboxes');
    perform devart_private.note_management(v_sandbox, 'extend');
    return v_sandbox;
end
$$;

-- Terminates a sandbox and discards its contents. Does nothing if it has already ended. reason is
-- shown to users and has 1 to 1000 characters. For its agent and for supervisors.
-- Errors: P0002, 22023 reason, 42501.
create or replace function devart.terminate_sandbox(sandbox_id uuid, reason text default null)
returns devart.agent_sandboxes language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_sandbox devart.agent_sandboxes :=
        devart_private.sandbox_to_manage(terminate_sandbox.sandbox_id);
begin
    perform devart_private.check_length('reason', terminate_sandbox.reason, 1000);
    if v_sandbox.ended_at is null and v_sandbox.status <> 'TERMINATING' then
        update devart.agent_sandboxes s
        set status = 'TERMINATING', reason = terminate_sandbox.reason
        where s.id = v_sandbox.id
        returning s.* into v_sandbox;
        perform devart_private.note_management(v_sandbox, 'terminate');
    end if;
    return v_sandbox;
end
$$;

-- Returns the ids of the sandboxes that the caller may see, newest first: at most max_rows (1 to
-- 1000) with ids below before. Null filters are ignored. is_live selects sandboxes that have not
-- ended. tasks/task_lists.sql explains why this is a function. Errors: 22023 max_rows out of range.
create or replace function devart.find_sandboxes(
    status devart.sandbox_status default null, agent_id uuid default null,
    task_id uuid default null, is_live boolean default null, before uuid default null,
    max_rows int default 50
)
returns setof uuid language plpgsql stable security definer
-- Use a custom plan, because each filter has its own index.
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_custom_plan
set enable_seqscan = off set enable_bitmapscan = off set enable_sort = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_project_id uuid := devart.current_project();
    v_me uuid := devart.my_agent_id();
begin
    perform devart_private.check_max_rows(find_sandboxes.max_rows);
    if v_me is null and not devart_private.sees_project(v_project_id) then
        return;
    end if;
    if find_sandboxes.status is not null and find_sandboxes.task_id is null then
        return query
        select s.id from devart.agent_sandboxes s
        where s.project_id = v_project_id and (v_me is null or s.agent_id = v_me)
          and (find_sandboxes.agent_id is null or s.agent_id = find_sandboxes.agent_id)
          -- Use a range and order by both columns. Ordering by id alone would scan all rows.
          and s.status >= find_sandboxes.status
          and (s.status, s.id) < (
              find_sandboxes.status,
              coalesce(find_sandboxes.before, 'ffffffff-ffff-ffff-ffff-ffffffffffff'))
          and (find_sandboxes.is_live is null or (s.ended_at is null) = find_sandboxes.is_live)
        order by s.status desc, s.id desc limit find_sandboxes.max_rows;
        return;
    end if;
    return query
    select s.id from devart.agent_sandboxes s
    where s.project_id = v_project_id and (v_me is null or s.agent_id = v_me)
      and (find_sandboxes.agent_id is null or s.agent_id = find_sandboxes.agent_id)
      and (find_sandboxes.task_id is null or s.task_id = find_sandboxes.task_id)
      and (find_sandboxes.status is null or s.status = find_sandboxes.status)
      and (find_sandboxes.is_live is null or (s.ended_at is null) = find_sandboxes.is_live)
      and (find_sandboxes.before is null or s.id < find_sandboxes.before)
    order by s.id desc limit find_sandboxes.max_rows;
end
$$;
