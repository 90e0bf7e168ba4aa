-- Privileges on schemas, tables and functions. The policies then restrict the rows. Everything is
-- revoked first, so a grant that is removed here is gone after the next migration.

revoke all on all tables in schema devart, devart_private
    from public, anon, authenticated, devart_agent, authenticator, devart_operator;
revoke all on all functions in schema devart, devart_private
    from public, anon, authenticated, devart_agent, authenticator, devart_operator;
revoke all on schema devart, devart_private
    from public, anon, authenticated, devart_agent, authenticator, devart_operator;

-- Operators
grant usage on schema devart, devart_private to service_role, devart_operator;
grant execute on all functions in schema devart_private to service_role, devart_operator;
grant select, insert, update, delete on all tables in schema devart
    to service_role, devart_operator;
grant execute on all functions in schema devart to service_role, devart_operator;
-- Only functions may change these tables: a stop must wait for work that starts concurrently, a
-- service account is created with a key, a task without its wait would never wake, documents are
-- split into chunks, published items are immutable, and a sandbox has a quota and a cost.
revoke insert, update, delete
    on devart.stops, devart.service_accounts, devart.task_waits, devart.knowledge_base,
       devart.marketplace_items, devart.agent_sandboxes, devart.sandbox_uses
    from service_role, devart_operator;

-- All callers with a token. anon can call nothing, but has schema usage so that its permission
-- error names the function.
grant usage on schema devart to anon, authenticated, devart_agent;
grant execute on function
    devart.uuid_v7(), devart.my_id(), devart.my_user_id(), devart.my_account_id(),
    devart.my_agent_id(), devart.my_task_id(), devart.get_my_role(),
    devart.may_write(devart.area, devart.app_role), devart.is_supervisor(),
    devart.default_project(), devart.current_project(), devart.installation_role(),
    devart.may_administer(devart.area, devart.app_role), devart.reads_all_costs(),
    devart.reads_prompts(),
    devart.render_template(text, jsonb), devart.readable_json(jsonb)
    to authenticated, devart_agent;

-- Projects change only through functions, because routing keys and links contain a project's name,
-- and rows refer to its id without a foreign key.
revoke insert, update, delete on devart.projects from service_role, devart_operator;
grant select on devart.projects to authenticated, devart_agent;
grant execute on function devart.my_projects() to authenticated, devart_agent;
grant execute on function
    devart.create_project(text), devart.update_project(text, jsonb),
    devart.set_project_member(text, text, devart.app_role, boolean),
    devart.list_project_members(text),
    devart.set_billing_user(text, boolean), devart.billing_users()
    to authenticated;

-- Domains call these functions with the writer's rights.
grant execute on function devart_private.check_json(jsonb, text, int), devart_private.refuse_title()
    to authenticated, devart_agent;

-- Users and service accounts
grant select on
    devart.tasks, devart.task_dependencies, devart.task_events, devart.charges, devart.agents,
    devart.service_registry, devart.approvals, devart.approval_votes, devart.approval_delegations,
    devart.approval_grants, devart.system_settings,
    devart.holds, devart.budgets, devart.budget_windows, devart.service_prices,
    devart.user_roles, devart.service_accounts, devart.audit_log, devart.stops, devart.queue_depth,
    devart.task_steps, devart.task_waits, devart.events, devart.stuck,
    devart.agent_status_summary,
    devart.service_status, devart.workflows, devart.task_templates, devart.workflow_runs,
    devart.run_nodes, devart.workflow_run_progress, devart.schedules, devart.schedule_starts,
    devart.marketplace_items, devart.marketplace,
    devart.usage_days, devart.usage_hours, devart.service_usage, devart.task_cost_summary,
    devart.service_windows, devart.expected_hours, devart.spending_forecast, devart.task_flags,
    devart.knowledge_base, devart.knowledge_backlog, devart.alerts, devart.github_rules,
    devart.agent_sandboxes, devart.sandbox_uses
    to authenticated;
grant insert (title, description, priority, payload, parent_task_id, service_id,
              required_capabilities, run_at, max_retries, estimated_cost_usd, idempotency_key,
              traceparent, timeout_seconds, needs_approval, request_digest, status, project_id,
              concurrency_key, concurrency_limit, customer, conversation)
    on devart.tasks to authenticated, devart_agent;
