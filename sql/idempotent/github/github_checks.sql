-- Check runs: what one says follows from the state of the task or run that its link is about, and
-- from what the agent has found. tell_check, called whenever that state changes, is the one place
-- that decides it, so that none is left without a conclusion.

-- How an open run stands, by its tasks: runs, when an agent has one in hand, or has left it until
-- something happens; asks, when nobody has any and people are asked; waits.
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

-- Whether an agent has begun with a run, even if it was done before anybody looked.
create or replace function devart_private.has_begun(p_run_id uuid)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
    select exists (
        select from devart.tasks t
        where t.workflow_run_id = p_run_id and t.claimed_at is not null)
$$;

-- How the work stands that a link is about: waits (for an agent), asks (people), runs, done,
-- skipped, failed, timed_out, cancelled, or gone, when it was deleted.
create or replace function devart_private.state_of_work(p_link devart_private.github_links)
returns text language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_status text;
    v_error text;
begin
    if p_link.task_id is not null then
        select t.status, t.last_error into v_status, v_error
        from devart.tasks t where t.id = p_link.task_id;
    else
        select r.status, r.reason into v_status, v_error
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
        -- As time_out_tasks and time_out_runs say it.
        when v_status = 'FAILED' and v_error like '%ran for longer than timeout_seconds, which is%'
            then 'timed_out'
        when v_status = 'FAILED' then 'failed'
        else 'waits' end;
end
$$;

-- What a check run says of work in this state. Anybody may read it there: no errors, which are for
-- people here.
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

-- Whether people were asked what this task says on its pull request: then it says nothing there but
-- what they approved.
create or replace function devart_private.asks_before_speaking(p_task_id uuid)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    select exists (
        select from devart.approvals a
        where a.subject_id = p_task_id and a.subject = 'publish'
          and substring(a.action from 1 for 12) = 'Say this on '::bytea)
$$;

-- (Dropped: it knew of nothing but the summary.)
drop function if exists devart_private.summary_of_work(devart_private.github_links);

-- What the work of a link came to, in order: the result of its task; or of a run those of the tasks
-- that no template comes after, 100 at most, and of whichever was done last. Null where people
-- decide about a task's words.
create or replace function devart_private.results_of_work(p_link devart_private.github_links)
returns jsonb[] language sql stable
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
    with done as (
        select t.id, t.finished_at, t.template_id from devart.tasks t
        where t.id = p_link.task_id or t.workflow_run_id = p_link.run_id and t.status = 'DONE'
    ), ends as (
        (select d.id from done d order by d.finished_at desc, d.id desc limit 1)
        union
        (select d.id
         from done d join devart.task_templates e on e.id = d.template_id
         where not exists (
             select from devart.task_templates f
             where f.workflow_id = e.workflow_id and f.position = any (e.successors))
         order by d.finished_at desc, d.id desc limit 100)
    )
    select coalesce(array_agg(
        case when not devart_private.asks_before_speaking(t.id) then t.result end
        order by t.finished_at, t.id), '{}')
    from ends e join devart.tasks t on t.id = e.id
$$;

-- Ends the further check runs that the agent of this work has left open. Returns how many messages
-- that takes.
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

-- Tells on the pull request how the work of this link stands, unless it was told so already, and
-- what its results have to say there. What its agent has found counts until the work fails or is
-- cancelled; then the state does, as it does for further check runs that were left open. Without
-- such a finding the results count. There is no check run before an agent has begun, nor ever if
-- none does. Returns how many messages that takes. The caller has locked the link, or has just made
-- it.
create or replace function devart_private.tell_check(p_link devart_private.github_links)
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_state text := devart_private.state_of_work(p_link);
    v_check jsonb := devart_private.check_of_state(v_state);
    v_has_ended boolean := v_check ->> 'status' = 'completed';
    v_results jsonb[];
    v_outcome text;
    v_count int := 0;
begin
    if v_state = 'done' then
        v_results := devart_private.results_of_work(p_link);
        v_count := devart_private.say_results(p_link, v_results);
    end if;
    if p_link.found is not null then
        if v_state in ('failed', 'timed_out', 'cancelled') then
            update devart_private.github_links l set found = null where l.id = p_link.id;
        elsif v_state <> 'gone' then
            v_check := p_link.found;
        end if;
    elsif v_state = 'done' then
        v_check := devart_private.check_of_results(v_check, v_results);
    end if;
    select s.outcome into v_outcome from devart_private.github_said s
    where s.link_id = p_link.id and s.what = 'check' and s.name = p_link.kind;
    if v_state in ('runs', 'done', 'failed', 'timed_out')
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

-- Tells how a task or a run stands, if it has a link. Called when the status of a run changes, or
-- that of a task that belongs to none (pg_devart/src/tasks/reports.rs). What cannot be told fails
-- for itself: an error here would be one of whoever ends the work, and it would never end.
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
    if devart_private.is_of_the_moment(sqlstate) then
        raise;
    end if;
    raise log 'could not report the status of % to GitHub: % %', p_id, sqlstate, sqlerrm;
end
$$;

-- Most runs tell nobody: one look is less than a lock and a subtransaction.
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

-- Has maintain() look at a run's check run. The tasks of a run are taken and left too often for
-- each to tell of it, or to wait for others that do: they leave a row for it, as reports.rs does
-- when their status changes. Only the first that is taken does not wait (tell_taken_run).
create or replace function devart_private.look_at_check_of_run(p_run_id uuid)
returns void language sql
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
    insert into devart_private.github_changed_runs (run_id)
    select l.run_id from devart_private.github_links l where l.run_id = p_run_id
$$;

-- Tells how these runs stand, whose links the caller has locked. While an agent has something of a
-- run in hand, its own words about how far it is stay.
create or replace function devart_private.tell_changed_runs(p_ids uuid[])
returns int language plpgsql
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_count int;
begin
    -- Before the next statement looks at the tasks: what changes after that leaves another row.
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

-- An agent has taken a task of a run: the check run says so with the same commit. It is the last
-- thing before that, since whoever ends or pauses the run waits for the link; and it locks
-- devart.stops first, as the commit would and who pauses has done (docs/design/claiming.md). Where
-- somebody is just telling of the run, maintain() does it.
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

-- Tells how the runs stand of which something has changed since the last time.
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
    -- Those that were deleted meanwhile.
    delete from devart_private.github_changed_runs c
    where c.run_id = any (v_run_ids)
      and not exists (select from devart_private.github_links l where l.run_id = c.run_id);
    return devart_private.do_rows('tell_changed_runs', array(
        select l.run_id from devart_private.github_links l
        where l.run_id = any (v_run_ids)
        order by l.run_id for no key update skip locked));
end
$$;

-- Tells how this work stands, of which nothing could be told since the App might not write there.
-- (Dropped: it told of the newest only.)
drop function if exists devart_private.tell_missed_checks(bigint);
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
    -- The work may be deleted by now (github_links_follow_work).
    delete from devart_private.github_links l
    where (l.task_id = any (p_ids) or l.run_id = any (p_ids))
      and not l.is_untold and devart_private.state_of_work(l) = 'gone';
    return v_count;
end
$$;

-- Tells what was not told, where the App may write again.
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

-- With the work goes its link, once its check run has a conclusion.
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
