-- Comments, reviews and check runs that agents and supervisors post on pull requests.

-- Validates one part of the feedback against its schema and returns it without nulls. Returns null
-- if the part was omitted.
-- Errors: 22023 with the path, such as review.comments[3].line.
create or replace function devart_private.feedback_part(p_field text, p_value jsonb)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp set standard_conforming_strings = on as $$
declare
    v_properties constant jsonb := '{
        "comment": {
            "body": {"type": "string", "minLength": 1, "maxLength": 200000}},
        "check": {
            "status": {"enum": ["in_progress", "completed"]},
            "conclusion": {"enum": ["success", "failure", "neutral", "cancelled", "timed_out",
                                    "action_required"]},
            "title": {"type": "string", "minLength": 1, "maxLength": 250},
            "summary": {"type": "string", "minLength": 1, "maxLength": 200000},
            "details_url": {"type": "string", "pattern": "^https?://", "maxLength": 2000},
            "head_sha": {"type": "string", "pattern": "^[0-9a-f]{40}([0-9a-f]{24})?$"}},
        "review": {
            "event": {"enum": ["COMMENT", "APPROVE", "REQUEST_CHANGES"]},
            "body": {"type": "string", "minLength": 1, "maxLength": 200000},
            "head_sha": {"type": "string", "pattern": "^[0-9a-f]{40}([0-9a-f]{24})?$"},
            "comments": {"type": "array", "maxItems": 300, "items": {
                "type": "object", "additionalProperties": false,
                "required": ["path", "line", "body"],
                "properties": {
                    "path": {"type": "string", "minLength": 1, "maxLength": 4096},
                    "line": {"type": "integer", "minimum": 1, "maximum": 1000000000},
                    "start_line": {"type": "integer", "minimum": 1, "maximum": 1000000000},
                    "side": {"enum": ["RIGHT", "LEFT"]},
                    "body": {"type": "string", "minLength": 1, "maxLength": 65536}}}}}
    }';
    -- The kind appears in an HTML comment and is the name of a check run. The prefix keeps a
    -- manipulated agent from passing a third party's check, which a branch may require by name.
    v_kind constant jsonb := jsonb_build_object('kind', jsonb_build_object(
        'type', 'string', 'maxLength', 60, 'pattern',
        case p_field when 'check' then '^devart/' else '^' end || '[a-z0-9]+([._/-][a-z0-9]+)*$'));
    v_part jsonb;
    v_misfit jsonb;
begin
    if p_value is null or p_value = 'null' then
        return null;
    end if;
    perform devart_private.check_json(p_value, p_field, 786432);
    v_part := jsonb_strip_nulls(p_value);
    v_misfit := devart_private.misfit(jsonb_build_object(
        'type', 'object', 'additionalProperties', false,
        'required', case p_field when 'check' then '[]'::jsonb else '["body"]' end,
        'properties', v_properties -> p_field || v_kind), v_part);
    if v_misfit is not null then
        perform devart_private.refuse_argument(
            p_field || regexp_replace(v_misfit ->> 'path', '[.](\d+)', '[\1]', 'g'),
            v_misfit ->> 'problem');
    end if;
    return v_part;
end
$$;

-- Converts a check to the bridge's format. Errors: 22023 check.conclusion.
create or replace function devart_private.feedback_check(p_check jsonb)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_is_open boolean := p_check ->> 'status' = 'in_progress';
    v_conclusion text := p_check ->> 'conclusion';
    v_title text := coalesce(p_check ->> 'title', case
        when v_is_open then 'Under review'
        else upper(left(v_conclusion, 1)) || replace(substr(v_conclusion, 2), '_', ' ') end);
begin
    if coalesce(v_is_open, false) = (v_conclusion is not null) then
        perform devart_private.refuse_argument(
            'check.conclusion',
            'must be omitted when status is in_progress, and is required otherwise');
    end if;
    return jsonb_build_object(
        'status', coalesce(p_check ->> 'status', 'completed'), 'conclusion', v_conclusion,
        'title', v_title, 'summary', coalesce(p_check ->> 'summary', v_title),
        'details_url', p_check ->> 'details_url');
end
$$;

