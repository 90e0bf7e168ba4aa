// Load this module through useProposal, which keeps the viewer out of the pages' bundles.
import { memo, useEffect, useMemo, useRef, useState } from "react";
import { formatCount, formatSize } from "@/lib/format";
import { hiddenInCode, pieces } from "@/lib/hidden";
import { texts } from "@/texts/proposals";
import { Badge } from "./badge";
import { Button } from "./button";
import { Callout } from "./callout";
import { DiffLines } from "./diff-lines";
import { type DiffFile, flagsOf, LINK_MODE, PAGE_LINES } from "./diff-model";
import { Pieces } from "./exact-text";
import { FoldButton } from "./fold-button";

const LINE_HEIGHT = 18;
/** A diff up to this size is drawn at once, so that the browser's search finds all of it. */
const EAGER_CHARACTERS = 50_000;

/** Every file of a change. */
export const FilesDiff = memo(function FilesDiff({ files }: { files: readonly DiffFile[] }) {
  const [areOpen, setOpen] = useState(true);
  const flags = useMemo(() => files.map(flagsOf), [files]);
  const all = flags.flat();
  const sum = (of: (file: DiffFile) => number) => files.reduce((total, file) => total + of(file), 0);
  const isEager = sum((it) => it.patch?.length ?? 0) <= EAGER_CHARACTERS;
  return (
    <section aria-label={texts.diff} className="isolate flex min-w-0 flex-col gap-2">
      <header className="flex items-center gap-2">
        <h2 className="text-sm font-medium">{texts.changed(files.length)}</h2>
        <Counts additions={sum((it) => it.additions)} deletions={sum((it) => it.deletions)} />
        <Button kind="quiet" size="sm" className="ml-auto" onClick={() => setOpen(!areOpen)}>
          {areOpen ? texts.collapse : texts.expand}
        </Button>
      </header>
      {all.length > 0 && (
        <Callout tone="person" title={texts.flagged}>
          {[...new Set(all)].map((flag) => (
            <p key={flag}>{texts.flagCount(flag, all.filter((it) => it === flag).length)}</p>
          ))}
        </Callout>
      )}
      <ul key={String(areOpen)} className="flex flex-col gap-2">
        {files.map((file, at) => (
          <File key={at} file={file} flags={flags[at] ?? []} startsOpen={areOpen} isEager={isEager} />
        ))}
      </ul>
    </section>
  );
});

interface FileProps {
  file: DiffFile;
  flags: string[];
  startsOpen: boolean;
  isEager: boolean;
}

function File({ file, flags, startsOpen, isEager }: FileProps) {
  const [isOpen, setOpen] = useState(startsOpen);
  const status = texts.statuses[file.status];
  return (
    <li className="divide-y overflow-clip rounded border bg-surface">
      <div className="bg-surface sm:sticky sm:top-0 sm:z-10">
        <FoldButton isOpen={isOpen} setOpen={setOpen} className="w-full gap-2 p-2 -outline-offset-2">
          <span className="flex min-w-0 grow flex-wrap items-center gap-x-2 gap-y-1">
            <Path path={file.path} />
            {status && <Badge>{status}</Badge>}
            {flags.map((flag) => (
              <Badge key={flag} tone="amber">
                {flag}
              </Badge>
            ))}
          </span>
          <Counts {...file} />
        </FoldButton>
      </div>
      {isOpen && <Notes {...file} />}
      {isOpen && file.patch && (isEager ? <DiffLines patch={file.patch} /> : <LinesInSight patch={file.patch} />)}
    </li>
  );
}

function Notes({ status, previous_path, mode, old_mode, omitted, patch, size }: DiffFile) {
  return (
    <div className="flex flex-col gap-1 px-3 py-2 text-xs text-muted empty:hidden">
      {previous_path && (
        <p>
          {texts.renamedFrom} <Path path={previous_path} />
        </p>
      )}
      {mode && old_mode && mode !== old_mode && <p>{texts.mode(old_mode, mode)}</p>}
      {[mode, old_mode].includes(LINK_MODE) && <p>{texts.linkTarget}</p>}
      {omitted && <p>{status === "deleted" ? texts.omittedDeletion : texts.omitted(formatSize(size ?? 0))}</p>}
      {!omitted && !patch && <p>{mode && old_mode ? texts.sameContent : texts.empty}</p>}
    </div>
  );
}

/** Draws a patch once it is scrolled into view. */
function LinesInSight({ patch }: { patch: string }) {
  const [wasSeen, setSeen] = useState(false);
  const place = useRef<HTMLDivElement>(null);
  useEffect(() => {
    const observer = new IntersectionObserver((entries) => {
      if (entries.some((it) => it.isIntersecting)) setSeen(true);
    });
    if (place.current) observer.observe(place.current);
    return () => observer.disconnect();
  }, []);
  if (wasSeen) return <DiffLines patch={patch} />;
  return <div ref={place} className="bg-sunken" style={{ height: patch.split("\n", PAGE_LINES).length * LINE_HEIGHT }} />;
}

function Path({ path }: { path: string }) {
  return (
    <bdo dir="ltr" className="min-w-0 font-mono text-xs wrap-anywhere whitespace-break-spaces">
      <Pieces found={pieces(/^\s|\s$|\t/.test(path) ? JSON.stringify(path) : path, hiddenInCode)} />
    </bdo>
  );
}

function Counts({ additions, deletions }: Pick<DiffFile, "additions" | "deletions">) {
  if (additions + deletions === 0) return null;
  return (
    <span className="tabular shrink-0 text-xs text-muted">
      +{formatCount(additions)} −{formatCount(deletions)}
    </span>
  );
}
