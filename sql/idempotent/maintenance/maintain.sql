-- Scheduled maintenance. maintain() can be called from anywhere, at any rate: one caller works at a
-- time, the others return immediately, and each step is bounded by rows and by time.
--
-- Each step that takes locks runs in its own transaction (docs/design/maintenance.md), and follows
-- the lock order on its own.

-- Runs one step of maintain() and returns how many items it processed. The calls are static so that
-- their plans are cached: an idle round consists mostly of checking for work.
create or replace function devart_private.do_step(p_step text)
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    case p_step
    when 'titles_indexed' then return devart_private.index_titles(3000);
    when 'estimates_reckoned' then return devart_private.refresh_estimates(5);
    when 'charges_added_up' then return devart_private.add_up_charges(10000);
    when 'days_recounted' then return devart_private.recount_day();
    when 'task_costs_closed' then return devart_private.close_totals(5000);
    when 'task_costs_folded' then return devart_private.fold_totals(5000);
    when 'task_costs_forgotten' then return devart_private.forget_totals(1000);
    when 'outliers_found' then return devart_private.flag_new_outliers(50);
    when 'ended_tasks_counted' then return devart_private.count_ended_tasks();
    when 'months_thinned' then return devart_private.thin_months(10000);
    when 'tasks_forgotten' then return devart_private.forget_old_tasks(500);
    when 'runs_forgotten' then return devart_private.forget_old_runs(100);
    when 'holds_forgotten' then return devart_private.forget_old_holds(3000);
    when 'model_calls_forgotten' then
        return devart_private.forget_old_model_calls(1000)
            + devart_private.forget_old_tool_calls(1000)
            + devart_private.forget_policy_counts(100);
    when 'erasures_continued' then return devart_private.continue_erasures();
    when 'messages_swept' then return devart_private.sweep_messages(50);
    when 'streams_forgotten' then return devart_private.forget_old_streams(50000);
    when 'uploads_forgotten' then return devart_private.forget_old_uploads(20);
    when 'vectors_renewed' then return devart_private.renew_vectors(200);
    when 'embedder_recalled' then return devart_private.recall_embedder();
    when 'embeddings_forgotten' then return devart_private.forget_embeddings(1000);
    when 'prices_changed' then return devart_private.apply_price_changes();
    when 'runs_started' then return devart_private.start_due_schedules(100);
    when 'promoted' then return devart_private.promote_due_tasks(1000);
    when 'deferrals_ended' then return devart_private.resume_deferred_tasks(2000);
    when 'deferred' then return devart_private.defer_waiting_tasks(2000);
    when 'unblocked' then return devart_private.promote_stuck_tasks(1000);
    when 'woken_by_events' then return devart_private.go_on_with_events(1000);
    when 'waits_ended' then return devart_private.end_waits(1000);
    when 'parents_woken' then return devart_private.look_after_parents(1000);
    when 'descendants_cancelled' then return devart_private.cancel_late_descendants(100);
    when 'events_forgotten' then return devart_private.forget_old_events(1000);
    when 'timed_out' then return devart_private.end_overdue_tasks(1000);
    when 'lanes_deleted' then return devart_private.tidy_lanes(100);
    when 'outliers_marked' then return devart_private.mark_flagged(1000);
    when 'rescued' then return devart_private.rescue_expired_leases(1000);
    when 'slots_offered' then return devart_private.check_concurrency_keys(500);
    when 'runs_timed_out' then return devart_private.end_overdue_runs(100);
    when 'turns_reported' then return devart_private.report_accepted_turns(100);
    when 'assignments_advanced' then return devart_private.advance_changed_assignments(100);
    when 'agents_refreshed' then return devart_private.refresh_agent_status();
    when 'approvals_expired' then return devart_private.expire_approvals();
    when 'approvals_reminded' then return devart_private.remind_of_approvals();
    when 'approvals_asked_again' then return devart_private.remind_before_expiry();
    when 'requests_forgotten' then return devart_private.forget_old_requests();
    when 'alerts_forgotten' then
        return devart_private.forget_old_alerts(1000) + devart_private.forget_old_webhooks(5000);
    when 'outside_work_forgotten' then return devart_private.forget_outside_work(1000);
    when 'starts_forgotten' then return devart_private.forget_old_starts(1000);
    when 'traces_dropped' then return devart_private.trim_trace_backlog();
    when 'telegram_forgotten' then return devart_private.forget_old_telegram();
    when 'deliveries_forgotten' then return devart_private.forget_old_deliveries(1000);
    when 'sign_ins_forgotten' then return devart_private.forget_old_sign_ins(1000);
    when 'runs_ended' then return devart_private.end_runs(5000);
    when 'runs_advanced' then return devart_private.go_on_with_runs(100);
    when 'run_tasks_cancelled' then return devart_private.tidy_runs(100);
    when 'checks_told' then
        return devart_private.follow_changed_runs(100) + devart_private.follow_missed_checks(100);
    when 'github_retried' then return devart_private.retry_github_words(1000);
    when 'sandboxes_ended' then return devart_private.end_due_sandboxes(1000);
    when 'sandboxes_paused' then return devart_private.pause_stopped_sandboxes(1000);
    when 'sandboxes_paid' then return devart_private.pay_for_sandboxes(100);
    when 'sandboxes_given_up' then return devart_private.watch_sandbox_runners(1000);
    when 'sandboxes_forgotten' then return devart_private.forget_old_sandboxes(500);
    when 'holds_ended' then return devart_private.end_orphaned_holds(1000);
    when 'holds_expired' then return devart_private.expire_holds(1000);
    when 'tasks_resumed' then return devart_private.resume_waiting_tasks();
    when 'deferrals_forgotten' then return devart_private.forget_deferral_times();
    when 'runs_added_up' then return devart_private.add_up_runs(1000);
    end case;
