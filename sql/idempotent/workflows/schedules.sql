-- Schedules, which start workflows. devart_private.next_cron (pg_devart/core/src/cron.rs) evaluates
-- cron expressions in local time, and Postgres converts the results to timestamps.

create or replace trigger schedules_audit after insert or delete on devart.schedules
    for each row execute function devart_private.audit();
create or replace trigger schedules_update_audit
    after update of name, workflow, cron, time_zone, variables, overlap, catch_up_seconds,
        jitter_seconds, pause_after_failures, is_active, budget_usd
    on devart.schedules
    for each row when (old.* is distinct from new.*)
    execute function devart_private.audit();

-- Converts a local time to a timestamp. A time that daylight saving skips becomes the first moment
-- after the gap, and a repeated time maps to a single moment.
create or replace function devart_private.moment_of(p_local timestamp, p_time_zone text)
returns timestamptz language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_zone text := devart_private.zone(p_time_zone);
    v_after timestamptz := p_local at time zone v_zone;
    v_gap interval := (v_after at time zone v_zone) - p_local;
    v_before timestamptz := v_after - v_gap;
    v_middle timestamptz;
begin
    if v_gap = interval '0' then
        return v_after;
    end if;
    while v_after - v_before > interval '1 second' loop
        v_middle := date_trunc('second', v_before + (v_after - v_before) / 2);
        if (v_middle at time zone v_zone) > p_local then
            v_after := v_middle;
        else
            v_before := v_middle;
        end if;
    end loop;
    return v_after;
end
$$;

-- Whether an expression names an interval (every 15 minutes, every hour) instead of a time of day.
create or replace function devart_private.cron_is_interval(p_cron text)
returns boolean language sql immutable parallel safe
set search_path = pg_catalog, pg_temp set standard_conforming_strings = on as $$
    select p_cron ~ '^\s*(@hourly|\*|\S+\s+(\*|0-23)(/1)?\s)'
$$;

-- The first start after a moment. When the clocks go back, an interval continues through both
-- passes of the repeated hour, and a time of day starts once. Errors: 22023 cron, time_zone.
create or replace function devart_private.next_start(
    p_cron text, p_time_zone text, p_after timestamptz
)
returns timestamptz language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_zone text := devart_private.zone(p_time_zone);
    v_now timestamp := p_after at time zone v_zone;
    v_local timestamp := v_now;
    v_first_pass timestamptz;
    v_next timestamptz;
begin
    if devart_private.cron_is_interval(p_cron) then
        -- The next start, assuming that the UTC offset does not change.
        v_local := devart_private.next_cron(p_cron, v_now);
        v_first_pass := ((p_after at time zone 'UTC') + (v_local - v_now)) at time zone 'UTC';
        if (v_first_pass at time zone v_zone) <> v_local then
            v_first_pass := null;
        end if;
        v_local := v_now;
    end if;
    -- If the clocks are about to go back, a repeated local time counts on its second occurrence.
    if ((p_after + interval '3 hours') at time zone v_zone) - v_local < interval '3 hours' then
        v_local := v_local - interval '3 hours';
    end if;
    loop
        v_local := devart_private.next_cron(p_cron, v_local);
        v_next := devart_private.moment_of(v_local, p_time_zone);
        if v_next is null or v_next > p_after then
            return least(v_first_pass, v_next);
        end if;
    end loop;
end
$$;

-- Returns the next n (1 to 100) start times of a schedule. Errors: 22023, P0002.
create or replace function devart.next_starts(schedule_id uuid, n int default 5)
returns setof timestamptz language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_schedule devart.schedules;
    v_at timestamptz := now();
begin
    if next_starts.n is null or next_starts.n not between 1 and 100 then
        perform devart_private.refuse_argument('n', 'must be 1 to 100');
    end if;
    select s.* into v_schedule from devart.schedules s
    where s.id = next_starts.schedule_id and devart_private.sees_project(s.project_id);
    if v_schedule.id is null then
        perform devart_private.refuse_argument(
            'schedule_id', format('No schedule has the id %s.', next_starts.schedule_id), 'P0002');
    end if;
    for v_place in 1 .. next_starts.n loop
        v_at := devart_private.next_start(v_schedule.cron, v_schedule.time_zone, v_at);
        exit when v_at is null;
        return next v_at;
    end loop;
end
$$;

