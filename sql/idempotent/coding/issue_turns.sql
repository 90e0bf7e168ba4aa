-- The turns of an issue's conversation: starting and cancelling them, and the comment on the issue
-- that shows their state.

create or replace function devart_private.issue_of_task(p_task_id uuid)
returns devart_private.issues language sql stable
set search_path = pg_catalog, pg_temp as $$
    select i.* from devart_private.issue_turns u join devart_private.issues i on i.id = u.issue_id
    where u.task_id = p_task_id
$$;

create or replace function devart_private.open_turns(p_issue_id uuid)
returns setof devart_private.issue_turns language sql stable
set search_path = pg_catalog, pg_temp as $$
    select u.* from devart_private.issue_turns u
    where u.issue_id = p_issue_id and u.subject is not null
      and (select t.status from devart.tasks t where t.id = u.task_id)
          <> all (devart_private.finished_statuses())
$$;

-- The work rule that covers a conversation now, or null.
create or replace function devart_private.rule_of_issue(p_issue devart_private.issues)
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
    update devart_private.issues i
    set pull_state = p_state, pull_updated_at = coalesce(p_at, i.pull_updated_at)
    where i.id = p_issue_id;
$$;

create or replace function devart_private.fail_turn(p_task_id uuid, p_error text)
returns void language sql
set search_path = pg_catalog, pg_temp as $$
    update devart.tasks t
    set status = 'FAILED', finished_at = now(), lease_token = null, lease_expires_at = null,
        last_error = left(p_error, 10000)
    where t.id = p_task_id and t.status <> all (devart_private.finished_statuses())
$$;

-- Creates a turn. p_turn has its message and logs, and the columns of issue_turns for its event.
create or replace function devart_private.insert_issue_turn(p_turn jsonb)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_turn devart_private.issue_turns :=
        jsonb_populate_record(null::devart_private.issue_turns, p_turn);
    v_issue constant devart_private.issues :=
        (select i from devart_private.issues i where i.id = v_turn.issue_id);
    v_rule constant devart.github_rules := devart_private.rule_of_issue(v_issue);
    v_task devart.tasks;
begin
    -- A message about a change can quote its code (turn_privacy.sql).
    if devart_private.withholds_code(v_issue.project_id)
       and (v_turn.is_on_issue is not true or v_issue.pull_number is not null) then
        v_turn.withheld_message := (p_turn ->> 'message')::devart.task_description;
        p_turn := p_turn || jsonb_build_object('message', devart_private.withheld_mark());
    end if;
    insert into devart.tasks as t (
        title, description, priority, required_capabilities, payload, trust, repository,
        project_id, conversation)
    values (
        left(format('%s#%s: %s', v_issue.name, v_issue.number, v_issue.title), 500),
        p_turn ->> 'message', v_rule.priority, v_rule.required_capabilities,
        jsonb_build_object(
            'source', 'github', 'event', 'work', 'kind', v_turn.kind, 'repository', v_issue.name,
            'issue_number', v_issue.number, 'url', v_issue.url, 'sender', v_turn.sender),
        'external', devart_private.github_name(v_issue.name), v_issue.project_id,
        v_issue.conversation)
    returning t.* into v_task;
    v_turn.task_id := v_task.id;
    v_turn.created_at := clock_timestamp();
    v_turn.event_at := coalesce(v_turn.event_at, now());
    v_turn.is_on_issue := v_turn.is_on_issue is true;
    insert into devart_private.issue_turns values (v_turn.*);
    perform devart_private.attach_log(v_task, l)
    from jsonb_array_elements(nullif(p_turn -> 'logs', 'null')) l;
    perform devart_private.inherit_logs(v_turn) where v_turn.kind <> 'checks';
    perform devart_private.give_task_budget(v_task.id, v_rule.budget_usd);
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

-- Finds or begins the conversation of a message from request_turn. Null if it has ended.
create or replace function devart_private.issue_for_request(
    p_project_id uuid, p_event jsonb, p_title text
)
returns devart_private.issues language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_key constant text := p_event ->> 'repository_key';
    v_number constant int := p_event ->> 'issue_number';
    v_issue devart_private.issues := devart_private.open_issue(p_project_id, v_key, v_number);
begin
    if p_event ->> 'issue' is null then
        return (
            select i from devart_private.issues i
            where i.repository = v_key and i.branch = p_event ->> 'branch'
              and i.project_id = p_project_id);
    elsif v_issue.id is null then
        insert into devart_private.issues as i (
            project_id, repository, name, number, title, url, conversation, branch)
        values (
            p_project_id, v_key, p_event ->> 'repository', v_number,
            coalesce(p_title, 'Untitled'), p_event #>> '{issue,url}',
            format('github:%s#%s', left(p_event ->> 'repository', 180), v_number),
            -- The random part keeps it apart from every branch of a user.
            format('devart/issue-%s-%s', v_number, left(gen_random_uuid()::text, 6)))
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
    v_place devart_private.issues;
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
    v_issue devart_private.issues;
    v_checks jsonb;
    v_task_id uuid;
