-- The comment that shows the state of a conversation's turns: on its issue, or on the pull request
-- of an assignment.

-- The cause of a failure that a maintainer can fix in the repository, or null. An error may contain
-- secrets, so only fixed words and a line number are taken from it.
create or replace function devart_private.public_cause(p_error text)
returns text language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select coalesce(
        '`.github/devart.yml` is invalid at line ' || substring(
            p_error from '^The checkout failed: [.]github/devart[.]yml, line ([0-9]{1,5}):'),
        '`.github/devart.yml` is ' || substring(p_error from
            '^The checkout failed: [.]github/devart[.]yml is '
            '(larger than 64 KiB|not a regular file)'),
        '`' || m.parts[1] || '` in `.github/devart.yml` '
            || coalesce(m.parts[2], 'failed'),
        case when p_error ~ '^(setup|services) in the assignment''s environment failed'
                then 'A script of the assignment''s environment failed'
            when p_error ^@ '--setup failed' then 'The runner''s `--setup` failed'
            when devart_private.names_outage(p_error)
                then 'The model''s provider was still unavailable after a day' end)
    from regexp_match(p_error, '^(setup|services) in [.]github/devart[.]yml failed'
        '(?: [(]it (changed tracked files))?') m (parts)
$$;

-- An agent must claim a turn to decline it. So after a decline, an attempt counts as work only once
-- it has lasted longer than the runner waits for a checkout. After an outage, the provider must
-- also have answered.
create or replace function devart_private.may_be_declined_again(p_task devart.tasks)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    select p_task.status = 'IN_PROGRESS' and exists (
            select from devart_private.issue_turns u where u.task_id = p_task.id and u.is_declined)
        and (p_task.claimed_at > now() - interval '30 seconds'
            or devart_private.outage_deadline(p_task.id) is not null and not exists (
                select from devart.model_calls c
                where c.task_id = p_task.id and c.attempt = p_task.attempt
                  and c.outcome = 'succeeded' and c.replay_of is null))
$$;

-- Updates the comment, unless a prompt started the turn. It is public, so it has no costs and no
-- errors.
create or replace function devart_private.report_turn(p_task devart.tasks)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_issue constant devart_private.issues := devart_private.issue_of_task(p_task.id);
    v_state constant text := (devart_private.last_proposal(p_task.id)).state;
    v_place constant text := case when v_issue.number is null then 'pull request' else 'issue' end;
    v_is_declined constant boolean :=
        devart_private.is_declined(p_task) or devart_private.may_be_declined_again(p_task);
    v_text constant text := case
        when v_is_declined and devart_private.outage_deadline(p_task.id) is not null
            then 'The model''s provider is unavailable. devart keeps trying for up to a day.'
        when v_is_declined then format('This %s is waiting for an agent that can work on it. '
            '`devart why %s` has the reason.', v_place, p_task.id)
        when p_task.status = 'TODO' and p_task.attempt = 0
            then format('devart has queued this %s.', v_place)
        when p_task.status = 'IN_PROGRESS' then format('An agent is working on this %s.', v_place)
        when v_state = 'pending' then 'The agent''s change is waiting for approval.'
        when p_task.status = 'AWAITING_APPROVAL' then 'The agent is waiting for an approval.'
        when v_state = 'published' then 'The agent''s change is published.'
        when p_task.status = 'DONE' then 'The agent finished without a change.' || case
            when (select u.continues from devart_private.issue_turns u
                  where u.task_id = p_task.id) is null then ''
            when not devart_private.has_only_replied(p_task)
                then ' It dropped its earlier, unpublished change.'
            else ' Comment `/devart` to continue with its earlier, unpublished change.' end
        when p_task.status = 'FAILED'
            then coalesce(devart_private.public_cause(p_task.last_error), 'The work failed')
                || ', and devart has the details. Comment `/devart` to try again.'
        when p_task.status <> 'CANCELLED' then null
        when v_state in ('returned', 'outdated') then 'The change has gone back to the agent.'
        when v_state = 'rejected' then 'The agent''s change was not approved.'
        else 'The work was cancelled.'
    end || coalesce(' ' || devart_private.why_not_merged(p_task.id), '')
        || coalesce((
            select format(' devart could not fetch %s of the attachments, so describe in a comment '
                'what the agent needs from them.', u.unfetched_attachments)
            from devart_private.issue_turns u
            where u.task_id = p_task.id and u.unfetched_attachments > 0), '')
        || case when v_issue.number is null then ''
            else coalesce(' Pull request: #' || v_issue.pull_number, '') end;
begin
    update devart_private.issue_turns u set is_declined = v_is_declined
    where u.task_id = p_task.id and (u.is_declined is true) <> v_is_declined;
    update devart_private.issue_turns u set reported = v_text
    where u.task_id = p_task.id and v_text <> coalesce(u.reported, '')
      and not devart_private.answers_prompt(u) and not exists (
          select from devart_private.open_turns(u.issue_id) e where e.created_at < u.created_at);
    if found then
        perform devart_private.message_about_issue('github.comment', v_issue, jsonb_build_object(
            'pull_number', coalesce(v_issue.number, v_issue.pull_number), 'kind', 'devart/work',
            'body', v_text)) where coalesce(v_issue.number, v_issue.pull_number) is not null;
    end if;
end
$$;

-- For maintenance: reports the declined turns that an agent is now working on.
create or replace function devart_private.report_accepted_turns(p_limit int)
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_task devart.tasks;
    v_count int := 0;
begin
    for v_task in
        select t.* from devart.tasks t
        where t.id = any (array(
                select u.task_id from devart_private.issue_turns u where u.is_declined))
          and t.status = 'IN_PROGRESS' and not devart_private.may_be_declined_again(t)
        order by t.id limit p_limit for no key update skip locked
    loop
        perform devart_private.report_turn(v_task);
        v_count := v_count + 1;
    end loop;
    return v_count;
end
$$;