-- Like next_starts, for a schedule that does not exist yet. For users and service accounts with a
-- role. Errors: 22023.
create or replace function devart.preview_starts(
    cron text, time_zone text default 'UTC', n int default 5
)
returns setof timestamptz language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_at timestamptz := now();
begin
    if preview_starts.n is null or preview_starts.n not between 1 and 100 then
        perform devart_private.refuse_argument('n', 'must be 1 to 100');
    elsif preview_starts.cron is null then
        perform devart_private.refuse_argument('cron', 'must be given');
    elsif preview_starts.time_zone is null then
        perform devart_private.refuse_argument('time_zone', 'must be given');
    elsif not devart_private.sees_project(devart.current_project()) then
        return;
    end if;
    perform devart_private.check_time_zone(preview_starts.time_zone);
    for v_place in 1 .. preview_starts.n loop
        v_at := devart_private.next_start(preview_starts.cron, preview_starts.time_zone, v_at);
        exit when v_at is null;
        return next v_at;
    end loop;
end
$$;

-- Whether an edited schedule keeps a start that is due but has not happened yet, for example
-- because of jitter. If cron or time_zone changed, the start is recorded as skipped instead.
create or replace function devart_private.keeps_start(
    p_old devart.schedules, p_new devart.schedules
)
returns boolean language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    if not coalesce(p_old.is_active and p_new.is_active and p_old.next_at <= now(), false) then
        return false;
    elsif (p_old.cron, p_old.time_zone) = (p_new.cron, p_new.time_zone) then
        return true;
    end if;
    insert into devart.schedule_starts (schedule_id, planned_at, reason)
    values (p_old.id, p_old.next_at, 'its schedule changed before the run was created')
    on conflict do nothing;
    return false;
end
$$;

-- Refuses a schedule that could never start a run, and sets its next start. A newly computed start
-- is never in the past.
create or replace function devart_private.schedules_before_change()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    if tg_op = 'UPDATE' then
        if (new.cron, new.time_zone, new.is_active, new.workflow, new.variables, new.jitter_seconds)
            is not distinct from
           (old.cron, old.time_zone, old.is_active, old.workflow, old.variables, old.jitter_seconds)
        then
            return new;
        end if;
    end if;
    if tg_op = 'INSERT' then
        perform devart_private.check_time_zone(new.time_zone);
    elsif new.time_zone <> old.time_zone then
        perform devart_private.check_time_zone(new.time_zone);
    end if;
    if new.is_active then
        perform devart_private.fill_variables(w.variables_schema, new.variables)
        from devart.workflows w
        where w.id = devart_private.newest_workflow(new.workflow, new.project_id);
        if not found then
            perform devart_private.refuse_argument(
                'workflow',
                format('does not exist or is not active: %s', left(new.workflow, 200)));
        end if;
        if tg_op = 'INSERT' or not old.is_active then
            perform devart_private.require_active_project(new.project_id);
            new.active_since := now();
            new.reason := null;
        end if;
    elsif old.is_active and new.reason = old.reason then
        -- The reason of a paused schedule says why it has paused itself.
        new.reason := null;
    end if;
    if tg_op = 'INSERT' or not devart_private.keeps_start(old, new) then
        new.next_at := devart_private.next_start(new.cron, new.time_zone, now());
    end if;
    new.due_at := new.next_at + new.jitter_seconds * random() * interval '1 second';
    return new;
end
$$;
create or replace trigger schedules_before_change before insert or update of
    cron, time_zone, is_active, workflow, variables, jitter_seconds on devart.schedules
    for each row execute function devart_private.schedules_before_change();

-- Records the editor of a schedule's workflow, variables or timing as a requester of its runs.
create or replace function devart_private.schedules_after_edit()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    insert into devart_private.schedule_editors (schedule_id, editor, edited_at)
    select new.id, devart.my_id(), now() where devart.my_id() is not null
    on conflict (schedule_id, editor) do update set edited_at = excluded.edited_at;
    return null;
end
$$;
create or replace trigger schedules_after_edit
    after update of workflow, variables, cron, time_zone, is_active on devart.schedules
    for each row when (
        (new.workflow, new.variables, new.cron, new.time_zone, new.is_active)
        is distinct from (old.workflow, old.variables, old.cron, old.time_zone, old.is_active)
    )
    execute function devart_private.schedules_after_edit();

