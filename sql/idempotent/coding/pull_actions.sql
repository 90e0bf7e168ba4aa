-- Requests to mark an assignment's pull request ready, or to update, merge or close it. The bridge
-- carries them out (pull_action_delivery.sql).

-- Locks a conversation's assignments and turns, which protects its reading and its actions.
create or replace function devart_private.lock_conversation(p_issue_id uuid)
returns devart_private.coding_conversations language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.lock_task_trees(array(
        select a.task_id from devart_private.assignments a where a.issue_id = p_issue_id
        union
        select u.task_id from devart_private.open_turns(p_issue_id) u));
    return (select i from devart_private.coding_conversations i where i.id = p_issue_id);
end
$$;

-- The key with which a service account calls, or null.
create or replace function devart_private.my_service_key()
returns text language sql stable
set search_path = pg_catalog, pg_temp as $$
    select case when devart.my_account_id() is not null
        then current_setting('request.jwt.claims')::jsonb ->> 'service_key_id' end
$$;

-- Whether an earlier caller would still pass require_supervisor('tasks') in this project.
create or replace function devart_private.is_still_supervisor(
    p_project_id uuid, p_actor text, p_service_key text
)
returns boolean language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    if p_actor ^@ 'user:' then
        return devart_private.role_in(p_project_id, substr(p_actor, 6)::uuid) <= 'supervisor'
            is true;
    end if;
    return p_actor ^@ 'role:' or exists (
        select from devart_private.service_account_keys k
        join devart.service_accounts a on a.id = k.account_id
        where k.key_id = p_service_key and a.project_id = p_project_id and a.role <= 'supervisor'
          and 'tasks' = any (a.scopes) and k.revoked_at is null
          and (k.expires_at > now()) is not false and (k.issued_by is null
              or devart_private.role_in(a.project_id, k.issued_by) <= 'supervisor'));
end
$$;

-- The stop or pause that covers a conversation's assignment, or null. If there is none, a stop that
-- commits before this transaction makes it fail.
create or replace function devart_private.why_stopped(p_issue_id uuid)
returns text language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.begin_action(
        null, (devart_private.assignment_of_issue(p_issue_id)).id);
    return null;
exception when object_not_in_prerequisite_state then
    return upper(left(sqlerrm, 1)) || rtrim(substr(sqlerrm, 2), '.') || '.';
end
$$;

-- Errors: 22023.
create or replace function devart_private.check_merge_method(p_method text)
returns void language sql
set search_path = pg_catalog, pg_temp as $$
    select devart_private.refuse_argument('method', 'must be squash, merge or rebase')
    where p_method not in ('squash', 'merge', 'rebase')
$$;

-- p_event is request, or the action once it has happened.
create or replace function devart_private.audit_pull_action(
    p_action devart_private.pull_actions, p_event text, p_reason text default null
)
returns void language sql
set search_path = pg_catalog, pg_temp as $$
    insert into devart.audit_log (actor, action, table_name, row_id, after, project_id)
    select p_action.requested_by, p_event, 'pull_requests', p_action.id::text,
        jsonb_strip_nulls(jsonb_build_object(
            'name', concat(i.name, '#' || i.pull_number), 'head', p_action.head,
            'action', nullif(p_action.action, p_event), 'method', p_action.method,
            'order', p_action.order_id, 'reason', p_reason,
            'task_id', (devart_private.assignment_of_issue(i.id)).id)),
        i.project_id
    from devart_private.coding_conversations i where i.id = p_action.issue_id
$$;

-- Hands an action to the bridge. Returns why it cannot, or null.
create or replace function devart_private.send_pull_action(
    p_issue devart_private.coding_conversations, p_id uuid
)
returns text language sql
set search_path = pg_catalog, pg_temp as $$
    select case when not devart_private.message_about_issue(
        'github.pull', p_issue, jsonb_build_object('id', p_id)
    ) then devart_private.why_bridge_is_unavailable(p_issue.host) end
