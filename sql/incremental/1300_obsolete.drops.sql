-- Functions and triggers that the idempotent files no longer create, or create with another
-- signature or result.

drop trigger if exists tasks_before_insert on devart.tasks;
drop trigger if exists tasks_after_status_change on devart.tasks;
drop trigger if exists tasks_before_requeue on devart.tasks;
drop trigger if exists tasks_before_edit on devart.tasks;
drop trigger if exists tasks_before_trust_change on devart.tasks;
drop trigger if exists tasks_titles_after_update on devart.tasks;
drop trigger if exists tasks_keep_project on devart.tasks;
drop trigger if exists tasks_after_edit_steps on devart.tasks;
drop trigger if exists tasks_after_edit_invite on devart.tasks;
drop trigger if exists tasks_after_cost_edit on devart.tasks;
drop trigger if exists tasks_withhold_outcome on devart.tasks;
drop trigger if exists tasks_follow_issue_turn on devart.tasks;
drop trigger if exists tasks_cancel_turns_of_assignment on devart.tasks;
drop trigger if exists tasks_wait_as_assignment on devart.tasks;
drop trigger if exists tasks_after_content_edit on devart.tasks;
drop trigger if exists tasks_keep_customer on devart.tasks;
drop trigger if exists tasks_track_turn on devart.tasks;
drop function if exists devart_private.role_of_script;
drop function if exists devart_private.sees_all();
drop function if exists devart_private.require_supervisor();
drop function if exists devart_private.require_admin();
drop function if exists devart_private.list_users();
drop function if exists devart_private.authenticate_password_hash(text);
drop function if exists devart_private.ask_for_sign_up(uuid, text, text, jsonb, bytea, text);
drop function if exists devart_private.use_link(devart_private.mailed_links, bytea, bytea, text);
drop function if exists devart_private.sign_in_by_link(bytea, text, text, bytea, bytea, text);
drop function if exists devart_private.change_account(
    uuid, uuid, boolean, text, jsonb, text, bytea);
drop function if exists devart_private.ask_for_email_change(uuid, text, text, bytea);
drop function if exists devart_private.letter_of_sign_up(text, uuid);
drop function if exists devart_private.schema_violation(jsonb, jsonb);
drop function if exists devart.set_project_member(text, text, devart.app_role);
drop function if exists devart_private.hand_of;
drop function if exists devart_private.begin_idempotent(text, text, bytea);
drop function if exists devart_private.sift_outbox_keys(text, bigint[]);
drop function if exists devart_private.claim_outbox(text, int, interval);
drop function if exists devart_private.return_outbox(text, bigint[], uuid[]);
drop function if exists devart_private.outbox_rows(text, boolean, int);
drop function if exists devart_private.purge_outbox(text, bigint[]);
drop function if exists devart_private.alert(text, text, jsonb);
drop function if exists devart_private.mark_external(uuid, text);
drop function if exists devart_private.outside_beside(uuid, timestamptz);
drop function if exists devart_private.lane_of(text[]), devart_private.lane_of(text[], text),
    devart_private.check_new_lane(text[], text), devart_private.is_served(text[]),
    devart_private.is_capability_of_an_agent(text[]);
drop function if exists devart_private.has_open_dependencies(uuid);
drop function if exists devart_private.ready_status(uuid);
drop index if exists devart.tasks_previous_key_idx;
drop function if exists devart.create_task(
    text, text, devart.task_priority, jsonb, uuid, uuid, text[], timestamptz, int, numeric, uuid[],
    boolean, text, text);
drop function if exists devart.create_task(
    text, text, devart.task_priority, jsonb, uuid, uuid, text[], timestamptz, int, numeric, uuid[],
    boolean, text, text, int);
drop function if exists devart.create_task(
    text, text, devart.task_priority, jsonb, uuid, uuid, text[], timestamptz, int, numeric, uuid[],
    boolean, text, text, int, text, int);
drop function if exists devart.create_task(
    text, text, devart.task_priority, jsonb, uuid, uuid, text[], timestamptz, int, numeric, uuid[],
    boolean, text, text, int, text, int, text, text, numeric, uuid[]);
