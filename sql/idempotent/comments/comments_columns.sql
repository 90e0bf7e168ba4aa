-- Descriptions: Columns.

comment on column devart.agent_sandboxes.begun_generation is
    'The generation at which it was last started or suspended. Older reports are ignored.';
comment on column devart.agent_sandboxes.changed_at is
    'When the status last changed.';
comment on column devart.agent_sandboxes.charge_id is
    'The current hold. Null if the sandbox is free or not running.';
comment on column devart.agent_sandboxes.egress is
    'Reachable hosts (host:port) and networks. Empty means none.';
comment on column devart.agent_sandboxes.enforced is
    'The runner''s description of its isolation and of what it does not enforce.';
comment on column devart.agent_sandboxes.generation is
    'Incremented whenever the desired state changes.';
comment on column devart.agent_sandboxes.idle_seconds is
    'It ends after this long without use or a heartbeat from its agent. Null means never.';
comment on column devart.agent_sandboxes.image_digest is
    'The digest of its image, which it keeps after a suspension.';
comment on column devart.agent_sandboxes.is_fenced is
    'Whether it must end at once because its user lost access.';
comment on column devart.agent_sandboxes.is_opened_by_people is
    'Whether a user, not an agent, requested its network access.';
comment on column devart.agent_sandboxes.missing_since is
    'When the runner first failed to find it.';
comment on column devart.agent_sandboxes.pay_at is
    'When its hold is next settled.';
comment on column devart.agent_sandboxes.phase_reason is
    'The runner''s explanation of the status.';
comment on column devart.agent_sandboxes.reason is
    'Why it was suspended or ended.';
comment on column devart.agent_sandboxes.task_id is
    'The task whose lease it ends with.';
comment on column devart.agents.active_task_count is
    'Tasks in progress, as of the last heartbeat or scheduler round.';
comment on column devart.agents.item_id is
    'The marketplace item that it was installed from.';
comment on column devart.agents.takes_general_tasks is
    'Whether it gets tasks that require no capability: it has none itself, or the detail of its '
    'last heartbeat has "takes_general_tasks": true.';
comment on column devart.approval_votes.is_revision is
    'Whether this vote sends the request back for changes.';
comment on column devart.approvals.decision is
    'approve, substitute, reject, revise, stop or expire. Null while pending or if withdrawn.';
comment on column devart.approvals.detail is
    'Details for the approver. For a budget: the service, the amount and the reason.';
comment on column devart.approvals.is_own_request is
    'Whether the requester approved it under self_approval.';
comment on column devart.approvals.last_vote_at is
    'Written by each vote, so that concurrent votes conflict.';
comment on column devart.approvals.note is
    'The comment of the deciding vote.';
comment on column devart.approvals.preconditions is
    'Expressions that must be true when the approval is used.';
comment on column devart.approvals.trust is
    'external if the action may contain untrusted input. See also approval_trust().';
comment on column devart.approvals.usable_until is
    'The deadline for performing the action.';
comment on column devart.approvals.voided_at is
    'When an edit or a retry revoked the approval.';
comment on column devart.audit_log.login is
    'The Postgres login used: authenticator for the API and PostgREST, devart_bridge_telegram for '
    'Telegram.';
comment on column devart.budgets.from_default is
    'Whether the budget follows the default for members of the project.';
comment on column devart.budgets.user_id is
    'The user of a user budget. Outside the project "default", scope_id is derived from it.';
comment on column devart.budgets.raised_usd is
    'The part of budget_usd approved for single tasks in this period only.';
comment on column devart.charges.kind is
    'hold (reserved), settle (spent), release (unused part of a hold), overage (spent beyond a '
    'hold) or adjustment (a correction).';
comment on column devart.events.task_id is
    'The task that emitted it, if known. Erasing that task erases the event.';
comment on column devart.holds.unheld_usd is
    'Null, except in old holds, whose margin did not cover this much of their input.';
comment on column devart.events.number is
    '0, except for the later events of a name without a key.';
comment on column devart.events.is_waking is
    'Whether the scheduler still has waiting tasks to wake.';
comment on column devart.github_rules.event is
    'pull_request, work, or another GitHub event with an optional action: issues.opened, push.';
comment on column devart.github_rules.label is 'For work, the label that starts it.';
comment on column devart.github_rules.budget_usd is 'For work, the budget of each turn.';
comment on column devart.github_rules.needs_approval is
    'For work, whether each proposal needs approval. Policies apply regardless.';
comment on column devart.github_rules.checkout is
    'For pull requests, whether a review may fetch the repository.';