-- Returns the pull request for feedback that has no task. It may be unknown to devart, but a rule
-- or an installation must cover its repository, or devart must know another pull request there.
-- Errors: 22023 an argument is missing, P0002 no such repository.
create or replace function devart_private.pull_request_to_answer(
    p_repository text, p_pull_number int
)
returns devart_private.pull_requests language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_pull_request devart_private.pull_requests;
begin
    if devart_private.github_full_name(p_repository) is null then
        perform devart_private.refuse_argument('repository', 'must be owner/name');
    elsif p_pull_number is null or p_pull_number < 1 then
        perform devart_private.refuse_argument('pull_number', 'must be a number above 0');
    elsif not devart_private.in_project(devart_private.project_of_repository(p_repository)) then
        perform devart_private.refuse_argument('repository', format(
            'is not covered by a rule or an App installation: %s', p_repository), 'P0002');
    end if;
    select p.* into v_pull_request from devart_private.pull_requests p
    where lower(p.name) = lower(p_repository)
    order by p.pull_number = p_pull_number desc, p.updated_at desc limit 1;
    if v_pull_request.pull_number = p_pull_number then
        return v_pull_request;
    end if;
    if v_pull_request.id is null
       and (devart_private.rule_of_repository(p_repository, 'pull_request')).id is null
       and not exists (
           select from devart_private.github_installations i
           where lower(i.account) = lower(split_part(p_repository, '/', 1)) and i.state = 'active')
    then
        perform devart_private.refuse_argument('repository', format(
            'is not covered by a rule or an App installation: %s', p_repository), 'P0002');
    end if;
    return jsonb_populate_record(null::devart_private.pull_requests, jsonb_build_object(
        'name', p_repository, 'pull_number', p_pull_number, 'installation_id', coalesce(
            v_pull_request.installation_id, (
                select i.id from devart_private.github_installations i
                where lower(i.account) = lower(split_part(p_repository, '/', 1))
                  and i.state = 'active'
                order by i.id desc limit 1))));
end
$$;

-- Locks and returns the link that the caller posts for. An agent must hold the task's lease. A
-- supervisor may name any task, or none.
-- Errors: P0002 no such task or it has no pull request, 22023, 42501, 55P03 not the current lease.
create or replace function devart_private.link_to_speak_for(p_task_id uuid, p_lease_token uuid)
returns devart_private.github_links language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_link devart_private.github_links;
begin
    if p_lease_token is not null then
        perform devart_private.lock_lease(p_task_id, p_lease_token);
    elsif coalesce(devart.my_agent_id(), devart.my_task_id()) is not null then
        raise exception 'an agent can do this only for a task that it has claimed, with '
            'its lease token'
            using errcode = '42501';
    else
        perform devart_private.require_supervisor('tasks');
    end if;
    if p_task_id is null then
        return null;
    end if;
    select l.* into v_link from devart_private.github_links l
    where l.id = (devart_private.link_of_task(p_task_id)).id
      and devart_private.in_project(
          (select t.project_id from devart.tasks t where t.id = p_task_id))
    for no key update;
    if not found then
        perform devart_private.refuse_argument(
            'task_id',
            format('Task %s does not exist or has no pull request.', p_task_id), 'P0002');
    end if;
    return v_link;
end
$$;

-- Renders JSON as readable lines, omitting only nulls and empty lists. Multi-line and nested values
-- are indented below their names, so that no text can be mistaken for another field.
create or replace function devart_private.in_lines(p_json jsonb)
returns text language plpgsql immutable
set search_path = pg_catalog, pg_temp as $$
begin
    return (
        select string_agg(
            p.name || case
                when p.text ~ E'\n' or jsonb_typeof(p.value) in ('object', 'array')
                    then E'\n    ' || replace(p.text, E'\n', E'\n    ')
                else ' ' || p.text end,
            E'\n' order by p.place)
        from (
            select m.*, case when jsonb_typeof(m.value) in ('object', 'array')
                then devart_private.in_lines(m.value) else m.value #>> '{}' end as text
            from (
                select o.key || ':' as name, o.value, o.place
                from jsonb_each(case jsonb_typeof(p_json) when 'object' then p_json end)
                    with ordinality o (key, value, place)
                union all
                select '-', e.value, e.place
                from jsonb_array_elements(case jsonb_typeof(p_json) when 'array' then p_json end)
                    with ordinality e (value, place)
            ) m
            where m.value not in ('null', '[]')
        ) p);