drop function if exists devart.create_task(
    text, text, devart.task_priority, jsonb, uuid, uuid, text[], timestamptz, int, numeric, uuid[],
    boolean, text, text, int, text, int, text, text, numeric, uuid[], uuid, text, int);
drop function if exists devart.create_task(
    text, text, devart.task_priority, jsonb, uuid, uuid, text[], timestamptz, int, numeric, uuid[],
    boolean, text, text, int, text, int, text, text, numeric, uuid[], uuid, text, int, boolean);
drop function if exists devart.cancel_task(uuid, text);
drop function if exists devart.replay_task(uuid, jsonb);
drop function if exists devart.decline_task(uuid, uuid, text);
drop function if exists
    devart_private.newest_tasks_by_status(
        devart.task_status, devart.task_priority, text, uuid, int),
    devart_private.newest_tasks_of_one(
        text, devart.task_status, devart.task_priority, text, uuid, int),
    devart_private.newest_tasks_of_agent(uuid, text, uuid, int),
    devart_private.newest_tasks_of_agent(
        uuid, devart.task_status, devart.task_priority, text, uuid, int);
drop function if exists
    devart.find_tasks(
        text, devart.task_status, devart.task_priority, uuid, uuid, boolean, uuid, int),
    devart.find_tasks(
        text, devart.task_status, devart.task_priority, uuid, uuid, boolean, uuid, int,
        devart.task_trust),
    devart.find_tasks(
        text, devart.task_status, devart.task_priority, uuid, uuid, boolean, uuid, int,
        devart.task_trust, timestamptz, timestamptz, text);
drop function if exists devart_private.count_up_to(devart.task_status, int);
drop index if exists devart.stops_scope_idx;
drop function if exists devart_private.put_stop(devart.stop_scope, uuid, text),
    devart_private.check_stoppable(devart.stop_scope, uuid);
drop function if exists devart_private.may_leave_another;
drop function if exists devart_private.refuse_another_wait(uuid);
drop function if exists devart.emit_event(text, jsonb, text);
drop function if exists devart_private.agents_for(devart.tasks);
drop function if exists devart_private.alert_limit(devart_private.money_limit, int, boolean);
drop function if exists devart_private.limit_reached(devart_private.money_limit);
drop function if exists
    devart_private.next_alert(numeric, int[], int, boolean),
    devart_private.reached_threshold(numeric, int[], int, numeric),
    devart_private.alert_service(devart.service_registry, int, boolean),
    devart_private.archive_window(devart.service_registry),
    devart_private.archive_window(devart.budgets),
    devart_private.open_service_window(uuid),
    devart_private.open_budget_window(uuid),
    devart_private.service_budget_before_write(),
    devart_private.budgets_before_write();
drop function if exists devart_private.lock_share_of_agent(uuid, boolean);
drop function if exists devart_private.lock_budgets(uuid[], boolean);
drop function if exists devart_private.lock_services(uuid[], boolean);
drop function if exists devart_private.service_room(uuid);
drop function if exists devart_private.tell_of_windows(uuid[]);
drop function if exists devart_private.tell_of_windows;
drop function if exists devart_private.unhold(uuid[]);
drop function if exists devart_private.expire_holds_of(uuid[], uuid[]);
drop function if exists devart_private.keep_holds_of_live_leases(int);
drop function if exists devart_private.extend_hold(uuid, numeric, jsonb, jsonb, int);
drop function if exists devart_private.check_price(numeric);
drop function if exists devart_private.keep_prices_of_holds(uuid, text);
drop function if exists devart_private.price_json(numeric, numeric, numeric);
drop function if exists devart.set_service_price(uuid, text, numeric, timestamptz);
drop function if exists devart.correct_service_price(uuid, numeric, timestamptz);
drop function if exists devart_private.put_service_off;
drop function if exists devart_private.adjust_windows(uuid, uuid[], uuid[], numeric);
drop function if exists devart_private.said_amount;
drop function if exists devart_private.cost_kind(uuid, int);
drop function if exists devart_private.room_of(uuid);
drop function if exists devart_private.budget_room(uuid);
drop function if exists devart_private.void_grants(uuid);
drop function if exists devart_private.take_back_raises(uuid[]);
drop function if exists devart_private.used_by_task(uuid, uuid, timestamptz);
drop function if exists
    devart.dispatch_task(uuid, numeric, jsonb, uuid, uuid, text, boolean),
    devart.dispatch_task(uuid, numeric, jsonb, uuid, uuid, text, boolean, interval);
