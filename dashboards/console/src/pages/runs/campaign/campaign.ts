import type { Schemas } from "@/api";
import { errorParts } from "@/lib/error-parts";
import { texts } from "@/texts/campaigns";
import type { State } from "@/ui";
import type { Step } from "@/ui/assignment-steps";
import type { CampaignRow } from "@/ui/campaign";
import { issueMark } from "@/ui/issue-state";
import { runMark, runWord } from "@/ui/run-mark";

/** What needs a user comes first, and what needed no work last. */
const URGENCY: readonly State[] = [
  "person",
  "failed",
  "working",
  "waiting",
  "queued",
  "done",
  "off",
];

function rankOf(state: string): number {
  return state === "not_needed" ? URGENCY.length : URGENCY.indexOf(issueMark(state).state);
}

/** The rows of each state, the most urgent state first. Rows keep their order within a state. */
export function byState(rows: readonly CampaignRow[]): Map<string, CampaignRow[]> {
  const groups = new Map<string, CampaignRow[]>();
  for (const row of rows) {
    const state = row.shown_state;
    const group = groups.get(state);
    if (group) group.push(row);
    else groups.set(state, [row]);
  }
  return new Map([...groups].sort(([a], [b]) => rankOf(a) - rankOf(b) || a.localeCompare(b)));
}

export function markOfRun(status: string): { state: State; label: string } {
  return { state: runMark(status as Schemas["RunStatus"]), label: runWord(status as Schemas["RunStatus"]) };
}

/** The rows that a step on the whole campaign asks about. */
export function rowsFor(step: Step, rows: readonly CampaignRow[]): CampaignRow[] {
  return rows.filter((it) => it.actions[step].is_offered);
}

export function totalsOf(rows: readonly CampaignRow[]) {
  const sum = (of: (row: CampaignRow) => number | boolean | null) =>
    rows.reduce((total, row) => total + Number(of(row)), 0);
  return {
    repositories: new Set(rows.map((it) => it.repository)).size,
    files: sum((it) => it.files),
    additions: sum((it) => it.additions),
    deletions: sum((it) => it.deletions),
    pulls: sum((it) => it.pull_request !== null),
    merged: sum((it) => it.pull_request?.state === "merged"),
  };
}

/** How many tasks this budget has refused, which it can do before it is empty. */
export function waitsFor(
  budgetId: string,
  pending: readonly Pick<Schemas["Approval"], "subject" | "detail">[],
): number {
  const refuser = (detail: unknown) => (detail as { scope_id?: string } | null)?.scope_id;
  return pending.filter((it) => it.subject === "budget" && refuser(it.detail) === budgetId).length;
}

const LAST_LINES = 8;

/** Why a row has failed or waits: one line that ends with the output's last, and more for its tooltip. */
export function causeOf(row: CampaignRow): { line: string; whole: string } {
  const asks = row.approval_id !== null && !row.has_waiting_diff && !row.waits_for_budget;
  const { waits_for, reason } = row.waiting ?? {};
  const wait = row.approval_id === null ? [waits_for && `${texts.waitsFor(waits_for)}.`, reason].filter(Boolean).join(" ") : "";
  const note = row.has_voted ? texts.hasVoted : asks ? texts.asksOther : (row.why_not_needed ?? wait);
  const { summary, detail } = errorParts(row.error ?? row.needs_attention ?? note);
  const last = detail.split(/\r?\n/).filter((it) => it.trim() !== "" && it !== summary).slice(-LAST_LINES);
  const isTraceback = detail.endsWith(summary);
  return { line: [summary, isTraceback ? "" : last.at(-1)?.trim()].filter(Boolean).join(": "), whole: [summary, ...last].join("\n") };
}

/** On the host `git`, a change ends as a branch, which only a user merges. */
export const hasOnlyBranches = (rows: CampaignRow[]): boolean =>
  rows.length > 0 && rows.every((it) => it.host === "git");
