-- Tracks pull requests, ordering events by GitHub's timestamps: their heads, their repository's
-- name, and the changes that make earlier reviews obsolete.

-- The part of a pull request that a reviewing agent starts from. head_repository is null once a
-- fork was deleted.
create or replace function devart_private.github_task_payload(p_payload jsonb)
returns jsonb language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select jsonb_build_object(
        'source', 'github',
        'action', p_payload ->> 'action',
        'repository', p_payload #>> '{repository,full_name}',
        'pull_number', p_payload #> '{pull_request,number}',
        'title', p_payload #>> '{pull_request,title}',
        'body', left(p_payload #>> '{pull_request,body}', 20000),
        'url', left(p_payload #>> '{pull_request,html_url}', 2000),
        'author', p_payload #>> '{pull_request,user,login}',
        'head_sha', p_payload #>> '{pull_request,head,sha}',
        'head_ref', p_payload #>> '{pull_request,head,ref}',
        'head_repository', p_payload #>> '{pull_request,head,repo,full_name}',
        'base_ref', p_payload #>> '{pull_request,base,ref}',
        'additions', p_payload #> '{pull_request,additions}',
        'deletions', p_payload #> '{pull_request,deletions}',
        'changed_files', p_payload #> '{pull_request,changed_files}',
        'installation_id', p_payload #> '{installation,id}'
    )
$$;

create or replace function devart_private.why_draft_waits()
returns text language sql immutable parallel safe
set search_path = pg_catalog, pg_temp as $$
    select 'it is a draft: its review begins when it is ready'
$$;

-- Shortens the key of a repository or pull request to fit an index. A long key is hashed, because
-- truncation could make two keys equal.
create or replace function devart_private.github_name(p_name text)
returns text language sql immutable parallel safe
set search_path = pg_catalog, pg_temp as $$
    select case
        when octet_length(p_name) <= 200 then p_name
        else 'sha256:' || encode(sha256(convert_to(p_name, 'UTF8')), 'hex')
    end
$$;

-- Returns p_name if it is a valid owner/name, else null.
create or replace function devart_private.github_full_name(p_name text)
returns text language sql immutable parallel safe
set search_path = pg_catalog, pg_temp as $$
    select case when p_name ~ '^[A-Za-z0-9._-]{1,100}/[A-Za-z0-9._-]{1,100}$' then p_name end
$$;

-- Returns p_value if it is a positive integer of at most p_digits digits, else null.
create or replace function devart_private.github_integer(p_value jsonb, p_digits int default 9)
returns bigint language sql immutable parallel safe
set search_path = pg_catalog, pg_temp as $$
    select case when p_value::text ~ format('^[1-9][0-9]{0,%s}$', p_digits - 1)
        then p_value::text::bigint end
$$;

-- Parses a GitHub timestamp, in ISO 8601 or Unix seconds. Returns null if it is invalid.
create or replace function devart_private.github_moment(p_value jsonb)
returns timestamptz language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    if p_value #>> '{}' ~ '^20[0-9]{2}-[01][0-9]-[0-3][0-9]T[0-2][0-9]:[0-5][0-9]:[0-5][0-9]Z$' then
        return (p_value #>> '{}')::timestamptz;
    end if;
    return to_timestamp(devart_private.github_integer(p_value, 10));
exception when datetime_field_overflow then
    return null;
end
$$;

-- Returns the key of a delivery's repository: its id, which survives a rename, or else its name.
create or replace function devart_private.github_repository(p_payload jsonb)
returns text language sql immutable parallel safe
set search_path = pg_catalog, pg_temp as $$
    select devart_private.github_name(coalesce(
        p_payload #>> '{repository,id}', p_payload #>> '{repository,full_name}', ''))
$$;

create or replace function devart_private.github_pull_number(p_payload jsonb)
returns text language sql immutable parallel safe
set search_path = pg_catalog, pg_temp as $$
    select devart_private.github_name(coalesce(p_payload #>> '{pull_request,number}', ''))
$$;

-- Returns owner/name#7, the display name of a pull request and the ordering key of its messages.
create or replace function devart_private.name_of_pull_request(
    p_pull_request devart_private.pull_requests
)
returns text language sql immutable parallel safe
set search_path = pg_catalog, pg_temp as $$
    select p_pull_request.name || '#' || p_pull_request.pull_number
$$;

-- Whether an event is older than the last one processed. GitHub's timestamps have whole seconds, so
-- ties need rules. A close wins over a push in the same second. Among pushes, one is older if the
-- known head followed it, or if it followed an earlier head that has already been reviewed.
create or replace function devart_private.is_outdated(
    p_known devart_private.pull_requests, p_payload jsonb, p_at timestamptz
)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    select p_known.updated_at > p_at or p_known.updated_at = p_at
        and p_payload ->> 'action' not in ('closed', 'reopened')
        and (p_known.is_closed or p_known.head_sha not in (e.head, coalesce(e.before, '')) and (
            devart_private.github_name(e.head) is not distinct from p_known.head_before
            or exists (
                select from devart_private.github_links l
                where l.pull_request_id = p_known.id and l.head_sha = e.before)))
    from (
        select p_payload #>> '{pull_request,head,sha}' as head, p_payload ->> 'before' as before
    ) e
$$;

-- Records a pull request event and cancels the reviews that it makes obsolete: those of older
-- heads, or all of them if the base branch changed or the pull request was closed, merged or
-- converted to a draft. why_not is the reason to start no review, if any. The row lock serializes
-- the events of one pull request.
create or replace function devart_private.follow_pull_request(
    p_payload jsonb, out pull_request devart_private.pull_requests, out why_not text
)
language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_action text := p_payload ->> 'action';
    v_head text := p_payload #>> '{pull_request,head,sha}';
    v_repository text := devart_private.github_repository(p_payload);
    v_number text := devart_private.github_pull_number(p_payload);
    v_at timestamptz := coalesce(
        devart_private.github_moment(p_payload #> '{pull_request,updated_at}'), now());
    v_about jsonb := devart_private.github_task_payload(p_payload);
    v_before devart_private.pull_requests;
    v_end text := case
        when v_action = 'converted_to_draft' then 'the pull request is a draft again'
        when v_action = 'closed' and p_payload #>> '{pull_request,merged}' = 'true'
            then 'the pull request was merged'
        when v_action = 'closed' then 'the pull request was closed'
    end;
    v_has_moved boolean;
    v_has_cancelled boolean := false;
begin
    insert into devart_private.pull_requests (repository, number, head_sha, updated_at)
    values (v_repository, v_number, v_head, '-infinity')
    on conflict do nothing;
    select p.* into v_before from devart_private.pull_requests p
    where p.repository = v_repository and p.number = v_number
    for no key update;
    if devart_private.is_outdated(v_before, p_payload, v_at) then
        pull_request := v_before;
        why_not := 'the pull request has changed since';
        return;
    end if;
    v_has_moved := coalesce(v_before.about ->> 'base_ref' <> v_about ->> 'base_ref', false);
    update devart_private.pull_requests p
    set head_sha = v_head, updated_at = v_at, is_closed = v_action = 'closed',
        -- Among events in the same second, trust the one that changes the draft state.
        is_draft = case
            when v_action = 'converted_to_draft' then true
            when v_action in ('synchronize', 'edited') and v_at = p.updated_at then p.is_draft
            else coalesce(p_payload #> '{pull_request,draft}' = 'true', false) end,
        changed_at = case when v_before.head_sha = v_head and not v_has_moved
            then coalesce(p.changed_at, v_at) else v_at end,
        head_before = coalesce(
            devart_private.github_name(p_payload ->> 'before'),
            case when v_before.head_sha = v_head then p.head_before end),
        name = devart_private.github_full_name(p_payload #>> '{repository,full_name}'),
        pull_number = devart_private.github_integer(p_payload #> '{pull_request,number}'),
        installation_id = devart_private.github_integer(p_payload #> '{installation,id}', 18),
        -- A closed pull request starts no review, so its body is not needed.
        about = v_about - case when v_action = 'closed' then 'body' else '' end
    where p.id = v_before.id
    returning p.* into pull_request;
    if v_end is not null or v_has_moved or v_before.head_sha <> v_head then
        v_has_cancelled := devart_private.cancel_reviews(array[v_before.id], coalesce(
            v_end,
            case when v_before.head_sha = v_head then 'the pull request is for another branch' end,
            format('the pull request has a newer head: %s', left(v_head, 100))));
    end if;
    -- Do this after locking the tasks: a claim locks its task and may then request the files again.
    if v_has_moved then
        delete from devart_private.github_files f
        where f.pull_request_id = v_before.id and f.head_sha = v_head;
    end if;
    why_not := case
        when v_end is not null
            then v_end || case when v_has_cancelled then ': its review was cancelled' else '' end
        when pull_request.is_draft then devart_private.why_draft_waits()
    end;
end
$$;

-- Whether the newest review of the pull request's head ended without a result.
create or replace function devart_private.last_review_failed(
    p_pull_request devart_private.pull_requests
)
returns boolean language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return coalesce((
        select devart_private.state_of_work(l) in ('failed', 'timed_out', 'cancelled')
        from devart_private.github_links l
        where l.pull_request_id = p_pull_request.id and l.head_sha = p_pull_request.head_sha
        order by l.id desc limit 1), false);
end
$$;

-- Handles a pull_request event and returns its outcome.
create or replace function devart_private.take_pull_request(p_payload jsonb, p_subject text)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_action text := coalesce(p_payload ->> 'action', '');
    v_followed record;
begin
    if v_action not in (
        'opened', 'reopened', 'synchronize', 'ready_for_review', 'converted_to_draft', 'closed'
    ) and not (v_action = 'edited' and p_payload #> '{changes,base}' is not null) then
        return devart_private.github_answer(
            'ignored', format('no review starts when a pull request is %s', left(v_action, 100)));
    end if;
    perform devart_private.note_installation(p_payload);
    select * into v_followed from devart_private.follow_pull_request(p_payload);
    if v_followed.why_not is not null then
        return devart_private.github_answer('ignored', v_followed.why_not);
    end if;
    -- Reopening is how users retry a review, and two such events can have the same subject.
    if v_action in ('reopened', 'ready_for_review')
       and devart_private.last_review_failed(v_followed.pull_request) then
        update devart_private.webhook_deliveries d set subject = null
        where d.source = 'github' and d.subject = p_subject and d.status = 'accepted';
    end if;
    return devart_private.ask_for_review(
        v_followed.pull_request, (v_followed.pull_request).about, p_subject);
end
$$;

-- Locks and returns the pull request that a delivery names by repository and number, if it is
-- known. It takes the same lock as the pull request's own events.
create or replace function devart_private.known_pull_request(p_payload jsonb, p_number jsonb)
returns devart_private.pull_requests language sql
set search_path = pg_catalog, pg_temp as $$
    select p.* from devart_private.pull_requests p
    where p.repository = devart_private.github_repository(p_payload)
      and p.number = devart_private.github_name(p_number #>> '{}')
    for no key update
$$;

-- Handles a comment. A user with write access requests another review with a comment whose first
-- line is /review. The event proves write access only for the owner: members may be read-only, and
-- private members are not shown as members. For other users the bridge asks GitHub, and
-- answer_for_asker continues.
create or replace function devart_private.take_github_comment(
    p_payload jsonb, p_subject text, p_delivery_id text
)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp set standard_conforming_strings = on as $$
declare
    v_login text := p_payload #>> '{comment,user,login}';
    v_at timestamptz := devart_private.github_moment(p_payload #> '{comment,created_at}');
    v_pull_request devart_private.pull_requests;
    v_why_not text;
begin
    if p_payload ->> 'action' is distinct from 'created'
       or p_payload #> '{issue,pull_request}' is null
       or not coalesce(p_payload #>> '{comment,body}' ~ '^\s*/review[ \t\r]*(\n|$)', false) then
        return devart_private.github_answer(
            'ignored', 'only a new /review comment on a pull request starts a review');
    end if;
    -- Excludes apps, whose logins contain brackets.
    if not coalesce(v_login ~ '^[A-Za-z0-9_-]{1,100}$', false) then
        return devart_private.github_answer(
            'ignored', 'only users with write access to the repository can request a review');
    end if;
    v_pull_request := devart_private.known_pull_request(p_payload, p_payload #> '{issue,number}');
    -- Evaluate once: the obstacle may disappear at any moment, and the user's access is not yet
    -- known.
    v_why_not := devart_private.why_not_again(v_pull_request, v_pull_request.head_sha, v_at);
    if v_why_not is not null then
        return devart_private.github_answer('ignored', v_why_not);
    elsif p_payload #>> '{comment,author_association}' = 'OWNER' then
        return devart_private.ask_once_more(
            v_pull_request, v_pull_request.head_sha, v_login, p_subject, v_at);
    end if;
    return devart_private.github_answer('ignored', format(
        case when devart_private.message_github(
            'github.permission', p_delivery_id, v_pull_request,
            jsonb_build_object('delivery_id', p_delivery_id, 'login', v_login)) is null
            then 'no GitHub bridge can check whether %s may write to the repository'
            else 'checking with GitHub whether %s may write to the repository' end, v_login));
end
$$;

-- Starts the review that a comment requested, if its author has write access. permission is
-- GitHub's name for the author's access, or null if the lookup failed, with the reason in problem.
-- Called by the bridge.
create or replace function devart_private.answer_for_asker(
    delivery_id text, login text, permission text, problem text default null
)
returns void language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_delivery devart_private.webhook_deliveries;
    v_pull_request devart_private.pull_requests;
    v_answer jsonb;
begin
    select d.* into v_delivery from devart_private.webhook_deliveries d
    where d.source = 'github' and d.delivery_id = answer_for_asker.delivery_id
      and d.event = 'issue_comment' and d.status = 'ignored' and d.task_id is null
    for no key update;
    if not found then
        return;
    elsif answer_for_asker.permission in ('admin', 'maintain', 'write') then
        select p.* into v_pull_request from devart_private.pull_requests p
        where lower(p.name) = lower(v_delivery.repository)
          and p.pull_number = v_delivery.pull_number
        order by p.updated_at desc limit 1;
        perform devart_private.lock_check_names(v_pull_request.repository);
        select p.* into v_pull_request from devart_private.pull_requests p
        where p.id = v_pull_request.id
        for no key update;
        v_answer := devart_private.ask_once_more(
            v_pull_request, v_pull_request.head_sha, left(answer_for_asker.login, 100),
            v_delivery.subject, v_delivery.commented_at);
    else
        v_answer := devart_private.github_answer('ignored', coalesce(
            'could not check write access to the repository: '
                || left(answer_for_asker.problem, 500),
            'only users with write access to the repository can request a review'));
    end if;
    update devart_private.webhook_deliveries d
    set status = case v_answer ->> 'status' when 'accepted' then 'accepted' else 'ignored' end,
        task_id = (v_answer ->> 'task_id')::uuid, reason = v_answer ->> 'reason'
    where d.id = v_delivery.id;
end
$$;

-- Handles "Re-run" on one of devart's check runs, or on the check suite.
create or replace function devart_private.take_rerequest(
    p_event text, p_payload jsonb, p_subject text
)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_head text := p_payload #>> array[p_event, 'head_sha'];
    v_pull_request devart_private.pull_requests;
begin
    if p_payload ->> 'action' is distinct from 'rerequested' then
        return devart_private.github_answer(
            -- GitHub sends these to Apps for every push and for each of their check runs.
            case when p_payload ->> 'action' in ('requested', 'created', 'completed')
                then 'ignored' else 'unread' end,
            format('devart ignores a %s that is %s', replace(p_event, '_', ' '),
                   left(p_payload ->> 'action', 100)));
    end if;
    -- Look it up by head commit, because GitHub does not name the pull request of a fork.
    select p.* into v_pull_request from devart_private.pull_requests p
    where p.repository = devart_private.github_repository(p_payload) and p.head_sha = v_head
    order by p.is_closed, exists (
        select from devart_private.github_links l
        where l.pull_request_id = p.id and l.kind = p_payload #>> '{check_run,name}'
    ) desc, p.updated_at desc limit 1
    for no key update;
    return devart_private.ask_once_more(
        v_pull_request, v_head, p_payload #>> '{sender,login}', p_subject);
end
$$;

-- Returns the reason why a review of this head cannot be requested, or null if it can. p_at is the
-- time of the request on GitHub, or null for the present. If the pull request changed after the
-- request and that head has a review, the late event starts no second one.
create or replace function devart_private.why_not_again(
    p_pull_request devart_private.pull_requests, p_head text, p_at timestamptz
)
returns text language sql stable
set search_path = pg_catalog, pg_temp as $$
    select case
        when p_pull_request.about is null or p_pull_request.head_sha <> p_head
            then 'devart has not seen this pull request yet: the next push starts a review'
        when p_pull_request.is_closed then 'the pull request is closed'
        when p_pull_request.is_draft then devart_private.why_draft_waits()
        when p_at < p_pull_request.changed_at and exists (
            select from devart_private.github_links l
            where l.pull_request_id = p_pull_request.id and l.head_sha = p_pull_request.head_sha)
            then 'the pull request has changed since, and that has a review of its own'
    end
$$;

-- Starts a review that a user requested, for the current state of the pull request.
create or replace function devart_private.ask_once_more(
    p_pull_request devart_private.pull_requests, p_head text, p_asked_by text, p_subject text,
    p_at timestamptz default null
)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_why_not text := devart_private.why_not_again(p_pull_request, p_head, p_at);
begin
    if v_why_not is not null then
        return devart_private.github_answer('ignored', v_why_not);
    end if;
    return devart_private.ask_for_review(
        p_pull_request,
        p_pull_request.about || jsonb_build_object('action', 'rerequested', 'asked_by', p_asked_by),
        p_subject);
end
$$;

-- Handles a repository event. A renamed repository keeps its rules. A transferred one does not,
-- because its new owner is not trusted yet.
create or replace function devart_private.follow_repository(p_payload jsonb)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_key text := devart_private.github_repository(p_payload);
    v_name text := devart_private.github_full_name(p_payload #>> '{repository,full_name}');
    v_before text := p_payload #>> '{changes,repository,name,from}';
    v_ids bigint[] := array(
        select p.id from devart_private.pull_requests p where p.repository = v_key
        order by p.id for no key update);
begin
    if p_payload ->> 'action' in ('renamed', 'transferred') and v_name is not null then
        update devart_private.pull_requests p
        -- A new owner has a different installation.
        set name = v_name, installation_id = coalesce(
            devart_private.github_integer(p_payload #> '{installation,id}', 18), p.installation_id)
        where p.id = any (v_ids);
        update devart.github_rules r set repository = v_name, updated_at = now()
        where lower(r.repository) = lower(split_part(v_name, '/', 1) || '/' || v_before)
          and not exists (
              select from devart.github_rules o
              where lower(o.repository) = lower(v_name) and o.event = r.event);
        -- Request the files again: a pending request has the old name, which no row matches.
        perform devart_private.ask_for_files(p, p.head_sha)
        from devart_private.pull_requests p
        where p.id = any (v_ids) and (devart_private.open_review(p)).id is not null;
        return devart_private.github_answer('accepted', format('it is called %s now', v_name));
    elsif p_payload ->> 'action' = 'deleted' then
        perform devart_private.cancel_reviews(v_ids, 'the repository was deleted');
        return devart_private.github_answer('accepted', 'its unfinished work was cancelled');
    end if;
    return devart_private.github_answer(
        'unread', format('devart ignores a repository that is %s',
                         left(p_payload ->> 'action', 100)));
end
$$;
