import { QueryClient, QueryClientProvider } from "@tanstack/react-query";
import { render } from "@testing-library/react";
import { Tooltip } from "radix-ui";
import { expect, test } from "vitest";
import { FilesDiff } from "./diff";
import { type DiffFile, flagsOf, PAGE_CHARACTERS, PAGE_LINES, pagesOf } from "./diff-model";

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
