import { type HunkData, parseDiff } from "react-diff-view";
import type { Schemas } from "@/api/types";
import { hiddenInCode } from "@/lib/hidden";
import { texts } from "@/texts/proposals";

export type DiffFile = Schemas["DiffFile"];

export const PAGE_LINES = 500;
export const PAGE_CHARACTERS = 50_000;
export const LINK_MODE = "120000";
const EXECUTABLE_MODE = "100755";

/** The properties of a file that a reader of its lines could miss. */
export function flagsOf({ path, patch, omitted, mode, old_mode }: DiffFile): string[] {
  const added = (patch ?? "").split(/\r?\n/).filter((line) => line.startsWith("+"));
  return [
    !!omitted && (omitted === "binary" ? texts.flags.binary : texts.flags.omitted),
    (mode ?? old_mode) === LINK_MODE && texts.flags.link,
    mode === EXECUTABLE_MODE && old_mode !== mode && texts.flags.executable,
    [path, ...added].some((it) => it.search(hiddenInCode) >= 0) && texts.flags.hidden,
  ].filter((it) => it !== false);
}

/**
 * A patch in pages of hunks, whose lines keep their endings. Null if it must be shown as plain text, because
 * a line is longer than a page or the parser has skipped one.
 */
export function pagesOf(patch: string): HunkData[][] | null {
  const lines = patch.replace(/\n$/, "").split("\n");
  const pages: HunkData[][] = [];
  let [at, rows, characters] = [0, Infinity, 0];
  for (const hunk of hunksOf(patch)) {
    let part: HunkData | undefined;
    if (lines[at++] !== hunk.content) return null;
    for (const change of hunk.changes) {
      const { content } = change;
      if (lines[at++]?.slice(1) !== content || content.length > PAGE_CHARACTERS) return null;
      const hasNewline = !lines[at]?.startsWith("\\");
      if (!hasNewline) at++;
      if (rows >= PAGE_LINES || characters + content.length > PAGE_CHARACTERS) {
        pages.push([]);
        [part, rows, characters] = [undefined, 0, 0];
      }
      if (!part) {
        part = { ...hunk, changes: [] };
        pages.at(-1)?.push(part);
      }
      part.changes.push({ ...change, content: hasNewline ? `${content}\n` : content });
      rows += 1;
      characters += content.length;
    }
  }
  return at === lines.length ? pages : null;
}

function hunksOf(patch: string): HunkData[] {
  try {
    return parseDiff(`diff --git a/f b/f\n--- a/f\n+++ b/f\n${patch}`)[0]?.hunks ?? [];
  } catch {
    return [];
  }
}
