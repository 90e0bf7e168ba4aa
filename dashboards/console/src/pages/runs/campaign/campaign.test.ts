import { expect, test } from "vitest";
import type { CampaignRow } from "@/ui/campaign";
import { byState, causeOf, hasOnlyBranches, rowsFor, totalsOf, waitsFor } from "./campaign";

const blank = { status: "WAITING", outcome: null, needs_attention: null, pull_request: null };
const sizes = { files: null, additions: null, deletions: null };
const row = (repository: string, state: string, more: Partial<CampaignRow> = {}) =>
  ({ ...blank, ...sizes, repository, state, shown_state: state, ...more }) as CampaignRow;

test("what needs a user comes first, and what needed nothing last", () => {
  const groups = byState([
    row("a", "not_needed", { status: "DONE", outcome: "not_needed" }),
    row("b", "declined", { status: "SKIPPED", outcome: "declined" }),
    row("c", "in_review"),
    row("d", "failed", { status: "FAILED" }),
    row("e", "needs_approval"),
    row("f", "in_review", { shown_state: "needs_attention" }),
    row("g", "needs_approval"),
  ]);
  expect(
    [...groups].map(([state, rows]) => `${state} ${rows.map((it) => it.repository).join("")}`),
  ).toEqual([
    "needs_approval eg",
    "needs_attention f",
    "failed d",
    "in_review c",
    "declined b",
    "not_needed a",
  ]);
});

test("totals count a repository once, and rows without a diff as nothing", () => {
  const pull = (state: "open" | "merged") => ({ pull_request: { number: 1, url: "", state } });
  const rows = [
    row("a", "merged", { files: 2, additions: 5, deletions: 1, ...pull("merged") }),
    row("a", "in_review", { files: 1, additions: 1, deletions: 3, ...pull("open") }),
    row("b", "queued"),
  ];
  expect(totalsOf(rows)).toEqual({
    repositories: 2,
    files: 3,
    additions: 6,
    deletions: 4,
    pulls: 2,
    merged: 1,
  });
});

test("a task that another budget refused does not wait for the run's", () => {
  const refused = (scope_id: string) => ({ subject: "budget", detail: { scope_id } });
  const pending = [refused("run"), refused("turn"), { subject: "publish", detail: null }];
  expect(waitsFor("run", pending)).toBe(1);
});

test("a pull request's own state orders its row, says what it waits for, and picks its step", () => {
  const offered = (is_offered: boolean) => ({ refusal: null, is_offered });
  const open = (state: CampaignRow["state"]) =>
    row(state, "in_review", {
      shown_state: state,
      actions: {
        ready: offered(state === "draft"),
        update: offered(state === "conflict"),
        merge: offered(true),
        redo: offered(false),
        close: offered(true),
        message: offered(true),
      },
      approval_id: null,
      pull_request: { number: 1, url: "", state: "open" },
      waiting: { state, reason: "Why.", waits_for: "ada", since: null },
    });
  const rows = (["review_required", "checks_failed", "conflict", "draft"] as const).map(open);
  expect([...byState(rows).keys()]).toEqual(["conflict", "draft", "checks_failed", "review_required"]);
  expect(causeOf(open("draft")).line).toBe("Waits for ada. Why.");
  expect((["ready", "update", "redo", "close"] as const).map((it) => rowsFor(it, rows).length)).toEqual([1, 1, 0, 4]);
});

test("merging is offered unless every repository is on the host git", () => {
  const [folder, onGitHub] = [row("a", "on_branch", { host: "git" }), row("b", "in_review", { host: "github" })];
  expect([[folder], [folder, onGitHub], []].map(hasOnlyBranches)).toEqual([true, false, false]);
});
