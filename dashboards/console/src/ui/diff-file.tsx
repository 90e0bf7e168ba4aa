import { memo, type ReactNode, useEffect, useRef, useState } from "react";
import { formatSize } from "@/lib/format";
import { hiddenInCode, pieces } from "@/lib/hidden";
import { texts } from "@/texts/proposals";
import { Badge } from "./badge";
import { Checkbox } from "./choice";
import type { Commenting } from "./diff-comments";
import { DiffLines } from "./diff-lines";
import { type DiffFile, type Entry, LINK_MODE, PAGE_LINES } from "./diff-model";
import { Pieces } from "./exact-text";
import { FoldButton } from "./fold-button";
import { Counts } from "./proposal-marks";

const LINE_HEIGHT = 20;

interface FileProps extends Commenting {
  entry: Entry;
  isOpen: boolean;
  isViewed: boolean;
  isSplit: boolean;
  isEager: boolean;
  setOpen: (entry: Entry, isOpen: boolean) => void;
  setViewed: (entry: Entry, isViewed: boolean) => void;
}

/** One file of a change. */
export const FileDiff = memo(function FileDiff(props: FileProps) {
  const { entry, isOpen, isViewed, isEager, comments, update } = props;
  const { file } = entry;
  const status = texts.statuses[file.status];
  const isSplit = props.isSplit && !!file.mode && !!file.old_mode;
  return (
    <li aria-label={file.path} className="scroll-mt-(--below-bar) divide-y overflow-clip rounded border bg-surface">
      <div className="sticky top-(--below-bar) z-10 flex items-center gap-2 bg-canvas pr-3">
        <FoldButton isOpen={isOpen} setOpen={(it) => props.setOpen(entry, it)} className="min-h-9 min-w-0 grow gap-2 p-2 -outline-offset-2">
          <span className="flex min-w-0 grow flex-wrap items-center gap-x-2 gap-y-1">
            <Path path={file.path} />
            <Counts {...file} />
            {status && <Badge>{status}</Badge>}
            {entry.isLock && <Badge>{texts.lockFile}</Badge>}
            {entry.isRevised && <Badge tone="blue">{texts.revised}</Badge>}
            {entry.flags.map((flag) => (
              <Badge key={flag} tone="amber">
                {flag}
              </Badge>
            ))}
            {comments.length > 0 && <Badge>{texts.comments(comments.length)}</Badge>}
          </span>
        </FoldButton>
        <Checkbox label={texts.viewed} value={isViewed} onChange={(it) => props.setViewed(entry, it)} />
      </div>
      {isOpen && <Notes {...file} />}
      {isOpen && file.patch && (
        <InSight patch={file.patch} isEager={isEager}>
          <DiffLines path={file.path} patch={file.patch} isSplit={isSplit} comments={comments} update={update} />
        </InSight>
      )}
    </li>
  );
});

function Notes({ status, previous_path, mode, old_mode, omitted, patch, size, was_binary, is_not_utf8 }: DiffFile) {
  return (
    <div className="flex flex-col gap-1 px-3 py-2 text-xs text-muted empty:hidden">
      {previous_path && (
        <p>
          {texts.renamedFrom} <Path path={previous_path} />
        </p>
      )}
      {mode && old_mode && mode !== old_mode && <p>{texts.mode(old_mode, mode)}</p>}
      {[mode, old_mode].includes(LINK_MODE) && <p>{texts.linkTarget}</p>}
      {was_binary && !omitted && <p>{texts.wasBinary}</p>}
      {is_not_utf8 && !omitted && <p>{texts.notUtf8}</p>}
      {omitted && <p>{status === "deleted" ? texts.omittedDeletion : texts.omitted(formatSize(size ?? 0))}</p>}
      {!omitted && !patch && <p>{mode && old_mode ? texts.sameContent : texts.empty}</p>}
    </div>
  );
}

/** Draws a patch once it is scrolled into view. */
function InSight({ patch, isEager, children }: { patch: string; isEager: boolean; children: ReactNode }) {
  const [wasSeen, setSeen] = useState(false);
  if (isEager && !wasSeen) setSeen(true);
  const place = useRef<HTMLDivElement>(null);
  useEffect(() => {
    if (!place.current) return;
    const observer = new IntersectionObserver((entries) => {
      if (entries.some((it) => it.isIntersecting)) setSeen(true);
    });
    observer.observe(place.current);
    return () => observer.disconnect();
  }, []);
  if (wasSeen) return children;
  return <div ref={place} className="bg-sunken" style={{ height: patch.split("\n", PAGE_LINES).length * LINE_HEIGHT }} />;
}

export function Path({ path }: { path: string }) {
  return (
    <bdo dir="ltr" className="min-w-0 font-mono text-xs wrap-anywhere whitespace-break-spaces">
      <Pieces found={pieces(/^\s|\s$|\t/.test(path) ? JSON.stringify(path) : path, hiddenInCode)} />
    </bdo>
  );
}
