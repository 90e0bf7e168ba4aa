-- Approvals of a task that needs a human before it runs (subject task; see approvals.sql).

-- The digest of the approved content, so that an approval does not cover a later edit. If an older
-- version stored an unreadable payload, the reason is hashed instead: its text could be a gigabyte,
-- and an error here would abort a batch that also promotes, rescues or unblocks other tasks. This
-- is safe, because such a task is never claimed and no edit can store that payload again.
create or replace function devart_private.content_digest(
    p_title text, p_description text, p_payload jsonb, p_service_id uuid,
    p_estimated_cost_usd numeric, p_required_capabilities text[]
)
returns bytea language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select sha256(convert_to(jsonb_build_array(
        p_title, p_description, devart.readable_json(p_payload), p_service_id,
        p_estimated_cost_usd, p_required_capabilities)::text, 'UTF8'))
$$;

create or replace function devart_private.task_digest(p_task devart.tasks)
returns bytea language sql stable
set search_path = pg_catalog, pg_temp as $$
    select devart_private.content_digest(
        p_task.title, p_task.description, p_task.payload, p_task.service_id,
        p_task.estimated_cost_usd, p_task.required_capabilities)
$$;

-- Whether the task was approved with exactly this content and has not been reopened since. Called
-- by pg_devart/src/tasks/runnable.rs, the only place that decides whether a task may run. It
-- recounts the votes rather than trusting the status.
create or replace function devart_private.is_approved(p_task_id uuid, p_digest bytea)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    select exists (
        select from devart.approvals a
        where a.subject = 'task' and a.subject_id = p_task_id and a.digest = p_digest
          and a.status = 'APPROVED' and a.voided_at is null
          and a.quorum <= (
              select count(*) from devart_private.votes_for(a.id) v
              where v.voter is distinct from a.requested_by or v.is_own_request)
    )
$$;