end
$$;

-- Returns the text that an approver must approve: the destination and the full content of each
-- message. last_request_to_post recognizes it by its prefix.
create or replace function devart_private.words_to_approve(
    p_to devart_private.pull_requests, p_comment jsonb, p_review jsonb, p_check jsonb
)
returns text language sql stable
set search_path = pg_catalog, pg_temp as $$
    select concat_ws(
        E'\n', format('Say this on %s:', devart_private.name_of_pull_request(p_to)),
        devart_private.in_lines(jsonb_build_object('comment', p_comment - 'pull_number')),
        devart_private.in_lines(jsonb_build_object('review', p_review - 'pull_number')),
        -- external_id is an internal id, not content.
        devart_private.in_lines(jsonb_build_object('check', p_check - 'external_id')))
$$;

-- Returns the task's approval for exactly this text.
-- Errors: 55000 not approved, with the action to approve in DETAIL; 22023 the text is too long.
create or replace function devart_private.approval_of_words(p_task_id uuid, p_words text)
returns devart.approvals language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_approval devart.approvals;
begin
    select a.* into v_approval from devart.approvals a
    where a.subject_id = p_task_id and a.subject = 'publish' and a.status = 'APPROVED'
      and a.digest = sha256(convert_to(p_words, 'UTF8'))
      and devart_private.has_not_finished_since(p_task_id, a.created_at)
    order by a.id desc limit 1;
    if v_approval.consumed_at is null
       and not coalesce(devart_private.still_counts(v_approval), false) then
        if octet_length(p_words) > 262144 then
            perform devart_private.refuse_argument(
                'approved', 'allows at most 256 KiB of text, because an approver must read it');
        end if;
        raise exception 'this exact text has not been approved'
            using errcode = '55000',
            detail = jsonb_build_object('field', 'approved', 'action', p_words)::text;
    end if;
    return v_approval;
end
$$;

-- Whether the caller may post something that GitHub counts toward a merge. An agent may not if its
-- task has untrusted input and no approval to publish.
create or replace function devart_private.may_allow_merge(p_task_id uuid)
returns boolean language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    if coalesce(devart.my_agent_id(), devart.my_task_id()) is null then
        return true;
    end if;
    return 'publish' <> all (devart.acts_to_approve(p_task_id));
end
$$;

-- Returns the pull request of a link. Errors: 42501 the arguments name a different one.
create or replace function devart_private.pull_request_of_link(
    p_link devart_private.github_links, p_repository text, p_pull_number int
)
returns devart_private.pull_requests language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_pull_request devart_private.pull_requests;
begin
    select p.* into v_pull_request from devart_private.pull_requests p
    where p.id = p_link.pull_request_id;
    -- An agent may still use the repository's previous name.
    if lower(p_repository) not in (
        lower(v_pull_request.name), lower(coalesce(v_pull_request.about ->> 'repository', ''))
    ) or p_pull_number <> v_pull_request.pull_number then
        perform devart_private.refuse_argument(
            'repository',
            format('and pull_number must match the pull request of the task: %s',
                   devart_private.name_of_pull_request(v_pull_request)), '42501');
    end if;
    return v_pull_request;
end
$$;

-- Returns the commit for a check run or review: the link's head, else p_head, else the pull
-- request's head. Errors: 22023 p_head differs from the link's head.
create or replace function devart_private.head_to_judge(
    p_link devart_private.github_links, p_to devart_private.pull_requests, p_field text, p_head text
)
returns text language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    if p_link.head_sha <> p_head then
        perform devart_private.refuse_argument(
            p_field || '.head_sha',
            format('must match the commit of the task: %s', left(p_link.head_sha, 100)));
    end if;
    return coalesce(p_link.head_sha, p_head, p_to.head_sha);
end
$$;

-- Returns the check run name for p_kind, or the default if it is null. If the pull request's check
-- name has a suffix (name_of_check), all its check runs get that suffix.
create or replace function devart_private.name_of_feedback(
    p_link devart_private.github_links, p_kind text
)
returns text language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select case
        when p_kind is null then coalesce(p_link.kind, 'devart/feedback')
        when p_kind = p_link.kind then p_kind
        else p_kind || coalesce(substring(p_link.kind from '^devart/code-review(/.+)$'), '') end
