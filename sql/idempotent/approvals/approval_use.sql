-- Using an approval. An approved action runs once, and only as the approvers saw it.

-- Whether the task has not reached a final status since p_since.
create or replace function devart_private.has_not_finished_since(
    p_task_id uuid, p_since timestamptz
)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    select not exists (
        select from devart.task_events e
        where e.task_id = p_task_id and e.at >= p_since
          and e.to_status = any (devart_private.finished_statuses()))
$$;

-- Whether a decision is still valid for its task. An approval expires, and needs enough voters who
-- are still eligible, or a standing grant that is still in force. An approval from before a restore
-- is invalid, since it may have been used after the backup. For tool calls, decide_tool_call
-- handles that case.
create or replace function devart_private.still_counts(p_approval devart.approvals)
returns boolean language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return p_approval.voided_at is null
        and devart_private.has_not_finished_since(p_approval.subject_id, p_approval.created_at)
        and case
            when p_approval.status <> 'APPROVED' then true
            when p_approval.usable_until <= clock_timestamp() then false
            when (p_approval.subject = 'step' or p_approval.detail -> 'tool' is null)
                and p_approval.decided_at < devart_private.restored_at(p_approval.subject_id)
                then false
            when p_approval.detail ? 'approver' then true
            when p_approval.grant_id is null then devart_private.has_votes(p_approval)
            else devart_private.grant_is_in_force(p_approval.grant_id)
        end;
end
$$;

-- The facts that the preconditions of a task's actions can refer to:
-- - task: id, title, priority, payload, attempt, trust, repository.
-- - services: by name, only those that the preconditions mention. Each has status, deferred and
--   remaining_usd (null without a hard limit, or if it would reveal other projects' spending).
-- - now: the time in UTC, such as 2026-12-24T18:00:00Z.
create or replace function devart_private.facts_for(p_task_id uuid, p_preconditions text[])
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    select jsonb_build_object(
        'task', (
            select jsonb_build_object(
                'id', t.id, 'title', t.title, 'priority', t.priority, 'attempt', t.attempt,
                'payload', devart.readable_json(t.payload), 'trust', t.trust,
                'repository', t.repository)
            from devart.tasks t where t.id = p_task_id),
        'services', (
            select coalesce(jsonb_object_agg(s.name, jsonb_build_object(
                'status', s.status,
                'remaining_usd', case when s.hard_limit and s.budget_usd is not null
                        and (not s.shared or devart_private.has_one_project())
                    then greatest(s.budget_usd - s.spent_usd - s.held_usd, 0) end,
                'deferred', coalesce(s.deferred_until > now(), false))), '{}')
            from devart.service_registry s
            join devart.tasks t on t.id = p_task_id
            where strpos(array_to_string(p_preconditions, ' '), s.name) > 0
              and devart_private.service_usable(s.id, t.project_id)),
        'now', to_char(now() at time zone 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS"Z"'))
$$;

-- The first precondition that does not hold now, and why; null when all hold.
create or replace function devart_private.failed_precondition(p_approval devart.approvals)
returns text language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_facts jsonb;
    v_condition text;
    v_problem text;
begin
    if p_approval.preconditions = '{}' then
        return null;
    end if;
    v_facts := devart_private.facts_for(p_approval.subject_id, p_approval.preconditions);
    foreach v_condition in array p_approval.preconditions loop
        v_problem := devart_private.precondition_problem(v_condition, v_facts);
        if v_problem is not null then
            return format('%s: %s', left(v_condition, 200), v_problem);
        end if;
    end loop;
    return null;
end
$$;

-- Returns why this approval does not permit the action, or null if it does.
create or replace function devart_private.objection_to_use(
    p_approval devart.approvals, p_digest bytea
)
returns text language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_failed text;
begin
    if devart_private.has_own_handlers(p_approval.subject) then
        return 'The approval already took effect when it was decided.';
    elsif p_approval.status = 'PENDING' then
        return 'The approval is not decided yet.';
    elsif p_approval.status <> 'APPROVED' then
        return 'The approval was not granted.';
    elsif p_digest is distinct from p_approval.digest then
        return 'The approval is for another action. The action must match the '
            'approved one exactly.';
    elsif p_approval.consumed_at is not null then
        return 'The approval has already been used.';
    elsif not devart_private.still_counts(p_approval) then
        return 'The approval is no longer valid.';
    end if;
    v_failed := devart_private.failed_precondition(p_approval);
    return 'A precondition does not hold: ' || v_failed;
end
$$;

-- Locks an approval after its task, for that task's agent or an operator. Errors: P0002, 42501.
create or replace function devart_private.lock_own_approval(p_approval_id uuid)
returns devart.approvals language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_approval devart.approvals;
begin
    perform from devart.tasks t
    where t.id = (select a.subject_id from devart.approvals a where a.id = p_approval_id)
      and devart_private.in_project(t.project_id)
    for no key update;
    select a.* into v_approval from devart.approvals a
    where a.id = p_approval_id and devart_private.in_project(a.project_id)
    for update;
    if not found then
        perform devart_private.refuse_argument(
            'approval_id', format('No approval has the id %s.', p_approval_id), 'P0002');
    end if;
    if devart_private.is_api_caller()
       and not devart.is_my_task_in_progress(v_approval.subject_id) then
        raise exception 'only the agent that works on the task may use its approval'
            using errcode = '42501';
    end if;
    return v_approval;
end
$$;

-- Records that the action of a used approval has succeeded, so that later attempts skip it without
-- a question. It can be repeated. Only the task's agent and operators may call it.
-- Errors: P0002 no such approval, 42501, 55000 it was not used.
create or replace function devart.finish_approval(approval_id uuid)
returns devart.approvals language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_approval devart.approvals := devart_private.lock_own_approval(approval_id);
begin
    if v_approval.consumed_at is null then
        perform devart_private.refuse_argument(
            'approval_id', 'The approval has not been used. Use it before its action.', '55000');
    end if;
    update devart.approvals a set detail = coalesce(a.detail, '{}') || '{"completed": true}'
    where a.id = v_approval.id
    returning a.* into v_approval;
    return v_approval;
end
$$;

-- Marks an approval as used, just before its action. digest is the SHA-256 of the bytes that are
-- about to be sent or run, not of those that were requested. completes also finishes it, for an
-- action that is done once this call commits. Only the task's agent and operators may call it.
-- Errors: P0002 no such approval, 42501, 55000 it is not approved, is for another action, was
-- already used, has expired or lost its votes, a precondition is false, or the work is stopped.
create or replace function devart.consume_approval(
    approval_id uuid, digest bytea, completes boolean default false
)
returns devart.approvals language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_approval devart.approvals := devart_private.lock_own_approval(approval_id);
    v_objection text;
begin
    perform devart_private.require_same_by_now(
        'select devart_private.objection_to_use(a, a.digest) from devart.approvals a
         where a.id = $1', v_approval.id);
    v_objection := devart_private.objection_to_use(v_approval, consume_approval.digest);
    if v_objection is not null then
        perform devart_private.refuse_argument('approval_id', v_objection, '55000');
    end if;
    perform devart_private.begin_action(
        (select t.agent_id from devart.tasks t where t.id = v_approval.subject_id),
        v_approval.subject_id);
    update devart.approvals a
    set consumed_at = clock_timestamp(), consumed_by = devart_private.actor(),
        detail = case when consume_approval.completes
            then coalesce(a.detail, '{}') || '{"completed": true}' else a.detail end
    where a.id = v_approval.id
    returning a.* into v_approval;
    return v_approval;
end
$$;
