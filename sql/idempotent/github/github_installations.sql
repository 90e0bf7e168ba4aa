-- Tracks the App's installations from GitHub's events. Nothing is sent to an inactive installation.

-- Notes an installation that a delivery names, in case its own event was missed.
create or replace function devart_private.note_installation(p_payload jsonb)
returns void language sql
set search_path = pg_catalog, pg_temp as $$
    insert into devart_private.github_installations (id, account)
    select i.id, left(p_payload #>> '{repository,owner,login}', 200)
    from devart_private.github_integer(p_payload #> '{installation,id}', 18) i (id)
    where i.id is not null and p_payload #>> '{repository,owner,login}' is not null
    on conflict (id) do nothing
$$;

-- Stores the permissions and events of an installation, as GitHub describes it, for devart doctor.
create or replace function devart_private.record_github_grants(installation jsonb)
returns void language sql security definer
set search_path = pg_catalog, pg_temp as $$
    update devart_private.github_installations i
    set permissions = installation -> 'permissions', events = installation -> 'events'
    where i.id = devart_private.github_integer(installation -> 'id', 18)
      and jsonb_typeof(installation -> 'permissions') = 'object'
      and (i.permissions, i.events)
          is distinct from (installation -> 'permissions', installation -> 'events')
$$;

-- Makes the next maintain() retry the posts that were held during a suspension or that GitHub
-- refused. Called when the App may have gained write access. Superseded posts are not sent again
-- (discard_superseded_posts).
create or replace function devart_private.say_missed_words(p_installation_id bigint)
returns void language sql
set search_path = pg_catalog, pg_temp as $$
    update devart_private.outbox o
    set buried_at = now() - interval '1 hour', next_attempt_at = now(), created_at = now()
    where o.id = any (array(
        select w.id from devart_private.outbox w
        where w.topic in ('github.check', 'github.comment', 'github.review')
          and w.buried_at is not null
          and (w.payload ->> 'installation_id' = p_installation_id::text or exists (
              -- The message may have the id of an earlier installation (adopt_pull_requests).
              select from devart_private.pull_requests p
              where lower(p.name) = lower(w.payload ->> 'repository')
                and p.installation_id = p_installation_id))
        -- A transaction that has locked a message is already resending or replacing it.
        order by w.id for no key update of w skip locked))
$$;

-- Moves pull requests to the new installation id of a reinstalled App. Reviews can then be
-- requested, and running ones reported, before the next push supplies the new id.
create or replace function devart_private.adopt_pull_requests(
    p_installation devart_private.github_installations
)
returns void language sql
set search_path = pg_catalog, pg_temp as $$
    update devart_private.pull_requests p set installation_id = p_installation.id
    where p.id = any (array(
        select o.id
        from devart_private.pull_requests o
        join devart_private.github_installations i on i.id = o.installation_id
        where i.state = 'removed' and lower(i.account) = lower(p_installation.account)
        order by o.id for no key update of o))
$$;

-- Handles an event about an installation or its repositories. Cancels the reviews in repositories
-- to which the App has lost access.
create or replace function devart_private.follow_installation(p_event text, p_payload jsonb)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_id bigint := devart_private.github_integer(p_payload #> '{installation,id}', 18);
    v_account text := left(coalesce(
        p_payload #>> '{installation,account,login}', p_payload #>> '{account,login}'), 200);
    v_action text := coalesce(p_payload ->> 'action', '');
    v_state text;
    v_before devart_private.github_installations;
    v_installation devart_private.github_installations;
    v_lost bigint[];
begin
    if v_id is null then
        return devart_private.github_answer('ignored', 'it names no installation');
    end if;
    select i.* into v_before from devart_private.github_installations i where i.id = v_id
    for no key update;
    v_state := case
        when v_action = 'deleted' and p_event = 'installation' then 'removed'
        when v_action = 'suspend' then 'suspended'
        when v_action = 'unsuspend' then 'active'
        when p_payload #>> '{installation,suspended_at}' is not null then 'suspended'
        -- Not every event includes suspended_at.
        when p_payload -> 'installation' ? 'suspended_at' then 'active'
        else coalesce(v_before.state, 'active') end;
    insert into devart_private.github_installations as i (id, account, state, updated_at)
    values (
        v_id, coalesce(v_account, v_before.account, ''), v_state,
        coalesce(devart_private.github_moment(p_payload #> '{installation,updated_at}'),
                 v_before.updated_at, '-infinity'))
    on conflict (id) do update
        set account = excluded.account, state = excluded.state, updated_at = excluded.updated_at
        -- Events can arrive late and out of order. A removed installation's id is never reused.
        where i.updated_at <= excluded.updated_at and i.state <> 'removed'
    returning i.* into v_installation;
    if not found then
        return devart_private.github_answer('ignored', 'the installation has changed since');
    end if;
    perform devart_private.record_github_grants(p_payload -> 'installation');
    if v_state = 'removed' or p_event = 'installation_repositories' then
        v_lost := array(
            select p.id from devart_private.pull_requests p
            where p.installation_id = v_id and (v_state = 'removed' or p.repository in (
                select r ->> 'id' from jsonb_path_query(p_payload, '$.repositories_removed[*]') r))
            order by p.id for no key update);
    end if;
    -- This also covers a new installation whose event arrives before the old one's removal.
    perform devart_private.adopt_pull_requests(i) from devart_private.github_installations i
    where lower(i.account) = lower(v_installation.account) and i.state = 'active';
    perform devart_private.cancel_reviews(v_lost, 'the App was removed from the repository')
    where v_lost <> '{}';
    if v_state = 'active' and v_action <> 'removed' then
        perform devart_private.say_missed_words(v_id);
    end if;
    return devart_private.github_answer('accepted', format(
        'the installation of %s is %s', v_installation.account, v_installation.state));
end
$$;