$$;

-- Builds the bridge's check message, in the format of say_check, for a link or for a caller without
-- a task. Errors: 22023 with the path of the field.
create or replace function devart_private.check_to_say(
    p_link devart_private.github_links, p_to devart_private.pull_requests, p_given jsonb
)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_head text := devart_private.head_to_judge(p_link, p_to, 'check', p_given ->> 'head_sha');
    v_check jsonb := devart_private.feedback_check(p_given);
begin
    if p_link.id is null and v_check ->> 'conclusion' is null then
        perform devart_private.refuse_argument(
            'check.status', 'must be completed for a check that has no task');
    elsif v_head is null then
        perform devart_private.refuse_argument(
            'check.head_sha', 'is required because devart has no record of this pull request');
    end if;
    return v_check || jsonb_build_object(
        'kind', devart_private.name_of_feedback(p_link, p_given ->> 'kind'), 'head_sha', v_head,
        'external_id', coalesce(p_link.task_id, p_link.run_id));
end
$$;

-- Builds the bridge's message for a comment or review from the result of feedback_part. Returns
-- null if p_given is null. Errors: 22023 review.head_sha.
create or replace function devart_private.words_to_say(
    p_link devart_private.github_links, p_to devart_private.pull_requests, p_what text,
    p_given jsonb
)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_message jsonb := jsonb_build_object(
        'pull_number', p_to.pull_number, 'kind', coalesce(p_link.kind, 'devart/feedback'))
        || p_given;
begin
    if v_message is null or p_what = 'comment' then
        return v_message;
    end if;
    return '{"event": "COMMENT"}' || v_message || jsonb_build_object(
        'head_sha', devart_private.head_to_judge(p_link, p_to, 'review', p_given ->> 'head_sha'),
        'comments', coalesce((
            select jsonb_agg('{"side": "RIGHT"}' || c.comment order by c.place)
            from jsonb_array_elements(p_given -> 'comments') with ordinality c (comment, place)),
            '[]'));
end
$$;

-- Queues the messages that are not null and returns the number queued. p_approved is their text, if
-- it requires an approval. The approval is consumed atomically with queueing the messages.
-- Errors: 55000 not approved.
create or replace function devart_private.say_as_approved(
    p_link devart_private.github_links, p_to devart_private.pull_requests,
    p_comment jsonb, p_review jsonb, p_check jsonb, p_task_id uuid, p_approved text
)
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_approval devart.approvals;
    v_messages int;
begin
    if p_approved is not null then
        v_approval := devart_private.approval_of_words(p_task_id, p_approved);
        if v_approval.consumed_at is not null then
            -- An earlier attempt of the task has already posted it.
            return 0;
        end if;
    end if;
    update devart_private.github_links l
    set found = case when p_check ->> 'conclusion' is not null
        then p_check - '{kind,head_sha,external_id}'::text[] end
    where l.id = p_link.id and l.kind = p_check ->> 'kind';
    select sum(devart_private.say_on_github(p_link, p_to, m.what, m.message)) into v_messages
    from (values ('comment', p_comment), ('review', p_review), ('check', p_check))
        m (what, message)
    where m.message is not null;
    if v_approval.id is not null and v_messages > 0 then
        perform devart.consume_approval(
            v_approval.id, sha256(convert_to(p_approved, 'UTF8')), completes => true);
    end if;
    return v_messages;
end
$$;

