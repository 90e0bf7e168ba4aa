-- The bridge's report about itself, and the events that it reads from the delivery log of an App
-- without a public URL. GitHub's API has authenticated them, so they have no signature.

-- For the bridge: stores how it is connected, and returns its progress in the delivery log. A null
-- is_polling or polled_until keeps the stored one.
create or replace function devart_private.report_github_bridge(
    credential text, is_demo boolean, is_polling boolean, polled_until timestamptz,
    host text default null
)
returns devart_private.github_bridge language sql security definer
set search_path = pg_catalog, pg_temp as $$
    insert into devart_private.github_bridge as b (
        credential, is_demo, is_polling, polling_since, polled_until, host)
    values (
        credential, is_demo, is_polling is true,
        -- GitHub's times can be whole seconds.
        case when is_polling then date_trunc('second', now()) end, polled_until, host)
    on conflict (is_only) do update
    set credential = excluded.credential, is_demo = excluded.is_demo, seen_at = now(),
        is_polling = excluded.credential = 'app'
            and coalesce(report_github_bridge.is_polling, b.is_polling),
        polling_since = coalesce(b.polling_since, excluded.polling_since),
        host = coalesce(excluded.host, b.host),
        polled_until = coalesce(excluded.polled_until, b.polled_until)
    returning b.*
$$;

-- Whether take_github_event could act on an event of this kind.
create or replace function devart_private.may_use_github_event(p_event text, p_action text)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    select case
        when p_event in ('check_run', 'check_suite') then p_action = 'rerequested'
        when p_event = 'issue_comment' then p_action = 'created'
        when p_event = 'issues' then p_action in ('labeled', 'closed', 'deleted', 'transferred')
        else p_event = 'merge_group' or devart_private.reads_github_event(p_event)
    end is true or exists (
        select from devart.github_rules r
        where r.event in (p_event, e.name) or r.event = 'work' and e.name in (
            'check_run.completed', 'check_suite.completed', 'pull_request_review.submitted',
            'status'))
    from concat_ws('.', p_event, p_action) e (name)
$$;

-- For the bridge: returns the guids of the listed events ({guid, event, action}) whose payloads it
-- must fetch. Those of no use are recorded as ignored, so that a later rule does not apply to them.
-- Errors: 22023 listed.
create or replace function devart_private.github_deliveries_to_read(listed jsonb)
returns text[] language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_guids text[];
begin
    perform devart_private.check_json(github_deliveries_to_read.listed, 'listed', 1048576);
    with unrecorded as materialized (
        select l.*, devart_private.may_use_github_event(l.event, l.action) as is_needed
        from jsonb_to_recordset(github_deliveries_to_read.listed)
            l (guid text, event text, action text)
        where char_length(l.guid) between 1 and 200 and char_length(l.event) between 1 and 100
          and not exists (
            select from devart_private.webhook_deliveries d
            where d.source = 'github' and d.delivery_id = l.guid)
    ), ignored as (
        insert into devart_private.webhook_deliveries (
            source, delivery_id, event, action, status, reason)
        select 'github', u.guid, u.event, left(u.action, 100), 'ignored',
            'no rule uses this event, so its payload was not fetched'
        from unrecorded u where not u.is_needed order by u.guid
        on conflict do nothing
    )
    select array(select u.guid from unrecorded u where u.is_needed) into v_guids;
    return v_guids;
end
$$;

-- For the bridge: like receive_github_delivery, but without is_repeat it skips an ignored delivery
-- too, and returns null. A second bridge waits for the first one's commit, and then skips.
-- Errors: those of receive_github_delivery.
create or replace function devart_private.receive_polled_delivery(
    guid text, event text, payload jsonb, problem text, is_repeat boolean
)
returns jsonb language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
#variable_conflict use_variable
declare
    v_answer jsonb;
begin
    perform devart_private.check_length('guid', guid, 200);
    perform devart_private.check_length('event', event, 100);
    insert into devart_private.webhook_deliveries (source, delivery_id, event, status)
    values ('github', guid, event, 'ignored') on conflict do nothing;
    if found or is_repeat then
        v_answer := devart_private.receive_github_delivery(guid, event, payload, problem);
        perform devart_private.note_installation(payload);
    end if;
    return v_answer;
end
$$;