-- run_at is excluded: it determines the status, and only functions such as update_task may write
-- the status history.
grant update (title, description, priority, payload, service_id, required_capabilities,
              max_retries, estimated_cost_usd, timeout_seconds)
    on devart.tasks to authenticated;
grant delete on devart.tasks to authenticated;
grant insert (task_id, depends_on) on devart.task_dependencies to authenticated, devart_agent;
grant insert (name, description, status, budget_usd, period, time_zone, substitute_service_id,
              alert_thresholds, hard_limit, estimate_floor_usd)
    on devart.service_registry to authenticated;
grant update (name, description, status, budget_usd, period, time_zone, substitute_service_id,
              alert_thresholds, hard_limit, estimate_floor_usd)
    on devart.service_registry to authenticated;
grant insert (scope, scope_id, budget_usd, period, time_zone, hard_limit, alert_thresholds,
              customer)
    on devart.budgets to authenticated;
grant update (budget_usd, period, time_zone, hard_limit, alert_thresholds)
    on devart.budgets to authenticated;
grant delete on devart.budgets to authenticated;
grant execute on function
    devart.create_task(
        text, text, devart.task_priority, jsonb, uuid, uuid, text[], timestamptz, int, numeric,
        uuid[], boolean, text, text, int, text, int, text, text, numeric, uuid[], uuid, text, int,
        boolean, uuid),
    devart.create_tasks(jsonb),
    devart.task_request_digest(
        text, text, devart.task_priority, jsonb, uuid, uuid, text[], timestamptz, int, numeric,
        uuid[], boolean, int),
    devart.round_up_usd(numeric), devart.child_of_earlier_attempt(uuid, text),
    devart.may_repeat_child(uuid, text),
    devart.find_tasks(
        text, devart.task_status, devart.task_priority, uuid, uuid, boolean, uuid, int,
        devart.task_trust, timestamptz, timestamptz, text, text, text),
    devart.find_agents(devart.agent_status, uuid, int),
    devart.find_charges(uuid, timestamptz, timestamptz, uuid, int),
    devart.acts_to_approve(uuid), devart.why(uuid), devart.waits_for(uuid),
    devart.task_phases(uuid, int), devart.task_children(uuid, int),
    devart.emit_event(text, jsonb, text, uuid), devart.task_pull_request(uuid),
    devart.github_feedback(text, int, jsonb, jsonb, jsonb, uuid, uuid, boolean),
    devart.approval_trust(devart.approvals),
    -- These omit their signatures, because the schema of the vector type varies by installation.
    devart.match_knowledge, devart.query_embeddings, devart.search_knowledge(text, int, jsonb),
    devart.knowledge_with_words(text, jsonb, int), devart.prepare_search(text),
    devart.search_terms(text),
    devart.request_sandbox(uuid, text, uuid, jsonb, text[], int, text, uuid),
    devart.extend_sandbox(uuid, int), devart.terminate_sandbox(uuid, text),
    devart.use_sandbox(uuid, text, jsonb), devart.sandbox_action(text, text[], text),
    devart.find_sandboxes(devart.sandbox_status, uuid, uuid, boolean, uuid, int)
    to authenticated, devart_agent;