drop function if exists
    devart_private.free_granted_holds(uuid, uuid),
    devart_private.free_granted_holds(uuid, uuid, uuid);
drop function if exists devart_private.check_amount(text, numeric, numeric);
drop trigger if exists tasks_get_budgets on devart.tasks;
drop function if exists devart_private.budget_new_tasks();
drop function if exists
    devart_private.store_chain(date, uuid, uuid[], text[]),
    devart_private.store_model_bodies(devart.model_calls[], int[], uuid[], text[], text[], text[]);
drop function if exists devart.gateway_token(uuid, uuid);
drop function if exists devart_private.gateway_caller(uuid, text, bytea),
    devart_private.gateway_caller(uuid, text, bytea, boolean);
drop function if exists devart_private.model_id_for(text);
drop function if exists devart_private.gateway_models(uuid, text, bytea);
drop function if exists devart_private.read_chain(date, uuid, uuid);
drop function if exists devart_private.model_call_parts(uuid, uuid[]);
drop function if exists devart_private.begin_model_call(
    uuid, text, bytea, text, text, boolean, uuid, text, bigint, int, int, int, jsonb, uuid[],
    boolean, float8);
drop function if exists devart_private.hard_limits_of_call(devart.model_calls, uuid);
drop function if exists
    devart_private.hold_margin(devart.model_calls, uuid, devart.models, jsonb, text),
    devart_private.hold_unsized_call(
        devart.model_calls, devart.models, boolean, jsonb, text, bigint, int, int, int, boolean,
        float8, boolean);
drop function if exists devart_private.bound_refused_calls(uuid, uuid);
drop function if exists devart_private.finish_model_calls(
    uuid[], jsonb[], jsonb[], int[], uuid[], text[], text[], text[]);
drop function if exists devart_private.finish_model_call(
    uuid, jsonb, jsonb, uuid[], text[], uuid[], text[], text);
drop function if exists
    devart_private.replay_model_call(devart.model_calls),
    devart_private.replay_model_call(devart.model_calls, boolean),
    devart_private.replay_model_call(devart.model_calls, boolean, jsonb);
drop function if exists
    devart_private.as_jsonb, devart_private.stored_request, devart_private.request_lines,
    devart_private.texts_without, devart_private.as_words, devart_private.quoted_values,
    devart_private.time_readings, devart_private.earliest_clock, devart_private.is_time_of_request,
    devart_private.changed_passages, devart_private.lost_values, devart_private.signs_in_request,
    devart_private.rewording_as_difference, devart_private.only_alerts,
    devart_private.alert_weak_sign;
drop function if exists
    devart_private.differing_part, devart_private.differing_messages(uuid, uuid, uuid);
drop function if exists devart_private.broken_turn;
drop function if exists devart.create_workflow(jsonb);
drop function if exists
    devart_private.end_node(devart.workflow_runs, devart.task_templates, text, text),
    devart_private.advance_run(devart.workflow_runs, int[], int[], timestamptz),
    devart_private.leave_to_maintain(uuid, int[], int[]),
    devart_private.complete_run(uuid, int);
drop function if exists devart.trigger_workflow(uuid, jsonb, text),
    devart.trigger_workflow(uuid, jsonb, text, text);
drop function if exists devart_private.cost_of_run(uuid, int);
drop function if exists devart_private.newest_workflow(text);
drop function if exists devart.create_schedule(text, text, text, text, jsonb, text, int, int, int);
drop function if exists devart_private.pause_schedule(devart.schedules);
drop function if exists devart_private.is_free_to_start(text);
drop function if exists devart_private.go_on_from_nodes(devart.workflow_runs);
drop function if exists devart_private.note_failed_below(uuid);
drop function if exists devart_private.take_up_below;
drop function if exists devart.fork_run(uuid, text, jsonb, text);
drop function if exists devart_private.approval_handler(text, devart.approval_subject);
drop function if exists
    devart.decide_approval(uuid, text, text), devart.decide_approval(uuid, text, text, uuid);
