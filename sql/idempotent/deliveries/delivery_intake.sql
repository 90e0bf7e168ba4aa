-- Webhook deliveries from GitHub. The receiver of the raw bytes checks the signature (the API, or
-- devart.verify_github_signature). This file processes each delivery once and returns its outcome.
-- Ignored deliveries are recorded too, with the reason.

-- Returns the deduplication key of a delivery that can create work, else null. GitHub's delivery id
-- is outside the signed body, so this key is needed to detect a replay under a new id.
create or replace function devart_private.github_subject(p_event text, p_payload jsonb)
returns text language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select case
        when p_event = 'pull_request' and p_payload ->> 'action' in (
            'opened', 'reopened', 'synchronize', 'ready_for_review', 'edited'
        ) then concat_ws(' ',
            p_payload #>> '{repository,full_name}', '#' || (p_payload #>> '{pull_request,number}'),
            p_payload #>> '{pull_request,head,sha}', p_payload ->> 'action',
            -- A pull request can return to the same head, even within a second.
            left(p_payload #>> '{pull_request,updated_at}', 40), left(p_payload ->> 'before', 100))
        when p_event in ('issue_comment', 'check_run', 'check_suite')
             or not devart_private.reads_github_event(p_event) then concat_ws(' ',
            left(p_payload #>> '{repository,full_name}', 200), p_event, p_payload ->> 'action',
            encode(sha256(convert_to(p_payload::text, 'UTF8')), 'hex'))
    end
$$;

-- Returns the reason why a payload is malformed, or null if it is valid.
create or replace function devart_private.github_misfit(p_event text, p_payload jsonb)
returns text language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select case
        when p_event = 'pull_request' and p_payload #>> '{pull_request,head,sha}' is null
            then 'payload must have pull_request.head.sha'
        when p_event not in ('pull_request', 'ping') and p_payload ->> 'action' is null
             and devart_private.reads_github_event(p_event)
            then 'payload must have action'
        -- The subject is indexed, and index entries are limited in size.
        when octet_length(devart_private.github_subject(p_event, p_payload)) > 2000
            then 'payload must not take more than 2,000 bytes for repository, number and head.sha'
    end
$$;

-- Dispatches an event and returns its outcome. p_problem is the reason why the payload is invalid,
-- if it is. A non-transient error is returned as an unread outcome with the reason.
create or replace function devart_private.take_github_event(
    p_delivery_id text, p_event text, p_payload jsonb, p_subject text, p_problem text
)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_of_issue jsonb;
    v_answer jsonb;
begin
    if p_event in ('pull_request', 'issue_comment', 'check_run', 'check_suite') then
        perform devart_private.lock_check_names(devart_private.github_repository(p_payload));
    end if;
    if p_problem is null then
        v_of_issue := devart_private.take_issue_event(p_delivery_id, p_event, p_payload);
    end if;
    v_answer := case
        when p_event = 'ping'
            then devart_private.github_answer('accepted', 'GitHub reaches devart')
        when p_event = 'merge_group' and p_problem is null
            then devart_private.take_merge_group(p_payload, p_subject)
        when not devart_private.reads_github_event(p_event)
            then devart_private.take_other_event(p_event, p_payload, p_subject, p_problem)
        when p_problem is not null
            then devart_private.github_answer(
                'unread', format('the payload is invalid: %s', left(p_problem, 500)))
        when p_event = 'pull_request'
            then devart_private.take_pull_request(p_payload, p_subject)
        when p_event = 'issue_comment'
            then devart_private.take_github_comment(p_payload, p_subject, p_delivery_id)
        when p_event in ('check_run', 'check_suite')
            then devart_private.take_rerequest(p_event, p_payload, p_subject)
        when p_event = 'repository'
            then devart_private.follow_repository(p_payload)
        else devart_private.follow_installation(p_event, p_payload)
    end;
    return case when v_answer ->> 'status' in ('accepted', 'duplicate') then v_answer
        else coalesce(devart_private.answer_to_replay(p_subject), v_of_issue, v_answer) end;
exception when others then
    if devart_private.is_transient_error(sqlstate) then
        raise;
    end if;
    raise log 'a delivery of the GitHub event % failed with %: %', p_event, sqlstate, sqlerrm;
    return devart_private.github_answer('unread', case sqlstate
        when '22023' then format('the payload is invalid: %s', left(sqlerrm, 500))
        else format('processing failed (%s); see the database log', sqlstate) end);
end
$$;

-- Records the outcome of a delivery. For an unread one it also stores the first 65,536 characters
-- of the payload.
create or replace function devart_private.keep_github_delivery(
    p_delivery_id text, p_event text, p_subject text, p_payload jsonb, p_answer jsonb
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    update devart_private.webhook_deliveries d
    set status = case p_answer ->> 'status' when 'accepted' then 'accepted' else 'ignored' end,
        task_id = (p_answer ->> 'task_id')::uuid, reason = p_answer ->> 'reason', event = p_event,
        subject = p_subject,
        -- The whole payload as text. A JSON string loses its quotes.
        payload = case when p_answer ->> 'status' = 'unread'
            then nullif(left(p_payload #>> '{}', 65536), '{}') end,
        commented_at = devart_private.github_moment(p_payload #> '{comment,created_at}'),
        action = left(p_payload ->> 'action', 100),
        repository = left(p_payload #>> '{repository,full_name}', 200),
        pull_number = devart_private.github_integer(coalesce(
            p_payload #> '{pull_request,number}', p_payload #> '{issue,number}',
            p_payload #> '{check_run,pull_requests,0,number}'))
    where d.source = 'github' and d.delivery_id = p_delivery_id;
end
$$;

-- Processes a verified delivery. Returns status (accepted, duplicate, ignored), task_id and reason.
-- problem is the reason why the payload could not be parsed. The payload is then null, or the
-- available part as a JSON string.
--
-- The delivery and its effects commit together, so a failure does not use up the delivery id. An
-- ignored delivery is processed again when redelivered, unless it was ignored because a review was
-- running.
--
-- Errors: 22023 delivery_id or event is too long, or the payload is rejected. The caller can then
-- pass the start of the payload as a string, with problem set.
create or replace function devart_private.receive_github_delivery(
    delivery_id text, event text, payload jsonb, problem text default null
)
returns jsonb language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_payload jsonb := coalesce(receive_github_delivery.payload, '{}');
    v_problem text := receive_github_delivery.problem;
    v_subject text;
    v_delivery devart_private.webhook_deliveries;
    v_answer jsonb;
begin
    perform devart_private.check_length('delivery_id', receive_github_delivery.delivery_id, 200);
    perform devart_private.check_length('event', receive_github_delivery.event, 100);
    -- Check before converting to text: a number of ten bytes can expand to 131,072 digits.
    perform devart_private.check_json(v_payload, 'payload', 4194304);
    v_problem := coalesce(
        v_problem, devart_private.github_misfit(receive_github_delivery.event, v_payload));
    if v_problem is null then
        v_subject := devart_private.github_subject(receive_github_delivery.event, v_payload);
    end if;
    insert into devart_private.webhook_deliveries (source, delivery_id, event, status)
    values (
        'github', receive_github_delivery.delivery_id, receive_github_delivery.event, 'ignored')
    on conflict do nothing;
    select d.* into v_delivery from devart_private.webhook_deliveries d
    where d.source = 'github' and d.delivery_id = receive_github_delivery.delivery_id
    for no key update;
    if v_delivery.status = 'accepted' or v_delivery.task_id is not null then
        return devart_private.github_answer('duplicate', 'delivered before', v_delivery.task_id);
    end if;
    -- The same event under another id waits, and then finds this one's outcome.
    perform devart_private.take_lock(hashtextextended('devart event ' || v_subject, 0))
    where v_subject is not null;
    v_answer := devart_private.take_github_event(
        receive_github_delivery.delivery_id, receive_github_delivery.event, v_payload, v_subject,
        v_problem);
    perform devart_private.keep_github_delivery(
        receive_github_delivery.delivery_id, receive_github_delivery.event, v_subject, v_payload,
        v_answer);
    return v_answer || case v_answer ->> 'status'
        when 'unread' then '{"status": "ignored"}' else '{}' end::jsonb;
end
$$;
