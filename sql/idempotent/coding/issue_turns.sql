-- The turns of a conversation: starting and cancelling them.

create or replace function devart_private.issue_of_task(p_task_id uuid)
returns devart_private.coding_conversations language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return (
        select i from devart_private.coding_turns u
        join devart_private.coding_conversations i on i.id = u.issue_id
        where u.task_id = p_task_id);
end
$$;

create or replace function devart_private.open_turns(p_issue_id uuid)
returns setof devart_private.coding_turns language sql stable
set search_path = pg_catalog, pg_temp as $$
    select u.* from devart_private.coding_turns u
    where u.issue_id = p_issue_id and u.subject is not null
      and (select t.status from devart.tasks t where t.id = u.task_id)
          <> all (devart_private.finished_statuses())
$$;

-- The newest assignment of a conversation. Its id is null for an issue.
create or replace function devart_private.assignment_of_issue(p_issue_id uuid)
returns devart.tasks language sql stable
set search_path = pg_catalog, pg_temp as $$
    select t.* from devart_private.assignments a join devart.tasks t on t.id = a.task_id
    where a.issue_id = p_issue_id order by a.task_id desc limit 1
$$;

-- The work rule that covers a conversation now, or null.
create or replace function devart_private.rule_of_issue(p_issue devart_private.coding_conversations)
returns devart.github_rules language sql stable
set search_path = pg_catalog, pg_temp as $$
    select r.* from devart_private.rule_of_repository(p_issue.name, 'work') r
    where r.project_id = p_issue.project_id and r.label is not null
      and not devart_private.is_archived(r.project_id)
$$;

-- The columns that callers need to decide, without the change itself, which can be large.
create or replace function devart_private.last_proposal(
    p_task_id uuid, out id uuid, out state text
)
language sql stable
set search_path = pg_catalog, pg_temp as $$
    select p.id, p.state from devart_private.proposals p where p.task_id = p_task_id
    order by p.created_at desc limit 1
$$;

-- Cancels these turns and their child tasks.
create or replace function devart_private.cancel_turns(p_task_ids uuid[], p_reason text)
returns void language sql
set search_path = pg_catalog, pg_temp as $$
    select devart_private.cancel_unfinished(devart_private.lock_task_trees(p_task_ids), p_reason)
$$;

create or replace function devart_private.set_pull_state(
    p_issue_id uuid, p_state text, p_at timestamptz
)
returns void language sql
set search_path = pg_catalog, pg_temp as $$
    select devart_private.cancel_turns(
        array(select u.task_id from devart_private.open_turns(p_issue_id) u),
        format('The pull request was %s.', p_state))
    where p_state <> 'open';
    update devart_private.coding_conversations i
    set pull_state = p_state, pull_updated_at = coalesce(p_at, i.pull_updated_at),
        pull_closed_at = case when p_state = 'closed' then coalesce(i.pull_closed_at, now()) end
    where i.id = p_issue_id;
$$;

create or replace function devart_private.fail_turn(
    p_task_id uuid, p_error text, p_cause text default null, p_line int default null
)
returns void language sql
set search_path = pg_catalog, pg_temp as $$
    update devart_private.coding_turns u set failure_cause = p_cause, failure_line = p_line
    where u.task_id = p_task_id and p_cause is not null;
    update devart.tasks t
    set status = 'FAILED', finished_at = now(), lease_token = null, lease_expires_at = null,
        last_error = left(p_error, 10000)
    where t.id = p_task_id and t.status <> all (devart_private.finished_statuses())
$$;

-- Creates a turn. p_turn has its message, logs and pictures, and its columns of coding_turns.
create or replace function devart_private.insert_issue_turn(p_turn jsonb)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_turn devart_private.coding_turns :=
        jsonb_populate_record(null::devart_private.coding_turns, p_turn);
    v_issue constant devart_private.coding_conversations :=
        (select i from devart_private.coding_conversations i where i.id = v_turn.issue_id);
    v_rule constant devart.github_rules := devart_private.rule_of_issue(v_issue);
    v_parent constant devart.tasks := (
        select a from devart_private.assignment_of_issue(v_issue.id) a
        where a.status not in ('DONE', 'SKIPPED', 'CANCELLED'));
    v_task devart.tasks;