grant execute on function
    devart.find_by_short_id(text),
    devart.find_approvals(devart.approval_status, uuid, int),
    devart.inbox(uuid, int, boolean, text),
    devart.find_budgets(devart.budget_scope, uuid, uuid, int),
    devart.name_of_budget(devart.budget_scope, uuid),
    devart.update_task(uuid, jsonb), devart.delete_task(uuid), devart.cancel_task,
    devart.retry_task(uuid), devart.trust_task(uuid, text),
    devart.stuck_tasks(), devart.confirm_step(uuid, text, jsonb),
    devart.service_account_keys(uuid),
    devart.service_account_problem(uuid), devart.adopt_service_account(uuid),
    devart.export_config(), devart.apply_config(jsonb, boolean, boolean), devart.config_schema(),
    devart.delete_project(text),
    devart.create_service_account(text, devart.app_role, devart.area[], timestamptz),
    devart.rotate_service_key(uuid, timestamptz), devart.revoke_service_key(uuid, text),
    devart.delete_service_account(uuid),
    devart.decide_approval(uuid, text, text, uuid, uuid), devart.approve_budget,
    devart.request_grant(
        devart.approval_subject, text, int, timestamptz, numeric, uuid, text),
    devart.end_grant(uuid), devart.register_agent(text, text[], text),
    devart.rotate_agent_key(uuid, timestamptz), devart.revoke_agent_key(uuid, text),
    devart.set_agent_activation(uuid, boolean), devart.set_setting(text, jsonb),
    devart.increase_budget(uuid, numeric, numeric), devart.defer_service(uuid, timestamptz, text),
    devart.set_service_price(uuid, text, numeric, timestamptz, numeric, numeric),
    devart.update_service(uuid, jsonb), devart.update_budget(uuid, jsonb),
    devart.delete_budget(uuid), devart.release_charge(uuid),
    devart.correct_charge(uuid, numeric, text),
    devart.end_service_price(uuid, timestamptz),
    devart.correct_service_price(uuid, numeric, timestamptz, numeric, numeric),
    devart.emergency_stop(text), devart.resume_work(),
    devart.pause(text, uuid, text), devart.resume(text, uuid),
    devart.create_telegram_link_code(uuid), devart.unlink_telegram(uuid),
    devart.has_telegram_link(),
    devart.create_slack_link_code(), devart.unlink_slack(), devart.slack_status(),
    devart.set_slack_channel(text),
    devart.create_workflow(jsonb, boolean, uuid), devart.set_workflow_activation(uuid, boolean),
    devart.trigger_workflow, devart.check_workflow_completion(uuid),
    devart.cancel_run(uuid, text), devart.retry_run(uuid),
    devart.fork_run(uuid, text, jsonb, text, text[]),
    devart.run_cost(uuid), devart.run_costs(uuid), devart.run_templates(uuid),
    devart.find_runs(devart.run_status, uuid, uuid, int),
    devart.create_schedule, devart.campaign, devart.match_repositories,
    devart.list_campaigns, devart.campaign_status, devart.campaign_changes,
    devart.waiting_pull_requests,
    devart.update_schedule(uuid, jsonb), devart.delete_schedule(uuid),
    devart.schedule_problem(uuid),
    devart.next_starts(uuid, int), devart.preview_starts(text, text, int),
    devart.settings(), devart.reset_setting(text),
    devart.publish_item(text, text, devart.item_type, jsonb, text, text[], text),
    devart.set_item_status(text, text, devart.item_status, text),
    devart.install_item(text, text, text, jsonb, boolean), devart.item_figures(text, text),
    devart.search_marketplace(text, text, devart.item_type, boolean, text, int),
    devart.agent_card(text, text, text),
    devart.usage_by(text[], date, date), devart.costs_by_kind(date, date), devart.task_costs(uuid),
    devart.task_presumed_cost(uuid), devart.flag_costly_tasks(), devart.unflag_task(uuid, text),
    devart.acknowledge_failure(uuid),
    devart.add_knowledge(text, text, jsonb, text, devart.task_trust, boolean, uuid),
    devart.delete_knowledge(uuid),
    devart.overview(), devart.health(), devart.webhook_deliveries(uuid, int),
    devart.task_messages(uuid),
    devart.task_counts(devart.task_priority, uuid, uuid, boolean, devart.task_trust),
    devart.replay_task(uuid, jsonb, text), devart.change_tasks(uuid[], text, text),
    devart.agent_keys(uuid), devart.agent_activity(uuid[], timestamptz),
    devart.snooze(uuid, timestamptz), devart.saved_views(), devart.save_view(text, text, text),
    devart.delete_view(uuid), devart.audit_entries(text, text, text, bigint, int),
    devart.audit_report,
    devart.outbox_rows(text, boolean, bigint, int), devart.replay_outbox(text, bigint[]),
    devart.purge_outbox(text, bigint[]), devart.users(),
    devart.invite_user(text, devart.app_role), devart.set_user_role(uuid, devart.app_role),
    devart.remove_user(uuid),
    devart.set_user_suspended(uuid, boolean), devart.suspended_users(),
    devart.user_projects(), devart.admins_to_ask(), devart.keys_to_rotate(),
    devart.set_group_role(text, text, devart.app_role), devart.group_roles(),
    devart.set_github_rule,
    devart.delete_github_rule(uuid), devart.redeliver_github(text)
    to authenticated;