comment on column devart.github_rules.ready is
    'For work, whether a pull request opens ready for review, unless its commands did not '
    'verify it.';
comment on column devart.github_rules.assignable is
    'For work, whether the project''s supervisors and admins may start it with a prompt.';
comment on column devart.github_rules.base is
    'For work, the branch that takes the place of the default branch.';
comment on column devart.github_rules.branch_prefix is
    'For work, the text that comes before devart/ in the name of each new branch.';
comment on column devart.tasks.kind is
    'task, turn for a coding agent''s work on an issue or an assignment, or assignment.';
comment on column devart.github_rules.submodules is
    'For work, the private repositories that turns may fetch as submodules, in lowercase.';
comment on column devart.github_rules.priority is
    'The priority of the task, or of workflow tasks whose template sets none.';
comment on column devart.github_rules.repository is
    'owner/name, owner/* or *, case-insensitive.';
comment on column devart.github_rules.workflow is
    'The name of the workflow whose newest version is started.';
comment on column devart.holds.for_sandbox is
    'Whether it pays for a sandbox, in which case only devart can settle it.';
comment on column devart.marketplace_items.manifest is
    'The workflow definition, or the agent''s capabilities, configuration and source.';
comment on column devart.marketplace_items.name is
    'owner/name, shared by all versions.';
comment on column devart.marketplace_items.precedence is
    'A sort key in semantic version order.';
comment on column devart.run_nodes.overruns is
    'How often creating its tasks ran out of time.';
comment on column devart.run_nodes.tasks_of is
    'The run that owns its tasks, which differs when a fork reuses results.';
comment on column devart.schedule_starts.has_failed is
    'Whether the start failed, as opposed to being skipped.';
comment on column devart.schedules.reason is
    'Why it has paused itself or, while it is active, why its last start created no run.';
comment on column devart.schedules.due_at is
    'next_at plus jitter.';
comment on column devart.schedules.workflow is
    'The name of the workflow whose newest active version is started.';
comment on column devart.service_registry.held_usd is
    'Reserved in the current period.';
comment on column devart.service_registry.raised_usd is
    'The part of budget_usd approved for single tasks in this period only.';
comment on column devart.service_registry.shared_with is
    'The projects that can use a shared service. Null means all.';
comment on column devart.service_registry.spent_usd is
    'Spent in the current period.';
comment on column devart.task_templates.position is
    'Its place in dependency order.';
comment on column devart.task_waits.agent_id is
    'The agent whose max_tasks_waiting_per_agent this wait counts toward.';
comment on column devart.task_logs.total_bytes is
    'The size of the task''s messages up to and including this one.';
comment on column devart.task_logs.truncated is
    'Whether this is the last line of a full log, which marks the cut.';
comment on column devart.tasks.item_index is
    'For a for_each task, its index in the list, from 0.';
comment on column devart.tasks.lease_token is
    'The lease token, encrypted. Functions take the token that the claim returned.';
comment on column devart.tasks.needs_approval is
    'Whether its current content must be approved before it runs.';
comment on column devart.tasks.open_dependencies is
    'The number of unfinished dependencies.';
comment on column devart.tasks.concurrency_key is
    'Tasks of a project that have the same key share a limit on how many run at once.';
comment on column devart.tasks.concurrency_limit is
    'The task starts only while fewer tasks of its concurrency key are running.';
comment on column devart.tasks.replay_of is
    'The task that this one copies, which may have been deleted.';
comment on column devart.tasks.repository is
    'The repository that an external task comes from. Null if unknown or several.';
comment on column devart.tasks.request_digest is
    'The digest of the request, for a task with an idempotency key.';
comment on column devart.tasks.timeout_seconds is
    'The time limit of each attempt, regardless of heartbeats.';
comment on column devart.tasks.trust is
    'external if it contains untrusted input. Only trust_task clears that.';
comment on column devart.workflow_runs.cost_usd is
    'The cost of its tasks and their descendants, seconds behind. run_cost() is exact.';
comment on column devart.workflow_runs.planned_at is
    'The time for which a schedule planned it, or the run that it was forked from.';
comment on column devart.workflow_runs.time_zone is 'The time zone of that schedule.';
comment on column devart.workflow_runs.priority is
    'The priority of tasks whose template sets none.';
comment on column devart.workflow_runs.reason is
    'Why it failed or was cancelled.';
comment on column devart.workflows.definition is
    'The definition as it was submitted.';
comment on column devart.workflows.item_id is
    'The marketplace item that it was installed from.';
comment on column devart.model_calls.finish_reason is
    'length, content_filter, error or tool_calls. Null for any other end, or if not recorded.';
