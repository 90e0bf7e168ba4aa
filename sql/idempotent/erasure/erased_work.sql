-- Cancels and deletes the tasks and runs of an erasure.

-- Runs a statement, in which %s is the table, on a monthly table and on the rows that thin_months
-- has already copied out of it.
create or replace function devart_private.change_all_months(
    p_table text, p_statement text, p_argument anyelement
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_table regclass;
begin
    foreach v_table in array array[
        to_regclass('devart.' || p_table), to_regclass('devart_private.' || p_table || '_kept')]
    loop
        continue when v_table is null;
        execute format(p_statement, v_table) using p_argument;
    end loop;
end
$$;

-- Cancels these tasks or runs. Returns whether any of them was unfinished.
create or replace function devart_private.cancel_erased(p_ids uuid[])
returns boolean language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_was_open boolean := false;
    v_id uuid;
begin
    perform devart_private.lock_with_dependents(p_ids, false);
    foreach v_id in array p_ids loop
        update devart.tasks t
        set status = 'CANCELLED', finished_at = now(), lease_token = null, lease_expires_at = null,
            last_error = 'Cancelled by an erasure.'
        where t.id = v_id and t.status <> all (devart_private.finished_statuses());
        if found or devart_private.end_run(v_id, 'CANCELLED', 'Cancelled by an erasure.') then
            v_was_open := true;
        end if;
    end loop;
    return v_was_open;
end
$$;

-- Finds the copies of one batch of erased work (follow_erased), or else cancels one batch. Runs are
-- cancelled first, so that no run reacts to its cancelled tasks. Returns true if there was nothing
-- left to do.
create or replace function devart_private.stop_erased_work(p_erasure_id uuid)
returns boolean language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_ids uuid[];
begin
    if not devart_private.follow_erased(p_erasure_id) then
        return false;
    end if;
    v_ids := coalesce(
        devart_private.next_erased(p_erasure_id, 'runs', 'followed', 20),
        devart_private.next_erased(p_erasure_id, 'tasks', 'followed', 100));
    if v_ids is null then
        return true;
    end if;
    delete from devart_private.outbox o
    using devart_private.github_links l join devart_private.github_said s on s.link_id = l.id
    where (l.task_id = any (v_ids) or l.run_id = any (v_ids)) and o.id = s.outbox_id
      and s.what <> 'check';
    perform devart_private.cancel_erased(v_ids);
    perform devart_private.advance_erased(p_erasure_id, v_ids, 'cancelled');
    return false;
end
$$;

-- Keeps a parent's next attempt from creating these tasks again (child_of_earlier_attempt).
create or replace function devart_private.reserve_child_keys(p_ids uuid[])
returns void language sql
set search_path = pg_catalog, pg_temp as $$
    insert into devart_private.task_copies (original_id, id, kind)
    select p.id, devart_private.event_digest(p.id::text, t.idempotency_key), 'child_keys'
    from devart.tasks t join devart.tasks p on p.id = t.parent_task_id
    where t.id = any (p_ids) and t.idempotency_key <> '' and p.status not in ('DONE', 'SKIPPED')
    on conflict do nothing
$$;

-- Deletes these tasks and clears the text of their charges. Some may already have been deleted.
create or replace function devart_private.erase_tasks(p_ids uuid[])
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    -- Reports read the customer and the user from the task, so copy both to its charges first.
    perform devart_private.change_all_months('charges', $sql$
        update %s c
        set idempotency_key = null, reason = null,
            usage = devart_private.usage_without_text(c.usage),
            user_id = coalesce(c.user_id, o.user_id),
            tags = case when o.customer is null then c.tags
                else devart_private.with_customer(c.tags, o.customer) end
        from (
            select n.id, t.customer, (
                select u.id
                from unnest(l.creator_ids || t.created_by) with ordinality u (id, place)
                join auth.users a on a.id = u.id order by u.place limit 1) as user_id
            from unnest($1) n (id)
            left join devart.tasks t on t.id = n.id
            left join devart_private.task_lines l on l.task_id = t.id offset 0) o
        where c.task_id = o.id$sql$, p_ids);
    -- A repeated request to create a task leaves its second upload unattached.
    delete from devart_private.files u using devart_private.files f
    where f.task_id = any (p_ids) and u.task_id is null
      and (u.id, u.uploaded_by, u.project_id) = (f.id, f.uploaded_by, f.project_id);
    perform devart_private.forget_tasks(p_ids);
    delete from devart_private.task_copies c where c.original_id = any (p_ids);
    delete from devart_private.rate_limited_requests r where r.task_id = any (p_ids);
    perform devart_private.erase_stops_and_errors(p_ids);
end
$$;

-- Deletes the recorded maintenance errors and the stops of these tasks or runs.
create or replace function devart_private.erase_stops_and_errors(p_ids uuid[])
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    delete from devart_private.put_off_rows p where p.row_id = any (p_ids);
    -- Any statement that changes stops makes all new work wait.
    if exists (select from devart.stops s where s.scope_id = any (p_ids)) then
        delete from devart.stops s where s.scope_id = any (p_ids);
    end if;
end
$$;

-- Erases one batch of calls, sandboxes, tasks or runs. Returns whether nothing was left.
-- Errors: 55006 the erasure must wait for running work.
create or replace function devart_private.erase_work(p_erasure devart_private.erasures)
returns boolean language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_kind text;
    v_ids uuid[];
begin
    if not devart_private.stop_erased_work(p_erasure.id) then
        return false;
    end if;
    foreach v_kind in array '{model_calls,tool_calls,sandboxes,tasks,runs}'::text[] loop
        v_ids := case when v_kind in ('tasks', 'runs')
            then devart_private.next_erased(p_erasure.id, v_kind, 'cancelled', 50)
            else devart_private.next_erased(p_erasure.id, v_kind, 'found', 500) end;
        exit when v_ids is not null;
    end loop;
    if v_ids is null then
        if exists (
            select from devart_private.message_sweeps s
            where devart_private.is_erased(p_erasure.id, s.task_id)
        ) then
            raise exception 'Messages of a deleted task are being removed.' using errcode = '55006';
        end if;
        return true;
    elsif exists (
        select from devart.holds h where h.id = any (v_ids) and h.for_gateway and h.status = 'HELD'
    ) then
        raise exception 'A call is still running.' using errcode = '55006';
    end if;
    case v_kind
    when 'model_calls' then
        perform devart_private.erase_model_calls(p_erasure, v_ids);
    when 'tool_calls' then
        perform devart_private.note_erased_tags(p_erasure, array(
            select distinct c.tags from devart.tool_calls c where c.id = any (v_ids)));
        if p_erasure.kind in ('customer', 'user') then
            perform devart_private.erase_policy_counts(p_erasure.id, v_ids);
        end if;
        delete from devart.tool_calls c where c.id = any (v_ids);
    when 'sandboxes' then
        if exists (
            select from devart.agent_sandboxes s
            where s.id = any (v_ids) and (s.ended_at is null or s.charge_id is not null)
        ) then
            raise exception 'A sandbox is still running.' using errcode = '55006';
        end if;
        delete from devart.agent_sandboxes s where s.id = any (v_ids);
    else
        -- A user may have retried or forked one of them in the meantime.
        if devart_private.cancel_erased(v_ids)
           or devart_private.follow_tasks(p_erasure.id, v_ids)
              + devart_private.follow_runs(p_erasure.id, v_ids) > 0 then
            return false;
        elsif v_kind = 'tasks' then
            perform devart_private.reserve_child_keys(v_ids);
            perform devart_private.erase_tasks(v_ids);
        else
            perform devart_private.erase_stops_and_errors(v_ids);
            perform devart_private.forget_runs(v_ids);
        end if;
    end case;
    perform devart_private.advance_erased(p_erasure.id, v_ids, 'erased');
    return false;
end
$$;

-- Deletes a customer's budget, or a user's requests for a higher one.
create or replace function devart_private.erase_budget_records(p_erasure devart_private.erasures)
returns boolean language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_ids uuid[];
begin
    with budgets as (
        delete from devart.budgets b
        where p_erasure.kind = 'customer' and b.scope = 'customer'
          and b.scope_id = p_erasure.subject_id
        returning b.id
    ), requests as (
        delete from devart.approvals a using devart.budgets b
        where p_erasure.kind = 'user' and b.project_id = p_erasure.project_id
          and b.scope = 'user' and a.subject_id = b.id and b.scope_id
            = devart_private.member_scope_id(p_erasure.project_id, p_erasure.subject_id)
        returning a.id
    )
    select array(table budgets union all table requests) into v_ids;
    perform devart_private.note_erased(p_erasure.id, 'records', v_ids, 'erased');
    perform devart_private.note_erased(
        p_erasure.id, 'budgets', array[p_erasure.subject_id], 'erased')
    where p_erasure.kind = 'customer';
    perform devart_private.wake_waiting(n.id) from unnest(v_ids) n (id);
    return true;
end
$$;
