import { Check, Copy as CopyIcon } from "lucide-react";
import { useEffect, useState } from "react";
import { cx } from "@/lib/cx";
import { texts } from "@/texts/ui";
import { Button } from "./button";
import { useTextPages } from "./text-pages";
import { toast } from "./toast";
import { Tooltip } from "./tooltip";

export async function copy(text: string): Promise<boolean> {
  try {
    await navigator.clipboard.writeText(text);
    return true;
  } catch {
    // Without TLS browsers have no clipboard; an old way is left.
    const area = document.createElement("textarea");
    area.value = text;
    area.style.position = "fixed";
    document.body.append(area);
    area.select();
    // eslint-disable-next-line @typescript-eslint/no-deprecated
    const isDone = document.execCommand("copy");
    area.remove();
    return isDone;
  }
}

function useCopied(): [boolean, (text: string) => void] {
  const [isCopied, setCopied] = useState(false);
  useEffect(() => {
    if (!isCopied) return;
    const timer = setTimeout(() => setCopied(false), 1_500);
    return () => clearTimeout(timer);
  }, [isCopied]);
  return [isCopied, (text) => void copy(text).then(setCopied)];
}

/** A button that copies. */
export function Copy({ text, label }: { text: string; label?: string }) {
  const [isCopied, run] = useCopied();
  const word = isCopied ? texts.copied : (label ?? texts.copy);
  const button = (
    <Button
      kind="quiet"
      size="sm"
      icon={isCopied ? Check : CopyIcon}
      aria-label={word}
      onClick={() => run(text)}
    >
      {label && word}
    </Button>
  );
  return label ? button : <Tooltip text={word}>{button}</Tooltip>;
}

interface ShortIdProps {
  id: string;
  /** What is shown, where others shorten such ids in a way of their own. */
  short?: string;
  className?: string;
}

/** The end of an id, which is what tells ids of one day apart; a click copies all of it. */
export function ShortId({ id, short = id.length > 12 ? id.slice(-8) : id, className }: ShortIdProps) {
  return (
    <Tooltip text={id}>
      <button
        type="button"
        aria-label={`${texts.copy} ${short}`}
        className={cx("rounded font-mono text-xs text-muted hover:text-ink", className)}
        onClick={(event) => {
          event.stopPropagation();
          void copy(id).then((isDone) => isDone && toast({ title: texts.copied }));
        }}
      >
        {short}
      </button>
    </Tooltip>
  );
}

/** Text as it is, with copy: a command, a key, a log. `wraps`: a single line wraps too. */
export function Code({ text, language, wraps = false }: { text: string; language?: string; wraps?: boolean }) {
  const { shown, pager } = useTextPages(text);
  const isLine = !wraps && !text.includes("\n");
  return (
    <div className="relative min-w-0 rounded bg-sunken">
      {pager}
      <pre
        // Long ones are scrolled by keyboard, too.
        // eslint-disable-next-line jsx-a11y/no-noninteractive-tabindex
        tabIndex={0}
        aria-label={language}
        className={cx(
          "scroll-slim max-h-96 overflow-auto py-2 pr-10 pl-3 font-mono text-xs leading-5",
          isLine ? "whitespace-pre" : "break-words whitespace-pre-wrap",
        )}
      >
        {shown}
      </pre>
      <div className="absolute top-1 right-1 rounded bg-sunken">
        <Copy text={text} />
      </div>
    </div>
  );
}
