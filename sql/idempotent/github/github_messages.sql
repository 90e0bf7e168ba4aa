-- Outbox messages for the GitHub bridge (services/github), and their retries after a long outage.
-- Posts are recorded per link, so that a later attempt does not repeat them.

-- Queues a message about a pull request and returns its id. Returns null and queues nothing if no
-- bridge serves the topic or the installation is inactive. As an exception, posts for a suspended
-- installation are held until the suspension ends (say_missed_words).
create or replace function devart_private.message_github(
    p_topic text, p_key text, p_to devart_private.pull_requests, p_message jsonb
)
returns bigint language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_id bigint;
    v_state text;
begin
    -- A reactivation waits for this lock and then sends the missed reports. A locked row is skipped
    -- and the message queued, because its holder may be waiting for a task that the caller has
    -- locked.
    select i.state into v_state from devart_private.github_installations i
    where i.id = p_to.installation_id and i.state <> 'active' for share skip locked;
    if v_state = 'removed'
       or v_state = 'suspended'
          and p_topic not in ('github.check', 'github.comment', 'github.review') then
        return null;
    end if;
    if p_topic = 'github.review' then
        -- The bridge recognizes a posted review by this id. A restore rewinds those of the outbox.
        p_message := p_message || jsonb_build_object('review_id', gen_random_uuid());
    end if;
    v_id := devart_private.put_message(p_topic, p_key, p_message || jsonb_build_object(
        'installation_id', p_to.installation_id, 'repository', p_to.name));
    if v_id is not null then
        insert into devart_private.github_words (outbox_id, place)
        values (v_id, devart_private.github_name(concat_ws(' ', p_topic, p_key, case
            when p_topic = 'github.comment' then p_message ->> 'kind'
            -- A COMMENT review does not supersede an earlier verdict.
            when p_message ->> 'event' = 'COMMENT' then 'COMMENT'
            else p_message ->> 'id' end)));
    end if;
    if v_state is not null then
        update devart_private.outbox o
        set buried_at = now(), next_attempt_at = now(),
            last_error = 'the App''s installation there is suspended'
        where o.id = v_id;
    end if;
    return v_id;
end
$$;

-- Filters dead-lettered messages before a retry: deletes the superseded ones and returns the rest.
-- A superseded review is still posted, but as a COMMENT without its verdict.
create or replace function devart_private.discard_superseded_posts(p_ids bigint[])
returns bigint[] language plpgsql
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_outdated bigint[] := array(
        select w.outbox_id from devart_private.github_words w
        where w.outbox_id = any (p_ids) and exists (
            select from devart_private.github_words n
            where n.place = w.place and n.outbox_id > w.outbox_id));
begin
    if v_outdated = '{}' then
        return p_ids;
    end if;
    delete from devart_private.outbox o
    where o.id = any (v_outdated) and o.buried_at is not null
      and (o.topic <> 'github.review' or o.payload ->> 'event' = 'DISMISS');
    update devart_private.outbox o set payload = o.payload || '{"event": "COMMENT"}'
    where o.id = any (v_outdated) and o.topic = 'github.review' and o.buried_at is not null;
    return array(
        select o.id from devart_private.outbox o where o.id = any (p_ids) order by o.id);
end
$$;

-- Retries messages that were dead-lettered during a long GitHub outage, every 15 minutes for 30
-- days. Messages that GitHub refused are not retried. Returns the number requeued.
create or replace function devart_private.retry_github_words(p_limit int)
returns int language plpgsql
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_topic text;
    v_ids bigint[];
    v_count int;
    v_sum int := 0;
begin
    for v_topic in
        select t.topic
        from jsonb_array_elements_text(devart_private.setting('outbox_topics')) t (topic)
        where t.topic like 'github.%'
    loop
        v_ids := array(
            select o.id from devart_private.outbox o
            where o.topic = v_topic and o.next_attempt_at > o.buried_at
              and o.last_error is distinct from devart_private.restore_reason()
              and o.buried_at < now() - interval '15 minutes'
              and o.created_at > now() - interval '30 days'
              -- Messages from older versions have no row that shows whether they are superseded.
              and (v_topic in ('github.redelivery', 'github.permission') or exists (
                  select from devart_private.github_words w where w.outbox_id = o.id))
            order by o.buried_at limit p_limit);
        continue when v_ids = '{}';
        perform devart_private.lock_outbox_keys(v_topic, v_ids);
        v_ids := devart_private.discard_superseded_posts(v_ids);
        -- The attempt count is kept, so one more failure dead-letters the message again.
        update devart_private.outbox o
        set buried_at = null, next_attempt_at = now()
        where o.id = any (v_ids) and o.next_attempt_at > o.buried_at;
        get diagnostics v_count = row_count;
        v_sum := v_sum + v_count;
        perform devart_private.wake(v_topic) where v_count > 0;
    end loop;
    return v_sum;
