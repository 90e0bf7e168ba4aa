-- The events of outgoing webhooks, written in the transaction that causes them.

-- The enabled endpoints of a project that subscribe to an event type. No search_path of its own, so
-- that it is inlined; callers pin theirs.
create or replace function devart_private.webhook_subscribers(p_project_id uuid, p_type text)
returns table (id uuid) language sql stable as $$
    select e.id from devart_private.webhook_endpoints e
    where e.project_id = p_project_id and e.disabled_reason is null
      and e.events && array[p_type, pg_catalog.split_part(p_type, '.', 1) || '.*', '*']
$$;

create or replace function devart_private.emit_webhook_event(
    p_project_id uuid, p_type text, p_page text, p_data jsonb
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    insert into devart_private.webhook_messages (endpoint_id, type, page, data)
    select s.id, p_type, p_page, p_data
    from devart_private.webhook_subscribers(p_project_id, p_type) s;
    if found then
        perform devart_private.wake('notify.webhook');
    end if;
end
$$;

-- Returns the words that describe a task, run or approval with this status, such as "is done".
create or replace function devart_private.outcome_in_words(p_status text)
returns text language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select case
        when p_status = 'DONE' then 'is done'
        when p_status = 'PENDING' then 'needs approval'
        when p_status in ('COMPLETED', 'FAILED', 'EXPIRED') then lower(p_status)
        else 'was ' || lower(p_status) end
$$;

-- Whether a task or one of its ancestors is a fork, or belongs to a forked run.
create or replace function devart_private.is_part_of_fork(p_task_id uuid)
returns boolean language plpgsql stable
set search_path = pg_catalog, pg_temp set enable_seqscan = off
set enable_hashjoin = off set enable_mergejoin = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
begin
    return exists (
        with recursive line (id, parent_id, run_id) as (
            select t.id, t.parent_task_id, t.workflow_run_id
            from devart.tasks t where t.id = p_task_id
            union
            select t.id, t.parent_task_id, t.workflow_run_id
            from line l join devart.tasks t on t.id = l.parent_id
        )
        select from line l
        where devart_private.root_of_forks(l.id) <> l.id
           or (select r.forked_from is not null from devart.workflow_runs r where r.id = l.run_id));
end
$$;

create or replace function devart_private.emit_task_events(p_ids uuid[])
returns void language plpgsql
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_generic_plan
set enable_seqscan = off set jit = off set max_parallel_workers_per_gather = 0 as $$
begin
    insert into devart_private.webhook_messages (endpoint_id, type, page, data)
    select s.id, k.type, '/tasks/' || t.id, jsonb_build_object(
        'message', format(
            'Task "%s" %s.', t.title, devart_private.outcome_in_words(t.status::text)),
        'task_id', t.id, 'title', t.title, 'status', t.status, 'attempt', t.attempt,
        'agent', (select a.name from devart.agents a where a.id = t.agent_id),
        'error', case when t.status <> 'DONE' then left(t.last_error, 1000) end,
        'run_id', t.workflow_run_id, 'parent_task_id', t.parent_task_id, 'trust', t.trust,
        'is_fork', coalesce(t.replay_of, t.parent_task_id, t.workflow_run_id) is not null
            and devart_private.is_part_of_fork(t.id))
    from devart.tasks t
    cross join lateral (select 'task.' || lower(t.status::text)) k (type)
    cross join lateral devart_private.webhook_subscribers(t.project_id, k.type) s
    where t.id = any (p_ids);
    if found then
        perform devart_private.wake('notify.webhook');
    end if;
end
$$;

create or replace function devart_private.emit_run_event()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_type text := 'run.' || lower(new.status::text);
begin
    perform devart_private.emit_webhook_event(
        new.project_id, v_type, '/runs/' || new.id, jsonb_build_object(
            'message', format('A run of the workflow "%s" %s.',
                w.name, devart_private.outcome_in_words(new.status::text)),
            'run_id', new.id, 'workflow', w.name, 'status', new.status,
            'reason', left(new.reason, 1000), 'is_fork', new.forked_from is not null))
    from devart.workflows w
    where w.id = new.workflow_id
      and exists (select from devart_private.webhook_subscribers(new.project_id, v_type));
    return null;
end
$$;
create or replace trigger runs_emit_event after update of status on devart.workflow_runs
    for each row
    when (old.status <> new.status and new.status in ('COMPLETED', 'FAILED', 'CANCELLED'))
    execute function devart_private.emit_run_event();

create or replace function devart_private.approval_sentence(p_approval devart.approvals)
returns text language sql stable
set search_path = pg_catalog, pg_temp as $$
    select concat_ws(' ',
        case p_approval.subject
            when 'task' then 'Task'
            else format('The %s request', p_approval.subject) end,
        '"' || left(coalesce(p_approval.summary, (
            select t.title from devart.tasks t
            where t.id = p_approval.subject_id and t.project_id = p_approval.project_id)), 200)
            || '"',
        devart_private.outcome_in_words(p_approval.status::text) || '.')
$$;

create or replace function devart_private.emit_approval_event()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_type text := 'approval.' || replace(lower(new.status::text), 'pending', 'requested');
    v_task_id uuid;
    v_title text;
begin
    if new.status = old.status
       or not exists (select from devart_private.webhook_subscribers(new.project_id, v_type)) then
        return null;
    end if;
    select t.id, t.title into v_task_id, v_title from devart.tasks t
    where t.id = new.subject_id and t.project_id = new.project_id;
    perform devart_private.emit_webhook_event(
        new.project_id, v_type,
        coalesce(case when new.status <> 'PENDING' then '/tasks/' || v_task_id end,
            '/inbox?item=' || new.id),
        jsonb_build_object(
            'message', devart_private.approval_sentence(new),
            'approval_id', new.id, 'subject', new.subject, 'status', new.status,
            'task_id', v_task_id, 'title', v_title, 'summary', left(new.summary, 500),
            'amount_usd', coalesce(to_jsonb(new.cost_usd), new.detail -> 'needed_usd'),
            'expires_at', new.expires_at, 'decision', new.decision, 'note', left(new.note, 1000),
            'decided_by', array(
                select v.voter from devart.approval_votes v
                where v.approval_id = new.id and new.status <> 'EXPIRED'
                  and v.approve = (new.status = 'APPROVED')
                order by v.at)));
    return null;
end
$$;
create or replace trigger approvals_emit_event after insert or update of status on devart.approvals
    for each row execute function devart_private.emit_approval_event();

-- Emits the webhook event for an alert. devart-notify adds the message text, which is the same as
-- for Telegram and Slack.
create or replace function devart_private.emit_alert_event()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_data jsonb;
    v_page text;
begin
    if not exists (
        select from devart_private.webhook_endpoints e where e.project_id = new.project_id
    ) then
        return null;
    end if;
    v_data := devart.readable_json(new.payload);
    v_data := case when jsonb_typeof(v_data) = 'object' then v_data else '{}' end
        || jsonb_build_object('kind', new.kind);
    -- Chats show this kind as a question with buttons, so it has no shared sentence.
    if new.kind = 'approval_requested' then
        v_data := v_data || jsonb_build_object('message', (
            select devart_private.approval_sentence(a) from devart.approvals a
            where a.id = (v_data ->> 'approval_id')::uuid));
    end if;
    v_page := coalesce(
        case when new.kind ^@ 'approval' then '/inbox' end,
        '/webhooks/' || (v_data ->> 'endpoint_id'), '/tasks/' || (v_data ->> 'task_id'),
        '/runs/' || (v_data ->> 'run_id'), '/services/' || (v_data ->> 'service_id'), '/');
    perform devart_private.emit_webhook_event(new.project_id, 'alert.' || new.kind, v_page, v_data);
    if new.kind in ('budget_threshold', 'service_suspended') then
        perform devart_private.emit_webhook_event(
            new.project_id, 'budget.threshold', v_page, v_data);
    end if;
    return null;
end
$$;
create or replace trigger alerts_emit_event after insert on devart.alerts
    for each row execute function devart_private.emit_alert_event();
