-- What devart knows of pull requests, by GitHub's own time: their heads, how their repository is
-- called, and what outdates the reviews of before.

-- What stood here before links (github_review_per_head.sql) told which work is about which.
drop function if exists
    devart_private.create_review_task(jsonb), devart_private.workflow_of_repository(text),
    devart_private.begin_review(jsonb), devart_private.cancel_reviews(uuid[], text),
    devart_private.github_time(jsonb), devart_private.follow_pull_request(jsonb);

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

-- What names a repository or a pull request, as short as an index wants it: a long text as its
-- digest, since two that begin alike are not the same.
create or replace function devart_private.github_name(p_name text)
returns text language sql immutable parallel safe
set search_path = pg_catalog, pg_temp as $$
    select case
        when octet_length(p_name) <= 200 then p_name
        else 'sha256:' || encode(sha256(convert_to(p_name, 'UTF8')), 'hex')
    end
$$;

-- owner/name; null for what is no name of a repository.
create or replace function devart_private.github_full_name(p_name text)
returns text language sql immutable parallel safe
set search_path = pg_catalog, pg_temp as $$
    select case when p_name ~ '^[A-Za-z0-9._-]{1,100}/[A-Za-z0-9._-]{1,100}$' then p_name end
$$;

-- A whole number above 0 of at most so many digits; null for anything else.
create or replace function devart_private.github_integer(p_value jsonb, p_digits int default 9)
returns bigint language sql immutable parallel safe
set search_path = pg_catalog, pg_temp as $$
    select case when p_value::text ~ format('^[1-9][0-9]{0,%s}$', p_digits - 1)
        then p_value::text::bigint end
$$;

-- A time as GitHub tells it, in ISO 8601 or as seconds; null when it is none that there is.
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

-- The repository of a delivery: its id, which a new name does not change, or else its name.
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

-- How people call a pull request, and messages about it are ordered: owner/name#7.
create or replace function devart_private.name_of_pull_request(
    p_pull_request devart_private.pull_requests
)
returns text language sql immutable parallel safe
set search_path = pg_catalog, pg_temp as $$
    select p_pull_request.name || '#' || p_pull_request.pull_number
$$;

-- Whether an event tells of what a pull request was before the event that was last heard of. GitHub
-- tells whole seconds. Who pushes and closes within one has closed it, whichever event comes first;
-- and of several pushes those are older that another has followed, or that have followed a head
-- which is no longer there.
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

-- Notes a pull request's event and cancels the reviews that it outdates: those of older heads, and
-- all of them once it is for another branch, which makes it another change, or is closed, merged or
-- a draft again. why_not: a reason to begin none. Events of one pull request wait for each other
-- here.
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
        -- Of events of one second, that which changes it knows best.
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
        -- Nobody begins with it any more.
        about = v_about - case when v_action = 'closed' then 'body' else '' end
    where p.id = v_before.id
    returning p.* into pull_request;
    if v_end is not null or v_has_moved or v_before.head_sha <> v_head then
        v_has_cancelled := devart_private.cancel_reviews(array[v_before.id], coalesce(
            v_end,
            case when v_before.head_sha = v_head then 'the pull request is for another branch' end,
            format('the pull request has a newer head: %s', left(v_head, 100))));
    end if;
    -- After the tasks: who takes one may ask for its files again.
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

-- What comes of a pull request's event.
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

-- The pull request that a delivery names by its repository and number, if devart has heard of it;
-- locked, as its own events lock it.
create or replace function devart_private.known_pull_request(p_payload jsonb, p_number jsonb)
returns devart_private.pull_requests language sql
set search_path = pg_catalog, pg_temp as $$
    select p.* from devart_private.pull_requests p
    where p.repository = devart_private.github_repository(p_payload)
      and p.number = devart_private.github_name(p_number #>> '{}')
    for no key update
$$;

-- (Dropped: they did not know the delivery, or when it was asked.)
drop function if exists
    devart_private.take_github_comment(jsonb, text),
    devart_private.ask_once_more(devart_private.pull_requests, text, text, text);

-- What comes of a comment: whoever may write to the repository asks for a review once more by one
-- that begins with the line /review. The event tells that of the owner only: some members may only
-- read, and others are not known as members, who keep that to themselves. So the bridge asks
-- GitHub, and answer_for_asker goes on.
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
    -- (Apps have a login with brackets.)
    if not coalesce(v_login ~ '^[A-Za-z0-9_-]{1,100}$', false) then
        return devart_private.github_answer(
            'ignored', 'only users with write access to the repository can request a review');
    end if;
    v_pull_request := devart_private.known_pull_request(p_payload, p_payload #> '{issue,number}');
    -- Once: what stands against it may go at any moment, and nobody knows yet who asks.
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

-- Begins the review for which somebody has asked by a comment, if he may write to the repository.
-- permission: what he may do there, in GitHub's word; null: nobody knows, as problem says. For the
-- bridge.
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

-- What comes of "Re-run" on a check run of devart's, or on all of them.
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
            -- GitHub tells Apps of these at each push, and of each check run of theirs.
            case when p_payload ->> 'action' in ('requested', 'created', 'completed')
                then 'ignored' else 'unread' end,
            format('devart ignores a %s that is %s', replace(p_event, '_', ' '),
                   left(p_payload ->> 'action', 100)));
    end if;
    -- By its head: of a fork GitHub does not name the pull request.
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

-- Why nobody can ask for a review of this head, or could when he did (p_at, by GitHub's time; null:
-- now); null when he can. What has changed since has a review of its own, if one has begun: a late
-- event asks for no second one.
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

-- Begins a review that somebody asks for, as the pull request stands.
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

-- What comes of a repository's event: under a new name it keeps its rule, but not with a new owner,
-- whom nobody here has trusted yet.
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
        -- A new owner has an installation of his own.
        set name = v_name, installation_id = coalesce(
            devart_private.github_integer(p_payload #> '{installation,id}', 18), p.installation_id)
        where p.id = any (v_ids);
        update devart.github_rules r set repository = v_name, updated_at = now()
        where lower(r.repository) = lower(split_part(v_name, '/', 1) || '/' || v_before)
          and not exists (
              select from devart.github_rules o
              where lower(o.repository) = lower(v_name) and o.event = r.event);
        -- What was asked for under the old name may come back under it.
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
