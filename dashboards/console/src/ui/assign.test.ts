import { expect, test } from "vitest";
import { bodyOf, gapsOf, noValues, repositoryIn } from "./assign";

test("a repository is a name or a pasted address", () => {
  for (const text of [" acme/app ", "https://github.com/acme/app/", "https://github.com/acme/app.git", "git@github.com:acme/app.git"]) {
    expect(repositoryIn(text)).toBe("acme/app");
  }
  for (const text of ["", "acme", "acme/", "acme/*", "https://github.com/acme/app/pull/3"]) expect(repositoryIn(text)).toBeNull();
});

test("only the prompt and the repository are required", () => {
  expect(Object.values(gapsOf({ ...noValues, prompt: " \n" })).filter(Boolean)).toHaveLength(2);
  expect(Object.values(gapsOf({ ...noValues, prompt: "Fix it", repository: "acme/app" })).filter(Boolean)).toEqual([]);
});

test("empty fields are left out, and a devart.yml keeps its indentation", () => {
  const values = { ...noValues, prompt: "Fix it\n", repository: "acme/app", goal: " ", base: " ", environment: "\n" };
  expect(bodyOf(values)).toEqual({ prompt: "Fix it", repository: "acme/app" });
  const options = { goal: "! git grep -n X", base: "develop", budget_usd: 0, environment: "  setup: make\n  verify: make test\n" };
  expect(bodyOf({ ...values, ...options })).toMatchObject(options);
});

test("a script needs no prompt, and is sent as it was written", () => {
  const values = { ...noValues, repository: "acme/app", script: "#!/bin/sh\n  make fix\n", only_if: " test -f go.mod " };
  expect(Object.values(gapsOf(values)).filter(Boolean)).toEqual([]);
  expect(bodyOf(values)).toEqual({ repository: "acme/app", script: values.script, only_if: "test -f go.mod" });
});
