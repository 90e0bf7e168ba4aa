-- Stores what the bridge reads about an open pull request, and acts on it: a request for changes or
-- a failed check asks for a turn, and the standing order takes its next step.

-- Stores the bridge's facts. The checks are kept for as long as the head stays.
create or replace function devart_private.store_pull_facts(p_issue_id uuid, p_pull jsonb)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_old devart_private.pull_readings;
    v_is_same_head boolean;
begin
    select r.* into v_old from devart_private.pull_readings r where r.issue_id = p_issue_id;
    v_is_same_head := (v_old.pull -> 'head' = p_pull -> 'head') is true;
    p_pull := p_pull - 'requests_for_changes';
    -- GitHub computes it again after each push to the base. A merge never rests on the old value.
    if v_is_same_head and p_pull ->> 'merge_state' = 'UNKNOWN' then
        p_pull['merge_state'] := v_old.pull -> 'merge_state';
    end if;
    insert into devart_private.pull_readings as r (issue_id, pull, is_own, last_commit, was_ready)
    values (
        p_issue_id, p_pull,
        -- A base that was rewound leaves its commits in the pull request.
        cardinality(devart_private.proposals_up_to(p_issue_id, p_pull ->> 'head'))
            >= (p_pull -> 'commits')::int is true,
        devart_private.last_published_commit(p_issue_id),
        p_pull -> 'is_draft' = 'false' or p_pull ->> 'ready_at' is not null)
    on conflict (issue_id) do update
    set pull = excluded.pull, is_own = excluded.is_own, last_commit = excluded.last_commit,
        was_ready = r.was_ready or excluded.was_ready, read_at = now(),
        checks = case when v_is_same_head then r.checks end,
        announced = case when v_is_same_head then r.announced
            else jsonb_path_query_array(r.announced, '$[*] ? (@ starts with "review ")') end,
        checks_due_at = case when r.pull - 'base_head' = excluded.pull - 'base_head'
            then r.checks_due_at else now() end,
        quiet_since = case when v_is_same_head
            and (r.pull -> 'is_draft', r.pull -> 'ready_at', r.pull -> 'base')
                = (p_pull -> 'is_draft', p_pull -> 'ready_at', p_pull -> 'base')
            then r.quiet_since else now() end;
end
$$;

-- A check can start or end without any other change, so the checks are read again: at each look in
-- the first minutes, and then less and less often.
create or replace function devart_private.store_pull_checks(p_issue_id uuid, p_checks jsonb)
returns void language sql
set search_path = pg_catalog, pg_temp as $$
    update devart_private.pull_readings r
    set checks = p_checks, checks_due_at = now() + case
        when now() < r.quiet_since + interval '10 minutes' then interval '0'
        when p_checks -> 'running' <> '[]'
            then least((now() - r.quiet_since) / 10, interval '10 minutes')
        else least((now() - r.quiet_since) / 2, interval '6 hours') end
    where r.issue_id = p_issue_id
$$;