drop function if exists devart_private.decisions_of(devart.approval_subject);
drop function if exists devart_private.open_approval;
drop function if exists devart_private.conclude_approval(devart.approvals);
drop function if exists devart_private.approval_is_current(devart.approvals);
drop function if exists devart_private.cancel_waiting_task(uuid, text);
drop function if exists devart_private.approval_involved_task(devart.approvals);
drop function if exists devart_private.is_same_life;
drop function if exists devart_private.troubles(uuid, int);
drop function if exists devart.inbox(uuid, int);
drop function if exists devart.inbox(uuid, int, boolean);
drop function if exists devart.inbox(uuid, int, boolean, text);
drop function if exists devart_private.approval_interested_task(devart.approvals);
drop function if exists devart_private.budget_question_ends(uuid);
drop function if exists devart_private.approval_interested_budget(devart.approvals);
drop function if exists devart_private.raise_budgets_for(devart_private.budget_waits);
drop function if exists devart_private.grant_budget(uuid, uuid);
drop function if exists devart_private.may_speak_for_strangers;
drop function if exists
    devart_private.approval_decisions_once(),
    devart_private.approval_is_current_once(devart.approvals),
    devart_private.approval_granted_once(devart.approvals, uuid),
    devart_private.approval_rejected_once(devart.approvals, text);
drop function if exists
    devart_private.report_tool_server(text, boolean, boolean, jsonb, text),
    devart_private.report_tool_server(text, boolean, boolean, jsonb, text, text);
drop function if exists
    devart_private.confirmed_result(text, jsonb), devart_private.confirm_tool_run(uuid, jsonb);
drop function if exists devart_private.tool_approval_request(devart.tool_calls),
    devart_private.for_customer, devart_private.for_policies;
drop function if exists
    devart_private.decide_tool_call(devart.tool_calls, boolean, boolean),
    devart_private.decide_tool_call(devart.tool_calls, boolean, jsonb),
    devart_private.authorize_tool_call, devart_private.authorize_second_run,
    devart_private.is_error_replayed, devart_private.is_stale_read, devart_private.has_run_since,
    devart_private.previous_tool_call, devart_private.repeat_tool_call,
    devart_private.is_under_policy, devart_private.apply_policies, devart_private.check_totals,
    devart_private.policy_answer, devart_private.rejected_objections,
    devart_private.covers_objections, devart_private.replay_denial, devart_private.guard_tool_call,
    devart_private.require_confirmation, devart_private.doubt_restored_call;
drop function if exists devart_private.start_tool_call, devart_private.start_under_policies;
drop function if exists devart_private.reject_tool_call, devart_private.denial_in_words,
    devart_private.emit_denial, devart_private.raise_for_code;
drop function if exists devart.begin_tool_call(uuid, uuid, text, text, int, text, boolean);
drop function if exists devart.begin_tool_call(
    uuid, uuid, text, text, int, text, boolean, int, boolean, text[], text[]);
drop function if exists devart.begin_tool_call(
    uuid, uuid, text, text, int, text, boolean, int, boolean, text[], text[], text);
drop function if exists devart.begin_tool_call(
    uuid, uuid, text, text, int, text, boolean, int, boolean, text[], text[], text, jsonb);
drop function if exists devart.begin_tool_call(
    uuid, uuid, text, text, int, text, boolean, int, boolean, text[], text[], text, jsonb, boolean);
drop function if exists devart.begin_tool_call(
    uuid, uuid, text, text, int, text, boolean, int, boolean, text[], text[], text, jsonb, boolean,
    text);
drop function if exists devart.begin_tool_call(
    uuid, uuid, text, text, int, text, boolean, int, boolean, text[], text[], text, jsonb, boolean,
    text, text, jsonb);
drop function if exists devart.finish_tool_call(uuid, uuid, uuid, text, text),
    devart.finish_tool_call(uuid, uuid, uuid, text, text, text);
drop function if exists devart_private.pay_for_tool_call(devart.tool_calls, jsonb, uuid, float8),
    devart_private.pay_for_tool_call(devart.tool_calls, jsonb, uuid, float8, boolean),
    devart_private.pay_for_tool_call(devart.tool_calls, jsonb, jsonb, uuid, float8, boolean);
