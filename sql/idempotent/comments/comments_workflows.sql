-- Descriptions: Workflows and schedules.

comment on function devart.create_workflow is
    'Validates a definition and stores it as a workflow or its next version. An unchanged '
    'definition returns the existing version.';
comment on function devart.set_workflow_activation is
    'Allows or forbids new runs of a workflow version. Open runs continue.';
comment on function devart.trigger_workflow is
    'Validates the variables, starts a run and returns its id. The same idempotency_key returns '
    'the first run.';
comment on function devart.check_workflow_completion is
    'Returns the status of a run.';
comment on function devart.run_templates is
    'Lists the task templates of a run with their status, times and cost.';
comment on function devart.run_cost is
    'Returns the total cost of a run, including the descendants of its tasks.';
comment on function devart.run_costs is
    'Lists the tasks of a run and their descendants, each with its own and its total cost.';
comment on function devart.find_runs is
    'Returns the ids of visible runs that match all non-null filters, newest first.';
comment on function devart.cancel_run is
    'Cancels a run and its open tasks.';
comment on function devart.retry_run is
    'Continues a failed or cancelled run, or the failed assignments of an open campaign. Tasks '
    'that succeeded are not run again.';
comment on function devart.campaign is
    'Returns a run''s assignments with their state, verification and cost, or null if its workflow '
    'has none.';
comment on function devart.match_repositories is
    'Returns the repositories that a campaign would select, with their open assignments.';
comment on column devart.task_templates.assign is
    'What its assignments ask for. Null if its tasks are ordinary ones.';
comment on column devart.workflow_runs.initial_budget_usd is
    'The budget that it started with. devart.budgets has the current one.';
comment on column devart.schedules.budget_usd is
    'The budget of each run. Null for that of the workflow.';
comment on function devart.fork_run is
    'Starts a new run at the template from_key, reusing the results that do not depend on it. '
    'variables overrides variables, and without removes them.';
comment on function devart.render_template is
    'Fills the {{ ... }} placeholders of a text from variables.';
comment on function devart.create_schedule is
    'Creates a cron schedule for the newest active version of a workflow. overlap is skip, allow '
    'or cancel_previous.';
comment on function devart.update_schedule is
    'Edits a schedule. changes maps columns to new values; is_active pauses or resumes it.';
comment on function devart.delete_schedule is
    'Deletes a schedule. Its runs are kept.';
comment on function devart.schedule_problem is
    'Returns why a schedule cannot start the newest active version of its workflow, or null.';
comment on function devart.next_starts is
    'Returns the next n start times of a schedule, up to 100.';
comment on function devart.preview_starts is
    'Returns the next n start times of a cron expression in a time zone.';
