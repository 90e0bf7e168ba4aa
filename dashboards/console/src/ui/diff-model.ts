import { type ChangeData, computeNewLineNumber, computeOldLineNumber, type HunkData, parseDiff } from "react-diff-view";
import type { Schemas } from "@/api/types";
import { hiddenInCode } from "@/lib/hidden";
import { texts } from "@/texts/proposals";
import type { LineComment } from "./line-comments";

export type DiffFile = Schemas["DiffFile"];

export const PAGE_LINES = 500;
export const PAGE_CHARACTERS = 50_000;
export const LINK_MODE = "120000";
export const SIDES = ["old", "new"] as const;
const EXECUTABLE_MODE = "100755";
const LOCK_FILE = /\.lock(file|\.hcl)?$|(^|\/)(package-lock\.json|npm-shrinkwrap\.json|pnpm-lock\.yaml|packages\.lock\.json|go\.sum|Package\.resolved)$/;

/** A file with its marks. */
export interface Entry {
  file: DiffFile;
  at: number;
  flags: string[];
  isLock: boolean;
  isRevised: boolean;
  /** Names the file's diff. A later proposal with the same diff keeps its "viewed" mark. */
  version: string;
}

export function entriesOf(files: readonly DiffFile[], proposal?: Schemas["Proposal"]): Entry[] {
  const [revised, repaired] = [new Set(proposal?.changed_paths), new Set(proposal?.verification.repaired_paths)];
  const tests = new Set(proposal?.verification.edited_tests);
  return files.map((file, at) => ({
    file,
    at,
    flags: [
      ...flagsOf(file),
      ...(repaired.has(file.path) ? [texts.flags.repaired] : []),
      ...(tests.has(file.previous_path ?? file.path) ? [texts.flags.test] : []),
    ],
    isLock: LOCK_FILE.test(file.path),
    isRevised: revised.has(file.path),
    version: [proposal?.merge_commit ?? proposal?.parent, file.mode, file.blob ?? proposal?.id, file.previous_path, file.path].join(" "),
  }));
}

/** The properties of a file that a reader of its lines could miss. */
export function flagsOf({ path, patch, omitted, mode, old_mode, was_binary, is_not_utf8 }: DiffFile): string[] {
  const added = (patch ?? "").split(/\r?\n/).filter((line) => line.startsWith("+"));
  return [
    !!omitted && (omitted === "binary" ? texts.flags.binary : texts.flags.omitted),
    !omitted && was_binary && texts.flags.wasBinary,
    !omitted && is_not_utf8 && texts.flags.notUtf8,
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

/** Puts each added line after the deleted line that it replaces, which is how the split view pairs them. */
export function sideBySide(hunk: HunkData): HunkData {
  const rows: ChangeData[][] = [];
  let unpaired = 0;
  for (const change of hunk.changes) {
    const row = change.type === "insert" && rows[unpaired++];
    if (row) row.push(change);
    else rows.push([change]);
    if (change.type === "normal") unpaired = rows.length;
  }
  return { ...hunk, changes: rows.flat() };
}

/** A line's number, or -1 if it is not on that side. */
export function numberOn(side: LineComment["side"], change: ChangeData): number {
  return side === "old" ? computeOldLineNumber(change) : computeNewLineNumber(change);
}

export function covers({ side, start, end }: LineComment, change: ChangeData): boolean {
  return numberOn(side, change) >= start && numberOn(side, change) <= end;
}

export function hunksOf(patch: string): HunkData[] {
  try {
    return parseDiff(`diff --git a/f b/f\n--- a/f\n+++ b/f\n${patch}`)[0]?.hunks ?? [];
  } catch {
    return [];
  }
}