$$;

-- Ends the actions whose messages are gone, so that they can be asked for again.
create or replace function devart_private.end_lost_actions(p_issue_id uuid)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.end_pull_action(
        a.id, case a.state when 'sent' then 'unknown' else 'refused' end,
        'Its message to the bridge was deleted or dead-lettered.')
    from devart_private.pull_actions a
    where a.issue_id = p_issue_id and a.state in ('queued', 'sent')
      and not devart_private.is_action_open(a);
end
$$;

-- Begins an action that the core has allowed. Returns why it cannot, or null. p_request has the
-- action, its method, and who asks for it. The caller has locked the conversation.
create or replace function devart_private.queue_pull_action(
    p_issue devart_private.coding_conversations, p_request devart_private.pull_actions
)
returns text language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_id constant uuid := devart.uuid_v7();
    v_pull constant jsonb :=
        (select r.pull from devart_private.pull_readings r where r.issue_id = p_issue.id);
    v_problem text;
begin
    perform devart_private.end_lost_actions(p_issue.id);
    -- A merge that will be refused cannot stand for this one.
    perform devart_private.end_pull_action(a.id, 'refused', why)
    from devart_private.last_pull_action(p_issue.id, 'merge') a,
        coalesce(case when a.state in ('waiting', 'queued')
            then devart_private.why_request_has_lapsed(a, p_issue) end) why
    where why is not null;
    if (devart_private.last_pull_action(p_issue.id, p_request.action)).state
       in ('waiting', 'queued', 'sent') then
        return null;
    elsif p_request.action = 'update' then
        perform devart_private.add_update_turn(p_issue.id);
    elsif p_request.action <> 'merge' then
        v_problem := devart_private.send_pull_action(p_issue, v_id);
    end if;
    if v_problem is not null then
        return v_problem;
    end if;
    insert into devart_private.pull_actions as a (
        id, issue_id, action, state, head, method, requested_by, service_key, order_id, base_key)
    select v_id, p_issue.id, p_request.action,
        case p_request.action when 'update' then 'done' when 'merge' then 'waiting'
            else 'queued' end,
        v_pull ->> 'head', case when m then p_request.method end, p_request.requested_by,
        p_request.service_key, p_request.order_id,
        case when m then devart_private.base_key(p_issue, v_pull ->> 'base') end
    from coalesce(p_request.action = 'merge') m
    returning a.* into p_request;
    perform devart_private.audit_pull_action(p_request, 'request');
    return case when p_request.action = 'merge' then devart_private.advance_merge(p_issue) end;
end
$$;

-- Cancels a conversation's work, and queues the closing of what it has on GitHub.
create or replace function devart_private.close_conversation(
    p_issue devart_private.coding_conversations, p_request devart_private.pull_actions
)
returns text language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_problem constant text := case when p_issue.is_published
        or exists (select from devart_private.commits_of_issue(p_issue.id))
        then devart_private.queue_pull_action(p_issue, p_request) end;
begin
    if v_problem is null then
        insert into devart_private.abandoned_issues values (p_issue.id) on conflict do nothing;
        perform devart_private.cancel_unfinished(
            array(select a.task_id from devart_private.assignments a where a.issue_id = p_issue.id),
            'A user has closed it.');
        perform devart_private.cancel_turns(
            array(select u.task_id from devart_private.open_turns(p_issue.id) u),
            'A user has closed its assignment.');
    end if;
    return v_problem;
end
$$;

-- Returns why the action is refused, or null. A dry run does the same and undoes it.
create or replace function devart_private.try_pull_action(
    p_issue devart_private.coding_conversations, p_request devart_private.pull_actions,
    p_is_dry_run boolean
)
returns text language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_problem text := devart_private.refusal_of(
        (devart_private.assignment_of_issue(p_issue.id)).id, p_request.action, p_request.method);
