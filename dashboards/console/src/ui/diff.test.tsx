import { QueryClient, QueryClientProvider } from "@tanstack/react-query";
import { render } from "@testing-library/react";
import { Tooltip } from "radix-ui";
import { expect, test } from "vitest";
import { FilesDiff } from "./diff";
import { type DiffFile, flagsOf, hunksOf, PAGE_CHARACTERS, PAGE_LINES, pagesOf, sideBySide } from "./diff-model";
import { noteOf } from "./review-note";

const file = (changes: Partial<DiffFile>): DiffFile => ({
  path: "a.py",
  previous_path: null,
  status: "modified",
  old_mode: "100644",
  mode: "100644",
  size: 10,
  additions: 1,
  deletions: 0,
  patch: null,
  omitted: null,
  blob: null,
  was_binary: false,
  is_not_utf8: false,
  ...changes,
});
const adding = (...lines: string[]) => `@@ -0,0 +1,${lines.length} @@\n${lines.map((it) => `+${it}\n`).join("")}`;
const shown = (changes: Partial<DiffFile>) =>
  render(
    <QueryClientProvider client={new QueryClient()}>
      <Tooltip.Provider>
        <FilesDiff files={[file(changes)]} />
      </Tooltip.Provider>
    </QueryClientProvider>,
  ).container;

test.each<[Partial<DiffFile>, string]>([
  [{ omitted: "binary" }, "Binary, not shown: 1 file"],
  [{ omitted: "too_large" }, "Too large, not shown: 1 file"],
  [{ was_binary: true }, "Was binary: 1 file"],
  [{ is_not_utf8: true }, "Not UTF-8: 1 file"],
  [{ path: "uv.lock", patch: adding("a\u200b") }, "aU+200B"],
  [{ patch: "@@ -1 +1 @@\n-'\u{e0041}'\n+'\u{e0042}'\n" }, "'U+E0042'"],
  [{ mode: "100755" }, "Mode changed from 100644 to 100755"],
  [{ status: "added", old_mode: null, mode: "100755" }, "Made executable"],
  [{ mode: "120000", patch: adding("../b") }, "Symbolic link"],
  [{ status: "renamed", previous_path: "b\n.py" }, "Renamed from bU+000A.py"],
  [{ path: "a.py " }, '"a.py "'],
  [{ patch: adding("a\u202eb\u00a0c\rd\ufeff") }, "aU+202EbU+00A0cU+000DdU+FEFF"],
  [{ patch: "@@ -1 +1 @@\n-a\n+b\nunparsed\n" }, "unparsed"],
])("%j shows %s", (changes, text) => {
  expect(shown(changes).textContent).toContain(text);
});

test("line endings are shown, and content is never read as a header or as HTML", () => {
  const patch = "@@ -1,2 +1,3 @@\n--- a/x\n-a\n\\ No newline at end of file\n+++ b/x\n+a\r\n+<b> \n";
  const lines = [...shown({ patch }).querySelectorAll(".diff-code")].map((it) => it.textContent);
  expect(lines).toEqual(["-- a/x", "aNo newline at end of file", "++ b/x", "aCRLF", "<b> "]);
});

test("invisible characters are flagged on any page, but tabs, CRLF and emoji are not", () => {
  const usual = Array.from({ length: PAGE_LINES }, () => "\tü ⚠️\r");
  expect(flagsOf(file({ patch: adding(...usual) }))).toEqual([]);
  expect(flagsOf(file({ patch: adding(...usual, "\u200b") }))).toEqual(["Invisible characters"]);
});

test("the pages of a long file have every line once", () => {
  const lines = Array.from({ length: 50_000 }, (_, at) => String(at));
  const pages = pagesOf(adding(...lines)) ?? [];
  expect(pages).toHaveLength(lines.length / PAGE_LINES);
  expect(pages.flat().flatMap((it) => it.changes.map(({ content }) => content)).join("")).toBe(`${lines.join("\n")}\n`);
  expect(pagesOf(adding("x".repeat(PAGE_CHARACTERS + 1)))).toBeNull();
});

test("each hunk has its own colors, and changed words are marked on their line", () => {
  const view = shown({ patch: '@@ -1 +1,2 @@\n """\n+a\n@@ -90,3 +91,3 @@\n-\n-return 1\n+\n+return 2\n """\n' });
  const all = (selector: string) => [...view.querySelectorAll(selector)].map((it) => it.textContent).filter(Boolean);
  expect(all(".keyword")).toEqual(["return", "return"]);
  expect(all(".diff-code-edit")).toEqual(["1", "2"]);
});

test("the split view pairs replaced lines and keeps the rest", () => {
  const hunks = hunksOf("@@ -1,5 +1,5 @@\n-a\n-b\n+A\n c\n-d\n-e\n+D\n+E\n+F\n").map(sideBySide);
  expect(hunks.flatMap((it) => it.changes.map(({ content }) => content)).join("")).toBe("aAbcdDeEF");
});

test("a note shortens long code, but never the comment", () => {
  const patch = adding(...Array.from({ length: 100 }, () => "😀".repeat(300)));
  const text = "Why? ".repeat(1_000).trim();
  const lines = noteOf([file({ patch })], [{ path: "a.py", side: "new", start: 2, end: 99, text }]).split("\n");
  expect(lines).toHaveLength(25);
  expect(lines.slice(-3)).toEqual([`99 + ${"😀".repeat(200)}…`, "```", text]);
});
