import { devartCommand, workflowFile } from "@/lib/format";

export const texts = {
  title: "Workflows",
  none: "No workflows yet",
  noneBody:
    "A workflow is a graph of task templates. Each run creates tasks from them in dependency order.",
  // A file that is there, so that it works as it is.
  noneCommand: devartCommand("workflow", "apply", workflowFile()),
  name: "Name",
  about: "Description",
  steps: "Task templates",
  version: "Version",
  versionOf: (version: number) => `v${version}`,
  latest: "Latest runs",
  run: "Run",
  runOf: (name: string) => `Run ${name}`,
  notActive: "This version is not active",
  inactive: "Inactive",

  create: "Create workflow",
  overwrite: {
    title: "Replace the existing workflow?",
    body: "New runs and schedules use the newest version. To keep both, change the name.",
    action: "Replace workflow",
  },
  createTitle: "New workflow",
  createHint: "Paste YAML or JSON, in the same format as devart workflow apply.",
  definition: "Definition",
  created: "Workflow saved",
  edit: "Edit as new version",
  editTitle: (name: string) => `New version of ${name}`,
  editHint: "Runs in progress keep using their current version.",
  save: "Save new version",

  start: "Start run",
  startTitle: (name: string) => `Run “${name}”`,
  started: "Run started",
  budget: "Budget",
  runBudget: "Budget for each run",
  variables: "Variables",
  noVariables: "This workflow has no variables.",

  graph: "Task templates",
  graphLabel: (name: string) => `Task templates of ${name}`,
  chooseStep: "Select a task template to see its details.",
  runs: "Latest runs of this version",
  allRuns: "All runs",
  noRuns: "This version has not run yet.",
  status: "Status",
  startedAt: "Started",
  took: "Duration",
  cost: "Cost",
  events: "GitHub triggers",
  allRules: "Manage GitHub rules",
  noEvents: "None. Add a GitHub rule to start this workflow on pull requests or other events.",
  versions: "Versions",
  createdAt: "Created",
  active: "Active",
  activeOf: (version: number) => `Version ${version} is active`,
  activated: "Version activated",
  deactivated: "Version deactivated. Runs in progress continue. Schedules that would go back to an older version are paused.",
  activate: "Activate",
  deactivate: "Deactivate",
  more: "More actions",
  fromTerminal: "From the CLI",

  stepTitle: "Title",
  assigns: (repositories: string) => `Assigns in ${repositories}`,
  repositories: "Repositories",
  except: "Except",
  topic: "With the topic",
  assignmentBudget: "Budget for each assignment",
  after: "Depends on",
  condition: "Condition",
  whenUnmet: "If the condition is false",
  forEach: "For each item in",
  parallel: "Maximum in parallel",
  concurrencyKey: "Concurrency key",
  concurrencyLimit: "Concurrency limit",
  capabilities: "Required capabilities",
  approval: "Approval",
  needsApproval: "Required for each task",
  estimate: "Estimated cost",
  retries: "Retries",
  whenExhausted: "On permanent failure",
  failsLast: "Fail the run once no assignment is open",
  unmet: {
    skip: "Skip this template and continue",
    skip_cascade: "Skip this template and its dependents",
    fail: "Fail the task",
  } as Record<string, string>,
  exhausted: {
    fail_run: "Fail the run",
    skip: "Skip this template and continue",
    skip_cascade: "Skip this template and its dependents",
    compensate: "Run the compensating template, then fail the run",
  } as Record<string, string>,
  /** The definition that a new one begins as. */
  example: `name: greet
description: Greets a user.
variables_schema:
  required: [who]
  properties:
    who: {type: string}
templates:
  - key: greet
    title_template: "Say hello to {{ variables.who }}"
    payload_template:
      who: "{{ variables.who }}"
`,
  notAMapping: "Enter a definition with a name and templates.",
};
