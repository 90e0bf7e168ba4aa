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

-- Starts an update, or hands another action to the bridge. Returns why it cannot, or null. p_order
-- has a null id for the caller's own request. The caller has locked the conversation.
create or replace function devart_private.queue_pull_action(
    p_issue devart_private.coding_conversations, p_action text, p_method text,
    p_order devart_private.merge_orders
)
returns text language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_id constant uuid := devart.uuid_v7();
    v_problem text;
    v_action devart_private.pull_actions;
begin
    if (devart_private.last_pull_action(p_issue.id, p_action)).state in ('queued', 'sent') then
        return null;
    elsif p_action = 'update' then
        v_problem := devart_private.start_update(p_issue.id);
    elsif not devart_private.message_about_issue(
        'github.pull', p_issue, jsonb_build_object('id', v_id)
    ) then
        v_problem := devart_private.why_github_is_unavailable();
    end if;
    if v_problem is not null then
        return v_problem;
    end if;
    insert into devart_private.pull_actions as a (
        id, issue_id, action, state, head, method, requested_by, service_key, order_id)
    values (
        v_id, p_issue.id, p_action, case p_action when 'update' then 'done' else 'queued' end,
        (select r.pull ->> 'head' from devart_private.pull_readings r
         where r.issue_id = p_issue.id),
        case p_action when 'merge' then p_method end,
        coalesce(p_order.ordered_by, devart_private.actor()),
        case when p_order.id is null then devart_private.my_service_key()
            else p_order.service_key end,
        p_order.id)
    returning a.* into v_action;
    perform devart_private.audit_pull_action(v_action, 'request');
    return null;
end
$$;

-- Why a pull request must not be marked ready or updated, or null.
create or replace function devart_private.why_left_alone(
    p_issue devart_private.coding_conversations
)
returns text language sql
set search_path = pg_catalog, pg_temp as $$
    select case
        when (devart_private.rule_of_issue(p_issue)).id is null
            then format('No work rule of this project covers %s.', p_issue.name)
        when devart_private.has_assignment_ended(p_issue.id)
            then 'Its assignment was cancelled, or has ended.'
        else devart_private.why_stopped(p_issue.id) end
$$;

-- Why a user's request is refused, or null.
create or replace function devart_private.why_action_is_refused(
    p_issue devart_private.coding_conversations, p_action text, p_method text
)
returns text language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_facts constant jsonb := devart_private.pull_state_facts(p_issue);
    v_step jsonb;
begin
    if p_issue.pull_state = 'merged' then
        return 'Its pull request is merged.';
    elsif p_action = 'close' then
        return case when p_issue.pull_state = 'closed'
                and not devart_private.is_abandoned(p_issue.id) then 'Its pull request is closed.'
            when devart_private.has_assignment_ended(p_issue.id) and not exists (
                select from devart_private.commits_of_issue(p_issue.id))
                and p_issue.pull_number is null
                then 'It has ended, and has no branch or pull request.'
            when p_issue.pull_state = 'closed'
                and (devart_private.last_pull_action(p_issue.id, 'close')).state = 'done'
                then 'Its pull request is closed.' end;
    elsif p_issue.pull_state is distinct from 'open' then
        return 'It has no open pull request.';
    elsif p_action = 'merge' then
        v_step := devart_private.merge_step(p_issue, p_method, null, true);
        return case when v_step ->> 'step' = 'merge' then devart_private.why_stopped(p_issue.id)
            else v_step ->> 'detail' end;
    end if;
    return case
        when p_action = 'ready' and v_facts #> '{pull,is_draft}' = 'false' then 'It is not a draft.'
        when p_action = 'update' and 'true' in (v_facts #> '{pull,is_queued}',
            v_facts -> 'is_merging') then 'It is being merged.'
        else devart_private.why_left_alone(p_issue) end;
end
$$;

-- Cancels a conversation's work, and queues the closing of what it has on GitHub.
create or replace function devart_private.close_conversation(
    p_issue devart_private.coding_conversations
)
returns text language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_problem constant text := case when p_issue.pull_number is not null
        or exists (select from devart_private.commits_of_issue(p_issue.id))
        then devart_private.queue_pull_action(p_issue, 'close', null, null) end;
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
    p_issue devart_private.coding_conversations, p_action text, p_method text, p_is_dry_run boolean
)
returns text language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_problem text := devart_private.why_action_is_refused(p_issue, p_action, p_method);
begin
    if v_problem is null then
        v_problem := case p_action when 'close' then devart_private.close_conversation(p_issue)
            else devart_private.queue_pull_action(p_issue, p_action, p_method, null) end;
    end if;
    if p_is_dry_run then
        raise sqlstate 'DV0DR';
    end if;
    return v_problem;
exception when sqlstate 'DV0DR' then
    return v_problem;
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
    v_problem := devart_private.try_pull_action(v_issue, action, method, dry_run is true);
    -- The refusal may rest on an old reading, for example from before a permission was given.
    update devart_private.pull_readings r set checks_due_at = now()
    where r.issue_id = v_issue.id and v_problem is not null and action = 'merge';
    return jsonb_build_object('accepted', v_problem is null, 'message', coalesce(v_problem, format(
        case action
            when 'ready' then 'devart will mark #%s ready for review.'
            when 'update' then 'A turn will merge the base into #%s.'
            when 'merge' then 'devart will merge #%s.'
            else case when v_issue.pull_number is null then 'devart will cancel the assignment.'
                else 'devart will cancel the assignment and close #%s.' end end,
        v_issue.pull_number)));
end
$$;
