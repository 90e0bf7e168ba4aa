import { spelledOut } from "@/lib/hidden";
import { texts } from "@/texts/proposals";
import { covers, type DiffFile, hunksOf, numberOn } from "./diff-model";
import type { LineComment } from "./line-comments";

/** The agent has the files, so a quotation only has to identify the place. */
const MOST_LINES = 20;
const LONG_LINE = /^(.{200}).+/su;
const SIGNS = { insert: "+", delete: "-", normal: " " };

/**
 * Line comments as the agent gets them: in the diff's order, each with its path, lines and code. A note for a
 * group of equal changes has no line numbers, which differ between its repositories.
 */
export function noteOf(files: readonly DiffFile[], comments: readonly LineComment[], isForGroup = false): string {
  const parts = files.flatMap(({ path, patch }) => {
    const own = comments.filter((it) => it.path === path).sort((one, other) => one.start - other.start);
    const changes = own.length > 0 ? hunksOf(patch ?? "").flatMap((it) => it.changes) : [];
    return own.map((comment) => {
      // Its number or the bar keeps a line from closing the fence and passing for the approver's words.
      const code = changes
        .filter((it) => covers(comment, it))
        .map((it) => `${isForGroup ? "|" : numberOn(comment.side, it)} ${SIGNS[it.type]} ${spelledOut(it.content.trimEnd()).replace(LONG_LINE, "$1…")}`);
      if (code.length > MOST_LINES) code.splice(MOST_LINES / 2, code.length - MOST_LINES, "…");
      const place = isForGroup ? texts.placeInGroup(JSON.stringify(path)) : texts.place(JSON.stringify(path), comment);
      return [place, "```", ...code, "```", comment.text.trim()].join("\n");
    });
  });
  return parts.join("\n\n");
}