end
$$;

-- Runs the next steps, up to and including the first that changes or locks a row. The caller must
-- then commit, and call again while the result contains `left`. The result has each step's count,
-- and:
-- - left: the number of steps that remain for the next call.
-- - put_off: the number of rows that are deferred after an error (row_by_row.sql).
-- - failed: the SQLSTATE of each step that failed and was rolled back. The others still run.
-- - busy: another caller holds the lock, which only devart's own functions can take.
-- - seconds_since_success: the time since all steps last succeeded.
create or replace function devart_private.maintain()
returns jsonb language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_steps constant text[] := array[
        'titles_indexed', 'estimates_reckoned', 'charges_added_up', 'days_recounted',
        'task_costs_closed', 'task_costs_folded', 'task_costs_forgotten', 'outliers_found',
        'ended_tasks_counted', 'months_thinned', 'tasks_forgotten', 'runs_forgotten',
        'holds_forgotten', 'model_calls_forgotten', 'traces_dropped',
        'streams_forgotten', 'uploads_forgotten', 'erasures_continued', 'messages_swept',
        'vectors_renewed', 'embedder_recalled', 'embeddings_forgotten', 'prices_changed',
        'runs_started', 'promoted', 'deferrals_ended', 'deferred', 'unblocked',
        'woken_by_events', 'waits_ended', 'parents_woken', 'events_forgotten', 'timed_out',
        'lanes_deleted', 'outliers_marked', 'rescued', 'runs_timed_out', 'agents_refreshed',
        'approvals_expired', 'approvals_reminded', 'approvals_asked_again', 'requests_forgotten',
        'alerts_forgotten', 'outside_work_forgotten', 'starts_forgotten', 'telegram_forgotten',
        'deliveries_forgotten', 'sign_ins_forgotten', 'runs_ended', 'runs_advanced',
        'run_tasks_cancelled', 'checks_told', 'github_retried', 'sandboxes_ended',
        'sandboxes_paused', 'sandboxes_paid', 'sandboxes_given_up', 'sandboxes_forgotten',
        'assignments_advanced', 'descendants_cancelled', 'slots_offered', 'turns_reported',
        'holds_ended', 'holds_expired', 'tasks_resumed', 'deferrals_forgotten', 'runs_added_up'];
    v_done jsonb;
    v_failed jsonb := '{}';
    v_counts int[] := '{}';
    v_count int;
    v_until timestamptz := statement_timestamp() + least(
        interval '10 seconds', nullif(current_setting('statement_timeout')::interval, '0') / 2);
    v_begun devart_private.maintenance;
    v_first int;
    v_step text;
    v_left text;
