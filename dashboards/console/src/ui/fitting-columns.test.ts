import { expect, test } from "vitest";
import { fittingColumns } from "./fitting-columns";

const name = { width: "minmax(500px, 1fr)" };
const caller = { width: "200px", from: 800 };
const tokens = { width: "100px", from: 1000 };

test("optional columns make way, so that the last one is not cut off", () => {
  expect(fittingColumns([name, caller, tokens, tokens], 1072)).toEqual([name, caller, tokens, tokens]);
  expect(fittingColumns([name, caller, caller, tokens, tokens], 1072)).toEqual([name, caller, caller]);
  expect(fittingColumns([name, caller, tokens], 900)).toEqual([name, caller]);
  expect(fittingColumns([name, name, caller], 900)).toEqual([name, name]);
});