drop function if exists devart_private.finish_server_call(uuid, text, text, text, boolean);
drop function if exists
    devart_private.count_limited_call(uuid[], uuid, bigint, bigint, bigint),
    devart_private.count_limited_call(uuid[], uuid, bigint, bigint, bigint, bigint);
drop function if exists devart_private.output_at_deployment(devart.model_calls, bigint, bigint);
drop function if exists devart_private.hold_within_limits(
    devart.model_calls, devart.models, boolean, jsonb, text, bigint, int, int, int, float8, bigint);
drop function if exists devart_private.planned_usage(devart_private.planned_call[]);
drop function if exists devart_private.advance_tool_authorization(uuid, text, bytea, text, text);
drop function if exists devart_private.digests_fit, devart_private.unexplained_fields,
    devart_private.differences_from(devart.tool_calls, devart.tool_calls, jsonb, timestamptz),
    devart_private.place_tool_call(devart.tool_calls, jsonb, text[]);
drop function if exists devart_private.equal_arguments;
drop function if exists devart_private.is_about_other_item,
    devart_private.decisions_about_run(devart.tool_calls, jsonb, devart.tool_calls),
    devart_private.decisions_about_run(devart.tool_calls, jsonb, jsonb, devart.tool_calls),
    devart_private.decision_about_run(uuid, uuid, int),
    devart_private.decision_about_run(devart.tool_calls, jsonb, devart.tool_calls, text, int);
drop function if exists devart_private.asks_about_code, devart_private.alert_repeat_by_code;
drop function if exists devart_private.has_unused_waits(devart.tool_calls);
drop function if exists devart_private.described_tool_request(devart.tool_calls, jsonb);
drop function if exists devart_private.ask_about_tool_call(devart.tool_calls, text),
    devart_private.ask_about_tool_call(devart.tool_calls, jsonb, int),
    devart_private.in_place_until;
drop function if exists devart_private.format_pattern(text);
drop function if exists devart_private.applied_answer_schema(jsonb, boolean);
drop function if exists devart_private.conclude_change_request, devart_private.fail_undecided_task,
    devart_private.use_field_grants, devart_private.answer_by_field_grants,
    devart_private.release_tasks_of_field;
drop function if exists devart_private.use_change_grants;
drop function if exists devart_private.changes_in_words;
drop function if exists devart_private.restarted_runs;
drop function if exists devart_private.changed_tool;
drop function if exists devart_private.equip_new_turn(uuid, uuid, text, int);
drop trigger if exists tasks_assign_customer on devart.tasks;
drop trigger if exists tasks_record_customer on devart.tasks;
drop function if exists devart_private.assign_customer();
drop function if exists devart_private.record_customer();
drop function if exists devart.equip_new_task(uuid, numeric, uuid[]),
    devart.equip_new_task(uuid, numeric, uuid[], uuid, text, int),
    devart.equip_new_task(uuid, numeric, uuid[], uuid, text, int, boolean);
drop function if exists devart_private.passage_digest(text, text, text);
drop function if exists devart.add_knowledge(text, text, jsonb, text, devart.task_trust);
drop function if exists devart_private.use_embedder(text, text[], text[], text, numeric),
    devart_private.use_embedder(text, text[], text[], text, numeric, text[]);
drop function if exists devart_private.hold_for_embedding(text, bigint);
drop function if exists devart_private.store_embeddings(text, bytea[], real[], uuid, bigint);
drop function if exists devart_private.return_embeddings(
    text, bytea[], text, boolean, float8, boolean);
drop function if exists devart_private.forget_texts(bytea[], uuid);
drop function if exists devart_private.install_workflow(devart.marketplace_items);
drop function if exists devart.install_item(text, text, text, jsonb);
drop function if exists devart.search_marketplace(text, text, devart.item_type, boolean);
drop function if exists
    devart_private.entries_between(uuid, uuid, date),
    devart_private.usage_between(uuid, uuid, date),
    devart_private.units_between(uuid, uuid, date),
    devart_private.task_costs_between(uuid, uuid);
drop function if exists devart_private.ended_costs(text, devart_private.task_totals[]);
drop function if exists devart.create_gateway_key(
    text, boolean, numeric, devart.budget_period, text[], text[], timestamptz, boolean);