begin
    if not devart_private.try_lock(hashtext('devart maintain')) then
        return jsonb_build_object(
            'busy', true, 'seconds_since_success', devart_private.seconds_since_maintenance());
    end if;
    begin
        if devart_private.change_months() then
            -- Leave the rest to the next call, because whole tables are locked until this commits.
            return jsonb_build_object(
                'months_changed', true, 'left', cardinality(v_steps),
                'seconds_since_success', devart_private.seconds_since_maintenance());
        end if;
    exception
    when disk_full then raise;
    when others then
        v_failed := jsonb_build_object('months_changed', sqlstate);
        raise log 'maintain(): change_months() met %: %', sqlstate, sqlerrm;
    end;
    select m.* into v_begun from devart_private.maintenance m;
    v_first := coalesce(array_position(v_steps, v_begun.next_step), 1);
    -- A deferred constraint that failed at commit would fail on every call and block all other
    -- steps.
    set constraints all immediate;
    while v_left is null and v_first + cardinality(v_counts) <= cardinality(v_steps) loop
        -- One savepoint covers many steps. Earlier steps that are rolled back with a failed one did
        -- nothing, because a step that changes anything is the last of its call.
        begin
            foreach v_step in array v_steps[v_first + cardinality(v_counts):] loop
                -- Locking a row also assigns a transaction id.
                if v_counts <> '{}' and (
                    pg_current_xact_id_if_assigned() is not null or clock_timestamp() > v_until
                ) then
                    v_left := v_step;
                    exit;
                end if;
                v_counts := v_counts || devart_private.do_step(v_step);
            end loop;
        exception
        -- The other steps would fail too, and the caller must find out.
        when disk_full then raise;
        when query_canceled or others then
            if sqlstate = '57014' and not devart_private.is_out_of_time() then
                raise;
            end if;
            v_failed := v_failed || jsonb_build_object(v_step, sqlstate);
            v_counts := v_counts || null::int;
            raise log 'maintain(): % met %: %', v_step, sqlstate, sqlerrm;
        end;
    end loop;
    select coalesce(jsonb_object_agg(d.step, d.count), '{}') into v_done
    from unnest(v_steps[v_first:], v_counts) d (step, count)
    where d.count is not null;
    if v_left is not null then
        v_done := v_done || jsonb_build_object(
            'left', cardinality(v_steps) + 1 - v_first - cardinality(v_counts));
    end if;
    if v_failed <> '{}' then
        v_done := v_done || jsonb_build_object('failed', v_failed);
    elsif v_left is null and not (v_first > 1 and v_begun.has_failed) then
        update devart_private.maintenance m set succeeded_at = clock_timestamp()
        where m.succeeded_at
            not between clock_timestamp() - interval '5 seconds' and clock_timestamp();
    end if;
    update devart_private.maintenance m set ran_at = now()
    where (m.ran_at between now() - interval '5 seconds' and now()) is not true
       or m.succeeded_at > now();
    update devart_private.maintenance m
    set next_step = v_left,
        has_failed = v_left is not null and (v_failed <> '{}' or v_first > 1 and m.has_failed)
    where v_left is not null or m.next_step is not null;
    select count(*) into v_count from devart_private.put_off_rows;
    if v_count > 0 then
        v_done := v_done || jsonb_build_object('put_off', v_count);
    end if;
    return v_done || jsonb_build_object(
        'seconds_since_success', devart_private.seconds_since_maintenance());
end
$$;
