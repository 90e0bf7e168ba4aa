import { Check, CircleDot, FileDiff, FileMinus, FilePlus, FileSymlink, type LucideIcon, MessageSquare, TriangleAlert } from "lucide-react";
import { type ReactNode, useEffect, useRef, useState } from "react";
import { cx } from "@/lib/cx";
import { spelledOut } from "@/lib/hidden";
import { texts } from "@/texts/proposals";
import type { Entry } from "./diff-model";
import { FoldButton } from "./fold-button";
import { Input } from "./input";
import type { LineComment } from "./line-comments";

interface TreeProps {
  entries: Entry[];
  current: number;
  isViewed: (entry: Entry) => boolean;
  commentsOn: (entry: Entry) => readonly LineComment[];
  goTo: (entry: Entry) => void;
}

const row = "h-7 w-full gap-1 px-1 -outline-offset-2 pointer-coarse:h-9";
const statuses: Record<string, [LucideIcon, string]> = {
  added: [FilePlus, "text-done"],
  deleted: [FileMinus, "text-failed"],
  renamed: [FileSymlink, "text-muted"],
};

/** The files of a change by folder. Its search never hides a file from the diff. */
export function FileTree(props: TreeProps) {
  const { current } = props;
  const [search, setSearch] = useState("");
  const scroller = useRef<HTMLDivElement>(null);
  useEffect(() => {
    // scrollIntoView would also move the diff.
    const [box, item] = [scroller.current, scroller.current?.querySelector<HTMLElement>("[aria-current=true]")];
    if (box && item) box.scrollTop = Math.min(item.offsetTop, Math.max(box.scrollTop, item.offsetTop + item.offsetHeight - box.clientHeight));
  }, [current]);
  const found = props.entries.filter(({ file }) => file.path.toLowerCase().includes(search.trim().toLowerCase()));
  return (
    <nav aria-label={texts.tree} className="flex min-w-0 grow flex-col gap-2 text-sm">
      <Input aria-label={texts.findFile} placeholder={texts.findFile} value={search} onChange={setSearch} className="shrink-0 pointer-coarse:hidden" />
      <div ref={scroller} className="scroll-slim relative overflow-y-auto">
        {found.length === 0 ? <p className="text-muted">{texts.noFile}</p> : <Level key={search} {...props} entries={found} prefix="" />}
      </div>
    </nav>
  );
}

function Level({ prefix, ...props }: TreeProps & { prefix: string }) {
  const groups = new Map<string, [Entry, ...Entry[]]>();
  for (const entry of props.entries) {
    const [name = ""] = entry.file.path.slice(prefix.length).split(/(?<=\/)/);
    groups.set(name, [...(groups.get(name) ?? []), entry] as [Entry, ...Entry[]]);
  }
  return (
    <ul className={cx(prefix !== "" && "ml-3")}>
      {[...groups].map(([name, entries]) => {
        if (!name.endsWith("/")) return <Leaf key={name} {...props} name={name} entry={entries[0]} />;
        const folder = commonFolder(entries);
        return (
          <Folder key={name} name={folder.slice(prefix.length, -1)}>
            <Level {...props} entries={entries} prefix={folder} />
          </Folder>
        );
      })}
    </ul>
  );
}

/** The deepest folder that has all these files, with its last slash. */
function commonFolder(entries: [Entry, ...Entry[]]): string {
  let folder = "";
  for (const name of entries[0].file.path.split("/")) {
    const deeper = `${folder}${name}/`;
    if (!entries.every(({ file }) => file.path.startsWith(deeper))) break;
    folder = deeper;
  }
  return folder;
}

function Folder({ name, children }: { name: string; children: ReactNode }) {
  const [isOpen, setOpen] = useState(true);
  return (
    <li>
      <FoldButton isOpen={isOpen} setOpen={setOpen} className={row}>
        <span className="truncate text-muted">{spelledOut(name)}</span>
      </FoldButton>
      {isOpen && children}
    </li>
  );
}

function Leaf({ entry, name, current, isViewed, commentsOn, goTo }: TreeProps & { entry: Entry; name: string }) {
  const [Icon, hue] = statuses[entry.file.status] ?? [FileDiff, "text-muted"];
  const comments = commentsOn(entry).length;
  return (
    <li>
      <button
        type="button"
        title={spelledOut(entry.file.path)}
        aria-current={entry.at === current}
        onClick={() => goTo(entry)}
        className={cx("flex items-center rounded text-left", row, entry.at === current ? "bg-selected" : "hover:bg-hover")}
      >
        <Icon aria-hidden className={cx("size-4 shrink-0", hue)} strokeWidth={1.5} />
        <span className={cx("grow truncate", isViewed(entry) && "text-faint")}>{spelledOut(name)}</span>
        {comments > 0 && <Sign icon={MessageSquare} label={texts.comments(comments)} hue="text-muted" />}
        {entry.flags.length > 0 && <Sign icon={TriangleAlert} label={entry.flags.join(", ")} hue="text-person" />}
        {entry.isRevised && <Sign icon={CircleDot} label={texts.revised} hue="text-working" />}
        {isViewed(entry) && <Sign icon={Check} label={texts.viewed} hue="text-done" />}
      </button>
    </li>
  );
}

function Sign({ icon: Icon, label, hue }: { icon: LucideIcon; label: string; hue: string }) {
  return (
    <span role="img" aria-label={label} title={label} className={hue}>
      <Icon aria-hidden className="size-3" strokeWidth={2.5} />
    </span>
  );
}