end
$$;

-- Whether the link is for an older head, and work on a newer head has posted the comment of this
-- kind. There is only one such comment, and it must stay current.
create or replace function devart_private.has_newer_comment(
    p_link devart_private.github_links, p_to devart_private.pull_requests, p_kind text
)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    select coalesce(p_link.head_sha <> p_to.head_sha, false) and exists (
        select from devart_private.github_links l
        join devart_private.github_said s on s.link_id = l.id
        where l.pull_request_id = p_to.id and l.head_sha <> p_link.head_sha
          and (l.head_sha = p_to.head_sha or l.id > p_link.id)
          and s.what = 'comment' and s.name = p_kind)
$$;

-- Queues a post on a pull request. p_what is comment, check or review, and p_message is the rest of
-- the bridge's message. The caller has locked p_link. A duplicate for that link is skipped, unless
-- it is a dead-lettered comment or check, which is safe to resend. Returns the number of messages
-- queued. It validates nothing, because transactions that end work call it.
create or replace function devart_private.say_on_github(
    p_link devart_private.github_links, p_to devart_private.pull_requests, p_what text,
    p_message jsonb
)
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_key text := case p_what
        when 'check' then format('%s@%s/%s', p_to.name, p_message ->> 'head_sha',
                                 p_message ->> 'kind')
        else devart_private.name_of_pull_request(p_to) end;
    v_digest bytea := sha256(convert_to(p_message::text, 'UTF8'));
    v_name text := case p_what
        when 'review' then encode(v_digest, 'hex') else p_message ->> 'kind' end;
    v_outbox_id bigint;
begin
    if exists (
        select from devart_private.github_said s
        where s.link_id = p_link.id and s.what = p_what and s.name = v_name and s.digest = v_digest
          -- GitHub refuses posts between a suspension and the arrival of its event.
          and (p_what = 'review' or not exists (
              select from devart_private.outbox o
              where o.id = s.outbox_id and o.buried_at is not null))
    ) then
        return 0;
    end if;
    if p_what = 'comment' and devart_private.has_newer_comment(p_link, p_to, v_name) then
        return 0;
    end if;
    v_outbox_id := devart_private.message_github('github.' || p_what, v_key, p_to, p_message);
    if v_outbox_id is null then
        -- follow_missed_checks reports it when the installation is active again.
        update devart_private.github_links l set is_untold = true
        where l.id = p_link.id and p_what = 'check' and exists (
            select from devart_private.github_installations i
            where i.id = p_to.installation_id and i.state <> 'active');
        return 0;
    end if;
    perform devart_private.copy_check_to_group(p_to, g.key, p_message)
    from jsonb_each_text(p_to.merge_groups) g
    where p_what = 'check' and g.value = p_message ->> 'head_sha';
    -- A check without a task replaces that of the commit's reviews, also for a later merge group.
    update devart_private.github_said s
    set outcome = p_message ->> 'conclusion', title = p_message ->> 'title',
        body = p_message ->> 'summary', digest = v_digest
    from devart_private.github_links l
    where p_link.id is null and p_what = 'check' and l.pull_request_id = p_to.id
      and l.head_sha = p_message ->> 'head_sha'
      and s.link_id = l.id and s.what = p_what and s.name = v_name;
    -- Replaying an older dead letter must not overwrite this post.
    delete from devart_private.outbox o using devart_private.github_said s
    where s.link_id = p_link.id and s.what = p_what and s.name = v_name
      and o.id = s.outbox_id and o.buried_at is not null;
    insert into devart_private.github_said as s (
        link_id, what, name, kind, outcome, title, body, comments, digest, outbox_id)
    select
        p_link.id, p_what, v_name, p_message ->> 'kind',
        coalesce(p_message ->> 'event', p_message ->> 'conclusion', p_message ->> 'status'),
        p_message ->> 'title', coalesce(p_message ->> 'body', p_message ->> 'summary'),
        jsonb_array_length(coalesce(p_message -> 'comments', '[]')), v_digest, v_outbox_id
    where p_link.id is not null
    on conflict (link_id, what, name) do update
        set outcome = excluded.outcome, title = excluded.title, body = excluded.body,
            digest = excluded.digest, outbox_id = excluded.outbox_id, at = excluded.at;
    return 1;
end
$$;

-- Queues an update of the check run of this kind for the link's head.
create or replace function devart_private.say_check(
    p_link devart_private.github_links, p_kind text, p_check jsonb
)
returns int language sql
set search_path = pg_catalog, pg_temp as $$
    select devart_private.say_on_github(p_link, p, 'check', p_check || jsonb_build_object(
        'kind', p_kind, 'head_sha', p_link.head_sha,
        'external_id', coalesce(p_link.task_id, p_link.run_id)))
    from devart_private.pull_requests p where p.id = p_link.pull_request_id
$$;
