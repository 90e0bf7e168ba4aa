-- Descriptions: Tasks.
--
-- psql, PostgREST and Studio show the comments of this folder, and `make docs` builds the SQL
-- reference from them, with one section for each file.
-- A function is named without its arguments unless it is overloaded.

comment on function devart.create_task is
    'Creates a task and returns its row. Without a priority it inherits its parent''s, or is '
    'MEDIUM. timeout_seconds limits each attempt. The same idempotency_key returns the first '
    'task, or raises 23505 if the other arguments differ. At most concurrency_limit tasks with '
    'the same concurrency_key run at once. files are the ids that upload_file returned.';
comment on function devart.create_tasks is
    'Creates tasks from a JSON array and returns their ids in order. Each element takes the '
    'arguments of create_task, except depends_on, needs_approval, budget_usd and files.';
comment on function devart.update_task is
    'Edits a task that is neither in progress nor finished. changes maps columns to new values. '
    'Editing approved content requires a new approval.';
comment on function devart.cancel_task is
    'Cancels an unfinished task and the tasks that depend on it. Its agent''s lease ends. Its '
    'unfinished descendants are cancelled too, unless descendants is false.';
comment on function devart.retry_task is
    'Requeues a failed or cancelled task with all its retries. Saved steps are kept.';
comment on function devart.fork_task is
    'Creates a task that replays this one''s record before model call from_call, and runs live '
    'from there. For supervisors who may read prompts.';
comment on function devart.export_task is
    'Returns a task''s model calls, tool calls and steps as one JSON document. For users who may '
    'read prompts.';
comment on function devart.call_numbers is
    'Numbers the successful model calls of a task from 1. A replay has its original''s number.';
comment on function devart.replay_task is
    'Creates a copy of a task, optionally with another payload. The copy has no parent or run, '
    'and names the original in replay_of.';
comment on function devart.delete_task is
    'Deletes a task that is not in progress, and cancels the tasks that depend on it. Its history '
    'is kept.';
comment on function devart.change_tasks is
    'Applies an action (cancel, retry, delete, pause or resume) to up to 200 tasks. Returns each '
    'task''s new status, or the problem that prevented the change.';
comment on function devart.find_tasks is
    'Returns the ids of visible tasks that match all non-null filters, newest first. q searches '
    'titles.';
comment on function devart.search_tasks is
    'Returns the tasks among ids whose title, description, payload, result or last error contains '
    'text, newest first. After max_ms it stops, and adds the last id it read with a null excerpt.';
comment on function devart.find_by_short_id is
    'Finds tasks, runs, approvals, agents, services, sandboxes and documents by the last eight '
    'characters of their id.';
comment on function devart.task_counts is
    'Counts matching tasks by status. is_more means that counting stopped: at 100,000, or at '
    '1,000 for filtered or finished tasks.';
comment on function devart.task_children is
    'Lists up to 1,000 children of a task, with what they and their descendants have spent and '
    'hold.';
comment on function devart.task_phases is
    'Lists the statuses that a task has been in, with their times and the cost of each attempt.';
comment on function devart.task_messages is
    'Lists the latest 100 outbox messages about a task, with their delivery state.';
comment on function devart.why is
    'Explains why a task is not done: a sentence, since and until when, and who or what can move '
    'it on.';
comment on function devart.waits_for is
    'Returns what a task waits for: `people` (an approval), `money`, `event`, `time`, `children` '
    'or `question`.';
comment on function devart.stuck_tasks is
    'Returns the rows of the view devart.stuck.';
comment on function devart.trust_task is
    'Marks a task with untrusted input as internal. Existing descendants and dependents keep '
    'their mark. For supervisors; audited.';
comment on function devart.acts_to_approve is
    'Lists the actions (once, publish, egress) for which a task with untrusted input still needs '
    'approval.';
comment on function devart.emergency_stop is
    'Stops all new work and spending from the commit on. Work in flight may complete and settle. '
    'For supervisors. Applies to the current project, or to all projects if an operator or an '
    'admin of the installation calls it in "default".';
comment on function devart.resume_work is
    'Ends the emergency stop and returns whether there was one. Individual pauses stay.';
comment on function devart.pause is
    'Stops one agent, service, run or task, as kind says. A run or task is paused with its '
    'descendants. For supervisors.';
comment on function devart.resume is
    'Ends a pause and returns whether there was one.';
comment on function devart.backlog is
    'Returns how many tasks an agent with these capabilities could claim (at most 10,000), plus '
    'those of them that are running. For autoscalers, which log in as devart_scaler.';
