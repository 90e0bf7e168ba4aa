import { expect, test } from "vitest";
import { bodyOf, gapsOf, inOrder, type Rule, valuesOf, withEvent } from "./rule";

const rule = (changes: Partial<Rule>): Rule => ({
  id: "1",
  repository: "acme/app",
  event: "pull_request",
  workflow: "reviews",
  required_capabilities: null,
  priority: "HIGH",
  trust: "external",
  label: null,
  budget_usd: null,
  needs_approval: true,
  checkout: false,
  submodules: [],
  ready: false,
  assignable: false,
  mergeable: false,
  allows_workflows: false,
  base: null,
  branch_prefix: null,
  created_at: "2026-01-31T12:00:00Z",
  updated_at: "2026-01-31T12:00:00Z",
  ...changes,
});

test("a rule that is edited is sent as it was", () => {
  expect(bodyOf(valuesOf(rule({})))).toEqual({
    repository: "acme/app",
    event: "pull_request",
    workflow: "reviews",
    priority: "HIGH",
    trust: "external",
  });
  const work = { workflow: null, required_capabilities: ["rust"] };
  const task = rule({ ...work, event: "issues.opened", trust: "internal" });
  expect(bodyOf(valuesOf(task))).toEqual({
    repository: "acme/app",
    event: "issues.opened",
    required_capabilities: ["rust"],
    priority: "HIGH",
    trust: "internal",
  });
});

test("an edit keeps the options of work and checkouts", () => {
  const work = { event: "work", label: "agent", budget_usd: 2, needs_approval: false, submodules: ["acme/data"], ready: true };
  expect(bodyOf(valuesOf(rule({ ...work, workflow: null })))).toMatchObject(work);
  const branches = { assignable: true, base: "develop", branch_prefix: "bots/" };
  expect(bodyOf(valuesOf(rule({ ...work, ...branches })))).toMatchObject(branches);
  expect(bodyOf(valuesOf(rule(work)))).toMatchObject({ assignable: false, base: null, branch_prefix: null });
  expect(bodyOf(valuesOf(rule({ checkout: true }))).checkout).toBe(true);
});

test("a new rule for work is untrusted and needs approval", () => {
  const values = { ...valuesOf(null), isTrusted: true, checkout: true };
  const body = bodyOf({ ...values, ...withEvent(values, "work") });
  expect(body).toMatchObject({ label: "devart", needs_approval: true, priority: "MEDIUM", trust: "external" });
  expect(body).not.toHaveProperty("checkout");
  expect(body).not.toHaveProperty("workflow");
});

test("the address of a repository is its name", () => {
  const repository = " https://github.com/acme/app/ ";
  expect(bodyOf({ ...valuesOf(null), repository }).repository).toBe("acme/app");
  expect(bodyOf({ ...valuesOf(null), repository: "acme/*" }).repository).toBe("acme/*");
});

test("only what the rule needs may be missing", () => {
  const missing = (values: object) => {
    const gaps = gapsOf({ ...valuesOf(null), repository: "*", ...values });
    return Object.entries(gaps).flatMap(([name, gap]) => (gap ? [name] : []));
  };
  expect(missing({ repository: " " })).toEqual(["repository", "workflow"]);
  expect(missing({ event: "", workflow: "reviews" })).toEqual(["event"]);
  expect(missing({ workflow: "reviews", required_capabilities: [] })).toEqual([]);
  expect(missing({ becomes: "task", required_capabilities: [] })).toEqual(["required_capabilities"]);
});

test("the most exact rule is the first", () => {
  const names = ["*", "b/*", "b/b", "a/*", "a/b"];
  const sorted = inOrder(names.map((repository) => rule({ repository })));
  expect(sorted.map(({ repository }) => repository)).toEqual(["a/b", "b/b", "a/*", "b/*", "*"]);
});