drop function if exists devart_private.ended_between(timestamptz, timestamptz);
drop function if exists devart_private.run_may_go(uuid, timestamptz);
drop function if exists devart_private.tasks_that_may_go(uuid[], timestamptz);
drop function if exists devart_private.erase_remarks;
drop function if exists devart_private.invite_waiting_tasks(text);
drop function if exists
    devart_private.create_review_task(jsonb), devart_private.workflow_of_repository(text),
    devart_private.begin_review(jsonb), devart_private.cancel_reviews(uuid[], text),
    devart_private.github_time(jsonb), devart_private.follow_pull_request(jsonb);
drop function if exists
    devart_private.take_github_comment(jsonb, text),
    devart_private.ask_once_more(devart_private.pull_requests, text, text, text);
drop function if exists devart_private.rule_of_repository(text, text);
drop function if exists
    devart.set_github_rule(text, text, text, text[], devart.task_priority, devart.task_trust);
drop function if exists devart.set_github_rule(
    text, text, text, text[], devart.task_priority, devart.task_trust, text, numeric, boolean,
    boolean);
drop function if exists devart.set_github_rule(
    text, text, text, text[], devart.task_priority, devart.task_trust, text, numeric, boolean,
    boolean, text[]);
drop function if exists devart.set_github_rule(
    text, text, text, text[], devart.task_priority, devart.task_trust, text, numeric, boolean,
    boolean, text[], boolean);
drop function if exists
    devart_private.create_review_task(devart.github_rules, jsonb, devart.task_trust),
    devart_private.start_review_run(devart.github_rules, jsonb, devart.task_trust);
drop function if exists devart_private.tell_missed_checks(bigint);
drop function if exists devart_private.valid_words;
drop function if exists devart_private.check_verdict;
drop function if exists devart_private.say_conclusion(
    devart_private.github_links, devart_private.pull_requests, jsonb);
drop function if exists
    devart.github_feedback(text, int, jsonb, jsonb, jsonb, uuid, uuid);
drop function if exists
    devart_private.summary_of_work, devart_private.results_of_work,
    devart_private.check_of_results, devart_private.words_of_result,
    devart_private.say_results(devart_private.github_links, jsonb[]);
drop function if exists devart_private.report_repositories(jsonb, bigint[]);
drop function if exists devart_private.issue_for_request(uuid, jsonb, text);
drop function if exists devart_private.attach_log, devart_private.inherit_logs;
drop function if exists devart.task_checkout(uuid, uuid);
drop function if exists devart_private.set_turn_commit(uuid, text, text, boolean, text, boolean);
drop function if exists devart_private.set_turn_commit(
    uuid, text, text, boolean, text, boolean, text, jsonb, jsonb);
drop function if exists devart_private.set_turn_commit(
    uuid, text, text, boolean, text, boolean, text, jsonb, jsonb, text, text, text);
drop function if exists
    devart_private.identify_repository(devart_private.coding_turns, bigint, text);
drop function if exists devart.git_ticket(uuid);
drop function if exists devart_private.state_of_issue(text, devart.task_status, text);
drop function if exists devart.list_issues(text, uuid, int), devart.issue_totals();
drop function if exists devart_private.commands_among, devart_private.commands_to_verify,
    devart_private.why_not_verified;
drop function if exists devart_private.verification_runs(jsonb, boolean);
drop function if exists devart_private.text_of_proposal;
drop function if exists devart.propose_change(uuid, uuid, text, text, jsonb, text, text),
    devart_private.store_proposal(uuid, uuid, text, text, jsonb, text, text);
drop function if exists devart_private.store_proposal_diff(uuid, jsonb);
drop function if exists devart_private.pulls_to_check(float8, int);
drop function if exists devart_private.checked_environment(jsonb);
drop function if exists devart_private.require_known_exceptions(text, jsonb),
    devart_private.unknown_exceptions(jsonb);
drop function if exists devart_private.selected_repositories(uuid, jsonb),
    devart_private.selected_repositories(uuid, jsonb, timestamptz);
drop function if exists
    devart_private.take_github_event(text, jsonb, text),
    devart_private.receive_github_delivery(text, text, jsonb);