-- The newest active version of a workflow.
create or replace function devart_private.newest_workflow(p_name text, p_project_id uuid)
returns uuid language sql stable
set search_path = pg_catalog, pg_temp as $$
    select w.id from devart.workflows w
    where w.project_id = p_project_id and w.name = p_name and w.is_active
    order by w.version desc limit 1
$$;

-- Why a schedule cannot start the newest active version of its workflow. Null if it can.
-- Errors: P0002.
create or replace function devart.schedule_problem(schedule_id uuid)
returns text language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_schedule devart.schedules;
begin
    select s.* into v_schedule from devart.schedules s
    where s.id = schedule_problem.schedule_id and devart_private.sees_project(s.project_id);
    if not found then
        perform devart_private.refuse_argument(
            'schedule_id',
            format('No schedule has the id %s.', schedule_problem.schedule_id), 'P0002');
    end if;
    perform devart_private.fill_variables(w.variables_schema, v_schedule.variables)
    from devart.workflows w
    where w.id = devart_private.newest_workflow(v_schedule.workflow, v_schedule.project_id);
    return case when not found then 'its workflow has no active version' end;
exception when invalid_parameter_value then
    return sqlerrm;
end
$$;

-- Creates a schedule that starts a workflow.
-- - cron: five fields, or a shortcut such as @daily.
-- - overlap: skip, allow or cancel_previous, for when the previous run is unfinished. The default
--   is skip, or allow for a campaign, whose runs do not repeat open work.
-- - catch_up_seconds: how late a missed start may still happen.
-- - jitter_seconds: the maximum random delay.
-- - pause_after_failures: the number of consecutive failed runs that pauses it, or 0 for never.
-- - budget_usd: the budget of each run, instead of the workflow's own.
--
-- Errors: 22023 naming the argument, 23505 the name is taken, 42501.
create or replace function devart.create_schedule(
    name text, workflow text, cron text, time_zone text default 'UTC',
    variables jsonb default '{}', overlap text default null, catch_up_seconds int default 3600,
    jitter_seconds int default 0, pause_after_failures int default 5,
    budget_usd numeric default null
)
returns devart.schedules language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_schedule devart.schedules;
begin
    perform devart_private.require_supervisor('tasks');
    perform devart_private.refuse_argument(a.field, 'must be given')
    from (values ('name', create_schedule.name), ('workflow', create_schedule.workflow),
                 ('cron', create_schedule.cron)) a (field, value)
    where a.value is null;
    insert into devart.schedules as s (
        name, workflow, cron, time_zone, variables, overlap, catch_up_seconds, jitter_seconds,
        pause_after_failures, created_by, budget_usd)
    values (
        create_schedule.name, create_schedule.workflow, create_schedule.cron,
        coalesce(create_schedule.time_zone, 'UTC'), coalesce(create_schedule.variables, '{}'),
        coalesce(create_schedule.overlap, case when devart_private.is_campaign(
                devart_private.newest_workflow(create_schedule.workflow, devart.current_project()))
            then 'allow' else 'skip' end),
        coalesce(create_schedule.catch_up_seconds, 3600),
        coalesce(create_schedule.jitter_seconds, 0),
        coalesce(create_schedule.pause_after_failures, 5), devart.my_id(),
        case when create_schedule.budget_usd is not null
            then devart_private.validated_amount('budget_usd', create_schedule.budget_usd) end)
    returning s.* into v_schedule;
    return v_schedule;
end
$$;

-- Edits a schedule. Setting is_active to false pauses it, and true resumes it at the next future
-- start.
-- Errors: P0002, 22023 naming the field, 23505, 42501.
create or replace function devart.update_schedule(schedule_id uuid, changes jsonb)
returns devart.schedules language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_schedule devart.schedules;
begin
    perform devart_private.require_supervisor('tasks');
    perform devart_private.check_changes(update_schedule.changes, array[
        'name', 'workflow', 'cron', 'time_zone', 'variables', 'overlap', 'catch_up_seconds',
        'jitter_seconds', 'pause_after_failures', 'is_active', 'budget_usd']);
    if update_schedule.changes ->> 'budget_usd' is not null then
        perform devart_private.validated_amount(
            'budget_usd', (update_schedule.changes ->> 'budget_usd')::numeric);
    end if;
    select s.* into v_schedule from devart.schedules s
    where s.id = update_schedule.schedule_id and devart_private.in_project(s.project_id)
    for no key update;
    if not found then
        perform devart_private.refuse_argument(
            'schedule_id',
            format('No schedule has the id %s.', update_schedule.schedule_id), 'P0002');
    end if;
    v_schedule := jsonb_populate_record(v_schedule, update_schedule.changes);
    update devart.schedules s
    set name = v_schedule.name, workflow = v_schedule.workflow, cron = v_schedule.cron,
        time_zone = v_schedule.time_zone, variables = v_schedule.variables,
        overlap = v_schedule.overlap, catch_up_seconds = v_schedule.catch_up_seconds,
        jitter_seconds = v_schedule.jitter_seconds,
        pause_after_failures = v_schedule.pause_after_failures, is_active = v_schedule.is_active,
        budget_usd = v_schedule.budget_usd
    where s.id = v_schedule.id
    returning s.* into v_schedule;
    return v_schedule;
