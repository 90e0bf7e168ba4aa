// Draws a line of code: its syntax, its changed words, and the characters that a reader could miss.
import { Fragment } from "react";
import { type HunkData, type HunkTokens, markEdits, type RenderToken, tokenize, type TokenNode } from "react-diff-view";
import { refractor } from "refractor";
import docker from "refractor/docker";
import hcl from "refractor/hcl";
import toml from "refractor/toml";
import tsx from "refractor/tsx";
import { hiddenInCode, pieces } from "@/lib/hidden";
import { texts } from "@/texts/proposals";
import { numberOn, SIDES } from "./diff-model";
import { Pieces } from "./exact-text";

for (const syntax of [docker, hcl, toml, tsx]) refractor.register(syntax);
// The other usual extensions already name their languages.
refractor.alias({ c: "h", cpp: ["cc", "hpp"], hcl: "tf", javascript: ["cjs", "mjs"], markup: "vue", python: "pyi", rust: "rs" });

const languages = new Set(refractor.listLanguages());
/** react-diff-view expects the nodes without their root. */
const highlighter = { highlight: (text: string, language: string) => refractor.highlight(text, language).children };

/** Minified code is slow to color, and a rewrite is slow to compare. Neither reads better for it. */
const LONGEST_COLORED_LINE = 1_000;
const MOST_COMPARED_CHARACTERS = 3_000;

/** One token for each line, for `renderLine`. */
export function tokensOf(hunks: HunkData[], path: string): HunkTokens {
  const language = path.toLowerCase().split(/[./]/).at(-1) ?? "";
  const tokens: HunkTokens = { old: [], new: [] };
  for (const hunk of hunks) {
    const colored = colorsOf(hunk, language);
    for (const side of SIDES) {
      const changes = hunk.changes.filter((it) => numberOn(side, it) > 0);
      for (const [at, change] of changes.entries()) {
        tokens[side][numberOn(side, change) - 1] = [{ type: change.type, value: change.content, children: colored[side][at] }];
      }
    }
  }
  return tokens;
}

/** Colors a hunk as if it were a whole file, so that a string that it leaves open does not run into the next. */
function colorsOf(hunk: HunkData, language: string): HunkTokens {
  let [before, after, deleted] = [0, 0, 0];
  const changes = hunk.changes.map((change) => {
    // markEdits miscounts lines after an empty one.
    const content = (change.content.length <= LONGEST_COLORED_LINE && change.content.trimEnd()) || " ";
    if (change.type === "normal") return { ...change, content, oldLineNumber: ++before, newLineNumber: ++after };
    if (change.type === "delete") deleted += content.length;
    return { ...change, content, lineNumber: change.type === "delete" ? ++before : ++after };
  });
  const hunks = [{ ...hunk, changes }];
  const enhancers = deleted <= MOST_COMPARED_CHARACTERS ? [markEdits(hunks)] : [];
  return tokenize(hunks, languages.has(language) ? { enhancers, highlight: true, refractor: highlighter, language } : { enhancers });
}

function leavesOf(token: TokenNode): string[] {
  return token.value ? [String(token.value)] : (token.children ?? []).flatMap(leavesOf);
}

export const renderLine: RenderToken = ({ type, value, children = [] }, renderDefault, key) => {
  const whole = String(value);
  const text = whole.replace(/\r?\n$/, "");
  const ending = whole.endsWith("\r\n") ? texts.crlf : whole === text && texts.noNewline;
  const code = text.trimEnd();
  const leaves = children.flatMap(leavesOf);
  // Colors are dropped if they would change the text, split a character or conceal an invisible one.
  const isExact = leaves.join("") === code && leaves.every((it) => it.search(hiddenInCode) < 0);
  return (
    <Fragment key={key}>
      {isExact ? children.map(renderDefault) : <Pieces found={pieces(code, hiddenInCode)} />}
      {code !== text && (
        <span className={type === "normal" ? undefined : "bg-line-strong"}>
          <Pieces found={pieces(text.slice(code.length), hiddenInCode)} />
        </span>
      )}
      {ending && <span className="ml-2 inline-block rounded bg-surface px-1 font-sans text-muted select-none">{ending}</span>}
    </Fragment>
  );
};