-- Posts feedback on a pull request. At least one of comment, check and review is required. An agent
-- posts for a task that it has claimed, on the pull request of that task or its run. A supervisor
-- can also post without a task, in any repository that a rule or an installation covers. A task
-- token implies task_id and lease_token.
--
-- - comment: {"body"}. There is one comment per kind, whose text is replaced.
-- - check: {"conclusion", "title", "summary", "details_url", "status", "head_sha"}. The conclusion
--   stays when the work ends, unless the work fails or is cancelled. A success dismisses earlier
--   reviews' requests for changes, if the caller may APPROVE.
-- - review: {"body", "event", "comments": [{"path", "line", "body", "start_line", "side"}],
--   "head_sha"}. The comments refer to lines of the diff. For a task with untrusted input, an agent
--   may APPROVE only after the task has an approval to publish.
-- - approved: post only if exactly this content is approved, and consume the approval atomically.
--   Without one, the error's DETAIL has the action to request (request_approval, subject publish).
--   After such a request, an agent can post nothing unapproved for its task except a check status
--   without text.
--
-- Each part may have a kind, which defaults to the task's. A check's kind begins with devart/. With
-- a task, repository and pull_number are optional, and duplicate messages are skipped.
--
-- Returns {"messages": n}, the number queued for the bridge, which is 0 if there is no bridge.
-- Errors: 22023 naming the argument, P0002 no such repository or task, 42501, 55P03 not the current
-- lease, 55000 the task has reached its limit of posts, or the content is not approved.
create or replace function devart.github_feedback(
    repository text, pull_number int, comment jsonb, "check" jsonb, review jsonb,
    task_id uuid default null, lease_token uuid default null, approved boolean default false
)
returns jsonb language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_task_id uuid := coalesce(github_feedback.task_id, devart.my_task_id());
    v_lease_token uuid := coalesce(github_feedback.lease_token, (
        select devart_private.unseal_lease_token(t.lease_token) from devart.tasks t
        where t.id = (select devart.my_task_id())));
    v_link devart_private.github_links := devart_private.link_to_speak_for(
        v_task_id, v_lease_token);
    v_has_asked boolean := v_lease_token is not null
        and devart_private.asks_before_speaking(v_task_id);
    v_comment jsonb := devart_private.feedback_part('comment', github_feedback.comment);
    v_check jsonb := devart_private.feedback_part('check', github_feedback."check");
    v_review jsonb := devart_private.feedback_part('review', github_feedback.review);
    -- A check counts as text if it has more than a status, a conclusion and a commit.
    v_has_words boolean := num_nonnulls(v_comment, v_review) > 0
        or v_check - '{status,conclusion,head_sha}'::text[] <> '{}';
    v_to devart_private.pull_requests;
    v_approved text;
    v_messages int;
begin
    if num_nonnulls(v_comment, v_check, v_review) = 0 then
        perform devart_private.refuse_argument('comment', 'or check or review must be given');
    end if;
    if v_link.id is not null then
        v_to := devart_private.pull_request_of_link(
            v_link, github_feedback.repository, github_feedback.pull_number);
        if 100 <= (select count(*) from devart_private.github_said s where s.link_id = v_link.id)
        then
            perform devart_private.refuse_argument(
                'task_id', 'The task has reached the limit of 100 posts to GitHub.', '55000');
        end if;
    elsif github_feedback.approved then
        perform devart_private.refuse_argument(
            'task_id', 'must be given: approvals belong to a task');
    else
        v_to := devart_private.pull_request_to_answer(
            github_feedback.repository, github_feedback.pull_number);
    end if;
    v_comment := devart_private.words_to_say(v_link, v_to, 'comment', v_comment);
    v_review := devart_private.words_to_say(v_link, v_to, 'review', v_review);
    v_check := case when v_check is not null
        then devart_private.check_to_say(v_link, v_to, v_check) end;
    if github_feedback.approved or v_has_words and v_has_asked then
        v_approved := devart_private.words_to_approve(v_to, v_comment, v_review, v_check);
    elsif v_review ->> 'event' = 'APPROVE' and not devart_private.may_allow_merge(v_task_id) then
        perform devart_private.refuse_argument(
            'review.event',
            'must not be APPROVE for a task with untrusted input unless an approver allows it',
            '42501');
    end if;
    v_messages := devart_private.say_as_approved(
        v_link, v_to, v_comment, v_review, v_check, v_task_id, v_approved);
    if v_check ->> 'kind' = v_link.kind and (case
        when v_review ->> 'event' = 'REQUEST_CHANGES' then false
        when v_lease_token is null then true
        when v_messages = 0 or devart_private.requests_changes(v_link.id) then false
        when v_approved is not null then true
        else not v_has_asked and devart_private.may_allow_merge(v_task_id) end)
    then
        perform devart_private.dismiss_change_requests(v_link, v_check);
    end if;
    return jsonb_build_object('messages', v_messages);
end
$$;
