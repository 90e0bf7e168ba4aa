-- Check runs. Their content is derived from the state of the linked task or run and from the
-- agent's findings. Only tell_check decides it, and it is called on every state change, so that
-- every check run gets a conclusion.

-- Derives the state of an unfinished run from its tasks: 'runs' if one is in progress, else 'asks'
-- if one awaits approval, else 'runs' if one is suspended, else 'waits'.
create or replace function devart_private.state_of_open_run(p_run_id uuid)
returns text language sql stable
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
    select case
        when bool_or(t.status = 'IN_PROGRESS') then 'runs'
        when bool_or(t.status = 'AWAITING_APPROVAL') then 'asks'
        when bool_or(t.status = 'WAITING') then 'runs'
        else 'waits' end
    from devart.tasks t where t.workflow_run_id = p_run_id
$$;

-- Whether any task of the run has been claimed, even if it has already finished.
create or replace function devart_private.has_begun(p_run_id uuid)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
    select exists (
        select from devart.tasks t
        where t.workflow_run_id = p_run_id and t.claimed_at is not null)
$$;

create or replace function devart_private.has_timed_out(p_task devart.tasks)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    select p_task.status = 'FAILED'
        and p_task.finished_at > p_task.claimed_at + make_interval(secs => p_task.timeout_seconds)
$$;

-- Returns the state of the linked task or run: waits (for an agent), asks (for approval), runs,
-- done, skipped, failed, timed_out, cancelled, or gone (deleted).
create or replace function devart_private.state_of_work(p_link devart_private.github_links)
returns text language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_status text;
    v_has_timed_out boolean;
begin
    if p_link.task_id is not null then
        select t.status, devart_private.has_timed_out(t) into v_status, v_has_timed_out
        from devart.tasks t where t.id = p_link.task_id;
    else
        select r.status, r.status = 'FAILED' and (
            exists (select from devart_private.timed_out_runs o where o.run_id = r.id) or exists (
                select from devart.tasks t
                where t.workflow_run_id = r.id and devart_private.has_timed_out(t)))
        into v_status, v_has_timed_out
        from devart.workflow_runs r where r.id = p_link.run_id;
    end if;
    return case
        when v_status is null then 'gone'
        when v_status in ('RUNNING', 'PAUSED')
            then devart_private.state_of_open_run(p_link.run_id)
        when v_status in ('IN_PROGRESS', 'WAITING') then 'runs'
        when v_status = 'AWAITING_APPROVAL' then 'asks'
        when v_status in ('DONE', 'COMPLETED') then 'done'
        when v_status = 'SKIPPED' then 'skipped'
        when v_status = 'CANCELLED' then 'cancelled'
        when v_has_timed_out then 'timed_out'
        when v_status = 'FAILED' then 'failed'
        else 'waits' end;
end
$$;

-- Returns the check run content for a state. Check runs can be public, so it contains no error
-- messages.
create or replace function devart_private.check_of_state(p_state text)
returns jsonb language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select jsonb_build_object(
        'status', s.status, 'conclusion', s.conclusion, 'title', s.title, 'summary', s.summary,
        'details_url', null)
    from (values
        ('waits', 'queued', null, 'Waiting for an agent',
         'The review continues as soon as an agent claims it.'),
        ('asks', 'queued', null, 'Waiting for approval',
         'The review continues when an approver has decided in devart.'),
        ('runs', 'in_progress', null, 'Under review', 'An agent has begun to review this commit.'),
        ('done', 'completed', 'success', 'Reviewed',
         'The review finished with no blocking findings.'),
        ('changes_requested', 'completed', 'failure', 'Changes requested',
         'The review requested changes.'),
        -- Not neutral, which satisfies a required check.
        ('no_verdict', 'completed', 'action_required', 'No verdict',
         'The pull request has no verdict. Comment /review to request a review.'),
        ('skipped', 'completed', 'neutral', 'Not reviewed', 'There was nothing to review.'),
        ('failed', 'completed', 'failure', 'The review failed',
         'This commit was not reviewed. Comment /review to request another review.'),
        ('timed_out', 'completed', 'timed_out', 'The review took too long',
         'This commit was not reviewed. Comment /review to request another review.'),
        ('cancelled', 'completed', 'cancelled', 'The review was cancelled',
         'This commit was not reviewed. Comment /review to request another review.'),
        ('gone', 'completed', 'cancelled', 'The review was cancelled',
         'This commit was not reviewed. Comment /review to request another review.')
    ) s (state, status, conclusion, title, summary)
    where s.state = p_state
$$;

-- Returns the task's latest request for approval of a post to its pull request, or null.
create or replace function devart_private.last_request_to_post(p_task_id uuid)
returns devart.approvals language sql stable
set search_path = pg_catalog, pg_temp as $$
    select a.* from devart.approvals a
    where a.subject_id = p_task_id and a.subject = 'publish'
      and substring(a.action from 1 for 12) = 'Say this on '::bytea
    order by a.created_at desc, a.id desc limit 1
