-- Requests for which an agent waits in place, keeping its lease (detail.waits_until), and requests
-- that their task has left behind.

-- Withdraws the request for which an attempt of this task waited in place. With p_key, only if it
-- is about that call.
create or replace function devart_private.withdraw_tool_request(p_task_id uuid, p_key text)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    update devart.approvals a set status = 'EXPIRED', decided_at = now()
    where a.subject_id = p_task_id and a.status = 'PENDING' and a.detail ? 'waits_until'
      and (p_key is null or a.key in (p_key, p_key || ':customer', p_key || ':policy'));
end
$$;

-- Withdraws the requests that no task waits for: the task ended while it waited in place, or
-- end_agents_wait found the request locked.
create or replace function devart_private.withdraw_ended_requests()
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    update devart.approvals a set status = 'EXPIRED', decided_at = now()
    where a.id = any (array(
        select p.id from devart.approvals p
        where p.status = 'PENDING' and p.subject in ('step', 'command', 'publish', 'sandbox')
          and case when p.detail ? 'waits_until'
              then not devart_private.approval_is_current_action(p)
              else (
                  select t.status <> 'AWAITING_APPROVAL' or (
                      select w.approval_id <> p.id from devart.task_waits w where w.task_id = t.id)
                  from devart.tasks t where t.id = p.subject_id) end
        limit 1000 for update of p skip locked));
end
$$;

-- Makes the caller wait for the task's pending request, if that has this key or belongs to a
-- parallel call. A task has one pending request at a time. Returns a verdict like
-- ask_about_tool_call, or null if there is no such request.
create or replace function devart_private.join_pending_request(
    p_task devart.tasks, p_key text, p_can_wait boolean
)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_request devart.approvals;
    v_is_busy boolean;
begin
    select a.* into v_request from devart.approvals a
    where a.subject_id = p_task.id and a.status = 'PENDING' and a.detail ? 'waits_until'
      and (a.key in (p_key, p_key || ':customer', p_key || ':policy')
           or (a.detail -> 'attempt')::int = p_task.attempt)
      and devart_private.has_not_finished_since(p_task.id, a.created_at);
    if not found then
        return null;
    end if;
    v_is_busy := devart_private.running_step(p_task.id) is not null;
    if p_can_wait and (case when v_request.detail ? 'changed' then v_is_busy
        else (v_request.detail ->> 'waits_until')::timestamptz > clock_timestamp() end) then
        update devart.approvals a
        set detail = a.detail || jsonb_build_object('attempt', p_task.attempt)
        where a.id = v_request.id and (a.detail -> 'attempt')::int <> p_task.attempt;
        return jsonb_build_object('verdict', 'pending', 'approval_id', v_request.id);
    elsif v_is_busy then
        return '{"verdict": "busy"}';
    end if;
    perform devart_private.await_approval(
        v_request, devart_private.unseal_lease_token(p_task.lease_token));
    return jsonb_build_object('verdict', 'waiting', 'approval_id', v_request.id);
end
$$;
