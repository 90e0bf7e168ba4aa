import { useState } from "react";
import { texts } from "@/texts/ui";
import { Button } from "./button";

/** An approval's action always fits on one page. Megabytes of text take seconds to lay out. */
export const PAGE_CHARACTERS = 256 * 1024;

/** The current page of a text, and the controls to turn it if there are several. */
export function useTextPages(text: string, size = PAGE_CHARACTERS) {
  const [wanted, turnTo] = useState(1);
  const count = Math.ceil(text.length / size);
  if (count <= 1) return { shown: text, pager: null };
  const page = Math.min(wanted, count);
  // A surrogate pair stays on one page.
  const edge = (at: number) => ((text.codePointAt(at - 1) ?? 0) > 0xffff ? at - 1 : at);
  return {
    shown: text.slice(edge((page - 1) * size), edge(page * size)),
    pager: <Pager page={page} count={count} turnTo={turnTo} />,
  };
}

export function Pager({ page, count, turnTo }: { page: number; count: number; turnTo: (page: number) => void }) {
  return (
    <div className="flex flex-wrap items-center gap-2 border-b py-1 pr-10 pl-3">
      <span role="status" className="tabular grow text-xs font-medium text-person">
        {texts.textPage(page, count)}
      </span>
      <Button size="sm" onClick={() => turnTo(page - 1 || count)}>
        {texts.previousPage}
      </Button>
      <Button size="sm" onClick={() => turnTo((page % count) + 1)}>
        {texts.nextPage}
      </Button>
    </div>
  );
}
