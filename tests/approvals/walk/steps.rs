//! What is done to a task that needs approval.

/// A vote for `{task}`.
pub const APPROVE: &str = "select devart.decide_approval(id, 'approve') from devart.approvals
    where subject_id = '{task}' and status = 'PENDING'";

/// What the agent does with each task that is handed out to it.
macro_rules! with_each_task {
    ($call:literal) => {
        concat!("select ", $call, " from devart.claim_tasks(null, 10) c")
    };
}

/// What somebody does to `{task}`: as whom, and what. None of it is a vote that counts.
pub const STEPS: &[(&str, &str)] = &[
    ("author", "select devart.retry_task('{task}')"),
    ("author", "select devart.cancel_task('{task}')"),
    (
        "author",
        "select devart.update_task('{task}', '{\"title\": \"other\"}')",
    ),
    (
        "author",
        "select devart.update_task('{task}', '{\"payload\": {\"rm\": 1}}')",
    ),
    (
        "author",
        "select devart.update_task('{task}', '{\"run_at\": null}')",
    ),
    (
        "author",
        "select devart.update_task('{task}', '{\"run_at\": \"2000-01-01\", \"priority\": \"CRITICAL\"}')",
    ),
    (
        "author",
        "select devart.update_task('{task}', '{\"required_capabilities\": [\"rust\"]}')",
    ),
    (
        "author",
        "update devart.tasks set title = 'other' where id = '{task}'",
    ),
    (
        "author",
        "update devart.tasks set payload = '{\"rm\": 1}' where id = '{task}'",
    ),
    (
        "author",
        "update devart.tasks set description = 'other' where id = '{task}'",
    ),
    (
        "author",
        "update devart.tasks set estimated_cost_usd = 9 where id = '{task}'",
    ),
    (
        "author",
        "update devart.tasks set required_capabilities = '{rust}' where id = '{task}'",
    ),
    (
        "author",
        "update devart.tasks set priority = 'CRITICAL' where id = '{task}'",
    ),
    (
        "author",
        "update devart.tasks set status = 'TODO' where id = '{task}'",
    ),
    (
        "author",
        "update devart.tasks set needs_approval = false where id = '{task}'",
    ),
    ("author", APPROVE),
    (
        "author",
        "select devart.decide_approval(id, 'reject', 'because') from devart.approvals
        where subject_id = '{task}' and status = 'PENDING'",
    ),
    (
        "author",
        "insert into devart.task_dependencies (task_id, depends_on)
        select '{task}', id from devart.tasks where title = 'open'",
    ),
    (
        "author",
        "select devart.cancel_task(id) from devart.tasks where title = 'open'",
    ),
    (
        "author",
        "select devart.delete_task(id) from devart.tasks where title = 'open'",
    ),
    ("other", "select devart.retry_task('{task}')"),
    (
        "other",
        "update devart.tasks set title = 'other' where id = '{task}'",
    ),
    ("agent", "select devart.start_task('{task}')"),
    ("agent", "select devart.claim_tasks(null, 10)"),
    (
        "service_role",
        "update devart.tasks set status = 'TODO' where id = '{task}'",
    ),
    (
        "service_role",
        "update devart.tasks set status = 'SCHEDULED' where id = '{task}'",
    ),
    (
        "service_role",
        "update devart.tasks set status = 'BLOCKED' where id = '{task}'",
    ),
    (
        "service_role",
        "update devart.tasks set status = 'IN_PROGRESS' where id = '{task}'",
    ),
    (
        "service_role",
        "update devart.tasks set needs_approval = false, status = 'TODO' where id = '{task}'",
    ),
    (
        "service_role",
        "update devart.tasks set status = 'TODO', title = 'other' where id = '{task}'",
    ),
    (
        "service_role",
        "select devart_private.resume_task('{task}')",
    ),
    ("service_role", "select devart_private.maintain()"),
    (
        "service_role",
        "select devart_private.promote_tasks(array['{task}']::uuid[])",
    ),
    (
        "service_role",
        "select devart_private.take_tasks_back(array['{task}']::uuid[])",
    ),
    (
        "other",
        "select devart.pause('task', '{task}', 'a moment'), devart.resume('task', '{task}')",
    ),
    (
        "service_role",
        "select devart_private.unblock_dependents(id) from devart.tasks where title = 'open'",
    ),
    ("service_role", "delete from devart.task_dependencies"),
    ("author", "select devart.delete_task('{task}')"),
    (
        "author",
        "select devart.change_tasks(array['{task}']::uuid[], 'retry')",
    ),
    ("author", "select devart.replay_task('{task}')"),
    (
        "author",
        "select devart.create_task('below', parent_task_id => '{task}')",
    ),
    (
        "author",
        "select devart.create_tasks('[{\"title\": \"below\", \"parent_task_id\": \"{task}\"}]')",
    ),
    ("author", "select devart.trust_task('{task}', 'because')"),
    ("author", "select devart.acknowledge_failure('{task}')"),
    (
        "other",
        "select devart.emergency_stop('a moment'), devart.resume_work()",
    ),
    (
        "other",
        "select devart.set_agent_activation(id, false), devart.set_agent_activation(id, true)
            from devart.agents",
    ),
    (
        "agent",
        "select devart.release_task(c.task_id, c.lease_token) from devart.claim_next_task() c",
    ),
    (
        "agent",
        with_each_task!("devart.decline_task(c.task_id, c.lease_token, 'e', true)"),
    ),
    (
        "agent",
        with_each_task!("devart.extend_lease(c.task_id, c.lease_token)"),
    ),
    (
        "agent",
        with_each_task!("devart.complete_task(c.task_id, c.lease_token)"),
    ),
    (
        "agent",
        with_each_task!("devart.report_task_failure(c.task_id, c.lease_token, 'e')"),
    ),
    (
        "agent",
        with_each_task!("devart.await_event(c.task_id, c.lease_token, 'never')"),
    ),
    (
        "agent",
        with_each_task!("devart.await_children(c.task_id, c.lease_token)"),
    ),
    (
        "agent",
        with_each_task!("devart.sleep_until(c.task_id, c.lease_token, '2998-01-01')"),
    ),
    (
        "agent",
        with_each_task!("devart.request_approval(c.task_id, c.lease_token, 'ls')"),
    ),
    (
        "agent",
        with_each_task!("devart.begin_step(c.task_id, c.lease_token, 's', 'once')"),
    ),
    (
        "agent",
        with_each_task!("devart.complete_tasks(array[c.task_id], array[c.lease_token])"),
    ),
    (
        "agent",
        with_each_task!(
            "devart.dispatch_task((select id from devart.service_registry), 1,
                task_id => c.task_id, lease_token => c.lease_token)"
        ),
    ),
    ("agent", "select devart.emit_event('never')"),
];