$$;

-- Whether the task has made such a request. If so, it may post only approved text.
create or replace function devart_private.asks_before_speaking(p_task_id uuid)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    select (devart_private.last_request_to_post(p_task_id)).id is not null
$$;

-- Completes the additional check runs that the agent left in progress. Returns the number of
-- messages queued.
create or replace function devart_private.end_open_checks(
    p_link devart_private.github_links, p_state text
)
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_check jsonb := devart_private.check_of_state(
        case p_state when 'done' then 'skipped' else p_state end);
    v_kind text;
    v_count int := 0;
begin
    for v_kind in
        select s.name from devart_private.github_said s
        where s.link_id = p_link.id and s.what = 'check' and s.outcome = 'in_progress'
          and s.name <> p_link.kind
    loop
        v_count := v_count + devart_private.say_check(p_link, v_kind, v_check);
    end loop;
    return v_count;
end
$$;

-- Reports the state of the linked work on the pull request, unless it is already reported, and
-- posts the comments and reviews in its results.
--
-- The agent's conclusion applies unless the work fails or is cancelled. In that case the state
-- applies, as it does for additional check runs left in progress. Without a conclusion from the
-- agent, verdict_of_work decides. No check run is created before an agent has started.
--
-- Returns the number of messages queued. The caller has locked or just created the link.
create or replace function devart_private.tell_check(p_link devart_private.github_links)
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_state text := devart_private.state_of_work(p_link);
    v_check jsonb := devart_private.check_of_state(v_state);
    v_has_ended boolean := v_check ->> 'status' = 'completed';
    v_outcome text;
    v_count int := 0;
begin
    if v_state = 'done' then
        v_count := devart_private.conclude_review(p_link);
        return v_count + devart_private.end_open_checks(p_link, v_state);
    end if;
    if p_link.found is not null then
        if v_state in ('failed', 'timed_out', 'cancelled') then
            update devart_private.github_links l set found = null where l.id = p_link.id;
        elsif v_state <> 'gone' then
            v_check := p_link.found;
        end if;
    end if;
    select s.outcome into v_outcome from devart_private.github_said s
    where s.link_id = p_link.id and s.what = 'check' and s.name = p_link.kind;
    if v_state in ('runs', 'failed', 'timed_out')
       or v_state in ('waits', 'asks') and devart_private.has_begun(p_link.run_id)
       or v_outcome is not null
          and (v_state <> 'gone' or v_outcome in ('queued', 'in_progress')) then
        v_count := v_count + devart_private.say_check(p_link, p_link.kind, v_check);
    end if;
    if v_state = 'runs' then
        perform devart_private.ask_again_for_files(p_link);
    end if;
    if v_has_ended then
        v_count := v_count + devart_private.end_open_checks(p_link, v_state);
    end if;
    return v_count;
end
$$;

-- Reports the state of a task or run, if it has a link. Called on a status change of a run, or of a
-- task outside a run (pg_devart/src/tasks/reports.rs). Errors other than transient ones are only
-- logged: they would abort the transaction that ends the work, which could then never end.
create or replace function devart_private.tell_check_of_work(p_id uuid)
returns void language plpgsql
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
begin
    perform devart_private.tell_check(l) from (
        select l.* from devart_private.github_links l
        where l.task_id = p_id or l.run_id = p_id
        for no key update
    ) l;
exception when others then
    if devart_private.is_transient_error(sqlstate) then
        raise;
    end if;
    raise log 'could not report the status of % to GitHub: % %', p_id, sqlstate, sqlerrm;
end
$$;

-- Most runs have no link, and checking for one is cheaper than a lock and a subtransaction.
create or replace function devart_private.runs_after_status_change()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
begin
    if exists (select from devart_private.github_links l where l.run_id = new.id) then
        perform devart_private.tell_check_of_work(new.id);
    end if;
    return null;
end
$$;
create or replace trigger runs_after_status_change after update of status on devart.workflow_runs
    for each row when (old.status is distinct from new.status)
    execute function devart_private.runs_after_status_change();

-- Marks a run's check run for an update by maintain(). A run's tasks change status too often to
-- report each change, or to wait for the link's lock. They insert a row instead, as reports.rs
-- does. Only the first claim is reported immediately (tell_taken_run).
create or replace function devart_private.look_at_check_of_run(p_run_id uuid)
returns void language sql
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
    insert into devart_private.github_changed_runs (run_id)
    select l.run_id from devart_private.github_links l where l.run_id = p_run_id
$$;