-- Opens the approval that a task waits for. A task has at most one at a time: earlier approvals are
-- voided, and a pending request for other content expires.
create or replace function devart_private.open_task_approval(
    p_task devart.tasks, p_requested_by uuid
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_digest bytea := devart_private.task_digest(p_task);
begin
    update devart.approvals a set voided_at = now()
    where a.subject = 'task' and a.subject_id = p_task.id and a.status = 'APPROVED'
      and a.voided_at is null;
    update devart.approvals a set status = 'EXPIRED', decided_at = now()
    where a.subject = 'task' and a.subject_id = p_task.id and a.status = 'PENDING'
      and a.digest <> v_digest;
    perform devart_private.request_approval(
        'task', p_task.id, v_digest, p_requested_by,
        now() + make_interval(
            secs => devart_private.setting_number('approval_expiry_seconds')::float8));
    if devart_private.restored_at(p_task.id) is not null then
        update devart.approvals a set summary = devart_private.with_restore_warning(a.summary)
        where a.subject = 'task' and a.subject_id = p_task.id and a.status = 'PENDING';
    end if;
    if devart_private.give_turn_back(p_task.id) then
        perform devart_private.look_at_turns(p_task.id);
    end if;
end
$$;

-- Opens the approval with the caller as the requester. If a run creates or restarts the task as it
-- advances, the requester is the user who started the run. The caller then only finished the
-- preceding task, so that caller, or the owners of that agent, may still vote.
create or replace function devart_private.request_task_approval(p_task_id uuid)
returns void language sql
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
    select devart_private.open_task_approval(t, case when exists (
            select from devart.task_templates k
            join devart.run_nodes n on n.run_id = t.workflow_run_id and n.position = k.position
            where k.id = t.template_id and n.status = 'BLOCKED'
        ) then t.created_by else coalesce(devart.my_id(), t.created_by) end)
    from devart.tasks t where t.id = p_task_id
$$;

-- Opens the approval again with its previous requester. A user who only supplied the budget that
-- the task waited for is not a requester, and may vote.
create or replace function devart_private.ask_again_about_task(p_task_id uuid)
returns void language sql
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
    select devart_private.open_task_approval(t, coalesce((
        select a.requested_by from devart.approvals a
        where a.subject = 'task' and a.subject_id = t.id
        order by a.created_at desc limit 1), t.created_by))
    from devart.tasks t where t.id = p_task_id
$$;

-- Called by the history (pg_devart/src/tasks/history.rs) when a task that needs approval enters
-- AWAITING_APPROVAL. p_anew means that the task had finished, which voids its earlier approval.
-- Otherwise an approved task keeps its approval while it waits for budget or for its agent's
-- request. If it has nothing to wait for, it gets a new approval, or it would wait forever.
create or replace function devart_private.ask_about_task(p_task_id uuid, p_anew boolean)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    if p_anew or not (
        select devart_private.is_approved(t.id, devart_private.task_digest(t))
        from devart.tasks t where t.id = p_task_id
    ) or not exists (
        select from devart_private.budget_waits w where w.task_id = p_task_id
        union all
        select from devart.task_waits w where w.task_id = p_task_id
    ) then
        perform devart_private.request_task_approval(p_task_id);
    end if;
end
$$;

-- Reopens the approval when a task is edited. The editor is recorded in every status: another user
-- may retry a failed task, and it then runs the editor's content.
create or replace function devart_private.tasks_after_content_edit()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    if (new.title::text, new.description::text, devart.readable_json(new.payload)::text,
        new.service_id, new.estimated_cost_usd::text, new.required_capabilities::text[])
       is not distinct from
       (old.title::text, old.description::text, devart.readable_json(old.payload)::text,
        old.service_id, old.estimated_cost_usd::text, old.required_capabilities::text[]) then
        return null;
    end if;
    insert into devart_private.task_editors (task_id, editor)
    select new.id, devart.my_id() where devart.my_id() is not null
    on conflict (task_id, editor) do update set edited_at = excluded.edited_at;
    if new.status = 'AWAITING_APPROVAL' then
        perform devart_private.ask_again_about_step(new.id);
        if new.needs_approval then
            perform devart_private.request_task_approval(new.id);
        end if;
    end if;
    return null;
end
$$;

-- Compares as text, as content_digest does, so 1.0 differs from 1.

-- Expires the pending task approval. The history calls it for every task that leaves
-- AWAITING_APPROVAL.
create or replace function devart_private.end_asking(p_task_id uuid)
returns void language plpgsql
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
begin
    update devart.approvals a set status = 'EXPIRED', decided_at = now()
    where a.subject = 'task' and a.subject_id = p_task_id and a.status = 'PENDING';
    perform devart_private.look_at_turns(p_task_id);
end
$$;

create or replace function devart_private.tasks_after_delete_asking()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.end_asking(old.id);
    -- The rows of task_editors stay, because the editors are also involved in the task's children.
    return null;
end
$$;

create or replace trigger tasks_after_delete_asking after delete on devart.tasks
    for each row execute function devart_private.tasks_after_delete_asking();

create or replace function devart_private.approval_decisions_task()
returns text[] language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select '{approve,reject,revise}'::text[]
$$;

create or replace function devart_private.approval_is_current_task(p_approval devart.approvals)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    select exists (
        select from devart.tasks t
        where t.id = p_approval.subject_id and devart_private.task_digest(t) = p_approval.digest)
$$;

create or replace function devart_private.approval_granted_task(
    p_approval devart.approvals, p_substitute uuid
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    perform t.id from devart.tasks t where t.id = p_approval.subject_id for no key update;
    perform devart_private.resume_task(p_approval.subject_id);
end
$$;

create or replace function devart_private.approval_rejected_task(
    p_approval devart.approvals, p_why text
)
returns void language sql
set search_path = pg_catalog, pg_temp as $$
    select devart_private.end_refused_task(p_approval, p_why)
$$;
