-- Descriptions: Sandboxes, GitHub and Telegram.

comment on function devart.request_sandbox is
    'Requests a sandbox for an agent. egress lists the hosts that it may reach. It lasts '
    'ttl_seconds, and no longer than the lease of its task.';
comment on function devart.extend_sandbox is
    'Extends a sandbox''s lifetime by seconds, up to sandbox_max_seconds from now.';
comment on function devart.terminate_sandbox is
    'Ends a sandbox and discards its files.';
comment on function devart.use_sandbox is
    'Authorizes and records an action in a sandbox: exec, logs, read or write.';
comment on function devart.find_sandboxes is
    'Returns the ids of visible sandboxes that match all non-null filters, newest first.';
comment on function devart.sandbox_action is
    'Returns the text to approve before a task with untrusted input gets a sandbox with network '
    'access.';
comment on function devart.set_github_rule is
    'Sets which workflow or task a GitHub event starts, for a repository (owner/name), an owner '
    '(owner/*) or all (*). For admins.';
comment on function devart.delete_github_rule is
    'Deletes a GitHub rule. Work that it started continues. For admins.';
comment on function devart.github_feedback is
    'Posts a comment, a check result or a review on a pull request. Agents can post only for '
    'their current task. With approved, the exact text must have been approved.';
comment on function devart.task_pull_request is
    'Returns the pull request of a task or its run, with the changed files once they are fetched.';
comment on function devart.list_issues is
    'Lists the issues of the current project with their state, pull request and cost, newest '
    'first. with_assignments adds the conversations of assignments.';
comment on function devart.assign is
    'Asks a coding agent for one pull request, and returns the assignment. The repository needs an '
    'assignable work rule.';
comment on function devart.revise_campaign is
    'Changes the instructions of a campaign''s open runs, and stores them as a new version of its '
    'workflow. Work that has begun keeps its instructions.';
comment on function devart.redo_assignment is
    'Sends the work of an assignment back, so that it is done with the newest instructions.';
comment on function devart.continue_assignment is
    'Starts a turn with a message, and returns the assignment. After a reply, that is a new one.';
comment on function devart.assignment is
    'Returns an assignment with its turns, pull request and cost, or null for any other task.';
comment on function devart.assignment_problems is
    'Lists what an assignment in this repository would lack, each with the command that fixes it.';
comment on function devart.issue_totals is
    'Returns the share of issues that was merged and the cost for each merge, by repository.';
comment on function devart.is_withheld is
    'Returns whether a task is the turn of an issue whose log the caller may not read.';
comment on function devart.turn_texts is
    'Returns the whole message, result and errors of an issue''s turn, and its summary, or null. '
    'For approvers, and for members who may read prompts.';
comment on function devart.task_checkout is
    'Returns the repository, commit and prompt of a task, or null if it has no checkout. The '
    'commit is null until the bridge has fetched it. Declines a turn with a goal, unless '
    'runs_goals is true.';
comment on function devart.report_goal is
    'Takes the run of a turn''s goal on the base. Ends the turn if the goal is met or broken, or '
    'in a dry run.';
comment on function devart.git_ticket is
    'Returns the proof that the git proxy needs to serve a running task its repository, or the '
    'submodule with this index in its checkout.';
comment on function devart.propose_change is
    'Stores a turn''s change and ends the attempt. Upload its blobs first as the output file '
    'proposal.blobs, in the format of git cat-file --batch, and its patch as proposal.patch.';
comment on function devart.task_issue is
    'Returns the issue of a task with its pull request, turns and cost, or null.';
comment on function devart.proposal is 'Returns a proposal with its diff and verification.';
comment on function devart.edit_proposal is
    'Edits the texts of a pending proposal that still has this digest, and returns it. A new '
    'approval request replaces the old one, whose votes no longer count.';
comment on function devart.webhook_deliveries is
    'Lists GitHub webhook deliveries, newest first, with the reason for any that started no work.';
comment on function devart.redeliver_github is
    'Asks GitHub to send a webhook delivery again. For supervisors.';
comment on function devart.verify_github_signature is
    'Checks an X-Hub-Signature-256 header against a body and a secret, in constant time.';
comment on function devart.create_slack_link_code is
    'Returns a single-use code that links a Slack user to the caller''s account.';
comment on function devart.unlink_slack is
    'Removes the caller''s Slack link, and returns whether there was one.';
comment on function devart.set_slack_channel is
    'Sets the ID of the current project''s Slack channel. Null removes it. Admins only.';
comment on function devart.slack_status is
    'Returns whether Slack is set up, the project''s channel, and whether the caller is linked.';
comment on function devart.create_telegram_link_code is
    'Returns a single-use code that links a Telegram user to the caller''s account. Operators '
    'name the account.';
comment on function devart.has_telegram_link is
    'Returns whether the caller''s account is linked to Telegram.';
comment on function devart.unlink_telegram is
    'Removes the Telegram link of the caller or, for admins, of another user.';
