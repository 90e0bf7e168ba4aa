import { expect, test } from "vitest";
import { type InboxItem, repositoryOf } from "./waiting";

const item = (detail: object, summary: string) => ({ approval: { detail, summary } }) as InboxItem;
const summary = "Publish a change to acme/app.js. The push runs its code in CI, with the repository's secrets.";

test("a proposal's approval names its repository, also if an earlier release stored it", () => {
  expect(repositoryOf(item({ proposal_id: "1", proposal: { repository: "acme/shop" } }, ""))).toBe("acme/shop");
  expect(repositoryOf(item({ proposal_id: "1", proposal: { title: "Fix" } }, summary))).toBe("acme/app.js");
  expect(repositoryOf(item({ proposal_id: "1" }, summary))).toBe("acme/app.js");
});

test("a summary that an agent wrote names no repository", () => {
  expect(repositoryOf(item({}, summary))).toBeUndefined();
});
