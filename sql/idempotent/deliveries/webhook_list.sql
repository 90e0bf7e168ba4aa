-- Incoming webhook deliveries: listing, redelivery requests to GitHub, and retention.

-- A delivery is listed in the project of its task, else in that of its repository.
create or replace function devart_private.deliveries_before_update()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    new.project_id := coalesce(
        (select t.project_id from devart.tasks t where t.id = new.task_id),
        case when new.repository is not null then
            devart_private.project_of_repository(new.repository, new.event, new.action) end,
        new.project_id);
    return new;
end
$$;
create or replace trigger deliveries_before_update before update of task_id, repository
    on devart_private.webhook_deliveries
    for each row execute function devart_private.deliveries_before_update();

-- Lists the deliveries of the current project, newest first. In "default", admins of the
-- installation see all. Returns at most max_rows (1 to 1000) with ids below before. reason explains
-- why a delivery created no work, or adds a note about the work that it created.
-- Errors: 22023 max_rows out of range.
create or replace function devart.webhook_deliveries(
    before uuid default null, max_rows int default 50
)
returns table (
    id uuid, source text, delivery_id text, event text, subject text, status text, task_id uuid,
    received_at timestamptz, reason text, repository text, pull_number int, action text,
    redelivery_asked_at timestamptz
)
language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_project_id uuid := devart.current_project();
    v_shows_all boolean := v_project_id = devart.default_project()
        and (not devart_private.is_api_caller() or devart.installation_role() = 'admin');
begin
    perform devart_private.check_max_rows(webhook_deliveries.max_rows);
    if not devart_private.sees_project(v_project_id) then
        return;
    end if;
    return query
    select d.id, d.source, d.delivery_id, d.event, d.subject, d.status, d.task_id, d.received_at,
        d.reason, d.repository, d.pull_number, d.action, r.asked_at
    from devart_private.webhook_deliveries d
    left join devart_private.github_redeliveries r on r.guid = d.delivery_id
    where (v_shows_all or d.project_id = v_project_id)
      and (webhook_deliveries.before is null or d.id < webhook_deliveries.before)
    order by d.id desc limit webhook_deliveries.max_rows;
end
$$;

-- Parses the number of a delivery attempt, or returns null. GitHub's have 19 digits, and so can
-- exceed bigint. The bridge takes any unsigned 64-bit integer.
create or replace function devart_private.github_attempt_number(p_text text)
returns numeric language sql immutable parallel safe
set search_path = pg_catalog, pg_temp as $$
    select case when p_text ~ '^[1-9][0-9]{0,19}$' then
        case when p_text::numeric <= 18446744073709551615 then p_text::numeric end end
$$;

-- Asks GitHub to repeat a delivery, identified by a UUID or a number, regardless of its outcome
-- here. One that already created work creates no more. For supervisors. Those outside "default" can
-- request only the deliveries of their project.
-- Errors: 22023 delivery_id, 55000 there is no GitHub bridge, 42501.
create or replace function devart.redeliver_github(delivery_id text)
returns void language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_number numeric := devart_private.github_attempt_number(redeliver_github.delivery_id);
begin
    perform devart_private.require_supervisor('people');
    if not devart.may_administer('people', 'supervisor') and not exists (
        select from devart_private.webhook_deliveries d
        where d.source = 'github' and d.delivery_id = redeliver_github.delivery_id
          and devart_private.in_project(d.project_id)
    ) then
        perform devart_private.require_installation_admin();
    end if;
    if v_number is null and not coalesce(
        redeliver_github.delivery_id ~* '^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$', false) then
        perform devart_private.refuse_argument(
            'delivery_id', 'must be a GitHub delivery ID: a UUID or a number');
    end if;
    if devart_private.put_message('github.redelivery', null, jsonb_build_object(
        'guid', case when v_number is null then redeliver_github.delivery_id end,
        'delivery_id', v_number)) is null
    then
        perform devart_private.refuse_argument(
            'delivery_id',
            'Redelivery is unavailable because the GitHub bridge has never been started.', '55000');
    end if;
    insert into devart_private.github_redeliveries as r (guid) values (redeliver_github.delivery_id)
    on conflict (guid) do update set asked_at = excluded.asked_at;
end
$$;

