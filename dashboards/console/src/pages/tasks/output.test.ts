import { expect, test } from "vitest";
import { outputReader } from "./output";

const chunk = (json: string) => `event: chunk\ndata: ${json}\n\n`;

test("a reset discards everything before it", () => {
  const read = outputReader();
  read(chunk('"Hello"') + chunk("1"));
  expect(read(`event: reset\ndata: {}\n\n${chunk('"Hi"')}`)).toMatchObject({ text: "Hi", others: "" });
});

test("the AI SDK's text parts become paragraphs, and other chunks keep every digit", () => {
  const start = '{"type":"text-start"}';
  const part = chunk(start) + chunk('{"type":"text-delta","delta":"Hi"}');
  expect(outputReader()(part + part + chunk("9007199254740993"))).toMatchObject({
    text: "Hi\n\nHi",
    others: `${start}\n${start}\n9007199254740993\n`,
  });
});