drop function if exists devart.webhook_deliveries(uuid, int);
drop function if exists devart_private.github_missed(text[]);
drop function if exists devart_private.doubt_settlement;
drop function if exists devart_private.lead_sandboxes(text, uuid, text, text);
drop function if exists devart_private.desired_sandboxes(text, uuid);
drop function if exists devart_private.desired_sandboxes(text, uuid, uuid);
drop function if exists devart_private.report_sandboxes(text, jsonb);
drop function if exists devart_private.sandbox_token(uuid);
drop function if exists devart_private.exchange_sandbox_token(text);
drop function if exists devart_private.earlier_results,
    devart_private.policy_verdicts(devart.tool_calls, jsonb, timestamptz);
drop function if exists devart_private.known_tools(uuid);
drop function if exists devart_private.create_task_as(
    text, text, text, text, text, jsonb, uuid, uuid, text[], timestamptz, int, numeric, uuid[],
    boolean, text);
drop function if exists devart_private.create_task_as(
    text, text, text, text, text, jsonb, uuid, uuid, text[], timestamptz, int, numeric, uuid[],
    boolean, text, text, int);
drop function if exists devart_private.create_task_as(
    text, text, text, text, text, jsonb, uuid, uuid, text[], timestamptz, int, numeric, uuid[],
    boolean, text, text, int, text, int);
drop function if exists devart_private.create_task_as(
    text, text, text, text, text, jsonb, uuid, uuid, text[], timestamptz, int, numeric, uuid[],
    boolean, text, text, int, text, int, text, text, numeric, uuid[]);
drop function if exists devart_private.create_task_as(
    text, text, text, text, text, jsonb, uuid, uuid, text[], timestamptz, int, numeric, uuid[],
    boolean, text, text, int, text, int, text, text, numeric, uuid[], uuid, text, int);
drop function if exists devart_private.create_task_as(
    text, text, text, text, text, jsonb, uuid, uuid, text[], timestamptz, int, numeric, uuid[],
    boolean, text, text, int, text, int, text, text, numeric, uuid[], uuid, text, int, boolean);
drop function if exists devart_private.begin_step_as, devart_private.complete_step_as;
drop function if exists devart_private.charge_service_as(
    text, text, uuid, numeric, uuid, text);
drop function if exists devart_private.dispatch_task_as(
    text, text, uuid, numeric, jsonb, uuid, uuid, text, boolean, interval);
drop function if exists devart_private.release_charge_as(text, text, uuid);
drop function if exists devart_private.is_of_the_moment;
drop function if exists devart_private.set_endless_tasks_aside;
drop function if exists devart_private.write_config(jsonb, boolean);
do $$
begin
    if exists (
        select from pg_proc p
        where p.pronamespace = 'devart'::regnamespace and p.proname = 'match_knowledge'
          and p.proargnames[array_upper(p.proargnames, 1)] <> 'model'
    ) then
        drop function devart.match_knowledge;
    end if;
end
$$;
drop function if exists
    devart_private.tasks_before_edit(), devart_private.tasks_before_insert(),
    devart_private.tasks_before_requeue(), devart_private.keep_customer(),
    devart_private.tasks_before_trust_change(), devart_private.hold_assignment(),
    devart_private.finish_model_call, devart_private.finish_model_calls,
    devart_private.bootstrap_admin, devart_private.fits_pattern;
drop function if exists devart_private.names_outage, devart_private.public_cause,
    devart_private.fail_endless_tasks, devart_private.fail_out_of_range_tasks,
    devart_private.goal_of_issue, devart_private.report_task_failure_as, devart.decline_task,
    devart_private.add_prompt_turn, devart_private.fail_turn, devart_private.objection_to_files;
drop function if exists devart.task_checkout(uuid, uuid, boolean), devart.assignment_problems(text);
drop function if exists devart.assign(
    text, text, text, text, jsonb, numeric, devart.task_priority, uuid[], uuid[], boolean, boolean,
    text, text, boolean);
drop function if exists devart.propose_change(
    uuid, uuid, text, text, jsonb, text, text, jsonb, text[], text, text, boolean, text, text);
drop function if exists devart_private.set_turn_commit;