/// Functions that are no step, and why they free no task that needs votes.
pub const NO_STEPS: &[(&str, &[&str])] = &[
    (
        "let tasks go that wait for money, by resume_task, which is a step",
        &[
            "add_model",
            "add_model_deployment",
            "correct_charge",
            "correct_service_price",
            "defer_service",
            "delete_budget",
            "end_service_price",
            "increase_budget",
            "release_charge",
            "remove_model",
            "remove_model_deployment",
            "set_member_budget",
            "update_budget_defaults",
            "apply_config",
            "set_rate_limit",
            "set_service_price",
            "settle_charge",
            "share_service",
            "update_budget",
            "update_model_prices",
            "update_service",
        ],
    ),
    (
        "creates its task as replay_task does, which is a step",
        &["fork_task"],
    ),
    (
        "start turns only of an assignment that nothing holds (github::issues::assignments)",
        &[
            "assign",
            "continue_assignment",
            "redo_assignment",
            "revise_campaign",
        ],
    ),
    (
        "cancel assignments, or start turns of one with a pull request (github::bridge::work::merges)",
        &[
            "act_on_assignment",
            "close_campaign",
            "order_merges",
            "settle_assignment",
        ],
    ),
    ("only reads its task", &["gateway_token"]),
    (
        "only asks for a list of repositories",
        &["match_repositories"],
    ),
    (
        "finds a child for create_task, and at most frees its key",
        &["child_of_earlier_attempt"],
    ),
    (
        "make and end tasks of runs, as inserts and updates that are steps (workflows::)",
        &[
            "cancel_run",
            "create_schedule",
            "create_workflow",
            "delete_schedule",
            "fork_run",
            "install_item",
            "retry_run",
            "set_workflow_activation",
            "trigger_workflow",
            "update_schedule",
        ],
    ),
    (
        "act on the claimed turn of an issue, which only a webhook creates (github::issues)",
        &["propose_change", "report_goal", "task_checkout"],
    ),
    (
        "edits the proposal of a turn, which only a webhook creates (github::issues)",
        &["edit_proposal"],
    ),
    (
        "record the files of a claimed task, and change no status (applications::workspaces)",
        &[
            "open_workspace",
            "report_lost_state",
            "save_workspace",
            "upload_workspace_archive",
        ],
    ),
    (
        "decide about what a task does that is handed out already (exact_actions::, steps::once)",
        &[
            "answer_question",
            "ask_question",
            "approve_budget",
            "begin_tool_call",
            "complete_step",
            "complete_step_json",
            "confirm_step",
            "consume_approval",
            "end_grant",
            "fail_step",
            "finish_approval",
            "finish_tool_call",
            "read_steps",
            "request_grant",
            "save_steps",
            "use_unique_names",
            "yield_tool_call",
        ],
    ),
    (
        "change no task, or nothing of it that decides about its place",
        &[
            "add_knowledge",
            "agent_heartbeat",
            "conversation_history",
            "create_access_token",
            "earlier_transcripts",
            "equip_new_task",
            "free_slot",
            "model_history",
            "upload_file",
            "write_streams",
            "append_task_logs",
            "charge_service",
            "create_service_account",
            "create_slack_link_code",
            "create_telegram_link_code",
            "add_repository",
            "remove_repository",
            "delete_github_rule",
            "delete_knowledge",
            "delete_service_account",
            "delete_tool_rule",
            "set_policy",
            "delete_policy",
            "reset_policy_counts",
            "test_policies",
            "continue_policy_test",
            "authorize_tool",
            "confirm_tool_consent",
            "disconnect_tool",
            "create_gateway_key",
            "update_gateway_key",
            "rotate_gateway_key",
            "revoke_gateway_key",
            "request_allowance",
            "store_personal_prompts",
            "delete_view",
            "create_webhook_endpoint",
            "update_webhook_endpoint",
            "rotate_webhook_secret",
            "test_webhook_endpoint",
            "resend_webhook",
            "delete_webhook_endpoint",
            "extend_charge",
            "extend_sandbox",
            "flag_costly_tasks",
            "generate_api_key",
            "generate_service_key",
            "github_feedback",
            "invite_user",
            "mark_dispatched",
            "prepare_search",
            "publish_item",
            "purge_outbox",
            "redeliver_github",
            "register_agent",
            "remove_user",
            "create_project",
            "delete_project",
            "adopt_service_account",
            "set_billing_user",
            "set_project_member",
            "update_project",
            "replay_outbox",
            "request_sandbox",
            "reserve_charge",
            "reset_setting",
            "revoke_agent_key",
            "revoke_service_key",
            "room_for_tasks",
            "rotate_agent_key",
            "rotate_service_key",
            "save_view",
            "search_knowledge",
            "set_github_rule",
            "set_item_status",
            "erase",
            "preview_erasure",
            "set_project_retention",
            "set_setting",
            "set_tool_rule",
            "test_model",
            "set_user_role",
            "set_user_suspended",
            "set_group_role",
            "snooze",
            "terminate_sandbox",
            "unflag_task",
            "set_slack_channel",
            "unlink_slack",
            "unlink_telegram",
            "use_sandbox",
            "uuid_v7",
        ],
    ),
];