end
$$;

-- Deletes a schedule; the runs that it started stay. Errors: P0002, 42501.
create or replace function devart.delete_schedule(schedule_id uuid)
returns void language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.require_supervisor('tasks');
    delete from devart.schedules s
    where s.id = delete_schedule.schedule_id and devart_private.in_project(s.project_id);
    if not found then
        perform devart_private.refuse_argument(
            'schedule_id',
            format('No schedule has the id %s.', delete_schedule.schedule_id), 'P0002');
    end if;
end
$$;

-- Whether a schedule's last pause_after_failures starts, or their runs, all failed. Skipped starts
-- and unfinished runs do not count.
create or replace function devart_private.keeps_failing(p_schedule devart.schedules)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    select p_schedule.pause_after_failures > 0
        and count(*) filter (where l.has_failed) = p_schedule.pause_after_failures
    from (
        (select r.started_at as at, r.status = 'FAILED' as has_failed from devart.workflow_runs r
         where r.schedule_id = p_schedule.id and r.started_at >= p_schedule.active_since
           and r.status not in ('RUNNING', 'PAUSED')
         order by r.id desc limit p_schedule.pause_after_failures)
        union all
        (select s.at, true from devart.schedule_starts s
         where s.schedule_id = p_schedule.id and s.has_failed and s.at >= p_schedule.active_since
         order by s.planned_at desc limit p_schedule.pause_after_failures)
        order by at desc limit p_schedule.pause_after_failures
    ) l
$$;

-- Pauses a schedule that keeps failing, and sends an alert. The caller has locked it. Returns the
-- reason, or null if it was not paused.
create or replace function devart_private.pause_if_failing(p_schedule devart.schedules)
returns text language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_reason text := format('%s runs in a row have failed', p_schedule.pause_after_failures);
begin
    if not devart_private.keeps_failing(p_schedule) then
        return null;
    end if;
    update devart.schedules s set is_active = false, reason = v_reason
    where s.id = p_schedule.id;
    perform devart_private.alert('schedule_paused', 'schedule ' || p_schedule.id,
        jsonb_build_object(
            'schedule', p_schedule.name, 'workflow', p_schedule.workflow, 'reason', v_reason),
            p_schedule.project_id);
    return v_reason;
end
$$;

-- Calls pause_if_failing for the schedule of a failed run. A schedule that is locked or due is
-- checked at its next start instead.
create or replace function devart_private.pause_schedule_of(p_run_id uuid)
returns void language sql
set search_path = pg_catalog, pg_temp as $$
    select devart_private.pause_if_failing(s) from (
        select s.* from devart.schedules s
        where s.is_active and s.due_at > now() and s.id = (
            select r.schedule_id from devart.workflow_runs r
            where r.id = p_run_id and r.status = 'FAILED')
        for no key update skip locked) s
$$;

create or replace function devart_private.why_too_late()
returns text language sql immutable parallel safe
set search_path = pg_catalog, pg_temp as $$
    select 'it could not be started in time, and is older than catch_up_seconds'
$$;

-- Starts one run of a schedule, or returns the reason why it did not.
create or replace function devart_private.make_start(
    p_schedule devart.schedules, out run_id uuid, out reason text, out has_failed boolean
)
language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_open uuid[] := '{}';
    v_started record;
