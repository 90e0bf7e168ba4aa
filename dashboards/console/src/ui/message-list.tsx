import { useState } from "react";
import { cx } from "@/lib/cx";
import { texts } from "@/texts/calls";
import { Badge } from "./badge";
import { Button } from "./button";
import { Code } from "./copy";
import { Highlight, splitAt, usePhrase } from "./highlight";
import { Markdown } from "./markdown";
import type { Message, Part } from "./messages";

const SHOWN_CHARACTERS = 2_000;
/** Parsing can take quadratic time, so a longer reply is shown as plain text. */
const MARKDOWN_CHARACTERS = 20_000;

/** Messages as plain text: they are untrusted input. */
export function MessageList({ messages, label }: { messages: readonly Message[]; label: string }) {
  return (
    <ul aria-label={label} className="flex flex-col gap-2">
      {messages.map(({ role, parts }, at) => (
        <li key={at} className="flex flex-col gap-1 rounded border px-3 py-2 text-sm">
          <span className="text-xs text-muted">{texts.roles[role] ?? role}</span>
          {parts.map((part, index) => (
            <PartView key={index} part={part} />
          ))}
        </li>
      ))}
    </ul>
  );
}

export function PartView({ part: { kind, name, text } }: { part: Part }) {
  const isCode = kind === "tool_call" || kind === "tool_result";
  return (
    <>
      {kind !== "text" && (
        <span className="flex items-center gap-2">
          <Badge>{texts.parts[kind] ?? kind}</Badge>
          {name && <code className="truncate font-mono text-xs">{name}</code>}
        </span>
      )}
      {isCode && <Code text={text} />}
      {!isCode && text && <LongText text={text} />}
    </>
  );
}

interface LongTextProps {
  text: string;
  most?: number;
  isMarkdown?: boolean;
  className?: string;
}

/** A text that is cut until the reader asks for the rest, unless the rest has the searched phrase. */
export function LongText({ text, most = SHOWN_CHARACTERS, isMarkdown = false, className }: LongTextProps) {
  const [showsAll, setShowsAll] = useState(false);
  const phrase = usePhrase();
  const hasPhrase = (part: string) => splitAt(part, phrase).length > 1;
  const isCut = !showsAll && text.length > most && (hasPhrase(text.slice(0, most)) || !hasPhrase(text));
  const shown = isCut ? `${text.slice(0, most)}…` : text;
  return (
    <>
      {isMarkdown && shown.length <= MARKDOWN_CHARACTERS ? (
        <Markdown text={shown} phrase={phrase} />
      ) : (
        <p dir="auto" className={cx("wrap-anywhere whitespace-pre-wrap", className)}>
          <Highlight text={shown} phrase={phrase} />
        </p>
      )}
      {isCut && (
        <Button kind="quiet" size="sm" className="self-start" onClick={() => setShowsAll(true)}>
          {texts.showAll}
        </Button>
      )}
    </>
  );
}