-- Passes an event to request_turn in the form of its webhook, so that both have the same subject.
create or replace function devart_private.announce_pull_event(
    p_issue devart_private.coding_conversations, p_key text, p_at timestamptz, p_event text,
    p_payload jsonb
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    update devart_private.pull_readings r set announced = r.announced || to_jsonb(p_key)
    where r.issue_id = p_issue.id and not r.announced ? p_key
      and (p_issue.polled_since is null or p_at >= p_issue.polled_since);
    if found and not devart_private.has_assignment_ended(p_issue.id) then
        perform devart_private.request_turn(null, p_event, p_payload || jsonb_build_object(
            'repository', jsonb_build_object('id', p_issue.repository, 'full_name', p_issue.name),
            'installation', jsonb_build_object('id', p_issue.installation_id),
            'pull_request', jsonb_build_object('number', p_issue.pull_number)));
    end if;
end
$$;

-- The last step of each reading.
create or replace function devart_private.follow_pull_reading(
    p_issue devart_private.coding_conversations
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_problem text;
    v_state text;
begin
    perform devart_private.end_lost_actions(p_issue.id);
    perform devart_private.advance_merge(p_issue);
    v_problem := devart_private.advance_merge_order(p_issue);
    v_state :=
        devart_private.judge_pull(devart_private.merge_facts(p_issue, null, null)) ->> 'state';
    update devart_private.pull_readings r
    set order_problem = v_problem, state = v_state,
        state_since = case when r.state = v_state then r.state_since else now() end
    where r.issue_id = p_issue.id
      and (r.order_problem, r.state) is distinct from (v_problem, v_state);
end
$$;

-- Ends the merge that devart has sent, now that the pull request is merged. Returns the commit on
-- the base whose checks the standing order depends on, or null.
create or replace function devart_private.settle_merge(p_issue_id uuid, p_pull jsonb)
returns text language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_merge devart_private.pull_actions;
    v_is_own boolean;
begin
    select a.* into v_merge from devart_private.pull_actions a
    where a.issue_id = p_issue_id and a.is_watched order by a.created_at desc limit 1;
    v_is_own := v_merge.head = p_pull ->> 'head';
    if v_merge.state <> 'done' then
        perform devart_private.end_pull_action(
            v_merge.id, case when v_is_own then 'done' else 'refused' end, case when not v_is_own
                then format('GitHub has merged another head, %s.', p_pull ->> 'head') end);
    end if;
    update devart_private.pull_actions a
    set merge_commit = p_pull ->> 'merge_commit',
        is_watched = a.id = v_merge.id and v_is_own and a.finished_at > now() - interval '1 day'
            and exists (
                select from devart_private.last_order_for(p_issue_id) o
                where o.id is not null and o.ended_at is null and a.order_id is not null)
    where a.issue_id = p_issue_id and a.is_watched;
    return (
        select a.merge_commit from devart_private.pull_actions a
        where a.id = v_merge.id and a.is_watched);
end
$$;

-- For the bridge, after report_pull. Returns the commit whose checks it should report, or null.
create or replace function devart_private.report_pull_facts(id uuid, facts jsonb)
returns text language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
#variable_conflict use_variable
declare
    v_issue constant devart_private.coding_conversations := devart_private.lock_conversation(id);
begin
    if v_issue.pull_state = 'merged' and facts ->> 'state' = 'merged' then
        return devart_private.settle_merge(id, facts);
    elsif (v_issue.pull_state = 'open' and facts ->> 'state' = 'open') is not true
          or v_issue.number is not null then
        return null;
    end if;
    perform devart_private.store_pull_facts(id, facts);
    perform devart_private.announce_pull_event(
        v_issue, 'review ' || (r ->> 'id'), devart_private.github_moment(r -> 'submitted_at'),
        'pull_request_review', jsonb_build_object(
            'action', 'submitted', 'sender', r -> 'user',
            'review', r || '{"state": "changes_requested"}'))
    from jsonb_array_elements(facts -> 'requests_for_changes') r;
    if exists (
        select from devart_private.pull_readings r
        where r.issue_id = id and r.checks_due_at <= now()
    ) then
        return facts ->> 'head';
    end if;
    perform devart_private.follow_pull_reading(v_issue);
    return null;
end
$$;

-- A failure on the base ends the standing order, and a pass lets it widen. The checks get as long
-- to start as any others.
create or replace function devart_private.follow_base_checks(
    p_issue devart_private.coding_conversations, p_commit text, p_checks jsonb
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_problem constant text := case when p_checks -> 'failures' <> '[]'
        then format('Checks failed on the base after the merge of %s#%s.',
            p_issue.name, p_issue.pull_number)
        when p_checks ->> 'problem' is not null
        then format('The base''s checks cannot be read after the merge of %s#%s.',
            p_issue.name, p_issue.pull_number) end;
    v_merge devart_private.pull_actions;
begin
    update devart_private.pull_actions a
    set is_watched = false, is_confirmed = v_problem is null and p_checks -> 'failed' = '[]'
    where a.issue_id = p_issue.id and a.is_watched and a.merge_commit = p_commit
      -- A fast check can pass before the others have started.
      and (v_problem is not null
          or p_checks -> 'running' = '[]' and a.finished_at <= now() - interval '5 minutes')
    returning a.* into v_merge;
    if found and v_problem is not null then
        perform devart_private.end_merge_order(o.project_id, o.name, v_problem)
        from devart_private.last_order_for(p_issue.id) o;
    elsif found then
        perform devart_private.release_merge(v_merge);
    end if;
end
$$;

-- For the bridge: the checks of the commit that report_pull_facts has named.
create or replace function devart_private.report_pull_checks(id uuid, commit_id text, checks jsonb)
returns void language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
#variable_conflict use_variable
declare
    v_issue constant devart_private.coding_conversations := devart_private.lock_conversation(id);
begin
    if v_issue.pull_state = 'merged' then
        perform devart_private.follow_base_checks(v_issue, commit_id, checks);
    elsif v_issue.pull_state = 'open' and exists (
        select from devart_private.pull_readings r
        where r.issue_id = id and r.pull ->> 'head' = commit_id
    ) then
        perform devart_private.store_pull_checks(id, checks);
        perform devart_private.announce_pull_event(
            v_issue, 'check ' || (f ->> 'key'), devart_private.github_moment(f -> 'at'), 'status',
            jsonb_build_object('state', 'failure', 'sha', commit_id))
        from jsonb_array_elements(checks -> 'failures') f;
        perform devart_private.follow_pull_reading(v_issue);
    end if;
end
$$;
