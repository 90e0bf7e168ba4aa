import { Fragment, useMemo, useRef, useState } from "react";
import { Decoration, Diff, Hunk } from "react-diff-view";
import { spelledOut } from "@/lib/hidden";
import "./diff.css";
import { type Commenting, useCommenting } from "./diff-comments";
import { PAGE_CHARACTERS, pagesOf, sideBySide } from "./diff-model";
import { renderLine, tokensOf } from "./diff-tokens";
import { ExactText } from "./exact-text";
import { Pager } from "./text-pages";

interface DiffLinesProps extends Commenting {
  path: string;
  patch: string;
  isSplit: boolean;
}

/** The lines of one file's patch, a page at a time. */
export function DiffLines({ path, patch, isSplit, ...commenting }: DiffLinesProps) {
  const pages = useMemo(() => pagesOf(patch) ?? [], [patch]);
  const [page, setPage] = useState(1);
  const top = useRef<HTMLDivElement>(null);
  const hunks = useMemo(() => pages[page - 1] ?? [], [pages, page]);
  const tokens = useMemo(() => tokensOf(hunks, path), [hunks, path]);
  const comments = useCommenting(path, hunks, commenting);
  if (hunks.length === 0) return <ExactText action={patch} pageSize={PAGE_CHARACTERS} />;
  const style: object = { "--digits": String(Math.max(tokens.old.length, tokens.new.length, 10)).length };
  const turnAtEnd = (to: number) => {
    setPage(to);
    top.current?.scrollIntoView();
  };
  return (
    <div ref={top} style={style} className="scroll-mt-24">
      {pages.length > 1 && <Pager page={page} count={pages.length} turnTo={setPage} />}
      <Diff
        {...comments}
        viewType={isSplit ? "split" : "unified"}
        diffType="modify"
        optimizeSelection
        hunks={isSplit ? hunks.map(sideBySide) : hunks}
        tokens={tokens}
        renderToken={renderLine}
        className="font-mono text-xs"
      >
        {(shown) =>
          shown.map((hunk) => (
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