begin
    if v_problem is null then
        v_problem := case p_request.action
            when 'close' then devart_private.close_conversation(p_issue, p_request)
            else coalesce(devart_private.why_stopped(p_issue.id),
                devart_private.queue_pull_action(p_issue, p_request)) end;
    end if;
    if p_is_dry_run then
        raise sqlstate 'DV0DR';
    end if;
    return v_problem;
exception when sqlstate 'DV0DR' then
    return v_problem;
end
$$;

-- For maintenance, which has locked the assignment: closes it if its campaign was closed, and lets
-- its merge go on.
create or replace function devart_private.advance_requests(p_assignment_id uuid)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_issue devart_private.coding_conversations;
    v_close devart_private.pull_actions;
begin
    select i.* into v_issue from devart_private.assignments a
    join devart_private.coding_conversations i on i.id = a.issue_id
    where a.task_id = p_assignment_id;
    select 'close', a.due_for into v_close.action, v_close.requested_by
    from devart_private.abandoned_issues a where a.issue_id = v_issue.id and a.due_for is not null
    for no key update;
    if found then
        update devart_private.abandoned_issues a set due_for = null where a.issue_id = v_issue.id;
        insert into devart_private.pull_actions (
            id, issue_id, action, state, requested_by, error, finished_at)
        select devart.uuid_v7(), v_issue.id, 'close', 'refused', v_close.requested_by, why, now()
        from devart_private.try_pull_action(v_issue, v_close, false) why
        where why is not null;
    end if;
    perform devart_private.advance_merge(v_issue) where v_issue.is_published;
end
$$;

-- A refusal because of the assignment's state is a result. Errors: P0002, 22023, 42501.
create or replace function devart.act_on_assignment(
    id uuid, action text, method text default null, dry_run boolean default false
)
returns jsonb language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
#variable_conflict use_variable
declare
    v_issue devart_private.coding_conversations := devart_private.issue_of_assignment(id);
    v_request devart_private.pull_actions;
    v_will_try boolean;
    v_problem text;
begin
    perform devart_private.require_supervisor('tasks');
    perform devart_private.check_merge_method(method);
    if (action in ('ready', 'update', 'merge', 'close')) is not true then
        perform devart_private.refuse_argument('action', 'must be ready, update, merge or close');
    elsif method is not null and action <> 'merge' then
        perform devart_private.refuse_argument('method', 'applies only to the action merge');
    elsif v_issue.id is null or not devart_private.in_project(v_issue.project_id) then
        perform devart_private.refuse_argument(
            'id', format('No assignment has the id %s.', id), 'P0002');
    end if;
    v_issue := devart_private.lock_conversation(v_issue.id);
    select action, method, devart_private.actor(), devart_private.my_service_key()
    into v_request.action, v_request.method, v_request.requested_by, v_request.service_key;
    v_will_try := case when action = 'merge' and v_issue.pull_state = 'open'
        then devart_private.merge_step(v_issue, method, null) ->> 'step' = 'start_trial' end;
    v_problem := devart_private.try_pull_action(v_issue, v_request, dry_run is true);
    -- The refusal may rest on an old reading, for example from before a permission was given.
    update devart_private.pull_readings r set checks_due_at = now()
    where r.issue_id = v_issue.id and v_problem is not null and action = 'merge';
    return jsonb_build_object('accepted', v_problem is null, 'message', coalesce(v_problem, format(
        case action
            when 'ready' then 'devart will mark #%s ready for review.'
            when 'update' then case v_issue.host when 'git'
                then 'A turn will merge the base into its branch.'
                else 'A turn will merge the base into #%s.' end
            when 'merge' then case when v_will_try
                then 'Its base has moved. devart will merge #%s if a runner''s trial passes.'
                else 'devart will merge #%s.' end
            else case when not v_issue.is_published then 'devart will cancel the assignment.'
                when v_issue.host = 'git'
                    then 'devart will cancel the assignment and delete its branch.'
                else 'devart will cancel the assignment and close #%s.' end end,
        v_issue.pull_number)));
end
$$;