-- Agents
grant select on
    devart.tasks, devart.task_dependencies, devart.task_events, devart.charges, devart.agents,
    devart.holds, devart.service_registry, devart.service_prices, devart.service_status,
    devart.task_steps, devart.knowledge_base, devart.agent_sandboxes, devart.sandbox_uses
    to devart_agent;
grant execute on function
    devart.is_my_task(uuid), devart.is_my_task_in_progress(uuid), devart.my_tasks_in_progress(),
    devart.room_for_tasks(), devart.works_outside(),
    devart.claim_next_task(uuid), devart.claim_tasks(uuid, int, uuid),
    devart.start_task(uuid, uuid, uuid),
    devart.extend_lease(uuid, uuid, int), devart.release_task(uuid, uuid),
    devart.decline_task, devart.free_slot,
    devart.complete_task(uuid, uuid, jsonb),
    devart.complete_tasks(uuid[], uuid[], jsonb),
    devart.report_task_failure,
    devart.begin_step(uuid, uuid, text, text),
    devart.complete_step(uuid, uuid, text, jsonb, uuid, jsonb, numeric),
    devart.complete_step_json(uuid, uuid, text, json, uuid, jsonb, numeric),
    devart.fail_step(uuid, uuid, text, text),
    devart.await_event(uuid, uuid, text, timestamptz, text, jsonb, text),
    devart.sleep_until(uuid, uuid, timestamptz, text),
    devart.await_children(uuid, uuid, timestamptz, text),
    devart.request_approval(
        uuid, uuid, bytea, devart.approval_subject, text, text, numeric, text[], int,
        devart.app_role, uuid[], interval, text),
    devart.consume_approval(uuid, bytea, boolean),
    devart.finish_approval(uuid),
    devart.agent_heartbeat(uuid, jsonb),
    devart.charge_service(uuid, numeric, uuid, text, boolean),
    devart.reserve_charge(uuid, numeric, jsonb, uuid, uuid, text, interval, boolean),
    devart.mark_dispatched(uuid, uuid, boolean),
    devart.extend_charge(uuid, numeric, jsonb, int, text),
    devart.settle_charge(uuid, numeric, jsonb),
    devart.release_charge(uuid), devart.defer_service(uuid, timestamptz, text),
    devart.dispatch_task(uuid, numeric, jsonb, uuid, uuid, text, boolean, interval, boolean)
    to devart_agent;

-- The login of the API and PostgREST, before it takes a caller's role
grant usage on schema devart_private to authenticator;
grant execute on function
    devart_private.authenticate_agent_key(text, bytea),
    devart_private.authenticate_service_key(text, bytea),
    devart_private.authenticate_password_hash(text, text), devart_private.sign_in_by_password,
    devart_private.refresh_session, devart_private.end_sessions, devart_private.signed_in_user,
    devart_private.sign_up_is_open(), devart_private.ask_for_sign_up,
    devart_private.post_letter, devart_private.write_letter,
    devart_private.open_link, devart_private.sign_in_by_link,
    devart_private.sign_in_by_code, devart_private.change_account,
    devart_private.leave_for_github, devart_private.return_from_github,
    devart_private.sign_in_by_github,
    devart_private.sign_in_by_oidc, devart_private.passwords_are_on(),
    devart_private.begin_device_login, devart_private.confirm_device_login,
    devart_private.sign_in_by_device,
    devart_private.agent_may_listen(uuid), devart_private.agent_may_take_from(uuid, text),
    devart_private.exchange_sandbox_token(text, text),
    devart_private.receive_github_delivery(text, text, jsonb, text),
    devart_private.begin_idempotent(text, text, bytea, boolean),
    devart_private.finish_idempotent(text, text, int, jsonb),
    devart_private.extend_after_outage(float8),
    devart_private.maintain(), devart_private.is_ready(),
    devart_private.readiness(text[]), devart_private.can_grow(),
    devart_private.claim_outbox(text, int, interval, timestamptz),
    devart_private.acknowledge_outbox(text, bigint[], uuid[]),
    devart_private.fail_outbox(text, bigint[], uuid[], text[], float8[], int),
    devart_private.extend_outbox(text, bigint[], uuid[], interval),
    devart_private.return_outbox(text, bigint[], uuid[], text[], float8[]),
    devart_private.outbox_depth(text),
    devart_private.create_task_as, devart_private.complete_task_as,
    devart_private.report_task_failure_as, devart_private.extend_lease_as,
    devart_private.release_task_as, devart_private.complete_tasks_as,
    devart_private.begin_step_json_as, devart_private.complete_step_json_as,
    devart_private.save_steps_as, devart_private.read_steps_as, devart_private.use_unique_names_as,
    devart_private.begin_tool_call_as, devart_private.finish_tool_call_as,
    devart_private.agent_heartbeat_as, devart_private.charge_service_as,
    devart_private.dispatch_task_as, devart_private.settle_charge_as,
    devart_private.release_charge_as, devart_private.mark_dispatched_as,
    devart_private.extend_charge_as, devart_private.repeated_completion,
    devart_private.attempt_under, devart_private.is_passed_over(uuid),
    devart_private.agent_heartbeats_as, devart_private.claimants_as,
    devart_private.agent_states, devart_private.ready_lanes, devart_private.repeat_heartbeats
    to authenticator;