begin
    has_failed := false;
    if devart_private.is_archived(p_schedule.project_id) then
        reason := 'its project is archived';
        return;
    end if;
    -- Allow an extra minute, because maintain() is always slightly late.
    if p_schedule.due_at
        < now() - make_interval(secs => p_schedule.catch_up_seconds) - interval '1 minute' then
        reason := devart_private.why_too_late();
        return;
    end if;
    if p_schedule.overlap <> 'allow' then
        v_open := array(
            select r.id from devart.workflow_runs r
            where r.schedule_id = p_schedule.id and r.status in ('RUNNING', 'PAUSED')
              and not devart_private.is_through(r.id));
    end if;
    if v_open <> '{}' and p_schedule.overlap = 'skip' then
        reason := format('run %s is still open', v_open[1]);
        return;
    end if;
    perform devart_private.end_run(u, 'CANCELLED', 'its schedule has started the next run')
    from unnest(v_open) u;
    select * into v_started from devart_private.start_run(
        devart_private.newest_workflow(p_schedule.workflow, p_schedule.project_id),
        p_schedule.variables, null,
        p_schedule.created_by, jsonb_strip_nulls(jsonb_build_object(
            'schedule_id', p_schedule.id, 'budget_usd', p_schedule.budget_usd,
            'planned_at', p_schedule.next_at, 'time_zone', p_schedule.time_zone)));
    -- The author of the workflow version counts as a requester, like the schedule's creator.
    insert into devart_private.schedule_editors as e (schedule_id, editor, edited_at)
    select p_schedule.id, w.created_by, w.created_at from devart.workflows w
    where w.id = (v_started.run).workflow_id and w.created_by is not null
    on conflict (schedule_id, editor) do update
        set edited_at = greatest(e.edited_at, excluded.edited_at);
    perform devart_private.begin_run(v_started.run);
    run_id := (v_started.run).id;
exception when others then
    if devart_private.is_transient_error(sqlstate) then
        raise;
    end if;
    run_id := null;
    reason := sqlerrm;
    has_failed := true;
end
$$;

-- Sends an alert for the due start, which has failed, unless another one has failed since the
-- schedule last started a run or was resumed.
create or replace function devart_private.alert_failed_start(
    p_schedule devart.schedules, p_reason text
)
returns void language sql
set search_path = pg_catalog, pg_temp as $$
    select devart_private.alert('schedule_failed', 'schedule ' || p_schedule.id,
        jsonb_build_object(
            'schedule', p_schedule.name, 'workflow', p_schedule.workflow, 'reason', p_reason,
            'message', format('The schedule %s could not start %s: %s',
                p_schedule.name, p_schedule.workflow, p_reason)),
        p_schedule.project_id)
    where (
        select s.has_failed from devart.schedule_starts s
        where s.schedule_id = p_schedule.id and s.planned_at < p_schedule.next_at
          and s.at >= p_schedule.active_since and (s.has_failed or s.reason is null)
        order by s.planned_at desc limit 1) is not true
$$;

-- Records as skipped up to 1000 starts after the due one that are too old to catch up on. Returns
-- the next start, which is also too old if there were more.
create or replace function devart_private.pass_over_starts(p_schedule devart.schedules)
returns timestamptz language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_since timestamptz := now() - make_interval(
        secs => p_schedule.catch_up_seconds + p_schedule.jitter_seconds);
    v_next timestamptz := devart_private.next_start(
        p_schedule.cron, p_schedule.time_zone, p_schedule.next_at);
begin
    for v_place in 1 .. 1000 loop
        exit when v_next > v_since or v_next is null;
        insert into devart.schedule_starts (schedule_id, planned_at, reason)
        values (p_schedule.id, v_next, devart_private.why_too_late()) on conflict do nothing;
        v_next := devart_private.next_start(p_schedule.cron, p_schedule.time_zone, v_next);
    end loop;
    return v_next;
end
$$;

-- Sends an alert if the due start or a later one was skipped, unless that is intended because the
-- project is archived. A schedule sends one in 23 hours, which is the shortest day.
create or replace function devart_private.alert_skipped_start(p_schedule devart.schedules)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_key constant text := 'schedule ' || p_schedule.id;
    v_reason constant text := (
        select s.reason from devart.schedule_starts s
        where s.schedule_id = p_schedule.id and s.planned_at >= p_schedule.next_at
          and s.reason is not null and not s.has_failed
        order by s.planned_at desc limit 1);
