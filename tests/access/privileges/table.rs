//! The table of docs/operations/access.md as statements.

/// Who is asked about, in the order of the columns below.
pub const CALLERS: [&str; 11] = [
    "anon",
    "viewer",
    "supervisor",
    "admin",
    "agent",
    "another agent",
    "a deactivated agent",
    "the agent's token for its task",
    "a supervisor's script for tasks",
    "an admin's script for everything",
    "an admin who has signed out",
];

/// `sql` with `+` for each caller who may and `-` for each who may not, in the order of [`CALLERS`].
/// A read that gives no rows counts as "may not". `{task}`, `{own}`, `{agent}`, `{approval}`: ids of a waiting
/// task, of one that the agent works on (and its token is for), of another agent, and of an approval;
/// `{hold}` and `{others_hold}`: holds of the agent and of another, for no task; `{budget}`: a budget;
/// `{sandbox}`: the agent's, for `{own}`; `{child}` and `{free_child}`: tasks that the agent made for `{own}`, the first of which depends on another;
/// `{document}`: one of knowledge; `{account}` and `{admins_account}`: service accounts of a supervisor and of an
/// admin; `{workflow}`, a
/// `{run}` of it, one that has ended, `{ended_run}`, and a `{schedule}`.
pub const MAY: &[(&str, &str)] = &[
    // read
    (
        "read: select from devart.tasks where id = '{task}'",
        "-+++----++-",
    ),
    (
        "read: select from devart.tasks where id = '{own}'",
        "-++++--+++-",
    ),
    (
        "read: select from devart.task_events where task_id = '{own}'",
        "-++++--+++-",
    ),
    ("read: select from devart.task_dependencies", "-++++--+++-"),
    (
        "read: select from devart.task_dependencies where depends_on = '{own}'",
        "-+++----++-",
    ),
    (
        "read: select from devart.task_steps where task_id = '{own}'",
        "-++++--+++-",
    ),
    (
        "read: select from devart.task_logs where task_id = '{own}'",
        "-++++--+++-",
    ),
    (
        "select devart.append_task_logs('{own}', '{token}', array['line'])",
        "----+--+---",
    ),
    (
        "select devart.ask_question('{own}', '{token}', 'Which?')",
        "----+--+---",
    ),
    (
        "select devart.conversation_history('{own}', '{token}')",
        "----+--+---",
    ),
    (
        "select devart.upload_file('a', 'x', null, '{own}', '{token}')",
        "----+--+---",
    ),
    ("select devart.upload_file('a', 'x')", "--+++--+++-"),
    ("select devart.write_streams('[]')", "----++-+---"),
    (
        "select devart.earlier_transcripts('{own}', '{token}')",
        "----+--+---",
    ),
    (
        "select devart.model_history('{own}', '{token}')",
        "----+--+---",
    ),
    ("select devart.conversation_transcripts('c')", "-+++----++-"),
    ("select devart.task_output('{own}')", "-++++--+++-"),
    (
        "select devart.open_workspace('{own}', '{token}', 'w')",
        "----+--+---",
    ),
    (
        "select devart.report_lost_state('{own}', '{token}')",
        "----+--+---",
    ),
    (
        "select devart.save_workspace('{own}', '{token}', 'w')",
        "----+--+---",
    ),
    (
        "select devart.upload_workspace_archive('{own}', '{token}', 'w', 'x')",
        "----+--+---",
    ),
    (
        "select devart.task_checkout('{own}', '{token}')",
        "----+--+---",
    ),
    (
        "select devart.propose_change('{own}', '{token}', 'parent', repeat('a', 40), '[{\"path\": \"a\"}]')",
        "----+--+---",
    ),
    (
        r#"select devart.report_goal('{own}', '{token}',
            '{"stage": "goal", "name": "goal", "command": "true", "exit_code": 0, "seconds": 1}')"#,
        "----+------",
    ),
    ("select devart.git_ticket('{own}')", "----+--+---"),
    (
        "select devart.assign('p', 'assigned/default')",
        "--++----++-",
    ),
    (
        "select devart.assignment_problems('assigned/default')",
        "--++----++-",
    ),
    (
        "select devart.continue_assignment('{assignment}', 'm')",
        "--++----++-",
    ),
    (
        "select devart.redo_assignment('{assignment}')",
        "--++----++-",
    ),
    ("select devart.assignment('{assignment}')", "-+++----++-"),
    ("select devart.campaign('{campaign}')", "-+++----++-"),
    ("select devart.campaign_status('campaign')", "-+++----++-"),
    ("select devart.campaign_changes('campaign')", "-+++----++-"),
    ("read: select from devart.list_campaigns()", "-+++----++-"),
    ("select devart.waiting_pull_requests()", "-+++----++-"),
    (
        "select devart.act_on_assignment('{assignment}', 'merge')",
        "--++----++-",
    ),
    ("select devart.order_merges('campaign')", "--++----++-"),
    (
        "select devart.settle_assignment('{on_branch}', 'merged')",
        "--++----++-",
    ),
    ("select devart.list_repositories()", "--++----++-"),
    ("select devart.repository_at('/src/shop')", "--++----++-"),
    ("select devart.add_repository('/src/new')", "---+-------"),
    (
        "select devart.remove_repository('local/unused')",
        "---+-------",
    ),
    (
        r#"select devart.revise_campaign('revised', '{"note": "n"}')"#,
        "--++----++-",
    ),
    ("select devart.close_campaign('campaign')", "--++----++-"),
    (
        r#"select devart.match_repositories('{"match": ["*"]}')"#,
        "--++----++-",
    ),
    ("select devart.task_issue('{own}')", "-+++----++-"),
    ("select devart.edit_proposal('{own}', '')", "--++-------"),
    ("select devart.proposal('{own}')", "-+++----++-"),
    ("select devart.task_workspaces('{own}')", "-++++--+++-"),
    (
        "select devart.read_workspace_archive('{own}', '{own}')",
        "-++++--+++-",
    ),
    ("select devart.task_files('{own}')", "-++++--+++-"),
    ("select devart.check_content_access('{own}')", "-++++--+++-"),
    (
        "select devart.read_task_file('{own}', '{own}')",
        "-++++--+++-",
    ),
    ("select devart.create_access_token('{own}')", "--++----++-"),
    (
        "select devart.answer_question('{task}', '{task}', '1')",
        "--++----++-",
    ),
    (
        "select devart.equip_new_task('{child}', 1, null)",
        "-----------",
    ),
    (
        "select devart.create_task('t', customer => 'a', conversation => 'c', files => '{}')",
        "--++----++-",
    ),
    ("update devart.tasks set customer = 'a'", "-----------"),
    (
        "select devart.equip_new_task((devart.create_task('c', parent_task_id => '{own}')).id, null, null)",
        "--+++--+++-",
    ),
    ("delete from devart.task_logs", "-----------"),
    ("select from devart.my_budgets()", "----++++---"),
    ("read: select from devart.task_waits", "-+++----++-"),
    ("read: select from devart.events", "-+++----++-"),
    ("read: select from devart.stuck", "-+++----++-"),
    ("read: select from devart.stuck_tasks()", "-+++----++-"),
    (
        "read: select from devart.charges where hold_id is null",
        "-+++----++-",
    ),
    (
        "read: select from devart.charges where hold_id = '{hold}'",
        "-++++---++-",
    ),
    (
        "read: select from devart.agents where id = '{agent}'",
        "-+++-+--++-",
    ),
    (
        "read: select from devart.holds where id = '{hold}'",
        "-++++---++-",
    ),
    (
        "read: select from devart.holds where id = '{others_hold}'",
        "-+++-+--++-",
    ),
    (
        "read: select from devart.find_charges('{service}')",
        "-+++++--++-",
    ),
    ("read: select from devart.budgets", "-+++----++-"),
    ("read: select from devart.budget_windows", "-+++----++-"),
    ("read: select from devart.service_prices", "-+++++-+++-"),
    ("read: select from devart.service_registry", "-+++++-+++-"),
    ("read: select from devart.service_status", "-+++++-+++-"),
    ("read: select from devart.queue_depth", "-+++----++-"),
    ("read: select from devart.stops", "-+++----++-"),
    ("read: select from devart.knowledge_base", "-+++++-+++-"),
    (
        "read: select from devart.knowledge_base where trust = 'external'",
        "-+++----++-",
    ),
    ("read: select from devart.knowledge_backlog", "-+++----++-"),
    (
        "read: select from devart.search_knowledge('document')",
        "-+++++-+++-",
    ),
    (
        "read: select from devart.knowledge_with_words('document')",
        "-+++++-+++-",
    ),
    (
        "read: select from devart.match_knowledge((
            select k.embedding from devart.knowledge_base k where k.embedding is not null))",
        "-+++++-+++-",
    ),
    (
        "read: select from devart.query_embeddings('asked')",
        "-+++++-+++-",
    ),
    ("select devart.search_terms('document')", "-++++++++++"),
    (
        "read: select from devart.find_by_short_id(right('{task}', 8))",
        "-+++----++-",
    ),
    ("select devart.prepare_search('document')", "-+++++++++-"),
    (
        "read: select from devart.find_tasks('') f where f = '{task}'",
        "-+++----++-",
    ),
    (
        "read: select from devart.find_tasks() f where f = '{task}'",
        "-+++----++-",
    ),
    (
        "read: select from devart.find_tasks() f where f = '{own}'",
        "-++++--+++-",
    ),
    (
        "read: select from devart.find_approvals('PENDING')",
        "-+++----++-",
    ),
    (
        "read: select from devart.agent_status_summary",
        "-+++----++-",
    ),
    ("read: select from devart.approvals", "-+++----++-"),
    ("select devart.approval_trust(null)", "-++++++++++"),
    ("select devart.backlog('{}')", "-----------"),
    (
        "read: select from devart.agents((select t from devart.tasks t where id = '{own}' limit 1))",
        "-++++---++-",
    ),
    (
        "read: select from devart.task_events((select t from devart.tasks t where id = '{own}' limit 1))",
        "-++++--+++-",
    ),
    (
        "read: select from devart.task_steps((select t from devart.tasks t where id = '{own}' limit 1))",
        "-++++--+++-",
    ),
    (
        "read: select from devart.charges((select t from devart.tasks t where id = '{task}' limit 1))",
        "-+++----++-",
    ),
    (
        "read: select from devart.approvals((select t from devart.tasks t where id = '{own}' limit 1))",
        "-+++----++-",
    ),
    (
        "read: select from devart.workflow_runs((select t from devart.tasks t where workflow_run_id = '{run}' limit 1))",
        "-+++----++-",
    ),
    (
        "read: select from devart.tasks((select s from devart.task_steps s where task_id = '{own}' limit 1))",
        "-++++--+++-",
    ),
    ("select devart.charges(null::devart.tasks)", "-+++++++++-"),
    ("read: select from devart.approval_votes", "-+++----++-"),
    (
        "read: select from devart.approval_delegations",
        "-+++----++-",
    ),
    ("read: select from devart.approval_grants", "-+++----++-"),
    ("read: select from devart.inbox()", "-+++----++-"),
    ("read: select from devart.system_settings", "-+++----++-"),
    ("read: select from devart.settings()", "-+++----++-"),
    ("read: select from devart.marketplace_items", "-+++----++-"),
    ("read: select from devart.marketplace", "-+++----++-"),
    (
        "read: select from devart.search_marketplace()",
        "-+++----++-",
    ),
    ("select devart.item_figures('acme/flow')", "-+++----++-"),
    (
        "select devart.agent_card('acme/agent', '1.0.0', 'https://a')",
        "-+++----++-",
    ),
    ("read: select from devart.service_accounts", "-+++----++-"),
    ("read: select from devart.agent_sandboxes", "-++++--+++-"),
    ("read: select from devart.sandbox_uses", "-++++---++-"),
    ("read: select from devart.find_sandboxes()", "-++++---++-"),
    (
        "select devart.service_account_keys('{account}')",
        "-+++----++-",
    ),
    (
        "read: select from devart.find_tasks(trust => 'external')",
        "-+++----++-",
    ),
    (
        "read: select from unnest(enum_range(null::devart.agent_status)) s, devart.find_agents(s) f
        where f = '{agent}'",
        "-+++-+--++-",
    ),
    ("read: select from devart.find_budgets()", "-+++----++-"),
    (
        "read: select from devart.name_of_budget('agent', '{agent}') n where n is not null",
        "-+++----++-",
    ),
    (
        "read: select from devart.preview_starts('@daily')",
        "-+++----++-",
    ),
    (
        "read: select from devart.user_roles where user_id = devart.my_user_id()",
        "-+++-------",
    ),
    (
        "read: select from devart.user_roles where user_id is distinct from devart.my_user_id()",
        "---+-----+-",
    ),
    ("read: select from devart.audit_log", "---+-----+-"),
    // pages
    ("select devart.overview()", "-+++----++-"),
    ("select devart.health()", "-+++----++-"),
    ("read: select from devart.alerts", "-+++----++-"),
    ("select devart.webhook_deliveries()", "-+++----++-"),
    ("select devart.list_issues()", "-+++----++-"),
    ("select devart.issue_totals()", "-+++----++-"),
    ("select devart.is_withheld('{own}')", "-+++----++-"),
    ("select devart.turn_texts('{own}')", "-+++----++-"),
    ("select devart.task_activity('{own}')", "-+++----++-"),
    ("select devart.task_messages('{own}')", "-+++----++-"),
    // pull requests
    ("select devart.redeliver_github('1')", "--++-------"),
    ("read: select from devart.github_rules", "-+++----++-"),
    (
        "select devart.set_github_rule('acme/app', required_capabilities => '{}')",
        "---+-------",
    ),
    (
        "select devart.delete_github_rule('00000000-0000-7000-8000-00000000000b')",
        "---+-------",
    ),
    ("select devart.task_pull_request('{own}')", "-++++--+++-"),
    (
        "select devart.github_feedback(
            null, null, '{\"body\": \"b\"}', null, null, '{own}', '{token}')",
        "----+--+---",
    ),
    // The pull request of the token's task, and another one.
    (
        "select devart.github_feedback('acme/app', 7, '{\"body\": \"b\"}', null, null)",
        "--++---+++-",
    ),
    (
        "select devart.github_feedback('acme/app', 8, '{\"body\": \"b\"}', null, null)",
        "--++----++-",
    ),
    ("read: select from devart.task_counts()", "-+++----++-"),
    ("select devart.waits_for('{own}')", "-+++++++++-"),
    ("select devart.is_replaced('{own}')", "-+++++++++-"),
    (
        "read: select from devart.task_phases('{own}')",
        "-++++--+++-",
    ),
    (
        "read: select from devart.task_children('{own}')",
        "-++++--+++-",
    ),
    ("select devart.agent_keys('{agent}')", "-+++----++-"),
    (
        "read: select from devart.agent_activity(array['{agent}']::uuid[])",
        "-+++----++-",
    ),
    (
        "select devart.snooze('{approval}', now() + interval '1 hour')",
        "-+++-------",
    ),
    ("select devart.saved_views()", "-+++-------"),
    (
        "select devart.save_view('tasks', 'mine', '')",
        "-+++-------",
    ),
    ("select devart.delete_view('{task}')", "-+++-------"),
    ("select devart.audit_entries()", "---+-----+-"),
    ("select devart.audit_report()", "---+-----+-"),
    (
        "select devart.cost_report_project('{model}')",
        "-+++----++-",
    ),
    ("select devart.webhook_endpoints()", "---+-----+-"),
    ("select devart.webhook_messages('{own}')", "---+-----+-"),
    (
        "select devart.create_webhook_endpoint('http://hook.invalid')",
        "---+-------",
    ),
    (
        "select devart.update_webhook_endpoint('{own}')",
        "---+-------",
    ),
    (
        "select devart.rotate_webhook_secret('{own}')",
        "---+-------",
    ),
    (
        "select devart.test_webhook_endpoint('{own}')",
        "---+-------",
    ),
    ("select devart.resend_webhook('{own}')", "---+-------"),
    (
        "select devart.delete_webhook_endpoint('{own}')",
        "---+-------",
    ),
    ("select devart.outbox_rows()", "---+-----+-"),
    ("select devart.replay_outbox('t')", "---+-------"),
    ("select devart.purge_outbox('t')", "---+-------"),
    ("read: select from devart.users()", "--++-------"),
    (
        "select devart.invite_user('new@example.org', 'viewer')",
        "---+-------",
    ),
    (
        "select devart.set_user_role(u.id, 'viewer')
        from (select min(u.id::text)::uuid as id from devart.users() u
              where u.id <> devart.my_user_id()) u",
        "---+-------",
    ),
    (
        "select devart.set_user_suspended(u.id, true)
        from (select min(u.id::text)::uuid as id from devart.users() u
              where u.id <> devart.my_user_id() and u.invited_until is null) u",
        "---+-------",
    ),
    ("read: select from devart.user_projects()", "---+-------"),
    (
        "select count(*) from devart.keys_to_rotate()",
        "---+-------",
    ),
    ("select devart.admins_to_ask()", "-+++----++-"),
    (
        "select count(*) from devart.suspended_users()",
        "-+++----++-",
    ),
    (
        "select devart.set_group_role('staff', 'default', 'viewer')",
        "---+-------",
    ),
    ("select count(*) from devart.group_roles()", "---+-------"),
    (
        "select devart.remove_user(u.id)
        from (select min(u.id::text)::uuid as id from devart.users() u
              where u.id <> devart.my_user_id()) u",
        "---+-------",
    ),
    // tasks
    ("select devart.create_task('t')", "--++----++-"),
    (
        "select devart.create_task('t', parent_task_id => '{own}')",
        "--+++--+++-",
    ),
    (
        "insert into devart.tasks (title) values ('t')",
        "--++----++-",
    ),
    (
        "insert into devart.tasks (title, parent_task_id) values ('t', '{own}')",
        "--+++--+++-",
    ),
    (
        "insert into devart.tasks (title, parent_task_id) values ('t', '{task}')",
        "--++----++-",
    ),
    (
        "insert into devart.tasks (title, status) values ('t', 'DONE')",
        "-----------",
    ),
    (
        "insert into devart.tasks (title, agent_id) values ('t', null)",
        "-----------",
    ),
    (
        "select devart.create_tasks('[{\"title\": \"t\"}]')",
        "--++----++-",
    ),
    (
        "select devart.create_tasks('[{\"title\": \"t\", \"parent_task_id\": \"{own}\"}]')",
        "--+++--+++-",
    ),
    (
        "insert into devart.task_dependencies (task_id, depends_on) values ('{free_child}', '{child}')",
        "--+++--+++-",
    ),
    (
        "insert into devart.task_dependencies (task_id, depends_on) values ('{free_child}', '{task}')",
        "--++----++-",
    ),
    ("delete from devart.task_dependencies", "-----------"),
    (
        "select devart.update_task('{task}', '{\"title\": \"u\"}')",
        "--++----++-",
    ),
    (
        "read: update devart.tasks set title = 'u' where id = '{task}' returning 1",
        "--++----++-",
    ),
    (
        "update devart.tasks set status = 'DONE' where id = '{own}'",
        "-----------",
    ),
    ("select devart.cancel_task('{task}')", "--++----++-"),
    ("select devart.delete_task('{task}')", "--++----++-"),
    (
        "read: delete from devart.tasks where id = '{task}' returning 1",
        "--++----++-",
    ),
    (
        "read: delete from devart.tasks where id = '{own}' returning 1",
        "-----------",
    ),
    ("select devart.retry_task('{dead}')", "--++----++-"),
    ("select devart.replay_task('{dead}')", "--++----++-"),
    (
        "select devart.change_tasks(array['{task}']::uuid[], 'cancel')",
        "--++----++-",
    ),
    (
        "select devart.change_tasks(array['{task}']::uuid[], 'pause')",
        "--++-----+-",
    ),
    (
        "select devart.decide_approval('{approval}', 'approve')",
        "--++-------",
    ),
    (
        "select devart.request_grant('command', 'ls', 1, now() + interval '1 day')",
        "--++-------",
    ),
    (
        "select devart.end_grant((select id from devart.approval_grants))",
        "--++-------",
    ),
    (
        "update devart.approvals set status = 'APPROVED'",
        "-----------",
    ),
    (
        "update devart.approval_grants set granted_at = now()",
        "-----------",
    ),
    ("select devart.trust_task('{task}', 'why')", "--++-------"),
    ("update devart.tasks set trust = 'internal'", "-----------"),
    (
        "insert into devart.tasks (title, trust) values ('t', 'internal')",
        "-----------",
    ),
    ("select devart.acts_to_approve('{own}')", "-++++--+++-"),
    // work
    ("select devart.claim_next_task()", "----++-----"),
    ("select devart.room_for_tasks()", "----++-----"),
    ("select devart.claim_tasks(null, 2)", "----++-----"),
    ("select devart.claim_next_task('{agent}')", "-----+-----"),
    ("select devart.start_task('{task}')", "----++-----"),
    ("select devart.agent_heartbeat()", "----+++----"),
    ("select devart.agent_heartbeat('{agent}')", "-----+-----"),
    (
        "select devart.extend_lease('{own}', '{token}')",
        "----+--+---",
    ),
    (
        "select devart.release_task('{own}', '{token}')",
        "----+--+---",
    ),
    (
        "select devart.decline_task('{own}', '{token}', 'e')",
        "----+--+---",
    ),
    ("select devart.free_slot('{own}', '{token}')", "----+--+---"),
    (
        "select devart.complete_task('{own}', '{token}')",
        "----+--+---",
    ),
    (
        "select devart.complete_tasks(array['{own}']::uuid[], array['{token}']::uuid[])",
        "----++-+---",
    ),
    (
        "select devart.report_task_failure('{own}', '{token}', 'e')",
        "----+--+---",
    ),
    (
        "select devart.request_approval('{own}', '{token}', 'ls')",
        "----+--+---",
    ),
    (
        "select devart.consume_approval('00000000-0000-7000-8000-00000000000a', sha256('x'))",
        "----+--+---",
    ),
    (
        "select devart.finish_approval(a.id)
         from devart.consume_approval('00000000-0000-7000-8000-00000000000a', sha256('x')) a",
        "----+--+---",
    ),
    (
        "select devart.begin_step('{own}', '{token}', 'k')",
        "----+--+---",
    ),
    (
        "select devart.complete_step_json('{own}', '{token}', 'saved')",
        "----+--+---",
    ),
    (
        "select devart.complete_step('{own}', '{token}', 'saved')",
        "----+--+---",
    ),
    (
        "select devart.fail_step('{own}', '{token}', 'saved', 'e')",
        "----+--+---",
    ),
    (
        "select devart.await_event('{own}', '{token}', 'e')",
        "----+--+---",
    ),
    (
        "select devart.sleep_until('{own}', '{token}', now() + interval '1 hour')",
        "----+--+---",
    ),
    (
        "select devart.await_children('{own}', '{token}')",
        "----+--+---",
    ),
    ("select devart.emit_event('e')", "--++++-+++-"),
    (
        "select devart.confirm_step('{own}', 'asked')",
        "--++-------",
    ),
    ("select devart.why('{task}')", "-+++----++-"),
    ("select devart.why('{own}')", "-++++--+++-"),
    (
        "select devart.charge_service('{service}', 1)",
        "----++-----",
    ),
    (
        "select devart.reserve_charge('{service}', 1)",
        "----++-----",
    ),
    ("select devart.dispatch_task('{service}', 1)", "----++-----"),
    (
        "select devart.charge_service('{service}', 1, '{own}')",
        "----+--+---",
    ),
    (
        "select devart.reserve_charge('{service}', 1, task_id => '{own}')",
        "----+--+---",
    ),
    (
        "select devart.dispatch_task('{service}', 1, task_id => '{own}')",
        "----+--+---",
    ),
    ("select devart.settle_charge('{hold}', 1)", "----+------"),
    ("select devart.release_charge('{hold}')", "--+++----+-"),
    (
        "select devart.settle_charge('{others_hold}', 1)",
        "-----+-----",
    ),
    (
        "select devart.release_charge('{others_hold}')",
        "--++-+---+-",
    ),
    ("select devart.mark_dispatched('{hold}')", "----+------"),
    ("select devart.extend_charge('{hold}', 1)", "----+------"),
    (
        "select devart.mark_dispatched('{others_hold}')",
        "-----+-----",
    ),
    (
        "select devart.extend_charge('{others_hold}', 1)",
        "-----+-----",
    ),
    // management
    ("select devart.register_agent('new')", "--++-----+-"),
    ("select devart.rotate_agent_key('{agent}')", "--++-----+-"),
    (
        "select devart.revoke_agent_key('{agent}', '{key}')",
        "--++-----+-",
    ),
    (
        "select devart.set_agent_activation('{agent}', false)",
        "--++-----+-",
    ),
    (
        "select devart.request_sandbox('{agent}', 'host')",
        "--++-+---+-",
    ),
    (
        "select devart.extend_sandbox('{sandbox}', 60)",
        "--+++----+-",
    ),
    (
        "select devart.terminate_sandbox('{sandbox}')",
        "--+++----+-",
    ),
    (
        "select devart.use_sandbox('{sandbox}', 'logs')",
        "--+++----+-",
    ),
    (
        "update devart.agent_sandboxes set status = 'RUNNING'",
        "-----------",
    ),
    ("delete from devart.sandbox_uses", "-----------"),
    (
        "select devart.create_service_account('new', 'viewer')",
        "--++-------",
    ),
    (
        "select devart.create_service_account('new', 'supervisor', '{tasks}')",
        "--++-------",
    ),
    (
        "select devart.create_service_account('new', 'admin')",
        "---+-------",
    ),
    (
        "select devart.rotate_service_key('{account}')",
        "--++-------",
    ),
    (
        "select devart.rotate_service_key('{admins_account}')",
        "---+-------",
    ),
    (
        "select devart.revoke_service_key('{account}', '{account_key}')",
        "--++-------",
    ),
    (
        "select devart.revoke_service_key('{admins_account}', '{admins_account_key}')",
        "---+-------",
    ),
    (
        "select devart.delete_service_account('{account}')",
        "--++-------",
    ),
    (
        "select devart.delete_service_account('{admins_account}')",
        "---+-------",
    ),
    (
        "update devart.service_accounts set role = 'admin'",
        "-----------",
    ),
    ("select devart.emergency_stop('why')", "--++-----+-"),
    ("select devart.resume_work()", "--++-----+-"),
    ("select devart.pause('agent', '{agent}')", "--++-----+-"),
    ("select devart.resume('agent', '{agent}')", "--++-----+-"),
    ("select devart.create_telegram_link_code()", "-+++-------"),
    // Of another: not even admins.
    (
        "select devart.create_telegram_link_code('{agent}')",
        "-----------",
    ),
    ("select devart.create_slack_link_code()", "-+++-------"),
    ("select devart.unlink_slack()", "-+++-------"),
    ("select devart.slack_status()", "-+++----++-"),
    (
        "select devart.set_slack_channel('C0123456789')",
        "---+-----+-",
    ),
    ("select devart.unlink_telegram()", "-+++-------"),
    ("select devart.has_telegram_link()", "-+++----++-"),
    ("select devart.unlink_telegram('{agent}')", "---+-------"),
    (
        "insert into devart.stops (scope, stopped_by) values ('all', 'x')",
        "-----------",
    ),
    ("delete from devart.stops", "-----------"),
    ("update devart.agents set name = 'x'", "-----------"),
    (
        "insert into devart.service_registry (name) values ('new')",
        "---+-----+-",
    ),
    (
        "read: update devart.service_registry set budget_usd = 1 returning 1",
        "---+-----+-",
    ),
    (
        "update devart.service_registry set spent_usd = 0",
        "-----------",
    ),
    (
        "select devart.increase_budget('{service}', 1)",
        "--++-----+-",
    ),
    (
        "select devart.defer_service('{service}', now() + interval '1 hour')",
        "--++++---+-",
    ),
    (
        "select devart.set_service_price('{service}', 'second', 1)",
        "---+-----+-",
    ),
    (
        "select devart.update_service('{service}', '{\"hard_limit\": false}')",
        "---+-----+-",
    ),
    (
        "select devart.update_budget('{budget}', '{\"budget_usd\": 6}')",
        "---+-----+-",
    ),
    ("select devart.delete_budget('{budget}')", "---+-----+-"),
    (
        "select devart.correct_charge((select id from devart.charges where kind = 'settle' limit 1), 1, 'wrong')",
        "---+-----+-",
    ),
    (
        "select devart.correct_service_price((select id from devart.service_prices limit 1), 2)",
        "---+-----+-",
    ),
    (
        "select devart.end_service_price((select id from devart.service_prices limit 1))",
        "---+-----+-",
    ),
    ("delete from devart.service_prices", "-----------"),
    (
        "insert into devart.budgets (scope, scope_id, budget_usd) values ('user', '{agent}', 1)",
        "---+-----+-",
    ),
    (
        "read: update devart.budgets set budget_usd = 1 returning 1",
        "---+-----+-",
    ),
    ("update devart.budgets set spent_usd = 0", "-----------"),
    (
        "read: delete from devart.budgets returning 1",
        "---+-----+-",
    ),
    ("delete from devart.holds", "-----------"),
    (
        "update devart.budget_windows set spent_usd = 0",
        "-----------",
    ),
    (
        "select devart.set_setting('max_rescues', '5')",
        "---+-----+-",
    ),
    (
        "select devart.set_setting('approval_quorum', '2')",
        "---+-------",
    ),
    (
        "select devart.set_setting('outside_without_approval', '[]')",
        "---+-------",
    ),
    ("select devart.reset_setting('max_rescues')", "---+-----+-"),
    (
        "select devart.reset_setting('approval_quorum')",
        "---+-------",
    ),
    (
        "update devart.system_settings set value = '5'",
        "-----------",
    ),
    (
        "insert into devart.user_roles (user_id, role) values (devart.my_user_id(), 'admin')",
        "-----------",
    ),
    ("update devart.user_roles set role = 'admin'", "-----------"),
    ("delete from devart.audit_log", "-----------"),
    ("delete from devart.task_events", "-----------"),
    (
        "insert into devart.charges (service_id, amount_usd, kind) select id, 1, 'settle' from devart.service_registry",
        "-----------",
    ),
    // costs
    ("read: select from devart.usage_days", "-+++----++-"),
    ("read: select from devart.usage_hours", "-+++----++-"),
    ("read: select from devart.usage_by('{day}')", "-+++----++-"),
    ("read: select from devart.service_usage", "-+++----++-"),
    (
        "read: select from devart.cost_report('{model}')",
        "-+++----++-",
    ),
    ("select devart.reads_shared_costs()", "-+++++++++-"),
    ("select devart.shared_services()", "-+++++++++-"),
    (
        "select devart.update_budget_defaults(jsonb_build_object('task_budget_usd', 2))",
        "---+-----+-",
    ),
    ("select devart.erase('c')", "---+-----+-"),
    ("select devart.preview_erasure('c')", "---+-----+-"),
    ("select count(*) from devart.erasures()", "---+-----+-"),
    ("select devart.project_retention()", "-+++----++-"),
    (
        "select devart.set_project_retention(jsonb_build_object('task_days', 30))",
        "---+-----+-",
    ),
    ("select devart.set_member_budget(50)", "---+-----+-"),
    ("select devart.share_service('{service}')", "---+-----+-"),
    ("read: select from devart.costs_by_kind()", "-+++----++-"),
    ("read: select from devart.task_cost_summary", "-+++----++-"),
    (
        "read: select from devart.task_costs('{own}')",
        "-+++----++-",
    ),
    (
        "read: select where devart.task_presumed_cost('{own}') is not null",
        "-+++----++-",
    ),
    ("read: select from devart.service_windows", "-+++----++-"),
    ("read: select from devart.expected_hours", "-+++----++-"),
    ("read: select from devart.spending_forecast", "-+++----++-"),
    ("read: select from devart.task_flags", "-+++----++-"),
    ("select devart.flag_costly_tasks()", "--++----++-"),
    ("select devart.unflag_task('{dead}', 'why')", "--++----++-"),
    ("select devart.acknowledge_failure('{dead}')", "--++----++-"),
    (
        "update devart.task_flags set ended_at = now()",
        "-----------",
    ),
    ("delete from devart.usage_days", "-----------"),
    // workflows
    ("read: select from devart.workflows", "-+++----++-"),
    ("read: select from devart.task_templates", "-+++----++-"),
    ("read: select from devart.workflow_runs", "-+++----++-"),
    ("read: select from devart.run_nodes", "-+++----++-"),
    (
        "read: select from devart.workflow_run_progress",
        "-+++----++-",
    ),
    ("read: select from devart.schedules", "-+++----++-"),
    ("read: select from devart.schedule_starts", "-+++----++-"),
    ("read: select from devart.find_runs()", "-+++----++-"),
    ("read: select from devart.run_costs('{run}')", "-+++----++-"),
    (
        "read: select from devart.run_cost('{run}') c where c >= 0",
        "-+++----++-",
    ),
    (
        "read: select from devart.run_templates('{run}')",
        "-+++----++-",
    ),
    (
        "select devart.schedule_problem('{schedule}')",
        "-+++----++-",
    ),
    (
        "read: select from devart.next_starts('{schedule}')",
        "-+++----++-",
    ),
    (
        "select devart.check_workflow_completion('{run}')",
        "-+++----++-",
    ),
    (
        "select devart.create_workflow(
            '{\"name\": \"new\", \"templates\": [{\"key\": \"a\", \"title_template\": \"A\"}]}')",
        "--++----++-",
    ),
    (
        "select devart.set_workflow_activation('{workflow}', true)",
        "--++----++-",
    ),
    (
        "select devart.trigger_workflow('{workflow}')",
        "--++----++-",
    ),
    ("select devart.cancel_run('{run}')", "--++----++-"),
    ("select devart.retry_run('{ended_run}')", "--++----++-"),
    ("select devart.fork_run('{run}', 'a')", "--++----++-"),
    (
        "select devart.create_schedule('new', 'w', '@daily')",
        "--++----++-",
    ),
    (
        "select devart.update_schedule('{schedule}', '{\"is_active\": false}')",
        "--++----++-",
    ),
    ("select devart.delete_schedule('{schedule}')", "--++----++-"),
    (
        "update devart.workflow_runs set status = 'COMPLETED'",
        "-----------",
    ),
    ("delete from devart.run_nodes", "-----------"),
    ("delete from devart.workflows", "-----------"),
    ("update devart.schedules set cron = '@daily'", "-----------"),
    // the marketplace
    (
        "select devart.publish_item('acme/new', '1.0.0', 'WORKFLOW',
            '{\"name\": \"n\", \"templates\": [{\"key\": \"a\", \"title_template\": \"A\"}]}')",
        "--++----++-",
    ),
    (
        "select devart.set_item_status('acme/flow', '1.0.0', 'yanked')",
        "--++----++-",
    ),
    ("select devart.install_item('acme/flow')", "--++----++-"),
    ("select devart.install_item('acme/agent')", "--++-----+-"),
    (
        "insert into devart.marketplace_items (name, version, type, manifest, digest)
            values ('acme/by-hand', '1.0.0', 'AGENT', '{}', '')",
        "-----------",
    ),
    (
        "update devart.marketplace_items set status = 'yanked'",
        "-----------",
    ),
    // what is private
    ("select * from devart_private.agent_api_keys", "-----------"),
    (
        "select * from devart_private.service_account_keys",
        "-----------",
    ),
    ("select devart_private.maintain()", "-----------"),
    (
        "select devart_private.custom_access_token_hook('{}')",
        "-----------",
    ),
    (
        "select devart_private.put_user('a@b', null, 'admin')",
        "-----------",
    ),
    ("select * from auth.users", "-----------"),
    ("select devart.generate_api_key()", "-----------"),
    ("select devart.generate_service_key()", "-----------"),
    ("select devart.hash_api_key('k')", "-----------"),
    (
        "select devart.constant_time_equals('a', 'a')",
        "-----------",
    ),
    (
        "select devart.verify_github_signature('s', 'b', 'h')",
        "-----------",
    ),
    // knowledge
    ("select devart.add_knowledge('t', 'c')", "--++-----+-"),
    (
        "select devart.delete_knowledge('{document}')",
        "--++-----+-",
    ),
    // harmless
    ("select devart.uuid_v7()", "-++++++++++"),
    ("select devart.render_template('t', '{}')", "-++++++++++"),
    (
        "select devart.sandbox_action('host', '{a:80}')",
        "-++++++++++",
    ),
    (
        "select devart.task_request_digest(
            't', null, null, null, null, null, null, null, null, null, null, null, null)",
        "-++++++++++",
    ),
    ("select devart.readable_json('{}')", "-++++++++++"),
    ("select devart.get_my_role()", "-+++++++++-"),
    ("select devart.is_supervisor()", "-+++++++++-"),
    ("select devart.may_write('tasks')", "-+++++++++-"),
    ("select devart.default_project()", "-++++++++++"),
    ("select devart.current_project()", "-+++++++++-"),
    ("select devart.installation_role()", "-+++++++++-"),
    ("select devart.may_administer()", "-+++++++++-"),
    ("select devart.reads_all_costs()", "-+++++++++-"),
    ("select devart.reads_prompts()", "-+++++++++-"),
    ("read: select from devart.my_projects()", "-+++++-+++-"),
    ("read: select from devart.projects", "-+++++-+++-"),
    ("select from devart.project_members", "-----------"),
    ("select devart.create_project('new')", "---+-------"),
    (
        "select devart.delete_project(name) from devart.create_project('empty')",
        "---+-------",
    ),
    ("select devart.export_config()", "---+-------"),
    ("select devart.config_schema()", "-+++----++-"),
    (
        "select devart.apply_config(jsonb_build_object('version', 1))",
        "---+-------",
    ),
    (
        "select devart.adopt_service_account('{account}')",
        "---+-------",
    ),
    (
        "select devart.service_account_problem('{account}')",
        "-+++----++-",
    ),
    (
        "select devart.update_project('default', '{}')",
        "---+-------",
    ),
    (
        "select devart.set_project_member('default', 'new@example.org', 'viewer')",
        "---+-------",
    ),
    (
        "select devart.list_project_members('default')",
        "---+-------",
    ),
    (
        "select devart.set_billing_user(min(email), true) from devart.users() where invited_until is null",
        "---+-------",
    ),
    ("select devart.billing_users()", "---+-------"),
    ("select devart.my_id()", "-++++++++++"),
    ("select devart.my_user_id()", "-+++++++++-"),
    ("select devart.my_agent_id()", "-++++++++++"),
    ("select devart.my_account_id()", "-++++++++++"),
    ("select devart.my_task_id()", "-++++++++++"),
    ("select devart.is_my_task('{own}')", "----++++---"),
    (
        "select devart.is_my_task_in_progress('{own}')",
        "----++++---",
    ),
    ("select devart.my_tasks_in_progress()", "----++++---"),
    ("select devart.works_outside()", "----++++---"),
    ("select devart.round_up_usd(1)", "-++++++++++"),
    (
        "select devart.child_of_earlier_attempt('{own}', 'k')",
        "-++++++++++",
    ),
    (
        "select devart.may_repeat_child('{own}', 'k')",
        "-++++++++++",
    ),
    // tools
    ("read: select from devart.tool_servers", "-+++----++-"),
    ("read: select from devart.server_tools", "-+++----++-"),
    ("read: select from devart.tools", "-+++----++-"),
    ("read: select from devart.gateway_keys", "-+++----++-"),
    ("select count(id) from devart.gateway_keys", "-+++++++++-"),
    (
        "read: select from devart.list_gateway_keys()",
        "-+++----++-",
    ),
    (
        "select from devart_private.gateway_key_secrets",
        "-----------",
    ),
    (
        "update devart.gateway_keys set revoked_at = null",
        "-----------",
    ),
    ("select devart.create_gateway_key('k')", "-+++-------"),
    ("select devart.create_gateway_key('k', true)", "---+-----+-"),
    (
        "select devart.update_gateway_key('{own}', '{}')",
        "---+-----+-",
    ),
    ("select devart.rotate_gateway_key('{own}')", "---+-----+-"),
    ("select devart.revoke_gateway_key('{own}')", "---+-----+-"),
    ("select from devart.my_allowance()", "-+++-------"),
    ("select devart.request_allowance(1)", "-+++-------"),
    ("select devart.store_personal_prompts(true)", "---+-------"),
    ("read: select from devart.rate_limits()", "-+++----++-"),
    (
        "select devart.set_rate_limit('agent', '{agent}', 60)",
        "---+-----+-",
    ),
    (
        "select devart.set_rate_limit('project', null, 60)",
        "---+-----+-",
    ),
    ("read: select from devart.tool_rules", "-+++----++-"),
    (
        "read: select from devart.list_tool_connections()",
        "---+----++-",
    ),
    (
        "select devart.authorize_tool('s', 'ada', 'http://shop.invalid')",
        "---+----++-",
    ),
    (
        "select devart.confirm_tool_consent('state', 'code')",
        "-+++----++-",
    ),
    ("select devart.disconnect_tool('{own}')", "---+----++-"),
    ("select from devart_private.tool_connections", "-----------"),
    (
        "select devart_private.read_tool_grant('{own}')",
        "-----------",
    ),
    ("read: select from devart.tool_calls", "-++++--+++-"),
    ("select devart.set_tool_rule('a/*', 'allow')", "---+-------"),
    ("select devart.delete_tool_rule('{own}')", "---+-------"),
    (
        "select devart.begin_tool_call('{own}', '{token}', 't')",
        "----+--+---",
    ),
    ("select devart.fork_task('{own}', 1)", "--++----++-"),
    ("select devart.export_task('{dead}')", "-+++----++-"),
    (
        "read: select from devart.call_numbers('{own}')",
        "-++++--+++-",
    ),
    (
        "select devart.read_steps('{own}', '{token}')",
        "----+--+---",
    ),
    (
        "select devart.save_steps(array['{own}']::uuid[], array['{token}']::uuid[], array['new'], array['pure'], array['1'], array[0.5])",
        "----++-+---",
    ),
    (
        "select devart.use_unique_names('{own}', '{token}')",
        "----+--+---",
    ),
    (
        "select devart.yield_tool_call('{own}', '{token}', '{own}')",
        "----+--+---",
    ),
    (
        "select devart.finish_tool_call('{own}', '{token}', '{own}')",
        "----+--+---",
    ),
    (
        "select devart.approve_budget('00000000-0000-7000-8000-00000000000c', 2)",
        "--++-------",
    ),
    (
        "update devart.tool_rules set action = 'allow'",
        "-----------",
    ),
    (
        "update devart.server_tools set effect = 'pure'",
        "-----------",
    ),
    ("delete from devart.tool_calls", "-----------"),
    // policies
    ("read: select from devart.policies", "-+++----++-"),
    ("read: select from devart.policy_totals()", "-+++----++-"),
    ("read: select from devart.policy_warnings()", "-+++----++-"),
    ("read: select from devart.tool_activity()", "-+++----++-"),
    (
        "select devart.approval_policies('{approval}')",
        "-+++----++-",
    ),
    ("select devart.policy_evidence('{approval}')", "-+++----++-"),
    ("select devart.policy_facts('*')", "-+++----++-"),
    (
        "select devart.test_policies('{\"p\": {\"tools\": [\"t\"], \"require\": true, \"else\": \"ask\"}}')",
        "-+++----++-",
    ),
    // Each user and service account has a test with its own id.
    (
        "select devart.continue_policy_test(
            (nullif(current_setting('request.jwt.claims', true), '')::jsonb ->> 'sub')::uuid)",
        "-+++----++-",
    ),
    (
        "select devart.set_policy('new', '{\"tools\": [\"t\"], \"require\": true, \"else\": \"ask\"}')",
        "---+-------",
    ),
    ("select devart.delete_policy('p')", "---+-------"),
    (
        "select devart.reset_policy_counts('p', every => true)",
        "---+-------",
    ),
    ("update devart.policies set name = 'q'", "-----------"),
    ("delete from devart.policies", "-----------"),
    ("select from devart_private.policy_counts", "-----------"),
    ("select from devart_private.policy_entries", "-----------"),
    ("select from devart_private.policy_tests", "-----------"),
    (
        "select from devart_private.policy_test_counts",
        "-----------",
    ),
    // models
    ("read: select from devart.models", "-+++----++-"),
    ("read: select from devart.model_status", "-+++----++-"),
    ("read: select from devart.model_catalog", "-+++----++-"),
    ("read: select from devart.model_calls", "-++++--+++-"),
    (
        "read: select from devart.model_call_bodies('{own}')",
        "-++++--+++-",
    ),
    ("read: select from devart.find_model_calls()", "-++++--+++-"),
    (
        "read: select from devart.search_model_calls('a', array['{own}'::uuid], max_ms => 0)",
        "-++++--+++-",
    ),
    (
        "read: select from devart.search_tasks('own', array['{own}'::uuid])",
        "-++++--+++-",
    ),
    (
        "read: select from devart.gateway_key_owner('{own}'), devart.model_calls",
        "-++++--+++-",
    ),
    ("read: select from devart.model_deployments", "-+++----++-"),
    ("read: select from devart.deployment_status", "-+++----++-"),
    (
        "select devart.add_model_deployment('{service}', 'other')",
        "---+-----+-",
    ),
    (
        "select devart.remove_model_deployment('{service}')",
        "---+-----+-",
    ),
    ("read: select from devart.model_health", "-+++----++-"),
    ("read: select from devart.gateways", "-+++++--++-"),
    ("select devart.test_model('{service}')", "---+-----+-"),
    (
        "select count(*) from devart.update_model_prices()",
        "---+-----+-",
    ),
    ("select devart.add_model('gpt-4o')", "---+-----+-"),
    ("select devart.remove_model('{service}')", "---+-----+-"),
    (
        "select devart.gateway_token('{own}', '{token}')",
        "----+--+---",
    ),
    (
        "select devart.gateway_token('{own}', '{token}', false)",
        "----+--+---",
    ),
    ("update devart.models set provider = 'other'", "-----------"),
    ("delete from devart.model_calls", "-----------"),
];

/// What of the above Grafana may, too: nothing but reading what its dashboards are made of.
pub const GRAFANA_MAY: &[&str] = &[
    "read: select from devart.tasks where id = '{task}'",
    "read: select from devart.tasks where id = '{own}'",
    "read: select from devart.agents where id = '{agent}'",
    "read: select from devart.budgets",
    "read: select from devart.service_registry",
    "read: select from devart.service_status",
    "read: select from devart.queue_depth",
    "read: select from devart.knowledge_base",
    "read: select from devart.knowledge_backlog",
    "read: select from devart.agent_status_summary",
    "read: select from devart.agent_sandboxes",
    "read: select from devart.usage_days",
    "read: select from devart.usage_hours",
    "select devart.shared_services()",
    "read: select from devart.service_windows",
    "read: select from devart.expected_hours",
    "read: select from devart.spending_forecast",
    "read: select from devart.task_flags",
    "read: select from devart.projects",
    "read: select from devart.gateway_keys",
    "select count(id) from devart.gateway_keys",
    "read: select from devart.model_calls",
];
