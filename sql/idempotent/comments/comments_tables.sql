-- Descriptions: Tables and views.

comment on table devart.agent_sandboxes is
    'Sandboxes, with their desired and observed state. Created by request_sandbox.';
comment on view devart.agent_status_summary is
    'Agents and their tasks in progress, counted by agent status.';
comment on table devart.agents is
    'Registered agents with their capabilities and last heartbeat.';
comment on table devart.alerts is
    'Alerts of the last 30 days.';
comment on table devart.approval_delegations is
    'Votes that one user delegated to another.';
comment on table devart.approval_grants is
    'Standing grants: patterns of actions that are approved in advance.';
comment on table devart.approval_votes is
    'Votes on approvals.';
comment on table devart.approvals is
    'Approval requests and their decisions.';
comment on table devart.audit_log is
    'Who changed roles, keys, settings, documents and budgets. Readable by admins.';
comment on table devart.budget_windows is
    'Closed budget periods with what was spent in them.';
comment on table devart.budgets is
    'Spending limits by scope. A budget counts charges from its creation on.';
comment on table devart.charges is
    'The append-only ledger, partitioned by month. Old months hold daily sums.';
comment on table devart.events is
    'Emitted events, and events that tasks wait for.';
comment on view devart.expected_hours is
    'Expected spending per hour, based on the last seven days.';
comment on table devart.github_rules is
    'Rules that turn GitHub events into tasks or runs. The most specific repository wins.';
comment on table devart.holds is
    'Reservations of money and how they ended.';
comment on view devart.knowledge_backlog is
    'Passages that wait to be embedded or failed to be.';
comment on table devart.knowledge_base is
    'Documents and their passages. Written by add_knowledge.';
comment on view devart.marketplace is
    'The version of each marketplace item that is installed by default.';
comment on table devart.marketplace_items is
    'Published versions of workflows and agents.';
comment on view devart.deployment_status is
    'The deployments of each model, with their weights, health and cool-downs.';
comment on view devart.model_status is
    'Each model with its provider, health, budget and prices per million tokens.';
comment on view devart.queue_depth is
    'Open tasks counted by status and priority.';
comment on table devart.run_nodes is
    'The state of each task template within a run.';
comment on table devart.sandbox_uses is
    'Who ran which command or accessed which path in a sandbox.';
comment on table devart.schedule_starts is
    'Each time that a schedule was due, with its run or the reason why none started.';
comment on table devart.schedules is
    'Cron schedules of workflows.';
comment on table devart.service_accounts is
    'Accounts for automation, with their role and scopes.';
comment on table devart.service_prices is
    'Prices per unit over time. A new price ends the previous one.';
comment on table devart.service_registry is
    'Services, each with its budget and the spending of its current period.';
comment on view devart.service_status is
    'Each service''s status and remaining budget.';
comment on view devart.service_usage is
    'Spending by service and day, up to the present moment.';
comment on view devart.service_windows is
    'The current budget period of each service.';
comment on view devart.spending_forecast is
    'Each service''s expected spending by the end of its period.';
comment on table devart.stops is
    'The emergency stop and the pauses that are in force.';
comment on view devart.stuck is
    'Open tasks that nothing will move on. Should be empty.';
comment on table devart.system_settings is
    'The current values of settings. Change them with set_setting.';
comment on view devart.task_cost_summary is
    'Cost statistics for each kind of task.';
comment on table devart.task_dependencies is
    'Which tasks wait for which.';
comment on table devart.task_events is
    'The append-only history of task status changes, partitioned by month.';
comment on table devart.task_flags is
    'Tasks flagged for unusual cost, with the statistics behind the flag.';
comment on table devart.task_logs is
    'The log lines of tasks, in the order of seq. They are deleted with their task.';
comment on table devart.task_steps is
    'Saved steps and the outcomes of waits.';
comment on table devart.task_templates is
    'The task templates of each workflow version.';
comment on table devart.task_waits is
    'What each WAITING task waits for.';
comment on table devart.tasks is
    'Tasks with their status, payload, lease and result.';
comment on table devart.usage_days is
    'Daily sums of the ledger, a few minutes behind. service_usage is current.';
comment on table devart.usage_hours is
    'Hourly sums of the ledger, for the forecast.';
comment on table devart.user_roles is
    'Each user''s role. Read on every request.';
comment on view devart.workflow_run_progress is
    'Each run''s task templates counted by status.';
comment on table devart.workflow_runs is
    'Runs of workflows, with their variables and status.';
comment on table devart.workflows is
    'Workflow versions.';