begin
    -- A message about a change can quote its code (turn_privacy.sql).
    if devart_private.withholds_code(v_issue.project_id)
       and (v_turn.is_on_issue is not true or v_issue.is_published) then
        v_turn.withheld_message := (p_turn ->> 'message')::devart.task_description;
        p_turn := p_turn || jsonb_build_object('message', devart_private.withheld_mark());
    end if;
    insert into devart.tasks as t (
        title, description, priority, required_capabilities, payload, trust, repository,
        project_id, conversation, parent_task_id, kind)
    values (
        left(format('%s%s: %s', v_issue.name, '#' || v_issue.number, v_issue.title), 500),
        p_turn ->> 'message', coalesce(v_parent.priority, v_rule.priority),
        v_rule.required_capabilities,
        jsonb_build_object(
            'source', 'github', 'event', 'work', 'kind', v_turn.kind, 'repository', v_issue.name,
            'issue_number', v_issue.number, 'url', v_issue.url, 'sender', v_turn.sender),
        'external', devart_private.github_name(v_issue.name), v_issue.project_id,
        v_issue.conversation, v_parent.id, 'turn')
    returning t.* into v_task;
    v_turn.task_id := v_task.id;
    v_turn.created_at := clock_timestamp();
    v_turn.event_at := coalesce(v_turn.event_at, now());
    v_turn.is_on_issue := v_turn.is_on_issue is true;
    insert into devart_private.coding_turns values (v_turn.*);
    perform devart_private.attach_input(v_task, f)
    from unnest('{logs,pictures}'::text[]) k, jsonb_array_elements(nullif(p_turn -> k, 'null')) f;
    perform devart_private.inherit_inputs(v_turn);
    perform devart_private.copy_file(f, v_task.id) from (
        select distinct on (o.name) o.* from devart_private.assignments a
        join devart_private.files o on o.task_id = a.task_id and o.kind = 'input'
        where a.issue_id = v_issue.id and v_turn.kind <> 'screening' and o.name not in (
            select h.name from devart_private.files h where h.task_id = v_task.id)
        order by o.name, a.task_id desc) s join devart_private.files f using (upload_id);
    -- A task with a parent does not get the project's default by itself.
    perform devart_private.give_task_budget(v_task.id, coalesce(v_rule.budget_usd, (
        select p.task_budget_usd from devart.projects p
        where p.id = v_task.project_id and v_parent.id is not null)));
    perform devart_private.report_turn(v_task);
    return to_jsonb(v_task.id);
end
$$;

