-- A merge queue requires checks on a commit of its own, the merge group. That commit gets the check
-- runs of its pull request, and follows their changes until the group is destroyed.

-- Queues a copy of a check message for the commit of a merge group. A group belongs to one pull
-- request, so the name needs no suffix (name_of_check).
create or replace function devart_private.copy_check_to_group(
    p_to devart_private.pull_requests, p_commit text, p_check jsonb
)
returns void language sql
set search_path = pg_catalog, pg_temp as $$
    select devart_private.message_github(
        'github.check', format('%s@%s/%s', p_to.name, p_commit, k.kind), p_to,
        p_check || jsonb_build_object('kind', k.kind, 'head_sha', p_commit))
    from regexp_replace(p_check ->> 'kind', format('/%s$', p_to.pull_number), '') k (kind)
$$;

-- Returns the latest state of each check run of the pull request's head, oldest first.
create or replace function devart_private.checks_of_head(p_to devart_private.pull_requests)
returns setof jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    select jsonb_build_object('kind', c.kind, 'title', c.title, 'summary', c.body) || case
        when c.outcome in ('queued', 'in_progress') then jsonb_build_object('status', c.outcome)
        else jsonb_build_object('status', 'completed', 'conclusion', c.outcome) end
    from (
        select distinct on (s.name) s.*
        from devart_private.github_links l join devart_private.github_said s on s.link_id = l.id
        where l.pull_request_id = p_to.id and l.head_sha = p_to.head_sha and s.what = 'check'
        order by s.name, s.outbox_id desc
    ) c
    order by c.outbox_id
$$;

-- Gives a new merge group its check runs. If the pull request has no review, the group fails at
-- once instead of stalling the queue.
create or replace function devart_private.check_merge_group(
    p_to devart_private.pull_requests, p_commit text
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    update devart_private.pull_requests p
    set merge_groups = p.merge_groups || jsonb_build_object(p_commit, p.head_sha)
    where p.id = p_to.id;
    -- A review that ends now either commits first, or finds the group.
    perform from devart_private.github_links l
    where l.pull_request_id = p_to.id and l.head_sha = p_to.head_sha order by l.id for share;
    perform devart_private.copy_check_to_group(p_to, p_commit, c)
    from devart_private.checks_of_head(p_to) c;
    if not found then
        perform devart_private.copy_check_to_group(
            p_to, p_commit, '{"kind": "devart/code-review"}' || devart_private.check_of_state(
                case when (devart_private.open_review(p_to)).id is null
                    then 'no_verdict' else 'waits' end));
    end if;
end
$$;

-- Handles a merge_group event, applies its rule if it has one, and returns the outcome.
create or replace function devart_private.take_merge_group(p_payload jsonb, p_subject text)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_commit text := substring(p_payload #>> '{merge_group,head_sha}' from '^[0-9a-f]{40,64}$');
    -- Only the branch names the pull request: gh-readonly-queue/BASE/pr-NUMBER-COMMIT.
    v_number int := substring(
        p_payload #>> '{merge_group,head_ref}' from '/pr-([1-9][0-9]{0,8})-[0-9a-f]+$');
    v_to devart_private.pull_requests := devart_private.known_pull_request(
        p_payload, to_jsonb(v_number));
    v_answer jsonb := coalesce(
        devart_private.answer_to_replay(p_subject),
        devart_private.take_other_event('merge_group', p_payload, p_subject, null));
    v_own jsonb;
begin
    v_to.name := devart_private.github_full_name(p_payload #>> '{repository,full_name}');
    v_to.installation_id := devart_private.github_integer(p_payload #> '{installation,id}', 18);
    v_to.pull_number := v_number;
    if v_answer ->> 'status' = 'duplicate' then
        return v_answer;
    elsif num_nulls(v_commit, v_number, v_to.name) > 0 then
        v_own := devart_private.github_answer('unread', 'the merge group names no pull request');
    elsif p_payload ->> 'action' = 'checks_requested' then
        perform devart_private.check_merge_group(v_to, v_commit);
        v_own := devart_private.github_answer(
            'accepted', format('the merge group gets the checks of #%s', v_number));
    elsif p_payload ->> 'action' = 'destroyed' then
        update devart_private.pull_requests p set merge_groups = p.merge_groups - v_commit
        where p.id = v_to.id;
        v_own := devart_private.github_answer('ignored', 'the merge group has left the queue');
    end if;
    return coalesce(case when v_answer ->> 'status' = 'unread' then v_own end, v_answer);
end
$$;
