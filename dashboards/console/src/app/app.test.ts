import { expect, it } from "vitest";
import { config, withDefaults } from "@/lib/config";
import { nameOf } from "@/lib/keys";
import { parseSearch, stringifySearch, withChanges } from "@/routing/url";
import { wayBack } from "@/session/session";
import { fits } from "./palette";

it("an address keeps plain texts", () => {
  const search = { status: "TODO", open: "task:1", q: "a&b" };
  expect(stringifySearch(search)).toBe("?status=TODO&open=task:1&q=a%26b");
  expect(parseSearch(stringifySearch(search))).toEqual(search);
  expect(withChanges(search, { status: undefined, q: "" })).toEqual({ open: "task:1" });
});

it("keys are named as they are pressed", () => {
  const press = (key: string, held = {}) =>
    nameOf({ key, ctrlKey: false, metaKey: false, shiftKey: false, ...held });
  expect(press("j")).toBe("j");
  expect(press("R", { shiftKey: true })).toBe("shift+r");
  expect(press("?", { shiftKey: true })).toBe("?");
  expect(press("k", { metaKey: true })).toBe("mod+k");
});

it("the palette finds by the beginnings of words", () => {
  expect(fits("Go to costs", "cos")).toBe(true);
  expect(fits("Go to costs", "to go")).toBe(true);
  expect(fits("Go to costs", "sts")).toBe(false);
});

it("sign-in leads back into the console and nowhere else", () => {
  expect(wayBack("/tasks?open=task:1")).toBe("/tasks?open=task:1");
  const elsewhere = ["//e.example", "/\\e.example", "/\t/e.example", "/\n/e.example", "/.//e.example"];
  for (const next of [...elsewhere, "https://e.example", "javascript:alert(1)", "//", undefined]) {
    expect(wayBack(next)).toBe("/");
  }
});

it("what the configuration leaves out is on the same origin", () => {
  const given = withDefaults({ api_url: "https://api.example.org/", idle_minutes: "x" });
  expect(given).toEqual({ ...config(), api_url: "https://api.example.org" });
});
