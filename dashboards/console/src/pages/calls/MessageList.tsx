import { useState } from "react";
import { texts } from "@/texts/calls";
import { Badge, Button, Code } from "@/ui";
import type { Message, Part } from "./conversation";

const SHOWN_CHARACTERS = 2_000;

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

function PartView({ part: { kind, name, text } }: { part: Part }) {
  const [showsAll, setShowsAll] = useState(false);
  const isCode = kind === "tool_call" || kind === "tool_result";
  const isCut = !isCode && !showsAll && text.length > SHOWN_CHARACTERS;
  return (
    <>
      {kind !== "text" && (
        <span className="flex items-center gap-2">
          <Badge>{texts.parts[kind] ?? kind}</Badge>
          {name && <code className="truncate font-mono text-xs">{name}</code>}
        </span>
      )}
      {isCode && <Code text={text} />}
      {!isCode && text && (
        <p className="wrap-anywhere whitespace-pre-wrap">{isCut ? `${text.slice(0, SHOWN_CHARACTERS)}…` : text}</p>
      )}
      {isCut && (
        <Button kind="quiet" size="sm" className="self-start" onClick={() => setShowsAll(true)}>
          {texts.showAll}
        </Button>
      )}
    </>
  );
}
