import { expect, test } from "vitest";
import { aboutOf, outcomeOf } from "./delivery";

test("a delivery is about a pull request, a repository, or what it says itself", () => {
  const subject = "acme/app #7 abc opened";
  expect(aboutOf({ repository: "acme/app", pull_number: 7, subject })).toBe("acme/app#7");
  expect(aboutOf({ repository: "acme/app", pull_number: null, subject: null })).toBe("acme/app");
  expect(aboutOf({ repository: null, pull_number: null, subject })).toBe(subject);
});

test("what became of it says why", () => {
  const label = (status: string, task_id: string | null, reason: string | null) =>
    outcomeOf({ status, task_id, reason }).label;
  expect(label("accepted", "1", null)).toBe("Task created");
  expect(label("accepted", null, "GitHub reaches devart")).toBe("Recorded: GitHub reaches devart");
  expect(label("ignored", null, "it is a draft")).toBe("Ignored: it is a draft");
});