-- Queues one redelivery request for each failed delivery that devart has not received. failed maps
-- each guid to the number of an attempt. Queues nothing if maintain() has not run for a minute: the
-- API is then down and would miss them again. Returns the guids queued. Called by the bridge.
-- Errors: 22023 failed.
create or replace function devart_private.github_missed(failed jsonb)
returns text[] language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_asked text[];
begin
    perform devart_private.check_json(github_missed.failed, 'failed', 1048576);
    if jsonb_typeof(github_missed.failed) is distinct from 'object' then
        perform devart_private.refuse_argument('failed', 'must be an object');
    elsif coalesce(devart_private.seconds_since_maintenance() > 60, true)
          or not devart_private.setting('outbox_topics') ? 'github.redelivery' then
        return '{}';
    end if;
    with asked as (
        insert into devart_private.github_redeliveries as r (guid)
        select f.key from jsonb_each(github_missed.failed) f
        where char_length(f.key) between 1 and 200
          and devart_private.github_attempt_number(f.value::text) is not null and not exists (
            select from devart_private.webhook_deliveries d
            where d.source = 'github' and d.delivery_id = f.key)
        order by f.key
        on conflict do nothing
        returning r.guid
    )
    select coalesce(array_agg(a.guid order by a.guid), '{}') into v_asked from asked a;
    perform devart_private.put_message('github.redelivery', a.guid, jsonb_build_object(
        'guid', a.guid, 'delivery_id', github_missed.failed -> a.guid, 'once', true))
    from unnest(v_asked) a (guid);
    return v_asked;
end
$$;

-- Marks a redelivery request as started. Returns false if it already was. Called by the bridge.
create or replace function devart_private.begin_redelivery(guid text)
returns boolean language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    update devart_private.github_redeliveries r set is_begun = true
    where r.guid = begin_redelivery.guid and not r.is_begun;
    return found;
end
$$;

-- Deletes up to p_limit links of deleted work whose end is unreported because the installation is
-- inactive, and that have had no post for 30 days. GitHub itself ends a check run after two weeks.
-- Returns the number deleted.
create or replace function devart_private.forget_untold_links(p_limit int)
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_links int;
begin
    delete from devart_private.github_links l
    where l.id = any (array(
        select o.id from devart_private.github_links o
        where o.is_untold and devart_private.state_of_work(o) = 'gone' and not exists (
            select from devart_private.github_said s
            where s.link_id = o.id and s.at > now() - interval '30 days')
        order by o.id limit p_limit for update skip locked));
    get diagnostics v_links = row_count;
    return v_links;
end
$$;

-- Deletes expired rows, at most p_limit of each kind:
-- - after 30 days: ignored deliveries, changed files, and links (forget_untold_links)
-- - after 60 days: redelivery requests, which GitHub has also discarded by then
-- - after 90 days: the order of posts, unless one of them is still in the outbox
--
-- Accepted deliveries stay, to detect replays, and so do the files of a running review. Returns the
-- number of deliveries, files and links deleted.
create or replace function devart_private.forget_old_deliveries(p_limit int)
returns int language plpgsql
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_deliveries int;
    v_files int;
begin
    delete from devart_private.webhook_deliveries d where d.id in (
        select o.id from devart_private.webhook_deliveries o
        where o.status = 'ignored'
          and o.id < devart_private.first_id_at(now() - interval '30 days')
        order by o.id limit p_limit);
    get diagnostics v_deliveries = row_count;
    delete from devart_private.github_redeliveries r where r.guid in (
        select o.guid from devart_private.github_redeliveries o
        where o.asked_at < now() - interval '60 days' limit p_limit);
    delete from devart_private.github_words w where w.outbox_id in (
        select o.outbox_id from devart_private.github_words o
        where o.at < now() - interval '90 days' and not exists (
            select from devart_private.github_words n
            join devart_private.outbox m on m.id = n.outbox_id
            where n.place = o.place)
        limit p_limit);
    delete from devart_private.github_files f
    where f.ctid = any (array(
        select o.ctid
        from devart_private.github_files o join devart_private.pull_requests p
            on p.id = o.pull_request_id
        where o.fetched_at < now() - interval '30 days'
          and (o.head_sha <> p.head_sha or (devart_private.open_review(p)).id is null)
        limit p_limit));
    get diagnostics v_files = row_count;
    return v_deliveries + v_files + devart_private.forget_untold_links(p_limit);
end
$$;
