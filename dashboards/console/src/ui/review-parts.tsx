import { type ReactNode, useLayoutEffect, useRef, useState } from "react";
import { cx } from "@/lib/cx";
import { spelledOut } from "@/lib/hidden";
import { texts } from "@/texts/proposals";
import { Button } from "./button";
import { Path } from "./diff-file";
import { ExactText } from "./exact-text";
import { FoldButton } from "./fold-button";
import { Markdown } from "./markdown";

interface FoldProps {
  title: ReactNode;
  /** The start of the content, shown while it is collapsed. */
  preview?: string | null;
  aside?: ReactNode;
  startsOpen?: boolean;
  children: ReactNode;
}

/** One line about a part of a proposal, which opens to the whole part. */
export function Fold({ title, preview, aside, startsOpen = false, children }: FoldProps) {
  const [chosen, setOpen] = useState<boolean>();
  const isOpen = chosen ?? startsOpen;
  return (
    <div className="min-w-0 text-sm">
      <FoldButton isOpen={isOpen} setOpen={setOpen} className="min-h-8 w-full gap-1 px-2 py-1 -outline-offset-2">
        <span className="flex min-w-0 grow flex-wrap items-center gap-x-2 gap-y-1">
          <span className="flex min-w-0 items-center gap-2 font-medium wrap-anywhere">{title}</span>
          <span className="w-0 grow truncate text-muted">{!isOpen && spelledOut(preview?.slice(0, 200).replaceAll("\r\n", "\n") ?? "")}</span>
          {aside}
        </span>
      </FoldButton>
      {isOpen && <div className="flex flex-col gap-2 px-3 pt-1 pb-2">{children}</div>}
    </div>
  );
}

export function Paths({ hint, paths }: { hint: string; paths: readonly string[] }) {
  if (paths.length === 0) return null;
  return (
    <>
      <p className="text-muted">{hint}</p>
      <ul>
        {paths.map((path) => (
          <li key={path}>
            <Path path={path} />
          </li>
        ))}
      </ul>
    </>
  );
}

/** Markdown that will be published. Rendering drops some of it, such as unused link definitions, so the source is at hand. */
export function Prose({ text, startsCut = false }: { text: string; startsCut?: boolean }) {
  const source = text.replaceAll("\r\n", "\n");
  const [view, setView] = useState<"start" | "all" | "source">("start");
  const [found, setFound] = useState({ isLong: false, hides: false });
  const box = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    if (box.current) setFound({ isLong: box.current.scrollHeight > 160, hides: hidesWords(source, box.current) });
  }, [source]);
  const isCut = startsCut && found.isLong && view === "start";
  return (
    <>
      <div ref={box} hidden={view === "source"} className={cx(isCut && "max-h-28 overflow-hidden mask-b-from-75%")}>
        <Markdown text={spelledOut(source)} phrase="" />
      </div>
      {view === "source" && <ExactText action={source} />}
      <div className="flex items-center gap-2">
        {isCut && (
          <Button size="sm" onClick={() => setView("all")}>
            {texts.showAll}
          </Button>
        )}
        {found.hides && <p className="text-xs text-person">{texts.hiddenText}</p>}
        <Button kind="quiet" size="sm" className="ml-auto" pressed={view === "source"} onClick={() => setView(view === "source" ? "all" : "source")}>
          {texts.source}
        </Button>
      </div>
    </>
  );
}

/** A link shows its address on hover. A code block's language does not count. */
function hidesWords(source: string, rendered: HTMLElement): boolean {
  const shown = [rendered.textContent, ...[...rendered.querySelectorAll("a")].map((it) => it.title)].join(" ");
  const words = source.replace(/```[a-z]{1,12}$/gm, "").match(/[\p{L}\p{N}]{3,}/gu) ?? [];
  return words.some((word) => !shown.includes(word));
}
