import { expect, test } from "vitest";
import { defaultModel } from "./settings";

test.each([
  ["codex", ["best", "gpt-*", "gpt-5.5"], "gpt-5.5"],
  ["codex", ["best", "gpt-*"], "gpt-*"],
  ["claude", ["best", "claude-opus-4-5", "claude-*"], "claude-*"],
  ["claude", ["gpt-*", "smart"], "smart"],
  ["openai", ["claude-*", "smart"], "smart"],
] as const)("%s with the models %j starts with %s", (client, names, expected) => {
  expect(defaultModel(client, names)).toBe(expected);
});
