-- The verdict of a finished review: the conclusion of its check run, the dismissal of earlier
-- requests for changes, and the explanation in devart.why.

-- Whether the last verdict that the linked work posted is REQUEST_CHANGES.
create or replace function devart_private.requests_changes(p_link_id bigint)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    select coalesce((
        select s.outcome = 'REQUEST_CHANGES' from devart_private.github_said s
        where s.link_id = p_link_id and s.what = 'review' and s.outcome <> 'COMMENT'
        order by s.outbox_id desc limit 1), false)
$$;

-- Whether any review of the pull request has requested changes.
create or replace function devart_private.had_change_request(p_pull_request_id bigint)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    select exists (
        select from devart_private.github_links l
        where l.pull_request_id = p_pull_request_id and devart_private.requests_changes(l.id))
$$;

-- Whether a task of the linked work ended without using its last request to post: the request was
-- rejected, it expired, or the approved text was never sent.
create or replace function devart_private.has_unposted_review(p_link devart_private.github_links)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
    select exists (
        select from devart.tasks t, devart_private.last_request_to_post(t.id) a
        where (t.id = p_link.task_id or t.workflow_run_id = p_link.run_id)
          and a.id is not null and a.consumed_at is null)
$$;

-- Returns why finished work that has no conclusion cannot count as a passed review, or null.
create or replace function devart_private.missing_verdict(
    p_link devart_private.github_links, p_feedback jsonb[]
)
returns text language sql stable
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
    select case
        when exists (
            select from devart.tasks t
            where t.workflow_run_id = p_link.run_id and t.status in ('FAILED', 'CANCELLED')
        ) then 'a task of its workflow did not finish'
        when exists (
            select from devart.tasks t, devart_private.decoded_result(t.result) r
            where t.workflow_run_id = p_link.run_id and (r #>> '{review,event}' = 'REQUEST_CHANGES'
                or r #>> '{check,conclusion}' not in ('success', 'neutral'))
        ) then 'an earlier task of its workflow objected, and no final task gave a conclusion'
        when p_feedback <> '{}' then 'its result has no conclusion, and nothing was posted' end
    where not exists (
        select from devart_private.github_said s
        where s.link_id = p_link.id and (s.what <> 'check' or s.name <> p_link.kind
            -- end_open_checks gives neutral to a check that was never concluded.
            and s.outcome not in ('in_progress', 'neutral')))
$$;

-- Decides the check run of finished work whose agent did not conclude it. p_feedback, from
-- feedback_of_work, has been posted. concluded_by is the task whose result gave the conclusion.
-- problem says why there is no verdict. It quotes no result, because check runs can be public.
create or replace function devart_private.verdict_of_work(
    p_link devart_private.github_links, p_feedback jsonb[],
    out content jsonb, out concluded_by uuid, out problem text
)
language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    -- Final tasks finish in any order, so a conclusion that blocks a merge wins.
    v_entry jsonb := (
        select f.entry from unnest(p_feedback) with ordinality f (entry, place)
        order by f.entry #>> '{check,conclusion}' in ('success', 'neutral') nulls last, f.place desc
        limit 1);
    v_conclusion text := v_entry #>> '{check,conclusion}';
    v_is_private boolean := v_entry -> 'is_private';
    v_summary text := case when not v_is_private then v_entry ->> 'summary' end;
    v_passes boolean := coalesce(v_conclusion in ('success', 'neutral'), true);
    v_state text := case when p_link.run_id is null or devart_private.has_begun(p_link.run_id)
        then 'done' else 'skipped' end;
    v_notice text := (
        select format('A part of the result was not posted: see `devart why %s`.', f ->> 'task_id')
        from unnest(p_feedback) f where f ? 'error' or f ? 'unread' and not v_passes limit 1);
begin
    if v_conclusion is null and devart_private.requests_changes(p_link.id) or v_passes and exists (
        select from unnest(p_feedback) f
        where f #>> '{review,event}' = 'REQUEST_CHANGES' and not f ? 'check'
    ) then
        v_state := 'changes_requested';
    elsif v_passes then
        problem := coalesce(
            (select format('the field `%s` of its result is invalid',
                           substring(f ->> 'error' from '^[][a-z0-9_.]{1,60}'))
             from unnest(p_feedback) f where f ? 'error' limit 1),
            case when devart_private.has_unposted_review(p_link)
                then 'its text needed approval, and was not posted' end,
            (select 'a final task of its workflow did not finish' from devart.tasks t
             where t.workflow_run_id = p_link.run_id and t.status in ('FAILED', 'CANCELLED')
               and devart_private.is_final_template(t.template_id) limit 1),
            case when v_conclusion is null
                then devart_private.missing_verdict(p_link, p_feedback) end);
    end if;
    if problem is not null then
        v_state := 'no_verdict';
        v_summary := concat_ws(e'\n\n', format(
            'The review has no verdict: %s. `devart why %s` says how to give one. '
            'Comment /review to request another review.',
            problem, devart_private.task_of_link(p_link)), v_summary);
    elsif v_conclusion is not null and v_state <> 'changes_requested' then
        concluded_by := v_entry ->> 'task_id';
        content := case when v_is_private
            then devart_private.feedback_check(jsonb_build_object('conclusion', v_conclusion))
            else v_entry -> 'check' end;
        content['summary'] := to_jsonb(concat_ws(e'\n\n', content ->> 'summary', v_notice));
        return;
    end if;
    content := devart_private.check_of_state(v_state)
        || jsonb_strip_nulls(jsonb_build_object('summary', v_summary));
end
$$;

-- Dismisses devart's requests for changes if p_check is a success of the pull request's current
-- head. That can allow a merge, so the caller must have the right to post APPROVE. The message has
-- the topic and key of reviews, which keeps it in order with them.
create or replace function devart_private.dismiss_change_requests(
    p_link devart_private.github_links, p_check jsonb
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.message_github(
        'github.review', devart_private.name_of_pull_request(p), p, jsonb_build_object(
            'pull_number', p.pull_number, 'head_sha', p.head_sha, 'event', 'DISMISS',
            'body', format('The review of %s passed.', left(p.head_sha, 7))))
    from devart_private.pull_requests p
    where p.id = p_link.pull_request_id and p.head_sha = p_link.head_sha
      and p_check ->> 'conclusion' = 'success' and devart_private.had_change_request(p.id);
    if found then
        update devart_private.github_links l set has_dismissed = true where l.id = p_link.id;
    end if;
end
$$;

-- Posts the results of finished work and concludes its check run. An agent never dismisses a
-- request for changes of the same review. Returns the number of posts queued.
create or replace function devart_private.conclude_review(p_link devart_private.github_links)
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_feedback jsonb[] := devart_private.feedback_of_work(p_link);
    v_count int := devart_private.post_feedback(p_link, v_feedback);
    v_verdict record;
begin
    if p_link.found is not null then
        return v_count + devart_private.say_check(p_link, p_link.kind, p_link.found);
    end if;
    select * into v_verdict from devart_private.verdict_of_work(p_link, v_feedback);
    if devart_private.say_check(p_link, p_link.kind, v_verdict.content) = 0 then
        return v_count;
    end if;
    perform devart_private.dismiss_change_requests(p_link, v_verdict.content)
    from devart.tasks t
    where t.id = v_verdict.concluded_by and not devart_private.requests_changes(p_link.id)
      and not devart_private.requires_approval_outside(t, 'publish')
      and not devart_private.asks_before_speaking(t.id);
    return v_count + 1;
end
$$;

-- Returns the sentences that devart.why adds for a task of a finished review, or null.
create or replace function devart_private.explain_verdict(p_task_id uuid)
returns text language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_link devart_private.github_links := devart_private.link_of_task(p_task_id);
    v_feedback jsonb[];
    v_problem text;
    v_error text;
begin
    if v_link.id is null or devart_private.state_of_work(v_link) <> 'done' then
        return null;
    end if;
    v_feedback := devart_private.feedback_of_work(v_link);
    select (devart_private.verdict_of_work(v_link, v_feedback)).problem into v_problem
    from devart_private.github_said s
    where s.link_id = v_link.id and s.what = 'check' and s.name = v_link.kind
      and s.outcome = 'action_required' and v_link.found is null;
    select coalesce(min(f ->> 'error'), min(f ->> 'unread') filter (
        where v_problem is not null or f ? 'check'))
    into v_error from unnest(v_feedback) f;
    return nullif(concat_ws(' ',
        'The review has no verdict, so its check blocks a merge: ' || v_problem || '.',
        'A part of the result was not posted: ' || rtrim(v_error, '.') || '.',
        case when v_problem is not null then
            'An agent gives a verdict with sdk.conclude, or with the result '
            '{"check": {"conclusion": "success"}} or "failure". A supervisor can post that object '
            'with this task_id to /api/integrations/github/pr-feedback.' end,
        (select 'The check passed, but devart did not dismiss its earlier request for changes. '
            'That needs an explicit success, with the approval that APPROVE needs. You can '
            'dismiss it on GitHub.'
         from devart_private.github_said s
         where s.link_id = v_link.id and s.what = 'check' and s.name = v_link.kind
           and s.outcome = 'success' and (
               select not l.has_dismissed and l.id < v_link.id from devart_private.github_links l
               where l.pull_request_id = v_link.pull_request_id
                 and (l.has_dismissed or devart_private.requests_changes(l.id))
               order by l.id desc limit 1))), '');
end
$$;
