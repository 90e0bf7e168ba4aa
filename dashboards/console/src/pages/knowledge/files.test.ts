import { expect, test } from "vitest";
import { decode } from "./decode";
import { choose, documentOf } from "./files";
import { readIgnored } from "./ignored";

const titleOf = (path: string, text: string) => documentOf(path, text).title;

function fileAt(path: string): File {
  const file = new File(["text"], path.split("/").at(-1) ?? "");
  Object.defineProperty(file, "webkitRelativePath", { value: path.includes("/") ? path : "" });
  return file;
}

test("of a folder, what can be read is taken by its path below it", () => {
  const paths = ["notes/b/two.MD", "notes/a.txt", "notes/picture.png", "notes/.git/no.md"];
  const chosen = choose(paths.map(fileAt));
  expect(chosen.files.map(({ path }) => path)).toEqual(["a.txt", "b/two.MD"]);
  expect(chosen).toMatchObject({ leftOut: ["picture.png"], folder: "notes" });
});

test("the files that Git ignores are skipped and counted", async () => {
  const rules = (path: string, text: string) =>
    Object.assign(fileAt(path), { text: () => Promise.resolve(text) });
  const kept = ["[id]/b/top.md", "[id]/build/a.md", "[id]/public.txt", "top.md"];
  const ignored = ["a.txt", "[id]/a.txt", "[id]/top.md", "build/a.md", "b/node_modules/a.md"];
  ignored.push("PAY.TXT");
  const given = [
    rules("repo/[id]/.gitignore", "!public.txt\n/top.md\n!build/"),
    rules("repo/.gitignore", "# Secrets\r\n*.txt\r\n\r\nbuild/\r\n"),
    ...[...kept, ...ignored].map((path) => fileAt(`repo/${path}`)),
  ];
  const chosen = choose(given, await readIgnored(given));
  expect(chosen.files.map(({ path }) => path)).toEqual(kept);
  expect(chosen.ignored).toBe(ignored.length);
});

test("single files have no folder", () => {
  expect(choose([fileAt("a.md")])).toMatchObject({ leftOut: [], folder: null });
  expect(choose([])).toEqual({ files: [], leftOut: [], folder: null });
});

test("a document is called by its first title, or by its file", () => {
  expect(titleOf("b/two.md", "intro\n# Two \ntext")).toBe("Two");
  expect(titleOf("b/two.md", "#no title")).toBe("two");
  expect(titleOf("b/two.txt", "#\n")).toBe("two");
});

test("front matter gives the title and is not part of the text", () => {
  expect(documentOf("a.md", '---\r\ntitle: "Fees: 2026"\r\n---\r\n# Other')).toEqual({
    title: "Fees: 2026",
    content: "# Other",
  });
  expect(documentOf("a.md", "---\nA rule above\n---\ntext").content).toContain("A rule above");
});

test("CSV becomes a table, whatever its delimiter", () => {
  const table = "|plan|fee|\n|---|---|\n|Basic|5,50|";
  for (const text of ['plan,fee\r\nBasic,"5,50"\r\n', "plan;fee\nBasic;5,50", "sep=\t\nplan\tfee\n\nBasic\t5,50"]) {
    expect(documentOf("a.CSV", text).content).toBe(table);
  }
  expect(documentOf("a.csv", "Fees;\nplan;fee\nBasic;5,50").content).toBe(`Fees\n\n${table}`);
  expect(documentOf("a.csv", "Fees\nplan;fee\nBasic;5,50").content).toBe(`Fees\n\n${table}`);
});

test("text is decoded as it was saved, or rejected", () => {
  for (const bytes of [Buffer.from("\uFEFFGebühr"), Buffer.from("\uFEFFGebühr", "utf16le")]) {
    expect(decode(bytes)).toBe("Gebühr");
  }
  const cyrillic = Uint8Array.of(0xcf, 0xf0, 0xe8, 0xe2, 0xe5, 0xf2);
  for (const bytes of [cyrillic, Buffer.from("Gebühr", "latin1"), Buffer.from("no mark", "utf16le")]) {
    expect(() => decode(bytes)).toThrow(/encoding/);
  }
});
