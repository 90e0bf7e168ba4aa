import { expect, test } from "vitest";
import type { Schemas } from "@/api";
import { repeatsOf } from "./repeats";

test("a call counts once, however often it was replayed", () => {
  const call = (id: string, cost_usd: number, replay_of: string | null = null, outcome = "succeeded") =>
    ({ id, cost_usd, replay_of, replayed: replay_of !== null, outcome }) as Schemas["ModelCall"];
  const own = [call("a", 2), call("b", 0, "a"), call("c", 0, null, "refused"), call("d", 1, null, "interrupted")];
  const inherited = [call("e", 0, "original"), call("f", 0, "original")];
  expect(repeatsOf([...own, ...inherited], [])).toMatchObject({ paid: 2, usd: 3, inherited: 1 });
});

test("only once effects that started are named", () => {
  const step = (key: string, effect = "once", tries = 1) => ({ key, effect, tries }) as Schemas["Step"];
  const emails = [1, 2].map((number) => step(`tool:send_email:${"0".repeat(32)}:${number}`));
  expect(repeatsOf([], [...emails, step("charge"), step("read", "pure"), step("asked", "once", 0)])).toMatchObject({
    tools: ["send_email"],
    steps: ["charge"],
  });
});