-- Reports the state of these runs, whose links the caller has locked. While a run is in progress,
-- the agent's own progress text is left unchanged.
create or replace function devart_private.tell_changed_runs(p_ids uuid[])
returns int language plpgsql
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_count int;
begin
    -- Delete before the next statement reads the tasks, so that a later change leaves a new row.
    delete from devart_private.github_changed_runs c where c.run_id = any (p_ids);
    select count(devart_private.tell_check_of_work(l.run_id)) into v_count
    from devart_private.github_links l
    where l.run_id = any (p_ids) and not exists (
        select from devart_private.github_said s
        where s.link_id = l.id and s.what = 'check' and s.name = l.kind
          and s.outcome = 'in_progress' and devart_private.state_of_work(l) = 'runs');
    return v_count;
end
$$;

-- Updates the check run in the transaction that claims a task of the run. It runs just before
-- commit, because ending or pausing the run waits for the link. It locks devart.stops first, in the
-- same order as the commit and a pause (docs/design/claiming.md). If the link is locked, maintain()
-- reports the change.
create or replace function devart_private.tell_taken_run()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
begin
    if exists (
        select from devart_private.github_links l
        join devart_private.github_said s
            on s.link_id = l.id and s.what = 'check' and s.name = l.kind
        where l.run_id = new.run_id and s.outcome = 'in_progress'
    ) or not exists (
        select from devart.tasks t
        where t.workflow_run_id = new.run_id and t.status = 'IN_PROGRESS' and t.claimed_at >= now()
    ) then
        return null;
    end if;
    lock table devart.stops in row share mode;
    perform devart_private.tell_changed_runs(array(
        select l.run_id from devart_private.github_links l
        where l.run_id = new.run_id for no key update skip locked));
    return null;
end
$$;
drop trigger if exists github_changed_runs_tell on devart_private.github_changed_runs;
create constraint trigger github_changed_runs_tell
    after insert on devart_private.github_changed_runs deferrable initially deferred for each row
    execute function devart_private.tell_taken_run();

-- Reports the state of the runs that have changed since their last report.
create or replace function devart_private.follow_changed_runs(p_limit int)
returns int language plpgsql
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_run_ids uuid[];
begin
    if not exists (select from devart_private.github_changed_runs) then
        return 0;
    end if;
    v_run_ids := array(
        select distinct c.run_id from devart_private.github_changed_runs c
        where c.run_id <> all ((select devart_private.put_off('tell_changed_runs'))::uuid[])
        limit p_limit);
    -- Discard the rows of runs that have been deleted.
    delete from devart_private.github_changed_runs c
    where c.run_id = any (v_run_ids)
      and not exists (select from devart_private.github_links l where l.run_id = c.run_id);
    return devart_private.do_rows('tell_changed_runs', array(
        select l.run_id from devart_private.github_links l
        where l.run_id = any (v_run_ids)
        order by l.run_id for no key update skip locked));
end
$$;

-- Reports the state of work that could not be reported while the App's installation was inactive.
create or replace function devart_private.tell_missed_checks(p_ids uuid[])
returns int language plpgsql
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_count int;
begin
    update devart_private.github_links l set is_untold = false
    where l.task_id = any (p_ids) or l.run_id = any (p_ids);
    select count(devart_private.tell_check_of_work(w.id)) into v_count from unnest(p_ids) w (id);
    -- The work may have been deleted in the meantime (github_links_follow_work).
    delete from devart_private.github_links l
    where (l.task_id = any (p_ids) or l.run_id = any (p_ids))
      and not l.is_untold and devart_private.state_of_work(l) = 'gone';
    return v_count;
end
$$;

-- Sends the missed reports of installations that are active again.
create or replace function devart_private.follow_missed_checks(p_limit int)
returns int language plpgsql
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
begin
    if not exists (select from devart_private.github_links l where l.is_untold) then
        return 0;
    end if;
    return devart_private.do_rows('tell_missed_checks', array(
        select coalesce(l.task_id, l.run_id)
        from devart_private.github_links l
        join devart_private.pull_requests p on p.id = l.pull_request_id
        where l.is_untold and not exists (
            select from devart_private.github_installations i
            where i.id = p.installation_id and i.state <> 'active'
        ) and coalesce(l.task_id, l.run_id)
            <> all ((select devart_private.put_off('tell_missed_checks'))::uuid[])
        order by l.id limit p_limit for no key update of l skip locked));
end
$$;

-- Deletes the link of a deleted task or run, once its check run has a conclusion.
create or replace function devart_private.github_links_follow_work()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
begin
    if exists (
        select from devart_private.github_links l where l.task_id = old.id or l.run_id = old.id
    ) then
        perform devart_private.tell_check_of_work(old.id);
        delete from devart_private.github_links l
        where (l.task_id = old.id or l.run_id = old.id) and not l.is_untold;
    end if;
    return null;
end
$$;
create or replace trigger tasks_after_delete_link after delete on devart.tasks
    for each row execute function devart_private.github_links_follow_work();
create or replace trigger runs_after_delete_link after delete on devart.workflow_runs
    for each row execute function devart_private.github_links_follow_work();
