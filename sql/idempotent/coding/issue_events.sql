-- The webhook events of an issue's conversation. An event that may start a turn goes to the bridge,
-- which checks its sender and gathers its text, and then calls start_issue_turn.

-- The App may have been installed again since the conversation's last event.
create or replace function devart_private.installation_of_issue(
    p_issue devart_private.coding_conversations
)
returns bigint language sql stable
set search_path = pg_catalog, pg_temp as $$
    select coalesce(max(n.id), p_issue.installation_id) from devart_private.github_installations o
    join devart_private.github_installations n on lower(n.account) = lower(o.account)
    where o.id = p_issue.installation_id and o.state = 'removed' and n.state = 'active'
$$;

-- Tells a conversation apart from the others of its repository.
create or replace function devart_private.place_of_issue(
    p_issue devart_private.coding_conversations
)
returns text language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select coalesce(p_issue.number::text, p_issue.branch)
$$;

-- Queues a message about a conversation for the bridge of its host. Returns whether that will get
-- it. A branch takes no comments.
create or replace function devart_private.message_about_issue(
    p_topic text, p_issue devart_private.coding_conversations, p_message jsonb
)
returns boolean language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_to devart_private.pull_requests;
begin
    if p_issue.host = 'git' then
        return p_topic = 'github.comment' or (
            select devart_private.put_message(replace(p_topic, 'github.', 'git.'),
                p_issue.name || '#' || p_issue.branch, p_message || jsonb_build_object(
                    'source', s, 'branch', p_issue.branch, 'is_published', p_issue.is_published))
            from devart_private.git_source_of(p_issue.repository) s where s is not null
        ) is not null;
    end if;
    v_to.name := p_issue.name;
    v_to.installation_id := devart_private.installation_of_issue(p_issue);
    return devart_private.message_github(
        p_topic, p_issue.name || '#' || devart_private.place_of_issue(p_issue), v_to,
        jsonb_build_object(
            'issue_number', p_issue.number, 'branch', p_issue.branch,
            'pull_number', p_issue.pull_number) || p_message) is not null;
end
$$;

create or replace function devart_private.why_bridge_is_unavailable(p_host text)
returns text language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select case p_host when 'git'
        then 'The git bridge is not enabled, or the repository was removed.'
        else 'The GitHub bridge is not enabled, or the App''s installation is not active.' end
$$;

-- How a sentence begins that is about a conversation's pull request, or the branch in its place.
create or replace function devart_private.name_of_pull(p_issue devart_private.coding_conversations)
returns text language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select case p_issue.host when 'git' then 'The branch ' || p_issue.branch
        else concat('Pull request', ' #' || p_issue.pull_number) end
$$;

-- The conversation that a new message on the issue continues, or null.
create or replace function devart_private.open_issue(
    p_project_id uuid, p_repository text, p_number int
)
returns devart_private.coding_conversations language sql stable
set search_path = pg_catalog, pg_temp as $$
    select i.* from devart_private.coding_conversations i
    where i.repository = p_repository and i.number = p_number and i.project_id = p_project_id
      and coalesce(i.pull_state, 'open') = 'open'
    order by i.id desc limit 1
$$;

