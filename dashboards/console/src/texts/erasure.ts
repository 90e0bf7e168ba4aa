import { formatCount } from "@/lib/format";

const counted = (count: number, noun: string) => `${formatCount(count)} ${noun}${count === 1 ? "" : "s"}`;

export const texts = {
  title: "Data",
  erase: "Erase data",
  preview: "Preview",
  kind: "Erase by",
  kinds: {
    customer: { label: "Customer", field: "Customer id", hint: "The customer's tasks, runs and calls." },
    task: {
      label: "Task",
      field: "Task id",
      hint: "The task with its children, forks, run, and later turns of its conversation.",
    },
    call: {
      label: "Call",
      field: "Call id",
      hint: "The call with its whole task, or with later calls that repeat its last message.",
    },
    user_email: {
      label: "User",
      field: "Email",
      hint: "The tasks and runs that the user created, and the calls of their personal keys.",
    },
    tag: { label: "Tag", field: "Tag, as KEY=VALUE", hint: "The calls with this tag, and their tasks." },
  },
  keepTags: "Keep tag values that only these calls have",
  confirm: (subject: string) => `Erase “${subject}”?`,
  confirmAction: "Erase permanently",
  noMatch: (subject: string) => `Nothing matches “${subject}”`,
  foundNothing: (project: string) => `Found no task or call in the project ${project}. Check the spelling and the project.`,
  leftovers: "An erasure would still look for a budget and for ledger entries.",
  eraseAnyway: "Erase anyway",
  nothingMatched: "Nothing matched",
  counts: (counts: Record<string, number | null>) =>
    Object.entries(counts)
      .flatMap(([kind, count]) => (count ? [counted(count, kind.slice(0, -1).replace("_", " "))] : []))
      .join(", ") || "no task or call",
  found: (counts: string, project: string) => `Found ${counts} in the project ${project}.`,
  stoppedEarly: "Counting stopped early, so the erasure may find more.",
  open: (count: number) => `${counted(count, "open task")} will be cancelled first.`,
  elsewhere: (projects: string[]) => `The user may also have data in ${projects.join(", ")}. Repeat this there.`,
  permanent: "Amounts stay. This cannot be undone.",
  erasures: "Recent erasures",
  none: "Nothing has been erased",
  noneBody: "An erasure removes content and keeps the amounts. It cannot reach backups, providers or sent messages.",
  subject: "Subject",
  content: "Content",
  by: "Requested by",
  when: "Requested",
  status: "Status",
  running: "Erasing",
  done: "Erased",
  retention: "Retention in this project",
  editRetention: "Change retention",
  retentionWarning: "Older data is deleted as soon as you save. This cannot be undone.",
  shortenTitle: "Shorten the retention?",
  shorten: "Delete older data",
  save: "Save",
  days: (count: number) => counted(count, "day"),
  unit: "days",
  ifEmpty: (fallback: string) => `If empty: ${fallback.toLowerCase()}.`,
  inherited: (days: unknown) =>
    typeof days === "number" ? `${counted(days, "day")}, the installation's period` : "The installation's period",
  forever: "Kept forever",
  periods: {
    task_days: { label: "Finished tasks", setting: "retention_days_tasks" },
    failed_task_days: { label: "Failed tasks", setting: null },
    model_body_days: { label: "Prompts", setting: "retention_days_model_bodies" },
  },
};