begin
    perform devart_private.lock_check_names(p_event ->> 'repository_key');
    select u.task_id into v_task_id from devart_private.issue_turns u
    where u.subject = p_event ->> 'id' and not p_event ? 'checks';
    if found then
        return devart_private.github_answer('duplicate', 'it already has a turn', v_task_id);
    elsif v_rule.label is null or devart_private.is_archived(v_rule.project_id) then
        return devart_private.github_answer(
            'ignored', 'its rule was removed, or the project of its rule is archived');
    end if;
    -- The bridge adds pull_state if devart has missed the end of the pull request.
    perform devart_private.set_pull_state(i.id, p_event ->> 'pull_state', null)
    from devart_private.issues i
    where i.repository = p_event ->> 'repository_key' and i.branch = p_event ->> 'branch'
      and p_event ->> 'pull_state' in ('closed', 'merged') and i.pull_state = 'open';
    v_issue := devart_private.issue_for_request(v_rule.project_id, p_event, p_title);
    v_checks := devart_private.turn_for_checks(v_issue.id, p_event);
    if v_issue.id is null then
        return devart_private.refuse_turn_request(p_event);
    elsif p_event ? 'checks' and v_checks is null then
        return devart_private.github_answer('ignored', 'each failed check already has a turn');
    elsif v_is_for_checks and devart_private.checks_have_used_their_turns(v_issue.id) then
        return devart_private.github_answer(
            'ignored', 'checks have started three turns in a row: comment /devart to continue');
    end if;
    perform devart_private.lock_task_trees(
        array(select u.task_id from devart_private.open_turns(v_issue.id) u));
    perform devart_private.return_to_next_turn(p.id)
    from devart_private.open_turns(v_issue.id) u, devart_private.last_proposal(u.task_id) p
    where p.state = 'pending' and not v_is_for_checks;
    update devart_private.issues i
    set name = p_event ->> 'repository', title = coalesce(p_title, i.title),
        installation_id = (p_event ->> 'installation_id')::bigint
    where i.id = v_issue.id;
    return devart_private.github_answer('accepted', null, devart_private.add_issue_turn(
        jsonb_build_object(
            'issue_id', v_issue.id, 'kind', p_event -> 'kind', 'subject', p_event -> 'id',
            'sender', p_event -> 'login', 'event_at', p_event -> 'at', 'message', p_message,
            'is_on_issue', p_event ->> 'issue' is not null,
            'checked_commit', p_event -> 'head_sha', 'thread_id', p_event -> 'thread_id',
            'included', p_event -> 'included') || coalesce(v_checks, '{}')));
end
$$;

-- For the bridge. event is the message from request_turn, to which it may add pull_state,
-- thread_id, included and checks (issue_checks.sql). problem says why no turn starts.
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

-- The cause of a failure that a maintainer can fix in the repository, or null. An error may contain
-- secrets, so only fixed words and a line number are taken from it.
create or replace function devart_private.public_cause(p_error text)
returns text language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select coalesce(
        '`.github/devart.yml` is invalid at line ' || substring(
            p_error from '^The checkout failed: [.]github/devart[.]yml, line ([0-9]{1,5}):'),
        '`.github/devart.yml` is ' || substring(p_error from
            '^The checkout failed: [.]github/devart[.]yml is '
            '(larger than 64 KiB|not a regular file)'),
        '`' || m.parts[1] || '` in `.github/devart.yml` '
            || coalesce(m.parts[2], 'failed'),
        case when p_error ^@ '--setup failed' then 'The runner''s `--setup` failed'
            when devart_private.names_outage(p_error)
                then 'The model''s provider was still unavailable after a day' end)
    from regexp_match(p_error, '^(setup|services) in [.]github/devart[.]yml failed'
        '(?: [(]it (changed tracked files))?') m (parts)
$$;

-- An agent must claim a turn to decline it. So after a decline, an attempt counts as work only once
-- it has lasted longer than the runner waits for a checkout. After an outage, the provider must
-- also have answered.
create or replace function devart_private.may_be_declined_again(p_task devart.tasks)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    select p_task.status = 'IN_PROGRESS' and exists (
            select from devart_private.issue_turns u where u.task_id = p_task.id and u.is_declined)
        and (p_task.claimed_at > now() - interval '30 seconds'
            or devart_private.outage_deadline(p_task.id) is not null and not exists (
                select from devart.model_calls c
                where c.task_id = p_task.id and c.attempt = p_task.attempt
                  and c.outcome = 'succeeded' and c.replay_of is null))
$$;

