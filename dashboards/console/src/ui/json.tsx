import { type ReactNode, useState } from "react";
import { formatSize } from "@/lib/format";
import { isObject, writeJson } from "@/lib/json";
import { texts } from "@/texts/ui";
import { Copy } from "./copy";
import { FoldButton } from "./fold-button";

/** Longer texts and lists are shown in part, until asked for. */
const TEXT_SHOWN = 600;
const ENTRIES_SHOWN = 100;

interface JsonProps {
  value: unknown;
  /** How deep it is unfolded. */
  open?: number;
}

/** JSON to look through. Only what is unfolded is drawn, so size does not matter. */
export function Json({ value, open = 2 }: JsonProps) {
  return (
    <div className="relative rounded bg-sunken">
      <div className="scroll-slim max-h-120 overflow-auto py-2 pr-10 pl-3 font-mono text-xs leading-5">
        <Value value={value} open={open} />
      </div>
      <div className="absolute top-1 right-1 rounded bg-sunken">
        <Copy text={writeJson(value, 2)} />
      </div>
    </div>
  );
}

interface ValueProps {
  name?: string;
  value: unknown;
  open: number;
}

function Value({ name, value, open }: ValueProps) {
  if (isObject(value) || Array.isArray(value)) {
    return <Branch name={name} value={value} open={open} />;
  }
  return (
    <div className="pl-4">
      <Name name={name} />
      <Leaf value={value} />
    </div>
  );
}

function Name({ name }: { name: string | undefined }) {
  return name === undefined ? null : <span className="text-muted">{name}: </span>;
}

function Leaf({ value }: { value: unknown }) {
  const [isWhole, setWhole] = useState(false);
  if (typeof value !== "string") return <span>{String(value)}</span>;
  const isCut = !isWhole && value.length > TEXT_SHOWN;
  return (
    <span className="break-words whitespace-pre-wrap">
      “{isCut ? value.slice(0, TEXT_SHOWN) : value}”
      {isCut && <More onClick={() => setWhole(true)}>{texts.showAll(formatSize(value.length))}</More>}
    </span>
  );
}

function Branch({ name, value, open }: ValueProps & { value: object }) {
  const [isOpen, setOpen] = useState(open > 0);
  const [shown, setShown] = useState(ENTRIES_SHOWN);
  const entries = Object.entries(value) as [string, unknown][];
  const isList = Array.isArray(value);
  const [begin, end] = isList ? ["[", "]"] : ["{", "}"];
  if (entries.length === 0) {
    return (
      <div className="pl-4">
        <Name name={name} />
        {begin + end}
      </div>
    );
  }
  return (
    <div>
      <FoldButton isOpen={isOpen} setOpen={setOpen}>
        <span>
          <Name name={name} />
          <span className="text-muted">
            {isOpen ? begin : `${begin} ${entries.length} ${end}`}
          </span>
        </span>
      </FoldButton>
      {isOpen && (
        <div className="ml-2 border-l pl-1">
          {entries.slice(0, shown).map(([key, entry]) => (
            <Value key={key} name={isList ? undefined : key} value={entry} open={open - 1} />
          ))}
          {entries.length > shown && (
            <More onClick={() => setShown(shown * 10)}>{texts.showMore(entries.length - shown)}</More>
          )}
        </div>
      )}
    </div>
  );
}

function More({ onClick, children }: { onClick: () => void; children: ReactNode }) {
  return (
    <button
      type="button"
      onClick={onClick}
      className="ml-2 rounded font-sans text-accent-ink hover:underline"
    >
      {children}
    </button>
  );
}