-- The conversation whose pull request or branch an event is about, or null.
create or replace function devart_private.issue_of_pull_event(p_payload jsonb)
returns devart_private.coding_conversations language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_repository constant text := devart_private.github_repository(p_payload);
    v_number constant int := devart_private.github_integer(
        coalesce(p_payload #> '{pull_request,number}', p_payload #> '{issue,number}'));
    v_branches constant text[] := array[
        case when not devart_private.is_from_fork(devart_private.github_task_payload(p_payload))
            then p_payload #>> '{pull_request,head,ref}' end,
        p_payload #>> '{check_suite,head_branch}',
        p_payload #>> '{check_run,check_suite,head_branch}'
    ] || array(select jsonb_path_query(p_payload, '$.branches[*].name') #>> '{}');
begin
    return (
        select i from devart_private.coding_conversations i
        where i.repository = v_repository and (i.pull_number = v_number
            or i.branch = any (v_branches) and (i.pull_number = v_number) is not false)
        order by i.id desc limit 1);
end
$$;

create or replace function devart_private.is_work_command(p_text text)
returns boolean language sql immutable
set search_path = pg_catalog, pg_temp set standard_conforming_strings = on as $$
    select coalesce(p_text ~* '^\s*/devart([\s:,]|$)', false)
$$;

-- Reads the request for a turn in an event, or returns null. Its id identifies the event.
create or replace function devart_private.turn_request(
    p_event text, p_payload jsonb, p_label text
)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_event constant text := concat_ws('.', p_event, p_payload ->> 'action');
    v_head constant text := coalesce(p_payload #>> array[p_event, 'head_sha'], p_payload ->> 'sha');
    v_issue constant jsonb := case when p_payload #>> '{issue,pull_request}' is null then
        jsonb_build_object(
            'title', left(p_payload #>> '{issue,title}', 1000),
            'body', p_payload #> '{issue,body}',
            'url', left(p_payload #>> '{issue,html_url}', 2000)) end;
begin
    return case
        when v_event = 'issues.labeled' and lower(p_payload #>> '{label,name}') = lower(p_label)
        then jsonb_build_object(
            'kind', 'label', 'id', p_payload #> '{issue,updated_at}', 'issue', v_issue,
            'at', p_payload #> '{issue,updated_at}')
        when v_event = 'issue_comment.created'
            and devart_private.is_work_command(p_payload #>> '{comment,body}')
        then jsonb_build_object(
            'kind', 'comment', 'id', p_payload #> '{comment,id}', 'issue', v_issue,
            'at', p_payload #> '{comment,created_at}', 'comment', jsonb_build_object(
                'id', p_payload #> '{comment,id}', 'body', p_payload #> '{comment,body}'))
        when v_event = 'pull_request_review.submitted'
            and (lower(p_payload #>> '{review,state}') in ('changes_requested', 'commented')
                or devart_private.is_work_command(p_payload #>> '{review,body}'))
            -- With a token instead of an App, devart's own reviews come from a writer.
            and not coalesce(p_payload #>> '{review,body}', '') ^@ '<!-- devart:'
        then jsonb_build_object(
            'kind', 'review', 'id', p_payload #> '{review,id}',
            'at', p_payload #> '{review,submitted_at}', 'review', jsonb_build_object(
                'id', p_payload #> '{review,id}', 'body', p_payload #> '{review,body}',
                'state', p_payload #> '{review,state}'))
        when v_event in ('check_suite.completed', 'check_run.completed')
            and (p_payload #>> array[p_event, 'conclusion'] in ('failure', 'timed_out')
                -- Actions cancels a job that exceeds its time. The bridge finds out why it ended.
                or p_payload #>> array[p_event, 'conclusion'] = 'cancelled'
                    and p_payload #>> array[p_event, 'app', 'slug'] = 'github-actions')
            or v_event = 'status' and p_payload ->> 'state' in ('failure', 'error')
        then jsonb_build_object(
            'kind', 'checks', 'id', v_head, 'head_sha', v_head,
            'check_run_id', devart_private.github_integer(p_payload #> '{check_run,id}', 18),
            'check_suite_id', devart_private.github_integer(p_payload #> '{check_suite,id}', 18))
    end;
end
$$;

-- Passes an event that asks for a turn to the bridge. Returns its outcome, or null if it is no such
-- event.
create or replace function devart_private.request_turn(
    p_delivery_id text, p_event text, p_payload jsonb
)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_name constant text :=
        devart_private.github_full_name(p_payload #>> '{repository,full_name}');
    v_key constant text := devart_private.github_repository(p_payload);
    v_rule constant devart.github_rules := devart_private.rule_of_repository(v_name, 'work');
    v_request constant jsonb := devart_private.turn_request(p_event, p_payload, v_rule.label);
    v_is_on_issue constant boolean := v_request ->> 'issue' is not null;
    v_number constant int := devart_private.github_integer(
        coalesce(p_payload #> '{issue,number}', p_payload #> '{pull_request,number}'));
    v_issue devart_private.coding_conversations;
    v_subject text;
    v_task_id uuid;
begin
    if v_name is null or v_rule.label is null then
        return null;
    elsif v_request is null then
        return case when p_event in ('issues', 'pull_request_review', 'status') then
            devart_private.github_answer('ignored', format(
                'work starts with the label %s, a /devart comment, a review that does not approve '
                'or failed checks', v_rule.label)) end;
    elsif v_is_on_issue then
        v_issue := devart_private.open_issue(v_rule.project_id, v_key, v_number);
        v_issue.number := v_number;
    else
        v_issue := devart_private.issue_of_pull_event(p_payload);
        -- On any other pull request, a command gets an explanation if its sender is a writer.
        if v_issue.id is null and devart_private.is_work_command(
            v_request #>> array[v_request ->> 'kind', 'body']
        ) then
            v_issue.number := v_number;
        end if;
    end if;
    if devart_private.place_of_issue(v_issue) is null
       or v_issue.project_id <> v_rule.project_id then
        return devart_private.github_answer(
            'ignored', 'devart works only on issues, and on the pull requests that it opened');
    elsif v_request ->> 'kind' <> 'checks' and (p_payload #>> '{sender,type}' = 'Bot'
        or coalesce(p_payload #>> '{sender,login}', '') !~ '^[A-Za-z0-9_-]{1,100}$') then
        return devart_private.github_answer('ignored', 'a bot cannot start work');
    end if;
    v_subject := devart_private.github_name(concat_ws(
        ' ', v_key, devart_private.place_of_issue(v_issue), v_request ->> 'kind',
        v_request ->> 'id'));
    select u.task_id into v_task_id from devart_private.coding_turns u where u.subject = v_subject;
    if found and v_request ->> 'kind' <> 'checks' then
        return devart_private.github_answer('duplicate', 'it already has a turn', v_task_id);
    end if;
    perform devart_private.note_installation(p_payload);
    v_issue.name := v_name;
    v_issue.installation_id := devart_private.github_integer(p_payload #> '{installation,id}', 18);
    return devart_private.github_answer('ignored', case when devart_private.message_about_issue(
        'github.turn', v_issue, v_request || jsonb_build_object(
            'id', v_subject, 'delivery_id', p_delivery_id, 'repository_key', v_key,
            'login', left(p_payload #>> '{sender,login}', 100),
            'at', coalesce(devart_private.github_moment(v_request -> 'at'), now()),
            'known', devart_private.included_in_turns(v_issue.id, v_request ->> 'head_sha'),
            'since', (
                select max(u.event_at) from devart_private.coding_turns u
                where u.issue_id = v_issue.id and u.kind in ('label', 'comment')
                  and u.is_on_issue = v_is_on_issue)))
        then 'waiting for the bridge to check it with GitHub'
        else devart_private.why_bridge_is_unavailable('github') end);
end
$$;

-- Follows the pull request of a conversation.
create or replace function devart_private.follow_own_pull_request(p_payload jsonb)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_issue constant devart_private.coding_conversations :=
        devart_private.issue_of_pull_event(p_payload);
    v_at constant timestamptz := coalesce(
        devart_private.github_moment(p_payload #> '{pull_request,updated_at}'), now());
    v_state constant text := case
        when p_payload ->> 'action' = 'reopened' then 'open'
        when p_payload ->> 'action' <> 'closed' then null
        when p_payload #>> '{pull_request,merged}' = 'true' then 'merged' else 'closed' end;
begin
    if v_issue.id is null or v_issue.pull_updated_at > v_at or v_issue.pull_state = 'merged' then
        return;
    elsif p_payload ->> 'action' = 'synchronize' then
        perform devart_private.cancel_turns(array(
            select u.task_id from devart_private.open_turns(v_issue.id) u
            where u.checked_commit = p_payload ->> 'before'
              -- The new head may be this turn's own.
              and (devart_private.last_proposal(u.task_id)).state is distinct from 'publishing'
        ), 'The commit whose checks failed is no longer the head.');
    elsif v_state is not null then
        perform devart_private.set_pull_state(v_issue.id, v_state, v_at);
    end if;
end
$$;

-- Applies an event to conversations. Returns its outcome, or null if it has none for them.
create or replace function devart_private.take_issue_event(
    p_delivery_id text, p_event text, p_payload jsonb
)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_key constant text := devart_private.github_repository(p_payload);
    v_action constant text := p_payload ->> 'action';
    v_open uuid[];
begin
    if p_event = 'pull_request' then
        perform devart_private.follow_own_pull_request(p_payload);
    elsif p_event = 'repository' and v_action = 'renamed' then
        update devart_private.coding_conversations i set name = coalesce(
            devart_private.github_full_name(p_payload #>> '{repository,full_name}'), i.name)
        where i.repository = v_key;
    elsif p_event in ('issues', 'repository') and v_action in ('closed', 'deleted', 'transferred')
    then
        v_open := array(
            select u.task_id
            from devart_private.coding_conversations i, devart_private.open_turns(i.id) u
            where i.repository = v_key and (p_event = 'repository'
                or i.number = devart_private.github_integer(p_payload #> '{issue,number}'))
              -- A late event leaves the turns that followed the issue's reopening.
              and (v_action = 'closed' and u.is_on_issue and u.event_at
                  > devart_private.github_moment(p_payload #> '{issue,updated_at}')) is not true);
        if v_open <> '{}' then
            perform devart_private.cancel_turns(
                v_open, format('The %s was %s.', rtrim(p_event, 's'), v_action));
            return devart_private.github_answer('ignored', 'its unfinished work was cancelled');
        end if;
    end if;
    return devart_private.request_turn(p_delivery_id, p_event, p_payload);
end
$$;