-- Updates the comment on the issue. It is public, so it has no costs and no errors.
create or replace function devart_private.report_turn(p_task devart.tasks)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_issue constant devart_private.issues := devart_private.issue_of_task(p_task.id);
    v_state constant text := (devart_private.last_proposal(p_task.id)).state;
    v_is_declined constant boolean :=
        devart_private.is_declined(p_task) or devart_private.may_be_declined_again(p_task);
    v_text constant text := case
        when v_is_declined and devart_private.outage_deadline(p_task.id) is not null
            then 'The model''s provider is unavailable. devart keeps trying for up to a day.'
        when v_is_declined then format('This issue is waiting for an agent that can work on it. '
            '`devart why %s` has the reason.', p_task.id)
        when p_task.status = 'TODO' and p_task.attempt = 0 then 'devart has queued this issue.'
        when p_task.status = 'IN_PROGRESS' then 'An agent is working on this issue.'
        when v_state = 'pending' then 'The agent''s change is waiting for approval.'
        when p_task.status = 'AWAITING_APPROVAL' then 'The agent is waiting for an approval.'
        when v_state = 'published' then 'The agent''s change is published.'
        when p_task.status = 'DONE' then 'The agent finished without a change.' || case
            when (select u.continues from devart_private.issue_turns u
                  where u.task_id = p_task.id) is null then ''
            when not devart_private.has_only_replied(p_task)
                then ' It dropped its earlier, unpublished change.'
            else ' Comment `/devart` to continue with its earlier, unpublished change.' end
        when p_task.status = 'FAILED'
            then coalesce(devart_private.public_cause(p_task.last_error), 'The work failed')
                || ', and devart has the details. Comment `/devart` to try again.'
        when p_task.status <> 'CANCELLED' then null
        when v_state in ('returned', 'outdated') then 'The change has gone back to the agent.'
        when v_state = 'rejected' then 'The agent''s change was not approved.'
        else 'The work was cancelled.'
    end || coalesce(' ' || devart_private.why_not_merged(p_task.id), '')
        || coalesce(' Pull request: #' || v_issue.pull_number, '');
begin
    update devart_private.issue_turns u set is_declined = v_is_declined
    where u.task_id = p_task.id and (u.is_declined is true) <> v_is_declined;
    update devart_private.issue_turns u set reported = v_text
    where u.task_id = p_task.id and v_text <> coalesce(u.reported, '') and not exists (
        select from devart_private.open_turns(u.issue_id) e where e.created_at < u.created_at);
    if found then
        perform devart_private.message_about_issue('github.comment', v_issue, jsonb_build_object(
            'pull_number', v_issue.number, 'kind', 'devart/work', 'body', v_text));
    end if;
end
$$;

-- For maintenance: reports the declined turns that an agent is now working on.
create or replace function devart_private.report_accepted_turns(p_limit int)
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_task devart.tasks;
    v_count int := 0;
begin
    for v_task in
        select t.* from devart.tasks t
        where t.id = any (array(
                select u.task_id from devart_private.issue_turns u where u.is_declined))
          and t.status = 'IN_PROGRESS' and not devart_private.may_be_declined_again(t)
        order by t.id limit p_limit for no key update skip locked
    loop
        perform devart_private.report_turn(v_task);
        v_count := v_count + 1;
    end loop;
    return v_count;
end
$$;

-- A proposal lasts only while its task waits for it. Errors: 55000 the retry of an old turn.
create or replace function devart_private.follow_issue_turn()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    if new.status = old.status then
        return null;
    elsif old.status = any (devart_private.finished_statuses()) and exists (
        select from devart_private.issue_turns u
        join devart_private.issue_turns l on l.issue_id = u.issue_id and l.created_at > u.created_at
        where u.task_id = new.id and l.commit_id is not null
          and ((devart_private.last_proposal(l.task_id)).id is not null
              or l.task_id in (select o.task_id from devart_private.open_turns(u.issue_id) o))
    ) then
        perform devart_private.refuse_argument('task_id', 'A later turn has continued this one, so '
            'it cannot be retried. Comment /devart on the issue instead.', '55000');
    elsif new.status not in ('WAITING', 'AWAITING_APPROVAL') then
        perform devart_private.close_proposal(p.id, 'withdrawn', new.last_error)
        from devart_private.last_proposal(new.id) p
        where p.state in ('inspecting', 'pending', 'publishing');
    end if;
    perform devart_private.offer_slots(
        devart_private.concurrency_key_id(new.project_id, new.concurrency_key))
    where old.status in ('WAITING', 'AWAITING_APPROVAL')
      and new.status = any (devart_private.finished_statuses());
    update devart_private.issue_turns u set outage_since = null
    where u.task_id = new.id and u.outage_since is not null
      and new.status not in ('TODO', 'SCHEDULED', 'IN_PROGRESS');
    perform devart_private.report_turn(new);
    perform devart_private.post_reply(new.id, new.result) where new.status = 'DONE';
    return null;
end
$$;
create or replace trigger tasks_follow_issue_turn after update of status on devart.tasks
    for each row when (new.conversation ^@ 'github:')
    execute function devart_private.follow_issue_turn();

-- A conversation is deleted with its last turn.
create or replace function devart_private.forget_issue_turns()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_ids uuid[];
begin
    with deleted as (
        delete from devart_private.issue_turns u
        where u.task_id = any (array(select o.id from old_tasks o)) returning u.issue_id
    )
    select array_agg(d.issue_id) into v_ids from deleted d;
    delete from devart_private.issues i
    where i.id = any (v_ids)
      and not exists (select from devart_private.issue_turns u where u.issue_id = i.id);
    return null;
end
$$;
create or replace trigger tasks_forget_issue_turns after delete on devart.tasks
    referencing old table as old_tasks
    for each statement execute function devart_private.forget_issue_turns();
