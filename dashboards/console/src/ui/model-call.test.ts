import { expect, it } from "vitest";
import { tokensOf } from "./model-call";

it("counts the tokens of media once", () => {
  const usage = { input_token: 12, output_token: 30, audio_token: 30, audio_input_token: 10, audio_output_token: 20 };
  expect([tokensOf({ usage }, "input"), tokensOf({ usage }, "output")]).toEqual([12, 30]);
});