-- Supabase Auth, if it manages the accounts, calls this hook before it signs a token
do $$
begin
    if to_regrole('supabase_auth_admin') is not null then
        revoke all on all functions in schema devart, devart_private from supabase_auth_admin;
        grant usage on schema devart_private to supabase_auth_admin;
        grant execute on function devart_private.custom_access_token_hook(jsonb)
            to supabase_auth_admin;
    end if;
end
$$;

-- Every bridge can call the outbox functions. require_bridge_of (outbox/outbox.sql) restricts it to
-- its own topics.
do $$
declare
    v_role name;
begin
    for v_role in select r.rolname from pg_roles r where r.rolname ^@ 'devart_bridge_' loop
        execute format('revoke all on all tables in schema devart, devart_private from %I', v_role);
        execute format('revoke all on all functions in schema devart, devart_private from %I',
            v_role);
        execute format('revoke all on schema devart, devart_private from %I', v_role);
        execute format('grant usage on schema devart_private to %I', v_role);
        execute format(
            'grant execute on function
                devart_private.claim_outbox(text, int, interval, timestamptz),
                devart_private.acknowledge_outbox(text, bigint[], uuid[]),
                devart_private.fail_outbox(text, bigint[], uuid[], text[], float8[], int),
                devart_private.extend_outbox(text, bigint[], uuid[], interval),
                devart_private.return_outbox(text, bigint[], uuid[], text[], float8[]),
                devart_private.outbox_depth(text), devart_private.is_ready(),
                devart_private.readiness(text[]), devart_private.register_topic(text)
                to %I', v_role);
    end loop;
end
$$;

-- The bridge to RabbitMQ compares queues with lanes
grant execute on function
    devart_private.task_lanes(float8), devart_private.invite_waiting_tasks(text[]),
    devart_private.retired_lanes(), devart_private.forget_retired_lanes(text[])
    to devart_bridge_rabbitmq;

-- The Telegram bridge passes on user actions and shows approval requests
grant execute on function
    devart_private.take_telegram_update(bigint, bigint, bigint, bigint, text, jsonb),
    devart_private.take_telegram_turn(bigint, uuid, int),
    devart_private.ask_by_telegram(uuid, bigint, text, boolean),
    devart_private.outdated_telegram_questions(uuid),
    devart_private.telegram_question_shown(bigint, bigint, jsonb)
    to devart_bridge_telegram;

-- Slack and traces
grant execute on function
    devart_private.unregister_topic(text),
    devart_private.slack_request(uuid, text),
    devart_private.slack_request_shown(uuid, text, text, text),
    devart_private.link_slack_user(text, text), devart_private.unlink_slack_user(text),
    devart_private.decide_by_slack(text, uuid, text, text, text),
    devart_private.trace_spans(text, uuid, bigint, boolean)
    to devart_bridge_notify;

-- Admins manage webhooks, and devart-notify sends them
grant execute on function
    devart.create_webhook_endpoint, devart.update_webhook_endpoint, devart.rotate_webhook_secret,
    devart.delete_webhook_endpoint, devart.webhook_endpoints, devart.webhook_messages,
    devart.test_webhook_endpoint, devart.resend_webhook
    to authenticated;
grant execute on function
    devart_private.due_webhook_endpoints, devart_private.claim_webhooks,
    devart_private.record_webhooks
    to devart_bridge_notify;

-- The GitHub bridge reports changed files, repository permissions and missed deliveries
grant execute on function
    devart_private.store_github_files(text, int, text, jsonb, boolean, text),
    devart_private.record_github_grants(jsonb),
    devart_private.answer_for_asker(text, text, text, text),
    devart_private.report_github_bridge, devart_private.github_deliveries_to_read,
    devart_private.receive_polled_delivery, devart_private.report_repositories,
    devart_private.github_missed(jsonb), devart_private.begin_redelivery(text)
    to devart_bridge_github;

-- The embedding bridge claims texts and stores their vectors
grant execute on function
    devart_private.use_embedder(text, text[], text[], text, numeric, text[]),
    devart_private.claim_embeddings(boolean, int, interval),
    devart_private.store_embeddings(text, bytea[], real[], uuid, bigint, boolean),
    devart_private.return_embeddings(text, bytea[], text, boolean, float8, boolean, boolean)
    to devart_bridge_openai;

-- The sandbox runner reads the desired state and reports the actual state
grant execute on function
    devart_private.lead_sandboxes(text, uuid, text, text),
    devart_private.desired_sandboxes(text, uuid, uuid),
    devart_private.report_sandboxes(text, uuid, jsonb), devart_private.sandbox_token(uuid, uuid)
    to devart_bridge_kubernetes;

-- The realtime service looks up what a role can read, and checks rows as that role
revoke all on all tables in schema devart, devart_private from devart_realtime;
revoke all on all functions in schema devart, devart_private from devart_realtime;
revoke all on schema devart, devart_private from devart_realtime;
grant usage on schema devart, devart_private to devart_realtime;
grant execute on function
    devart_private.realtime_view(text, text, text), devart_private.is_ready(),
    devart_private.readiness(text[])
    to devart_realtime;
-- It casts the value of a filter to the column's domain.
grant execute on function devart_private.refuse_title() to devart_realtime;

-- Task logs, and task tokens that last as long as their lease
grant select on devart.task_logs to authenticated, devart_agent;
grant execute on function devart.append_task_logs to devart_agent;
grant execute on function
    devart.task_activity, devart.is_withheld, devart.turn_texts, devart.list_issues,
    devart.issue_totals
    to authenticated;
grant execute on function devart_private.issue_task_token, devart_private.authenticate_task_token
    to authenticator;

-- Issues, assignments and proposals
grant execute on function devart.edit_proposal to authenticated;
grant execute on function devart.task_checkout, devart.propose_change, devart.git_ticket,
    devart.report_goal
    to devart_agent;
grant execute on function devart.task_issue, devart.proposal to authenticated;
grant execute on function
    devart_private.start_issue_turn, devart_private.set_turn_commit, devart_private.git_source,
    devart_private.proposal_for_bridge, devart_private.store_proposal_diff,
    devart_private.keep_proposal_commit, devart_private.finish_proposal,
    devart_private.abandon_proposal, devart_private.pulls_to_check, devart_private.report_pull,
    devart_private.confirm_repository, devart_private.record_pull
    to devart_bridge_github;
grant execute on function
    devart.assign, devart.continue_assignment, devart.assignment, devart.assignment_problems,
    devart.revise_campaign, devart.redo_assignment
    to authenticated;

-- Workspaces
grant execute on function
    devart.open_workspace, devart.upload_workspace_archive, devart.save_workspace,
    devart.report_lost_state to devart_agent;
grant execute on function devart.task_workspaces, devart.read_workspace_archive
    to authenticated, devart_agent;

-- Applications: streams, questions, conversations, files and access tokens
grant execute on function
    devart.equip_new_task, devart.task_output, devart.upload_file, devart.task_files,
    devart.read_task_file, devart.check_content_access, devart.is_replaced
    to authenticated, devart_agent;
grant execute on function devart.create_access_token, devart.answer_question to authenticated;
grant execute on function devart.write_streams, devart.ask_question, devart.conversation_history
    to devart_agent;
grant execute on function devart.conversation_transcripts to authenticated;
grant execute on function devart.earlier_transcripts to devart_agent;
grant execute on function devart.model_history to devart_agent;
grant execute on function
    devart_private.poll_streams, devart_private.has_streamed, devart_private.check_access_token,
    devart_private.output_by_token, devart_private.read_file_by_token,
    devart_private.answer_by_token, devart_private.cancel_by_token
    to authenticator;

-- Models and their calls
grant select on devart.models, devart.model_status, devart.model_catalog to authenticated;
grant select on devart.model_health to authenticated;
-- model_status calls it with the reader's rights.
grant execute on function devart_private.model_retirement, devart_private.model_price_warning
    to authenticated;
grant select on devart.model_deployments, devart.deployment_status to authenticated;
grant execute on function devart.add_model_deployment, devart.remove_model_deployment
    to authenticated;
grant execute on function devart.test_model, devart.update_model_prices to authenticated;
grant select on devart.model_calls, devart.gateways to authenticated, devart_agent;
grant execute on function devart.add_model, devart.remove_model to authenticated;
grant execute on function devart.model_call_bodies to authenticated, devart_agent;
grant execute on function
    devart.find_model_calls, devart.gateway_key_owner, devart.search_model_calls,
    devart.search_tasks
to authenticated, devart_agent;
grant execute on function devart.gateway_token to devart_agent;
grant execute on function devart.my_budgets to devart_agent;
grant execute on function devart.reads_shared_costs, devart.shared_services
    to authenticated, devart_agent;
grant execute on function devart.cost_report, devart.cost_report_project,
    devart.set_member_budget, devart.share_service,
    devart.update_budget_defaults
    to authenticated;
grant execute on function devart.rate_limits, devart.set_rate_limit to authenticated;

-- Erasure and retention
grant execute on function
    devart.erase, devart.preview_erasure, devart.erasures, devart.project_retention,
    devart.set_project_retention
    to authenticated;

-- Gateway keys
grant select on devart.gateway_keys to authenticated;
-- Lists of calls look up the key's name. No policy shows an agent any row.
grant select (id, name) on devart.gateway_keys to devart_agent;
grant execute on function
    devart.create_gateway_key, devart.update_gateway_key, devart.rotate_gateway_key,
    devart.revoke_gateway_key, devart.list_gateway_keys, devart.my_allowance,
    devart.request_allowance, devart.store_personal_prompts
    to authenticated;

-- The gateway begins and finishes calls on behalf of the key that it presents. It reads no table
revoke all on all tables in schema devart, devart_private from devart_gateway;
revoke all on all functions in schema devart, devart_private from devart_gateway;
revoke all on schema devart, devart_private from devart_gateway;
grant usage on schema devart_private to devart_gateway;
grant execute on function
    devart_private.report_gateway, devart_private.finish_model_test,
    devart_private.withhold_cut_reply,
    devart_private.record_refused_call, devart_private.note_client_left,
    devart_private.release_unsent_calls, devart_private.use_provider_objects,
    devart_private.begin_model_calls, devart_private.finish_model_calls,
    devart_private.missing_request_parts, devart_private.is_customers_task,
    devart_private.begin_model_call, devart_private.renew_model_calls,
    devart_private.gateway_models, devart_private.is_ready(),
    devart_private.readiness(text[])
    to devart_gateway;

-- Policies. Only set_policy can validate one and derive its columns.
revoke insert, update on devart.policies from service_role, devart_operator;
grant select on devart.policies to authenticated;
grant execute on function
    devart.set_policy, devart.delete_policy, devart.reset_policy_counts, devart.policy_totals,
    devart.approval_policies, devart.tool_activity, devart.policy_warnings, devart.policy_facts,
    devart.test_policies, devart.continue_policy_test, devart.policy_evidence
    to authenticated;

-- Tools and their calls
grant select on devart.tool_servers, devart.server_tools, devart.tool_rules, devart.tools
    to authenticated;
grant select on devart.tool_calls to authenticated, devart_agent;
grant execute on function devart.set_tool_rule, devart.delete_tool_rule to authenticated;
grant execute on function devart.begin_tool_call, devart.finish_tool_call, devart.yield_tool_call
    to devart_agent;
grant execute on function devart.use_unique_names, devart.read_steps, devart.save_steps
    to devart_agent;
grant execute on function devart.fork_task, devart.export_task to authenticated;
grant execute on function devart.call_numbers to authenticated, devart_agent;
grant execute on function
    devart_private.report_tool_server, devart_private.gateway_tools,
    devart_private.gateway_tool_servers,
    devart_private.begin_server_call, devart_private.finish_server_call,
    devart_private.withdraw_server_call, devart_private.gateway_tool_connection,
    devart_private.take_tool_authorizations, devart_private.advance_tool_authorization,
    devart_private.read_tool_grant, devart_private.lock_tool_grant, devart_private.save_tool_grant,
    devart_private.outdated_tool_grants, devart_private.newest_tool_grants,
    devart_private.note_tool_grant_use, devart_private.pin_tool_issuer,
    devart_private.read_tool_client, devart_private.save_tool_client
    to devart_gateway;
grant execute on function
    devart.list_tool_connections, devart.authorize_tool, devart.confirm_tool_consent,
    devart.disconnect_tool
    to authenticated;
grant execute on function devart_private.tool_authorization, devart_private.tool_callback_target
    to authenticator;

-- Relationships for PostgREST's resource embedding
grant execute on function
    devart.agents(devart.tasks), devart.task_events(devart.tasks), devart.task_steps(devart.tasks),
    devart.charges(devart.tasks), devart.tasks(devart.task_events), devart.tasks(devart.task_steps),
    devart.tasks(devart.charges)
    to authenticated, devart_agent;
grant execute on function
    devart.approvals(devart.tasks), devart.workflow_runs(devart.tasks),
    devart.tasks(devart.approvals), devart.tasks(devart.workflow_runs)
    to authenticated;

-- An autoscaler reads one number
revoke all on all tables in schema devart, devart_private from devart_scaler;
revoke all on all functions in schema devart, devart_private from devart_scaler;
revoke all on schema devart, devart_private from devart_scaler;
grant usage on schema devart to devart_scaler;
grant execute on function devart.backlog(text[]) to devart_scaler;

-- Grafana can read the columns that dashboards/grafana shows, and those behind the views that it
-- reads. It cannot read content from users or agents (titles, payloads, results, errors, details),
-- keys or tokens.
revoke all on all tables in schema devart, devart_private from devart_grafana;
revoke all on all functions in schema devart, devart_private from devart_grafana;
revoke all on schema devart, devart_private from devart_grafana;
grant usage on schema devart to devart_grafana;
grant select on devart.queue_depth, devart.agent_status_summary, devart.service_status,
    devart.usage_hours, devart.service_windows, devart.expected_hours, devart.spending_forecast,
    devart.knowledge_backlog
    to devart_grafana;
grant execute on function devart.shared_services to devart_grafana;
grant select (id, name) on devart.projects, devart.agents, devart.gateway_keys to devart_grafana;
grant select (project_id) on
    devart.agent_sandboxes, devart.agents, devart.budgets, devart.charges, devart.knowledge_base,
    devart.model_calls, devart.service_registry, devart.task_flags, devart.tasks, devart.usage_days
    to devart_grafana;
grant select (day, service_id, kind, spent_usd) on devart.usage_days to devart_grafana;
grant select (task_id, kind, cost_usd, tasks, usual_usd, most_usd, flagged_at, ended_at)
    on devart.task_flags to devart_grafana;
grant select (id, priority, status, ready_at, claimed_at, finished_at)
    on devart.tasks to devart_grafana;
grant select (status, active_task_count) on devart.agents to devart_grafana;
grant select (id, agent_id, status, runner, requested_at, started_at, ended_at, cost_usd)
    on devart.agent_sandboxes to devart_grafana;
grant select (status, position, updated_at) on devart.knowledge_base to devart_grafana;
grant select (service_id, task_id, kind, amount_usd, created_at)
    on devart.charges to devart_grafana;
grant select (id, name, description, status, budget_usd, period, time_zone, spent_usd, held_usd,
              substitute_service_id, alert_thresholds, hard_limit, created_at, window_start,
              window_end, deferred_until, shared, raised_usd)
    on devart.service_registry to devart_grafana;
grant select (scope, scope_id, user_id, budget_usd, period, spent_usd, held_usd, window_end)
    on devart.budgets to devart_grafana;
grant select (id, model_used, outcome, replayed, usage, cost_usd, first_byte_ms, duration_ms,
              created_at)
    on devart.model_calls to devart_grafana;
