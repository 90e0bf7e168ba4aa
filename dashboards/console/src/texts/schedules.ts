import { config } from "@/lib/config";
import { devartCommand, workflowFile } from "@/lib/format";

function add(workflow: string, ...more: string[]): string {
  const when = ["--cron", "0 8 * * mon-fri"];
  return devartCommand("schedule", "add", "mornings", "--workflow", workflow, ...when, ...more);
}

export const texts = {
  title: "Schedules",
  none: "No schedules yet",
  noneBody:
    "A schedule starts a workflow at the times of a cron expression, in the time zone you choose.",
  /** Without a workflow that needs no variables it brings one, and says its variable. */
  noneCommand: (workflow: string | undefined) =>
    workflow === undefined && config().is_clone
      ? [
          devartCommand("workflow", "apply", workflowFile()),
          add("research", "--var", "question=What has changed?"),
        ].join("\n")
      : add(workflow ?? "WORKFLOW"),

  name: "Name",
  workflow: "Workflow",
  workflowHint: "Each run uses the latest active version.",
  when: "When",
  cron: "Cron expression",
  cronHint:
    "Minute, hour, day of month, month and weekday, such as 0 8 * * mon-fri. Shortcuts such as @daily also work.",
  timeZone: "Time zone",
  next: "Next run",
  starts: (at: string) => `Next run: ${at}`,
  overlap: "If the previous run is still active",
  overlaps: {
    skip: "Skip the new run",
    allow: "Start the new run anyway",
    cancel_previous: "Cancel the previous run",
  },
  budget: "Budget for each run",
  variables: "Variables",
  noVariables: "This workflow has no variables.",
  chooseFirst: "Choose a workflow to see its variables.",
  catchUp: "Catch-up window for missed runs",
  jitter: "Maximum random delay",
  failures: "Pause after consecutive failures",
  failuresHint: "Enter 0 to never pause.",
  never: "Never",
  seconds: "seconds",
  more: "Missed runs and failures",

  create: "Create schedule",
  createTitle: "New schedule",
  created: "Schedule created",
  edit: "Edit schedule",
  save: "Save schedule",
  saved: "Schedule saved",
  pause: "Pause schedule",
  paused: "Schedule paused",
  resume: "Resume schedule",
  resumed: "Schedule resumed",
  delete: "Delete schedule",
  deleteTitle: (name: string) => `Delete the schedule “${name}”?`,
  deleteBody: "No new runs will start. Existing runs are kept.",
  deleted: "Schedule deleted",

  active: "Active",
  isPaused: "Paused",
  pausedTitle: "This schedule is paused",
  pausedItself: "This schedule was paused automatically",
  nextStarts: "Upcoming runs",
  ifActive: "Upcoming runs, once resumed",
  noNext: "This cron expression never matches.",
  away: "Starts",
  yourTime: "Your time",
  itsTime: (zone: string) => `In ${zone}`,
  latest: "Recent runs",
  noLatest: "No runs yet.",
  planned: "Scheduled for",
  result: "Result",
  run: "View run",
  leftOut: "Skipped",
};