-- devart is the creator, because an approver who requests changes must be able to approve them.
create or replace function devart_private.add_issue_turn(p_turn jsonb)
returns uuid language sql
set search_path = pg_catalog, pg_temp as $$
    select (devart_private.as_devart('select devart_private.insert_issue_turn($1)', p_turn)
        #>> '{}')::uuid
$$;

-- Locks a conversation's open turns for a new one, which takes over a change that awaits approval.
create or replace function devart_private.make_way_for_turn(p_issue_id uuid, p_is_message boolean)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.lock_task_trees(
        array(select u.task_id from devart_private.open_turns(p_issue_id) u));
    perform devart_private.return_to_next_turn(p.id)
    from devart_private.open_turns(p_issue_id) u, devart_private.last_proposal(u.task_id) p
    where p.state = 'pending' and p_is_message;
end
$$;

-- Finds or begins the conversation of a message from request_turn. Null if it has ended.
create or replace function devart_private.issue_for_request(
    p_rule devart.github_rules, p_event jsonb, p_title text
)
returns devart_private.coding_conversations language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_key constant text := p_event ->> 'repository_key';
    v_number constant int := p_event ->> 'issue_number';
    v_issue devart_private.coding_conversations :=
        devart_private.open_issue(p_rule.project_id, v_key, v_number);
begin
    if p_event ->> 'issue' is null then
        return (
            select i from devart_private.coding_conversations i
            where i.repository = v_key and i.branch = p_event ->> 'branch'
              and i.project_id = p_rule.project_id);
    elsif v_issue.id is null then
        insert into devart_private.coding_conversations as i (
            project_id, repository, name, number, title, url, conversation, base, branch)
        values (
            p_rule.project_id, v_key, p_event ->> 'repository', v_number,
            coalesce(p_title, 'Untitled'), p_event #>> '{issue,url}',
            format('github:%s#%s', left(p_event ->> 'repository', 180), v_number), p_rule.base,
            -- The random part keeps it apart from every branch of a user.
            format('%sdevart/issue-%s-%s', p_rule.branch_prefix, v_number,
                left(gen_random_uuid()::text, 6)))
        returning i.* into v_issue;
    end if;
    return v_issue;
end
$$;

-- The outcome of a request on a pull request that has no conversation. A command gets a reply.
create or replace function devart_private.refuse_turn_request(p_event jsonb)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_place devart_private.coding_conversations;
begin
    if p_event ->> 'branch' is not null then
        return devart_private.github_answer('ignored', 'its conversation was deleted');
    end if;
    v_place.name := p_event ->> 'repository';
    v_place.number := p_event ->> 'issue_number';
    v_place.installation_id := p_event ->> 'installation_id';
    perform devart_private.message_about_issue('github.comment', v_place, jsonb_build_object(
        'pull_number', v_place.number,
        'kind', 'devart/refusal/' || (p_event #>> array[p_event ->> 'kind', 'id']),
        'body', 'Nothing was started, because devart changes only its own pull requests, for the '
            'issues that it is working on. Comment `/devart` on an issue instead.'));
    return devart_private.github_answer(
        'ignored', 'devart works only on issues, and on the pull requests that it opened');
end
$$;

-- Starts the turn of a message that the bridge has checked. Returns the outcome of its delivery.
create or replace function devart_private.take_turn_request(
    p_event jsonb, p_title text, p_message text
)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_rule constant devart.github_rules :=
        devart_private.rule_of_repository(p_event ->> 'repository', 'work');
    v_is_for_checks constant boolean := p_event ->> 'kind' = 'checks';
    v_issue devart_private.coding_conversations;
    v_checks jsonb;
    v_task_id uuid;
begin
    perform devart_private.lock_check_names(p_event ->> 'repository_key');
    select u.task_id into v_task_id from devart_private.coding_turns u
    where u.subject = p_event ->> 'id' and not p_event ? 'checks';
    if found then
        return devart_private.github_answer('duplicate', 'it already has a turn', v_task_id);
    elsif v_rule.label is null or devart_private.is_archived(v_rule.project_id) then
        return devart_private.github_answer(
            'ignored', 'its rule was removed, or the project of its rule is archived');
    end if;
    -- A cancellation of the assignment then either precedes the turn or cancels it.
    perform from devart_private.coding_conversations i, devart_private.assignment_of_issue(i.id) a
    join devart.tasks t on t.id = a.id
    where i.repository = p_event ->> 'repository_key' and i.branch = p_event ->> 'branch'
    for no key update of t;
    -- The bridge adds pull_state if devart has missed the end of the pull request.
    perform devart_private.set_pull_state(i.id, p_event ->> 'pull_state', null)
    from devart_private.coding_conversations i
    where i.repository = p_event ->> 'repository_key' and i.branch = p_event ->> 'branch'
      and p_event ->> 'pull_state' in ('closed', 'merged') and i.pull_state = 'open';
    v_issue := devart_private.issue_for_request(v_rule, p_event, p_title);
    v_checks := devart_private.turn_for_checks(v_issue.id, p_event);
    if v_issue.id is null then
        return devart_private.refuse_turn_request(p_event);
    elsif v_issue.number is null and p_event ->> 'kind' <> 'comment'
          and not devart_private.is_work_command(p_event #>> '{review,body}')
          and coalesce((devart_private.assignment_of_issue(v_issue.id)).status, 'CANCELLED')
              not in ('WAITING', 'FAILED') then
        return devart_private.github_answer(
            'ignored', 'its assignment has ended: comment /devart to start a turn');
    elsif devart_private.why_no_model(v_issue.id) is not null then
        return devart_private.github_answer('ignored', devart_private.why_no_model(v_issue.id));
    elsif p_event ? 'checks' and v_checks is null then
        return devart_private.github_answer('ignored', 'each failed check already has a turn');
    elsif v_is_for_checks and devart_private.checks_have_used_their_turns(v_issue.id) then
        return devart_private.github_answer(
            'ignored', 'checks have started three turns in a row: comment /devart to continue');
    end if;
    perform devart_private.make_way_for_turn(v_issue.id, not v_is_for_checks);
    update devart_private.coding_conversations i
    set name = p_event ->> 'repository', title = coalesce(p_title, i.title),
        installation_id = (p_event ->> 'installation_id')::bigint
    where i.id = v_issue.id;
    return devart_private.github_answer('accepted', null, devart_private.add_issue_turn(
        jsonb_build_object(
            'issue_id', v_issue.id, 'kind', p_event -> 'kind', 'subject', p_event -> 'id',
            'sender', p_event -> 'login', 'event_at', p_event -> 'at', 'message', p_message,
            'is_on_issue', p_event ->> 'issue' is not null,
            'checked_commit', p_event -> 'head_sha', 'thread_id', p_event -> 'thread_id',
            'pictures', p_event -> 'pictures',
            'unfetched_attachments', p_event -> 'unfetched_attachments',
            'included', p_event -> 'included') || coalesce(v_checks, '{}')));
end
$$;

-- For the bridge. event is the message from request_turn, to which it may add pull_state,
-- thread_id, included, pictures, unfetched_attachments and checks (issue_checks.sql). problem says
-- why no turn starts.
create or replace function devart_private.start_issue_turn(
    event jsonb, title text, message text, problem text
)
returns void language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
#variable_conflict use_variable
declare
    v_answer jsonb;
begin
    perform from devart_private.webhook_deliveries d
    where d.source = 'github' and d.delivery_id = event ->> 'delivery_id' for no key update;
    v_answer := case when message is null or problem is not null
        then devart_private.github_answer('ignored', left(problem, 1000))
        else devart_private.take_turn_request(event, nullif(left(btrim(title), 300), ''), message)
    end;
    update devart_private.webhook_deliveries d
    set status = case v_answer ->> 'status' when 'accepted' then 'accepted' else 'ignored' end,
        task_id = (v_answer ->> 'task_id')::uuid, reason = v_answer ->> 'reason', subject = null
    where d.source = 'github' and d.delivery_id = event ->> 'delivery_id' and d.status = 'ignored'
      and d.task_id is null;
    update devart_private.webhook_deliveries d set project_id = r.project_id
    from devart_private.rule_of_repository(event ->> 'repository', 'work') r
    where d.source = 'github' and d.delivery_id = event ->> 'delivery_id' and d.task_id is null
      and r.id is not null;
end
$$;

-- Whether a turn can reopen a failed assignment. Otherwise it needs its approval, its place in a
-- run or its key again, which only a retry gives it.
create or replace function devart_private.can_reopen(p_assignment devart.tasks)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    select not p_assignment.needs_approval and p_assignment.template_id is null and a.work is null
    from devart_private.assignments a where a.task_id = p_assignment.id
$$;

-- A proposal lasts only while its task waits for it. Errors: 55000 the retry of an old turn,
-- or of one whose assignment cannot reopen.
create or replace function devart_private.follow_issue_turn()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    if old.status = any (devart_private.finished_statuses()) and exists (
        select from devart_private.coding_turns u
        join devart_private.coding_turns l on l.issue_id = u.issue_id
            and l.created_at > u.created_at
        where u.task_id = new.id and l.commit_id is not null and l.kind <> 'trial'
          and ((devart_private.last_proposal(l.task_id)).id is not null
              or l.task_id in (select o.task_id from devart_private.open_turns(u.issue_id) o))
    ) then
        perform devart_private.refuse_argument('task_id', 'A later turn has continued this one, so '
            'it cannot be retried. ' || case when new.payload ->> 'issue_number' is null
                then 'Continue its assignment instead.'
                else 'Comment /devart on the issue instead.' end, '55000');
    elsif old.status = any (devart_private.finished_statuses()) and exists (
        select from devart.tasks t where t.id = new.parent_task_id and t.status <> 'WAITING'
          and (t.status <> 'FAILED' or not devart_private.can_reopen(t))
    ) then
        perform devart_private.refuse_argument('task_id', format('The turn''s assignment has '
            'ended. Retry or continue that instead: %s', new.parent_task_id), '55000');
    elsif new.status not in ('WAITING', 'AWAITING_APPROVAL') then
        perform devart_private.close_proposal(p.id, 'withdrawn', new.last_error)
        from devart_private.last_proposal(new.id) p
        where p.state in ('inspecting', 'pending', 'publishing');
    end if;
    perform devart_private.offer_slots(
        devart_private.concurrency_key_id(new.project_id, new.concurrency_key))
    where old.status in ('WAITING', 'AWAITING_APPROVAL')
      and new.status = any (devart_private.finished_statuses());
    update devart_private.coding_turns u set outage_since = null
    where u.task_id = new.id and u.outage_since is not null
      and new.status not in ('TODO', 'SCHEDULED', 'IN_PROGRESS');
    update devart_private.coding_turns u set failure_cause = null, failure_line = null
    where u.task_id = new.id and u.failure_cause is not null and new.status <> 'FAILED';
    insert into devart_private.changed_assignments
    select a.task_id from devart_private.assignments a
    where a.task_id = new.parent_task_id
      and array[old.status, new.status] && devart_private.finished_statuses();
    perform devart_private.report_turn(new);
    perform devart_private.post_reply(new.id, new.result) where new.status = 'DONE';
    return null;
end
$$;

-- A conversation is deleted with its last turn and assignment. A deleted assignment's turns end.
create or replace function devart_private.forget_issue_turns()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_ids uuid[];
    v_assigned uuid[];
    v_open uuid[];
begin
    with deleted as (
        delete from devart_private.assignments a
        where a.task_id = any (array(select o.id from old_tasks o)) returning a.task_id, a.issue_id
    )
    select array_agg(d.issue_id),
        array_agg(d.issue_id) filter (where o.status in ('WAITING', 'FAILED'))
    into v_assigned, v_open from deleted d join old_tasks o on o.id = d.task_id;
    with deleted as (
        delete from devart_private.coding_turns u
        where u.task_id = any (array(select o.id from old_tasks o)) returning u.issue_id
    )
    select array_agg(d.issue_id) into v_ids from deleted d;
    if v_ids || v_assigned is null then
        return null;
    end if;
    perform devart_private.cancel_turns(
        array(select u.task_id from devart_private.open_turns(i) u), 'Its assignment was deleted.')
    from unnest(v_open) i;
    insert into devart_private.changed_assignments
    select a.task_id from devart_private.assignments a where a.issue_id = any (v_ids);
    delete from devart_private.coding_conversations i
    where i.id = any (v_ids || v_assigned)
      and not exists (select from devart_private.coding_turns u where u.issue_id = i.id)
      and not exists (select from devart_private.assignments a where a.issue_id = i.id);
    return null;
end
$$;
create or replace trigger tasks_forget_issue_turns after delete on devart.tasks
    referencing old table as old_tasks
    for each statement execute function devart_private.forget_issue_turns();
