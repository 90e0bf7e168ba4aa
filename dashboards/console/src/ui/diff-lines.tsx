import { Fragment, useMemo, useRef, useState } from "react";
import { Decoration, Diff, Hunk, type HunkData, type HunkTokens, type RenderToken } from "react-diff-view";
import { hiddenInCode, pieces, spelledOut } from "@/lib/hidden";
import { texts } from "@/texts/proposals";
import "./diff.css";
import { PAGE_CHARACTERS, pagesOf } from "./diff-model";
import { ExactText, Pieces } from "./exact-text";
import { Pager } from "./text-pages";

/** The lines of one file's patch, a page at a time. */
export function DiffLines({ patch }: { patch: string }) {
  const pages = useMemo(() => pagesOf(patch), [patch]);
  const [page, setPage] = useState(1);
  const top = useRef<HTMLDivElement>(null);
  const hunks = pages?.[page - 1];
  if (!hunks) return <ExactText action={patch} pageSize={PAGE_CHARACTERS} />;
  const tokens = tokensOf(hunks);
  const style: object = { "--digits": String(Math.max(tokens.old.length, tokens.new.length, 10)).length };
  const turnAtEnd = (to: number) => {
    setPage(to);
    top.current?.scrollIntoView();
  };
  return (
    <div ref={top} style={style} className="scroll-mt-16">
      {pages.length > 1 && <Pager page={page} count={pages.length} turnTo={setPage} />}
      <Diff viewType="unified" diffType="modify" hunks={hunks} tokens={tokens} renderToken={line} className="font-mono text-xs">
        {() =>
          hunks.map((hunk) => (
            <Fragment key={hunk.content}>
              <Decoration>
                <div className="truncate bg-sunken px-3 py-1 text-muted">{spelledOut(hunk.content)}</div>
              </Decoration>
              <Hunk hunk={hunk} />
            </Fragment>
          ))
        }
      </Diff>
      {pages.length > 1 && <Pager page={page} count={pages.length} turnTo={turnAtEnd} />}
    </div>
  );
}

/** One token for each line, so that `line` draws it. */
function tokensOf(hunks: HunkData[]): HunkTokens {
  const tokens: HunkTokens = { old: [], new: [] };
  for (const change of hunks.flatMap((it) => it.changes)) {
    const number = change.type === "normal" ? change.newLineNumber : change.lineNumber;
    tokens[change.type === "delete" ? "old" : "new"][number - 1] = [{ type: change.type, value: change.content }];
  }
  return tokens;
}

const line: RenderToken = (token, _, key) => {
  const whole = String(token.value);
  const text = whole.replace(/\r?\n$/, "");
  const ending = whole.endsWith("\r\n") ? texts.crlf : whole === text && texts.noNewline;
  const end = token.type === "normal" ? text.length : text.trimEnd().length;
  return (
    <Fragment key={key}>
      <Pieces found={pieces(text.slice(0, end), hiddenInCode)} />
      {end < text.length && (
        <span className="bg-line-strong">
          <Pieces found={pieces(text.slice(end), hiddenInCode)} />
        </span>
      )}
      {ending && <span className="ml-2 inline-block rounded bg-surface px-1 font-sans text-muted select-none">{ending}</span>}
    </Fragment>
  );
};