begin
    if v_reason is null or devart_private.is_archived(p_schedule.project_id) or exists (
        select from devart.alerts a
        where a.id >= devart_private.first_id_at(now() - interval '23 hours')
          and a.project_id = p_schedule.project_id and a.kind = 'schedule_skipped' and a.key = v_key
    ) then
        return;
    end if;
    perform devart_private.alert('schedule_skipped', v_key,
        jsonb_build_object(
            'schedule', p_schedule.name, 'workflow', p_schedule.workflow, 'reason', v_reason,
            'message', format('The schedule %s skipped a start of %s: %s',
                p_schedule.name, p_schedule.workflow, v_reason)),
        p_schedule.project_id);
end
$$;

-- Why a schedule's last start created no run. Null if it created one.
create or replace function devart_private.why_no_run(p_schedule_id uuid)
returns text language sql stable
set search_path = pg_catalog, pg_temp as $$
    select 'its last start ' || case when s.has_failed then 'failed: ' else 'was skipped: ' end
        || left(s.reason, 1000)
    from devart.schedule_starts s where s.schedule_id = p_schedule_id
    order by s.planned_at desc limit 1
$$;

-- Performs the due starts of these schedules for up to two seconds. The rest stay due.
create or replace function devart_private.start_schedules(p_ids uuid[])
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_until timestamptz := clock_timestamp() + interval '2 seconds';
    v_schedule devart.schedules;
    v_start record;
    v_why_paused text;
    v_next_at timestamptz;
    v_count int := 0;
begin
    for v_schedule in
        select s.* from devart.schedules s where s.id = any (p_ids) order by s.due_at
    loop
        loop
            exit when v_schedule.due_at > clock_timestamp() or v_schedule.due_at is null
                or clock_timestamp() > v_until;
            v_why_paused := devart_private.pause_if_failing(v_schedule);
            insert into devart.schedule_starts (schedule_id, planned_at, reason)
            values (v_schedule.id, v_schedule.next_at, v_why_paused) on conflict do nothing;
            exit when v_why_paused is not null;
            if found then
                select * into v_start from devart_private.make_start(v_schedule);
                update devart.schedule_starts t
                set run_id = v_start.run_id, reason = v_start.reason,
                    has_failed = v_start.has_failed
                where t.schedule_id = v_schedule.id and t.planned_at = v_schedule.next_at;
                v_count := v_count + (v_start.run_id is not null)::int;
                if v_start.has_failed then
                    perform devart_private.alert_failed_start(
                        v_schedule, left(v_start.reason, 1000));
                    exit when devart_private.pause_if_failing(v_schedule) is not null;
                end if;
            end if;
            v_next_at := devart_private.pass_over_starts(v_schedule);
            perform devart_private.alert_skipped_start(v_schedule);
            v_schedule.next_at := v_next_at;
            v_schedule.due_at :=
                v_schedule.next_at + v_schedule.jitter_seconds * random() * interval '1 second';
            update devart.schedules s
            set next_at = v_schedule.next_at, due_at = v_schedule.due_at,
                reason = devart_private.why_no_run(s.id)
            where s.id = v_schedule.id;
        end loop;
    end loop;
    return v_count;
end
$$;

-- Tries to lock the version that a schedule would start. False if another transaction is changing
-- it or committing its first run (note_first_run), because maintenance never waits for locks.
create or replace function devart_private.is_free_to_start(p_workflow text, p_project_id uuid)
returns boolean language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_workflow_id uuid := devart_private.newest_workflow(p_workflow, p_project_id);
begin
    perform w.id from devart.workflows w where w.id = v_workflow_id for no key update skip locked;
    return found or v_workflow_id is null;
end
$$;

create or replace function devart_private.start_due_schedules(p_limit int)
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    return devart_private.do_rows('start_schedules', array(
        select s.id from devart.schedules s
        where s.is_active and s.due_at <= now()
          and s.id <> all ((select devart_private.put_off('start_schedules'))::uuid[])
          and devart_private.is_free_to_start(s.workflow, s.project_id)
        order by s.due_at limit p_limit
        for no key update skip locked));
end
$$;

-- Deletes the records of starts after 90 days.
create or replace function devart_private.forget_old_starts(p_limit int)
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_count int;
begin
    delete from devart.schedule_starts t
    where (t.schedule_id, t.planned_at) in (
        select o.schedule_id, o.planned_at from devart.schedule_starts o
        where o.at < now() - interval '90 days' order by o.at limit p_limit);
    get diagnostics v_count = row_count;
    return v_count;
end
$$;
